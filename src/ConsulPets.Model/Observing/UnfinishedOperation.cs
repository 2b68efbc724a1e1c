using static System.FormattableString;

namespace ConsulPets.Observing;

internal static class UnfinishedOperation
{
    public const string RestoreAnnotation = "consulpets.io/restore";

    /// <summary>The annotation of a workload with the name of the server that a repair makes the leader.</summary>
    public const string RepairAnnotation = "consulpets.io/quorum-repair";

    /// <summary>Names the survivor of that repair if its recovery relies on the start guard.</summary>
    public const string GuardedRepairAnnotation = "consulpets.io/quorum-repair-guard";

    /// <summary>The index of the last entry in the log of that survivor.</summary>
    public const string RepairIndexAnnotation = "consulpets.io/quorum-repair-index";

    private const string Protect = "Protect";

    /// <summary>
    /// Returns what a set's annotations record as unfinished, for example <c>Resize from 3 to 5</c>. Null if there is
    /// nothing.
    /// </summary>
    public static string? Describe(ObservedWorkload workload) =>
        workload switch
        {
            { RepairSurvivor: not null } => "Repair",
            { Restore: not null } => "Restore",

            // The state of a suspended set stays, because it contains the size.
            { Operation: { Kind: OperationKind.Suspend }, Replicas: 0 } => null,
            { Operation: { } state } when IsObsolete(workload, state) => null,
            { Operation: { } state } => Describe(state),
            { HasOperation: true } => "Unknown",
            { PendingProtection: not null } => Protect,
            _ => null,
        };

    /// <summary>
    /// Returns whether an operation restarts only servers that the set no longer has, because somebody has scaled it.
    /// </summary>
    public static bool IsObsolete(ObservedWorkload workload, OperationState state)
    {
        if (workload.Kind != PetSetKind.StatefulSet || state.NamedServers is not { Count: > 0 } servers)
        {
            return false;
        }

        return !servers.Any(server => workload.CanHaveServer(server));
    }

    /// <summary>
    /// Returns the kind of an unfinished operation, and where it is paused, for example <c>Update, paused after
    /// consul-2</c>.
    /// </summary>
    public static string DescribeWithPause(OperationState state) =>
        state.PausedAfter is { } canary ? $"{Describe(state)}, paused after {canary}" : Describe(state);

    /// <summary>Returns a short description of an unfinished operation.</summary>
    public static string Describe(OperationState state)
    {
        if (state.Kind == OperationKind.Resize)
        {
            string volumes = state.Volumes == VolumePolicy.Delete ? " with -VolumePolicy Delete" : string.Empty;
            return Invariant($"Resize from {state.FromReplicas} to {state.TargetReplicas}{volumes}");
        }

        if (state.Purpose == RunPurpose.Protection)
        {
            return Protect;
        }

        return state.NamedServers is { } servers
            ? $"{state.Kind} of {string.Join(", ", servers)}"
            : state.Kind.ToString();
    }
}
