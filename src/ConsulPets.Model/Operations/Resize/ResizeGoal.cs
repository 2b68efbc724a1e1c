namespace ConsulPets.Operations;

/// <summary>The goal of a resize, a suspend, or a resume, including what an unfinished operation knew.</summary>
/// <param name="PreviousSize">
/// The previous size. A suspend returns to it later. A resize removes servers up to it, and includes an unfinished
/// resize before it.
/// </param>
/// <param name="LeavesOnTerminate">Whether the servers leave Raft when they stop. Null if unknown.</param>
internal sealed record ResizeGoal(int TargetSize, int PreviousSize, bool? LeavesOnTerminate)
{
    /// <summary>Returns null if a suspended set's previous size is unknown.</summary>
    public static ResizeGoal? Find(OperationView view)
    {
        int currentSize = view.Workload.Replicas;
        OperationRequest operation = view.Operation;
        OperationState? suspension = view.Observation.State
            is { Kind: OperationKind.Suspend or OperationKind.Resume } state
            ? state
            : null;
        int? previousSize =
            suspension?.Kind == OperationKind.Suspend ? suspension.FromReplicas : suspension?.TargetReplicas;

        // A stopped server cannot be asked, and only some may have started again.
        bool? leavesOnTerminate = suspension?.LeavesOnTerminate ?? view.Observation.LeavesOnTerminate;
        switch (operation.Kind)
        {
            case OperationKind.Suspend:
                // Another client can have started the set again, with another size and configuration.
                return new ResizeGoal(
                    0,
                    Math.Max(currentSize, previousSize ?? 0),
                    view.Observation.LeavesOnTerminate ?? leavesOnTerminate
                );
            case OperationKind.Resume when suspension is null && currentSize > 0:
                return new ResizeGoal(currentSize, currentSize, leavesOnTerminate);
            case OperationKind.Resume:
                // A resume never stops a server, even if another client started more.
                return (operation.Replicas ?? previousSize) is { } size
                    ? new ResizeGoal(Math.Max(currentSize, size), currentSize, leavesOnTerminate)
                    : null;
            default:
                int sizeBeforeResize = view.Observation.State is { Kind: OperationKind.Resize } resize
                    ? resize.FromReplicas
                    : 0;
                return new ResizeGoal(
                    operation.Replicas ?? currentSize,
                    Math.Max(currentSize, sizeBeforeResize),
                    leavesOnTerminate
                );
        }
    }

    /// <summary>Returns a warning if an update replaces a command that was adding servers. Null if not.</summary>
    public static string? DescribeAbandonedResize(OperationRequest operation, OperationObservation observation)
    {
        ObservedWorkload set = observation.Set.Workload;
        if (operation.TemplateHash is null || observation.State is not { } replacedState)
        {
            return null;
        }

        bool wasGrowing =
            replacedState.Kind is OperationKind.Resize or OperationKind.Resume
            && replacedState.TargetReplicas > set.Replicas;
        return wasGrowing
            ? $"'{set.FullName}' has {Phrases.Count(set.Replicas, "server")}, "
                + "because the update replaced an interrupted command that was starting more servers. "
                + "To start the remaining servers, run: "
                + $"{new Suggestion.Resize(replacedState.TargetReplicas).ToCommandText(set)}"
            : null;
    }

    /// <summary>
    /// Returns the claims whose data an operation deletes: those of removed servers, and only if the user asked for it.
    /// </summary>
    public static IReadOnlyList<string> GetClaimsToDelete(OperationRequest operation, OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        return Find(view)?.GetClaimsToDelete(view) ?? [];
    }

    public IReadOnlyList<string> GetClaimsToDelete(OperationView view)
    {
        if (view.Operation is not { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete })
        {
            return [];
        }

        int firstOrdinal = view.Workload.FirstOrdinal + TargetSize;
        int endOrdinal = view.Workload.FirstOrdinal + PreviousSize;
        return
        [
            .. from claim in view.Set.Claims
            where !claim.Deleting
            where claim.Ordinal is { } ordinal && ordinal >= firstOrdinal && ordinal < endOrdinal
            select claim.Name,
        ];
    }

    /// <summary>
    /// If a set has no leader because somebody has scaled it down, returns the size at which the missing voters run
    /// again. Null if the requested size does not help.
    /// </summary>
    public static int? FindSizeThatRestoresQuorum(OperationView view, int target)
    {
        if (view.Operation.Kind != OperationKind.Resize || target <= view.Workload.Replicas)
        {
            return null;
        }

        return LeaderDiagnosis.Diagnose(view.Set)?.Fix is Suggestion.Resize resize
            ? Math.Min(resize.Replicas, target)
            : null;
    }
}
