namespace ConsulPets.Operations;

/// <summary>The way that replaces one that has failed.</summary>
/// <param name="Reason">Completes "because".</param>
/// <param name="Server">The server that takes it. Null for all that would reload or restart.</param>
internal sealed record Fallback(ChangeWay Way, string Reason, string? Server = null)
{
    /// <summary>
    /// Whether something is wrong. A missing permission must not stop a script that used to get new Pods.
    /// </summary>
    public bool IsWarning { get; init; }

    public override string ToString() =>
        Server is not null
            ? $"{Server} gets a new Pod, because {Reason}."
            : $"The remaining servers {(Way == ChangeWay.NewPod ? "get new Pods" : "restart")}, because {Reason}.";
}

/// <summary>
/// Answers a step that has failed. If its way is unavailable, the server takes the next way. If the change itself is
/// rejected, the rollout stops, because the next way would start a server with that change.
/// </summary>
internal static class FailedSteps
{
    /// <summary>Returns whether an error shows that the account, a policy, or the image does not allow a way.</summary>
    public static bool IsObstacle(ErrorId? error) =>
        error
            is ErrorId.KubernetesForbidden
                or ErrorId.KubernetesInvalid
                or ErrorId.PodCommandFailed
                or ErrorId.ConsulPermissionDenied;

    /// <summary>Returns the words after "because" for the message of an error.</summary>
    public static string Reason(string message) => $"of this error: {message.TrimEnd('.')}";

    /// <summary>
    /// Returns whether the planner has an answer to a failure. Otherwise, the step is repeated or its error ends the
    /// command.
    /// </summary>
    public static bool HasAnswer(OperationView view, StepOutcome outcome) =>
        IsRejection(view, outcome)
        || FallbackFor(view, outcome) is not null
        || outcome is { Step.Kind: OperationStepKind.ReturnToService, Error: ErrorId.AdmissionWouldRestart }
        || (
            outcome.Step.Kind is OperationStepKind.LeaveService or OperationStepKind.RestoreSelector
            && IsObstacle(outcome.Error)
        );

    /// <summary>Returns the next way. Null if the way is not the problem.</summary>
    public static Fallback? FallbackFor(OperationView view, StepOutcome outcome)
    {
        if (outcome.Error is not { } error || IsRejection(view, outcome))
        {
            return null;
        }

        // A new Pod would get the webhook's change too, which the user has not confirmed, and no Pod has tried.
        if (error is ErrorId.AdmissionWouldRestart or ErrorId.AdmissionCausedRestart)
        {
            return null;
        }

        string reason = Reason(outcome.Message);
        return outcome.Step.Kind switch
        {
            // The signal can have arrived, and a repetition would stop the server again.
            OperationStepKind.RestartInPlace => new(ChangeWay.NewPod, reason) { IsWarning = true },
            OperationStepKind.PauseCleanup when IsObstacle(error) => new(ChangeWay.NewPod, reason),
            _ when !LeavesServerRunning(outcome.Step) => null,
            _ when error is ErrorId.ConsulPermissionDenied or ErrorId.ConsulRequestFailed => new(
                ChangeWay.Restart,
                reason
            ),
            _ when IsObstacle(error) || error is ErrorId.MemoryLimitTooLow or ErrorId.ChangeRejected => new(
                ChangeWay.NewPod,
                reason,
                outcome.Step.Target
            ),
            _ => null,
        };
    }

    /// <summary>Ends a rollout whose change Consul or the kubelet has rejected.</summary>
    public static Blocker? Rejection(OperationView view)
    {
        if (view.Observation.Outcomes.FirstOrDefault(outcome => IsRejection(view, outcome)) is not { } rejected)
        {
            return null;
        }

        string server = rejected.Step.Target;
        return rejected.Error == ErrorId.ConsulRequestFailed
            ? HarmfulChange.Stop(
                view,
                server,
                ErrorId.ChangeRejected,
                $"{server} cannot reload the new settings. {rejected.Message}",
                view.Operation.Kind == OperationKind.Undo ? "To use new Pods instead, add -ReplacePods." : null
            )
            : HarmfulChange.Stop(
                view,
                server,
                ErrorId.ChangeRejected,
                rejected.Message,
                "If a new Pod can run with these resources, add -ReplacePods."
            );
    }

    // The kubelet counts the cache of the file system as memory in use. If Consul itself needs much less than the
    // limit, a new Pod is safe.
    private static bool IsRejection(OperationView view, StepOutcome outcome) =>
        view.Guards(OperationGate.Rejection)
        && LeavesServerRunning(outcome.Step)
        && (
            outcome
                is { Error: ErrorId.ChangeRejected }
                    or { Error: ErrorId.ConsulRequestFailed, Step.Kind: OperationStepKind.UpdateRunning }
            || (outcome.Error is ErrorId.MemoryLimitTooLow && !view.Operation.HasAmpleMemory)
        );

    private static bool LeavesServerRunning(OperationStep step) =>
        step.Kind is OperationStepKind.UpdateRunning or OperationStepKind.PrepareRestart;
}
