namespace ConsulPets.Operations;

/// <summary>
/// Pauses a rollout after one server. With -StopAfter, the user names the server, and the next run continues. With
/// -Canary, the server is the first one that the rollout changes, and only a run without -Canary continues.
/// </summary>
internal static class CanaryPlanner
{
    /// <summary>
    /// Returns the step that starts or ends a pause, or the end of the run. Null if the rollout goes on.
    /// </summary>
    public static OperationDecision? Decide(OperationView view)
    {
        (OperationRequest operation, OperationState state) = (view.Operation, view.State);
        string? canary = operation.Canary ? Chosen(view) : operation.StopAfter;
        if (canary is null || !view.Guards(OperationGate.Canary))
        {
            return Continue(view);
        }

        // A controller can change the settings again during a pause. Then the canary needs them too.
        ObservedPod? pod = view.Pets.FirstOrDefault(one => one.Name == canary);
        bool isOutdated = pod is not null && view.IsPending(pod);
        if (state.PausedAfter == canary && (operation.Canary ? !isOutdated : state.StoppedBy == operation.Run))
        {
            string next = $"To continue, run the command {(operation.Canary ? "without -Canary" : "again")}.";
            return OperationDecision.Pause($"'{view.Workload.Name}' is paused after {canary}. {next}", canary);
        }

        if (operation.Canary && view.IsStatefulSet && pod is null or { Deleting: true })
        {
            return OperationDecision.Hold(OperationGate.Controller, $"the controller has not recreated {canary} yet");
        }

        bool isWanted = operation.Canary || state.StoppedAfter != canary;
        bool hasRest = view.Pets.Any(view.IsPending) || AlwaysPauses(operation);
        bool isReplaced = !isOutdated && (pod is not null || !view.IsStatefulSet);
        if (!isWanted || !hasRest || !isReplaced)
        {
            return Continue(view);
        }

        Borrowed kept = state.Borrowed with { CleanupDeadServers = false };
        OperationState paused = state with
        {
            StoppedAfter = canary,
            StoppedBy = operation.Run,
            ContinuedBy = null,
            Borrowed = kept,
        };

        // Servers that are stuck on the previous template do not recover before the rollout continues.
        bool waitsInVain =
            operation.Canary
            && pod is { Running: true }
            && view.Pets.Any(other => view.IsPending(other) && OperationView.IsStuck(other));
        return (waitsInVain ? null : TurnPlanner.VerifyLast(view))
            ?? Leadership.ReturnToOlder(view, null)?.ToDecision(view)
            ?? view.Write(OperationStepKind.AnnotateOperation, $"pause after {canary} in", paused);
    }

    /// <summary>
    /// Returns the sentence of a prompt that names the servers of this run. Null if no pause is involved.
    /// </summary>
    public static string? Describe(OperationView view, ConsulPetPlan plan)
    {
        if (view.Operation is { Canary: false, StopAfter: null } && view.Observation.State?.PausedAfter is null)
        {
            return null;
        }

        string servers = string.Join(", ", plan.Steps.Select(static step => step.Server).OfType<string>().Distinct());
        string changes = servers.Length == 0 ? "changes no further server" : $"changes {servers}";
        return plan.PausedAfter is { } canary
            ? $"This run {changes}, and pauses after {canary}."
            : $"This run {changes}, and does not pause.";
    }

    // From here on, an unfinished operation is not a deliberate pause anymore.
    private static OperationDecision? Continue(OperationView view) =>
        view.State.PausedAfter is { } canary
            ? view.Write(
                OperationStepKind.AnnotateOperation,
                $"continue after {canary} in",
                view.State with
                {
                    ContinuedBy = view.Operation.Run,
                }
            )
            : null;

    // A second rollback would return to the revision that the first one left. So with -Canary, a rollback pauses even
    // if no server is left to change.
    private static bool AlwaysPauses(OperationRequest operation) =>
        operation is { Canary: true, Kind: OperationKind.Undo };

    private static string? Chosen(OperationView view) =>
        view.State.Canary
        ?? view.State.StoppedAfter
        ?? (
            AlwaysPauses(view.Operation) && !view.Pets.Any(view.IsPending) && view.Pets is [var first, ..]
                ? first.Name
                : null
        );
}
