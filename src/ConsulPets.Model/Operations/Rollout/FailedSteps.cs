namespace ConsulPets.Operations;

/// <summary>The update method that replaces one that has failed.</summary>
/// <param name="Reason">Completes "because".</param>
/// <param name="Server">The server that takes it. Null for all that would reload or restart.</param>
internal sealed record Fallback(UpdateMethod Method, string Reason, string? Server = null)
{
    /// <summary>What a new Pod can cost, compared with a change inside the Pod.</summary>
    public const string NewPodRisk = "Clients that hold locks through a server can lose them when it gets a new Pod.";

    public override string ToString()
    {
        if (Method != UpdateMethod.NewPod)
        {
            return $"The remaining servers restart, because {Reason}.";
        }

        string action = Server is null ? "The remaining servers get new Pods" : $"{Server} gets a new Pod";
        return $"{action}, because {Reason}. {NewPodRisk}";
    }
}

/// <summary>
/// Handles a step that has failed. If its update method is unavailable, the server uses the next method. If the change
/// itself is rejected, the rollout stops, because the next method would start a server with that change.
/// </summary>
internal static class FailedSteps
{
    /// <summary>
    /// Returns whether an error shows that the account, a policy, or the image does not allow an update method.
    /// </summary>
    public static bool IsObstacle(ErrorId? error) =>
        error
            is ErrorId.KubernetesForbidden
                or ErrorId.KubernetesInvalid
                or ErrorId.PodCommandFailed
                or ErrorId.ConsulPermissionDenied;

    /// <summary>Returns the words after "because" for the message of an error.</summary>
    public static string FormatReason(string message) => $"of this error: {message.TrimEnd('.')}";

    /// <summary>
    /// Returns whether the planner handles a failure. Otherwise, the step is repeated or its error ends the command.
    /// </summary>
    public static bool CanHandle(OperationView view, StepOutcome outcome)
    {
        if (IsRejection(view, outcome) || FindFallback(view, outcome) is not null)
        {
            return true;
        }

        return outcome.Step.Kind switch
        {
            OperationStepKind.ReturnToService => outcome.Error == ErrorId.AdmissionWouldRestart,
            OperationStepKind.LeaveService or OperationStepKind.RestoreSelector => IsObstacle(outcome.Error),
            OperationStepKind.LendCpu => outcome.Error != ErrorId.AdmissionCausedRestart,
            OperationStepKind.RestoreCpu => IsObstacle(outcome.Error)
                || outcome.Error is ErrorId.AdmissionWouldRestart or ErrorId.KubernetesRequestFailed,
            _ => false,
        };
    }

    /// <summary>Returns the next update method. Null if the method is not the problem.</summary>
    public static Fallback? FindFallback(OperationView view, StepOutcome outcome)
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

        string reason = FormatReason(outcome.Message);
        OperationStep step = outcome.Step;
        if (step.Kind == OperationStepKind.RestartInPlace && IsObstacle(error))
        {
            // The signal can have arrived, and a repetition would stop the server again. A failed request says nothing
            // about the other servers.
            string? server = error == ErrorId.PodCommandFailed ? step.Target : null;
            return new Fallback(UpdateMethod.NewPod, reason, server);
        }

        if (step.Kind == OperationStepKind.PauseCleanup && IsObstacle(error))
        {
            return new Fallback(UpdateMethod.NewPod, reason);
        }

        if (!LeavesServerRunning(step))
        {
            return null;
        }

        if (error is ErrorId.ConsulPermissionDenied or ErrorId.ConsulRequestFailed)
        {
            return new Fallback(UpdateMethod.Restart, reason);
        }

        bool needsNewPod = IsObstacle(error) || error is ErrorId.MemoryLimitTooLow or ErrorId.ChangeRejected;
        return needsNewPod ? new Fallback(UpdateMethod.NewPod, reason, step.Target) : null;
    }

    /// <summary>Returns the risk of a plan in which servers get new Pods only for lack of a permission.</summary>
    public static RolloutFinding CheckPermissions(OperationView view, IEnumerable<ObservedPod> deletedPods)
    {
        ObservedPod[] pods = [.. deletedPods.Where(pod => view.FindUpdate(pod) is { Denial: not null })];
        if (pods.Length == 0 || !view.Operation.InPlace)
        {
            return RolloutFinding.None;
        }

        string names = Phrases.List([.. pods.Select(static pod => pod.Name)]);
        string denial = view.FindUpdate(pods[0])!.Denial!;
        string risk =
            $"A permission is missing, so these servers get new Pods: {names}. "
            + $"{Phrases.EndWithPeriod(denial)} {Fallback.NewPodRisk} "
            + "To keep the Pods, get the permission first.";
        return new RolloutFinding { Risks = [risk] };
    }

    /// <summary>Refuses to start an operation whose change a dry run has rejected.</summary>
    public static PlanRefusal? CheckStart(OperationView view)
    {
        if (FindRejectedPod(view, view.Pods) is not var (_, message))
        {
            return null;
        }

        Advice advice = HarmfulChange.IsFromTool(view.Workload, view.Operation)
            ? $"{GetNewPodAdvice(view)} " + HarmfulChange.GetRollbackAdvice(view.Workload, view.Operation)
            : $"Fix the reported problem, then run the command again. {GetNewPodAdvice(view)}";

        // A quota or a LimitRange rejects the new Pod too, and that refusal says more.
        return AdmissionPreconditions.FindPodRejection(view)
            ?? new PlanRefusal(ErrorId.ChangeRejected, $"{message} The command has not changed any server.", advice);
    }

    /// <summary>Ends a rollout whose change Consul or Kubernetes has rejected.</summary>
    public static Blocker? CheckRejection(OperationView view)
    {
        if (view.Observation.Outcomes.FirstOrDefault(outcome => IsRejection(view, outcome)) is not { } rejection)
        {
            return CheckDryRuns(view);
        }

        string server = rejection.Step.Target;
        if (rejection.Error == ErrorId.ConsulRequestFailed)
        {
            string message = $"{server} cannot reload the new settings. {rejection.Message}";
            string? alternative =
                view.Operation.Kind == OperationKind.Undo ? "To use new Pods instead, add -ReplacePods." : null;
            return HarmfulChange.StopRollout(view, server, ErrorId.ChangeRejected, message, alternative);
        }

        return HarmfulChange.StopRollout(
            view,
            server,
            ErrorId.ChangeRejected,
            rejection.Message,
            GetNewPodAdvice(view)
        );
    }

    private static Blocker? CheckDryRuns(OperationView view)
    {
        if (view.State.ReplacesPods || FindRejectedPod(view, view.Pods.Where(view.IsPending)) is not var (pod, message))
        {
            return null;
        }

        return AdmissionPreconditions.CheckNewPod(view)
            ?? HarmfulChange.StopRollout(view, pod.Name, ErrorId.ChangeRejected, message, GetNewPodAdvice(view));
    }

    private static (ObservedPod Pod, string Message)? FindRejectedPod(OperationView view, IEnumerable<ObservedPod> pods)
    {
        foreach (ObservedPod pod in pods.Where(static pod => !pod.Deleting))
        {
            if (view.FindUpdate(pod)?.Rejection is { } message)
            {
                return (pod, message);
            }
        }

        return null;
    }

    private static string GetNewPodAdvice(OperationView view) =>
        view.Operation.Kind == OperationKind.Restart
            ? "To use new Pods instead, omit -InPlace."
            : "If a new Pod can run with this change, add -ReplacePods.";

    // The kubelet counts the cache of the file system as memory in use. If Consul itself needs much less than the
    // limit, a new Pod is safe.
    private static bool IsRejection(OperationView view, StepOutcome outcome)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Rejection))
        {
            return false;
        }

        return outcome.Error switch
        {
            ErrorId.ChangeRejected => true,
            ErrorId.ConsulRequestFailed => outcome.Step.Kind == OperationStepKind.UpdateRunning,
            ErrorId.MemoryLimitTooLow => !view.Operation.HasAmpleMemory,
            _ => false,
        };
    }

    private static bool LeavesServerRunning(OperationStep step) =>
        step.Kind is OperationStepKind.UpdateRunning or OperationStepKind.PrepareRestart;
}
