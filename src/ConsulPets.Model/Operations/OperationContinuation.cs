namespace ConsulPets.Operations;

/// <summary>Decides how a request relates to the unfinished operation of a set.</summary>
internal static class OperationContinuation
{
    /// <summary>Returns whether a request continues the set's current operation.</summary>
    public static bool Continues(OperationRequest operation, OperationObservation observation) =>
        observation.State is { } state && IsSame(operation, state);

    public static bool IsSame(OperationRequest operation, OperationState state) =>
        operation.Kind == state.Kind
        && operation.Kind switch
        {
            OperationKind.Update or OperationKind.Undo => operation.TemplateHash == state.TemplateHash,
            OperationKind.Resize => operation.Replicas == state.TargetReplicas && operation.Volumes == state.Volumes,
            OperationKind.Resume => operation.Replicas is null || operation.Replicas == state.TargetReplicas,
            OperationKind.Restart or OperationKind.Reset => NamesSameServers(operation, state),
            _ => true,
        };

    /// <summary>Refuses because of an unfinished operation.</summary>
    public static PlanRefusal CreateInProgressRefusal(ObservedWorkload workload, OperationState state)
    {
        if (state.Kind == OperationKind.Suspend)
        {
            return ConsulPreconditions.RefuseSuspendedSet(workload);
        }

        (string, Suggestion)? alternative = state.Kind switch
        {
            OperationKind.Update when state is { Purpose: not RunPurpose.Protection, EmptyAt: null } => (
                "roll back instead",
                new Suggestion.Undo()
            ),
            OperationKind.Resize => ("return to the previous size instead", new Suggestion.Resize(state.FromReplicas)),
            OperationKind.Resume => ("stop the servers again instead", new Suggestion.Suspend()),
            _ => null,
        };
        List<(string, Suggestion)> suggestions = [("complete it", SuggestCommand(workload, state))];
        if (alternative is not null)
        {
            suggestions.Add(alternative.Value);
        }

        return PlanRefusal.Suggest(
            workload,
            ErrorId.OperationInProgress,
            $"Another operation on '{workload.Name}' is not complete: {UnfinishedOperation.DescribeWithPause(state)}.",
            [.. suggestions]
        );
    }

    /// <summary>Returns the command that continues an unfinished operation.</summary>
    public static Suggestion SuggestCommand(ObservedWorkload workload, OperationState state) =>
        state.Kind switch
        {
            OperationKind.Restart => new Suggestion.Restart(state.NamedServers, Waits: false),
            OperationKind.Reset => new Suggestion.Reset(state.NamedServers!),
            OperationKind.Update => state.Purpose == RunPurpose.Protection
                ? new Suggestion.Protect(ProtectionGoal.Create(workload))
                : new Suggestion.Update(),
            OperationKind.Undo => new Suggestion.Undo(),
            OperationKind.Resize => new Suggestion.Resize(state.TargetReplicas, state.Volumes),
            OperationKind.Suspend => new Suggestion.Suspend(),
            _ => new Suggestion.Resume(),
        };

    private static bool NamesSameServers(OperationRequest operation, OperationState state)
    {
        var requestedServers = new HashSet<string>(operation.NamedServers ?? [], StringComparer.OrdinalIgnoreCase);
        return requestedServers.SetEquals(state.NamedServers ?? []);
    }
}
