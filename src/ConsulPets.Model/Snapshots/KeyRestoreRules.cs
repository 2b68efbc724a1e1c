namespace ConsulPets.Snapshots;

/// <summary>
/// Decides which keys of a snapshot can be written back. The servers never read the file, so its version does not
/// matter.
/// </summary>
internal static class KeyRestoreRules
{
    private static readonly (KeyState State, string Reason, string Action)[] SkipReasons =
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

    public static KeyState Compare(KeyEntry savedKey, KeyEntry? currentKey) =>
        currentKey switch
        {
            _ when savedKey.HasBinaryName => KeyState.Unsupported,
            { IsRejected: true } => KeyState.Rejected,
            _ when savedKey.HasContentOf(currentKey) => KeyState.Same,
            _ when savedKey is { EncodedSize: > KeyEntry.MaxTransactionBytes, FitsUrl: false } => KeyState.Unsupported,
            null => KeyState.New,
            { IsLocked: true } => KeyState.Locked,
            _ => KeyState.Changed,
        };

    /// <summary>
    /// Returns what became of a write that Consul rejected. An earlier attempt can have succeeded without a response.
    /// </summary>
    /// <returns>Null if another key of the transaction was the reason.</returns>
    public static KeyState? ClassifyRejection(KeyEntry write, KeyEntry? currentKey)
    {
        if (currentKey is { IsRejected: true })
        {
            return KeyState.Rejected;
        }

        if (write.IsDeletion ? currentKey is null : write.HasContentOf(currentKey))
        {
            return KeyState.Restored;
        }

        long currentIndex = currentKey?.Index ?? 0;
        return write.Index == currentIndex ? null : KeyState.Conflict;
    }

    /// <summary>
    /// Returns each key from the pipeline once. Keys from several snapshots could have different values.
    /// </summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static KeyEntry[] GetDistinctKeys(IReadOnlyList<ConsulSnapshotKey> keys)
    {
        int originCount = keys.DistinctBy(static key => (key.Origin.Path, key.Origin.Snapshot.Index, key.Entry.Scope))
            .Count();
        if (originCount != 1)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "The keys are from several snapshots, namespaces, or partitions.",
                "Restore the keys of one snapshot, namespace, and partition at a time.",
                keys[0].Origin.Path
            );
        }

        return [.. keys.Select(static key => key.Entry).DistinctBy(static key => key.Name)];
    }

    public static bool IsEnterprise(PetSetObservation set)
    {
        ObservedMember[] servers =
        [
            .. set.Consul!.Members.Where(static member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            ),
        ];
        return servers.Length > 0 && servers.All(static server => server.IsEnterprise);
    }

    public static PlanRefusal? CheckCanRestore(RestoreRequest request, KeyScope scope, PetSetObservation set)
    {
        if (ConsulPreconditions.Check(set) is { } refusal)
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

        PlanRefusal? datacenterRefusal = RestoreRules.CheckDatacenter(
            request.Snapshot,
            request.File,
            set,
            request.Force
        );
        if (datacenterRefusal is null)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.SnapshotOfOtherDatacenter,
            datacenterRefusal.Message,
            "Check the file. To restore from it anyway, use -Force."
        );
    }

    /// <summary>Returns an error for each reason why keys were skipped.</summary>
    public static IEnumerable<ConsulPetsException> CreateErrors(KeyTally keys, string set) =>
        SkipReasons
            .Where(skipReason => keys[skipReason.State] > 0)
            .Select(skipReason => new ConsulPetsException(
                ErrorId.SnapshotKeyNotRestored,
                $"Skipped {keys.FormatCount(skipReason.State)} {skipReason.Reason}: "
                    + $"{keys.FormatNames(skipReason.State)}.",
                skipReason.Action,
                set
            ));
}
