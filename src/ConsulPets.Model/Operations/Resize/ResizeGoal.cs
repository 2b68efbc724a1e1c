namespace ConsulPets.Operations;

/// <summary>The goal of a resize, a suspend, or a resume, including what an unfinished operation knew.</summary>
/// <param name="From">
/// The previous size. A suspend returns to it later. A resize removes servers up to it, and includes an unfinished
/// resize before it.
/// </param>
/// <param name="LeavesOnTerminate">Whether the servers leave Raft when they stop. Null if unknown.</param>
internal sealed record ResizeGoal(int Target, int From, bool? LeavesOnTerminate)
{
    /// <summary>Returns null if a suspended set's previous size is unknown.</summary>
    public static ResizeGoal? Of(OperationView view)
    {
        int now = view.Workload.Replicas;
        OperationRequest operation = view.Operation;
        OperationState? suspended = view.Observation.State
            is { Kind: OperationKind.Suspend or OperationKind.Resume } state
            ? state
            : null;
        int? previous = suspended?.Kind == OperationKind.Suspend ? suspended.FromReplicas : suspended?.TargetReplicas;

        // A stopped server cannot be asked, and only some may have started again.
        bool? leaves = suspended?.LeavesOnTerminate ?? view.Observation.LeavesOnTerminate;
        switch (operation.Kind)
        {
            case OperationKind.Suspend:
                // Another client can have started the set again, with another size and configuration.
                return new ResizeGoal(0, Math.Max(now, previous ?? 0), view.Observation.LeavesOnTerminate ?? leaves);
            case OperationKind.Resume when suspended is null && now > 0:
                return new ResizeGoal(now, now, leaves);
            case OperationKind.Resume:
                // A resume never stops a server, even if another client started more.
                return (operation.Replicas ?? previous) is { } size
                    ? new ResizeGoal(Math.Max(now, size), now, leaves)
                    : null;
            default:
                int unfinished = view.Observation.State is { Kind: OperationKind.Resize } resize
                    ? resize.FromReplicas
                    : 0;
                return new ResizeGoal(operation.Replicas ?? now, Math.Max(now, unfinished), leaves);
        }
    }

    /// <summary>Returns a warning if an update replaces a command that was adding servers. Null if not.</summary>
    public static string? Forgotten(OperationRequest operation, OperationObservation observation)
    {
        ObservedWorkload set = observation.Set.Workload;
        return
            operation.TemplateHash is not null
            && observation.State is { Kind: OperationKind.Resize or OperationKind.Resume } replaced
            && replaced.TargetReplicas > set.Replicas
            ? $"'{set.FullName}' has {Phrases.Count(set.Replicas, "server")}, "
                + "because the update replaced an interrupted command that was starting more servers. "
                + $"To start the remaining servers, run: {new Suggestion.Resize(replaced.TargetReplicas).Text(set)}"
            : null;
    }

    /// <summary>
    /// Returns the claims whose data an operation deletes: those of removed servers, and only if the user asked for it.
    /// </summary>
    public static IReadOnlyList<string> ClaimsToDelete(OperationRequest operation, OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        return Of(view)?.ClaimsToDelete(view) ?? [];
    }

    public IReadOnlyList<string> ClaimsToDelete(OperationView view)
    {
        int first = view.Workload.FirstOrdinal;
        return view.Operation is { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete }
            ?
            [
                .. view
                    .Set.Claims.Where(claim =>
                        !claim.Deleting && claim.Ordinal >= first + Target && claim.Ordinal < first + From
                    )
                    .Select(static claim => claim.Name),
            ]
            : [];
    }

    /// <summary>
    /// Returns the size at which the voters run again that somebody has scaled away, so that the set has no leader.
    /// Null if the requested size does not help.
    /// </summary>
    public static int? SizeWithVoters(OperationView view, int target) =>
        view.Operation.Kind == OperationKind.Resize
        && target > view.Workload.Replicas
        && LeaderDiagnosis.Of(view.Set) is { Fix: Suggestion.Resize { Replicas: var size } }
            ? Math.Min(size, target)
            : null;
}
