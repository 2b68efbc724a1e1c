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
        string? canary = operation.Canary ? FindCanary(view) : operation.StopAfter;
        if (canary is null || !view.IsPreconditionEnabled(PreconditionKind.Canary))
        {
            return EndPause(view);
        }

        // A controller can change the settings again during a pause. Then the canary needs them too.
        ObservedPod? pod = view.Pods.FirstOrDefault(candidate => candidate.Name == canary);
        bool isOutdated = pod is not null && view.IsPending(pod);
        bool staysPaused = operation.Canary ? !isOutdated : state.StoppedBy == operation.RunId;
        if (state.PausedAfter == canary && staysPaused)
        {
            string advice = operation.Canary
                ? "To continue, run the command without -Canary."
                : "To continue, run the command again.";
            return OperationDecision.Pause($"'{view.Workload.Name}' is paused after {canary}. {advice}", canary);
        }

        if (operation.Canary && view.IsStatefulSet && pod is null or { Deleting: true })
        {
            return OperationDecision.Wait(PreconditionKind.Controller, $"{canary} is waiting for its new Pod");
        }

        bool isPauseRequested = operation.Canary || state.StoppedAfter != canary;
        bool hasWorkLeft = view.Pods.Any(view.IsPending) || AlwaysPauses(operation);
        bool isReplaced = !isOutdated && (pod is not null || !view.IsStatefulSet);
        if (!isPauseRequested || !hasWorkLeft || !isReplaced)
        {
            return EndPause(view);
        }

        return PauseAfter(view, canary, pod);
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

    private static OperationDecision PauseAfter(OperationView view, string canary, ObservedPod? pod)
    {
        // Servers that are stuck on the previous template do not recover before the rollout continues, and the first
        // election can need the change on all servers.
        bool hasStuckServers = view.Pods.Any(other => view.IsPending(other) && OperationView.IsStuck(other));
        bool skipsVerification =
            pod is { Running: true } && (view.IsEmptySet || (view.Operation.Canary && hasStuckServers));
        if (!skipsVerification && ServerRolloutPlanner.VerifyLast(view) is { } verification)
        {
            return verification;
        }

        if (Leadership.CheckOlderVersionLeads(view, null) is { } blocker)
        {
            return blocker.ToDecision(view);
        }

        OperationState pausedState = view.State with
        {
            StoppedAfter = canary,
            StoppedBy = view.Operation.RunId,
            ContinuedBy = null,
            OriginalSettings = view.State.OriginalSettings with { CleanupDeadServers = false },
        };
        return view.PlanWrite(OperationStepKind.AnnotateOperation, $"pause after {canary} in", pausedState);
    }

    // From here on, an unfinished operation is not a deliberate pause anymore.
    private static OperationDecision? EndPause(OperationView view)
    {
        if (view.State.PausedAfter is not { } canary)
        {
            return null;
        }

        OperationState state = view.State with { ContinuedBy = view.Operation.RunId };
        return view.PlanWrite(OperationStepKind.AnnotateOperation, $"continue after {canary} in", state);
    }

    // A second rollback would return to the revision that the first one left. So with -Canary, a rollback pauses even
    // if no server is left to change.
    private static bool AlwaysPauses(OperationRequest operation) =>
        operation is { Canary: true, Kind: OperationKind.Undo };

    private static string? FindCanary(OperationView view)
    {
        string? recordedCanary = view.State.Canary ?? view.State.StoppedAfter;
        if (recordedCanary is not null)
        {
            return recordedCanary;
        }

        bool pausesWithoutChange = AlwaysPauses(view.Operation) && !view.Pods.Any(view.IsPending);
        return pausesWithoutChange && view.Pods.Count > 0 ? view.Pods[0].Name : null;
    }
}
