namespace ConsulPets.Snapshots;

/// <summary>
/// Decides which keys of a snapshot can be written back. The servers never read the file, so its version does not
/// matter.
/// </summary>
internal static class KeyRestoreRules
{
    private static readonly (KeyState State, string Reason, string Action)[] Obstacles =
    [
        (KeyState.Conflict, "that a client changed after the comparison", "To compare again, run the same command."),
        (
            KeyState.Locked,
            "that a session holds as a lock",
            "After the client has released its lock, run the command again."
        ),
        (
            KeyState.Unsupported,
            "whose name cannot be sent to Consul unchanged",
            "Read the value with Get-ConsulSnapshotKey, and write it under another name."
        ),
        (
            KeyState.Rejected,
            "whose name Consul rejects",
            "Read the value with Get-ConsulSnapshotKey, and write it under another name."
        ),
    ];

    public static KeyState Compare(KeyEntry saved, KeyEntry? current) =>
        current switch
        {
            _ when saved.HasBinaryName => KeyState.Unsupported,
            { IsRejected: true } => KeyState.Rejected,
            _ when saved.HasContentOf(current) => KeyState.Same,
            _ when saved is { EncodedSize: > KeyEntry.TransactionBytes, FitsUrl: false } => KeyState.Unsupported,
            null => KeyState.New,
            { IsLocked: true } => KeyState.Locked,
            _ => KeyState.Changed,
        };

    /// <summary>
    /// Returns what became of a write that Consul rejected. An earlier attempt can have succeeded without a response.
    /// </summary>
    /// <returns>Null if another key of the transaction was the reason.</returns>
    public static KeyState? AfterRejection(KeyEntry write, KeyEntry? current) =>
        current is { IsRejected: true } ? KeyState.Rejected
        : write.HasContentOf(current) ? KeyState.Restored
        : write.Index != (current?.Index ?? 0) ? KeyState.Conflict
        : null;

    /// <summary>
    /// Returns each key from the pipeline once. Keys from several snapshots could have different values.
    /// </summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static KeyEntry[] Distinct(IReadOnlyList<ConsulSnapshotKey> keys) =>
        keys.DistinctBy(static key => (key.Origin.Path, key.Origin.Snapshot.Index, key.Entry.Scope)).Count() == 1
            ? [.. keys.Select(static key => key.Entry).DistinctBy(static key => key.Name)]
            : throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "The keys are from several snapshots, namespaces, or partitions.",
                "Restore the keys of one snapshot, namespace, and partition at a time.",
                keys[0].Origin.Path
            );

    public static bool IsEnterprise(PetSetObservation set) =>
        set.Consul!.Members.Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
            .Select(static member => member.IsEnterprise)
            .DefaultIfEmpty()
            .All(static isEnterprise => isEnterprise);

    public static PlanRefusal? Refusal(RestoreRequest request, KeyScope scope, PetSetObservation set)
    {
        if (ConsulPreconditions.Refusal(set) is { } refusal)
        {
            return refusal;
        }

        if (set.Workload.Restore is not null)
        {
            return new PlanRefusal(
                ErrorId.SnapshotKeyNotRestored,
                $"A restore of all data of '{set.Workload.Name}' is not finished, "
                    + "and can still replace what you restore now.",
                Advice.Run("Finish that restore first. To see how", $"Test-ConsulPetSet {set.Workload.Name}")
            );
        }

        // Other servers ignore the scope in a transaction, and would overwrite their own key of that name.
        if (scope != KeyScope.Default && !IsEnterprise(set))
        {
            return new PlanRefusal(
                ErrorId.SnapshotNotSupported,
                $"'{set.Workload.Name}' does not run Consul Enterprise, so it has no namespaces or partitions.",
                "Specify a pet set that runs Consul Enterprise, or read the values with Get-ConsulSnapshotKey."
            );
        }

        return RestoreRules.OtherDatacenter(request.Snapshot, request.File, set, request.Force) is { } other
            ? new PlanRefusal(
                ErrorId.SnapshotOfOtherDatacenter,
                other.Message,
                "Check the file. To restore from it anyway, use -Force."
            )
            : null;
    }

    /// <summary>Returns an error for each reason why keys were skipped.</summary>
    public static IEnumerable<ConsulPetsException> Errors(KeyTally keys, string set) =>
        Obstacles
            .Where(obstacle => keys[obstacle.State] > 0)
            .Select(obstacle => new ConsulPetsException(
                ErrorId.SnapshotKeyNotRestored,
                $"Skipped {keys.CountOf(obstacle.State)} {obstacle.Reason}: {keys.NamesOf(obstacle.State)}.",
                obstacle.Action,
                set
            ));
}
