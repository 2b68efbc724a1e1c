namespace ConsulPets.Operations;

/// <summary>The Services through which applications reach the servers.</summary>
/// <param name="Leavable">Those that a running server can leave.</param>
/// <param name="Others">Those that send it requests until Kubernetes notices its stop.</param>
internal sealed record ObservedServices(IReadOnlyList<string> Leavable, IReadOnlyList<string> Others);

/// <summary>
/// Takes a server out of the client Service before it restarts in place, and puts it back when it has its data.
/// Meanwhile, the Service selects only by what a Pod gets from its template or from Kubernetes. So a Pod that is lost
/// after an interruption returns into the Service.
/// </summary>
internal static class ServiceMembership
{
    // By default, kube-proxy applies changes at most once a second.
    private static readonly TimeSpan PropagationDelay = TimeSpan.FromSeconds(1.2);

    /// <summary>
    /// Returns the step that takes a server out of its Services. Null if it is outside, or has to stay.
    /// </summary>
    public static OperationStep? RemoveServer(OperationView view, ObservedPod pod)
    {
        if (
            !view.IsPreconditionEnabled(PreconditionKind.Service)
            || view.Observation.Services is not { Leavable.Count: > 0 }
        )
        {
            return null;
        }

        // The Pod alone proves nothing: an earlier run can have been killed after it changed the Pod, and before it
        // changed the Service. And the selector is restored if the selected servers fail.
        StepOutcome[] writes =
        [
            .. view.Observation.Outcomes.Where(outcome =>
                outcome
                    is { Error: null, Step.Kind: OperationStepKind.LeaveService or OperationStepKind.RestoreSelector }
                && outcome.Step.Uid == pod.Uid
            ),
        ];
        bool hasLeft = pod.IsOutsideService && writes is [.., { Step.Kind: OperationStepKind.LeaveService }];
        if (hasLeft || FindFailure(view, OperationStepKind.LeaveService) is not null)
        {
            return null;
        }

        string[] excludedServers = [pod.Name, .. writes.SelectMany(static write => write.FailedServers)];
        ObservedPod[] servingPods =
        [
            .. view.Pods.Where(other =>
                !excludedServers.Contains(other.Name) && other is { Ready: true, HasServingLabel: true or null }
            ),
        ];
        ObservedPod? remainingPod = servingPods.FirstOrDefault(view.IsLeader) ?? servingPods.FirstOrDefault();
        if (remainingPod is null)
        {
            return null;
        }

        // Until an update has given all Pods the label, only the name of a Pod is safe to select.
        return new OperationStep(OperationStepKind.LeaveService, pod.Name, "stop new connections to")
        {
            Uid = pod.Uid,
            OnlyServer = ServiceLabel.IsOnAllRevisions(view.Workload, view.Set.Pods) ? null : remainingPod.Name,
        };
    }

    /// <summary>
    /// Returns when the nodes stop sending new connections to a server. Null if it has not left a Service.
    /// </summary>
    public static DateTimeOffset? FindPropagationEnd(OperationView view, ObservedPod pod) =>
        view.FindStepTime(OperationStepKind.LeaveService, pod)?.Add(PropagationDelay);

    /// <summary>Returns the step that puts any server back. Null if none is outside.</summary>
    public static OperationDecision? AddServerBack(OperationView view)
    {
        ObservedPod? outsidePod = view.Set.Pods.FirstOrDefault(pod =>
            pod is { IsOutsideService: true, Deleting: false } && CanReturn(view.Observation, pod)
        );
        if (outsidePod is null)
        {
            return null;
        }

        var step = new OperationStep(OperationStepKind.ReturnToService, outsidePod.Name, "allow new connections to")
        {
            Uid = outsidePod.Uid,
        };
        return OperationDecision.Execute(step);
    }

    /// <summary>
    /// Returns the step that gives the client Service its normal selector. Null if the Service has it.
    /// </summary>
    public static OperationDecision? RestoreSelector(OperationView view)
    {
        if (view.Observation.Selector is not { } selector)
        {
            return null;
        }

        OperationStep step = CreateRestoreStep(selector) with { Reason = "an interrupted command has changed it" };
        return OperationDecision.Execute(step);
    }

    /// <summary>Returns what the planner learns after a selector was restored because of an outage.</summary>
    public static StepOutcome CreateOutcome(SelectorOutage outage) =>
        new(CreateRestoreStep(outage.Selector) with { Uid = outage.OutsidePodUid }) { FailedServers = outage.Servers };

    public static OperationStep CreateRestoreStep(TemporarySelector selector) =>
        new(OperationStepKind.RestoreSelector, selector.Service, "restore the selector of");

    /// <summary>Returns what the plan of a restart in place says about the Services.</summary>
    public static IEnumerable<string> GetNotes(PetSetObservation set, ObservedServices services)
    {
        if (services.Leavable.Count > 0)
        {
            yield return $"Each server leaves {Phrases.NameServices(services.Leavable)} before it restarts. "
                + "Connections that are open to it end.";
            if (set.Workload is { IsFromChart: true, GitOpsController: { } controller })
            {
                yield return $"If {controller.Title} reverts a selector meanwhile, some new connections fail.";
            }
        }

        if (services.Others.Count > 0)
        {
            string remedy = ServiceLabel.IsOnAllRevisions(set.Workload, set.Pods)
                ? $"To avoid that, add '{ServiceLabel.Name}: \"true\"' to the selector."
                : "New Pods take longer, but avoid these failures.";
            string serviceNames = Phrases.NameServices(services.Others);
            yield return $"While a server restarts, some new connections through {serviceNames} fail. {remedy}";
        }
    }

    /// <summary>
    /// Puts a server back, or restores the selector if its Pod is gone. If the account cannot, the selected server must
    /// keep running.
    /// </summary>
    /// <param name="excludedPodUid">The UID of the Pod that may stay outside.</param>
    public static OperationDecision? RestoreBefore(
        OperationDecision decision,
        OperationView view,
        string? excludedPodUid
    )
    {
        if (AddServerBack(view) is { } addition)
        {
            return addition.Step!.Uid == excludedPodUid ? null : addition;
        }

        StepOutcome? failure = FindFailure(view, OperationStepKind.RestoreSelector);
        if (failure is null || view.Observation.Selector is not { } selector)
        {
            return RestoreSelector(view);
        }

        ObservedPod? selectedPod = view.Pods.FirstOrDefault(pod => pod.Name == selector.OnlyServer && pod.Ready);
        if (decision.Step is null || selectedPod is null || !StopsServer(view, decision.Step, selectedPod))
        {
            return null;
        }

        string? others = view.Workload.IsFromChart ? "Test-ConsulPetSet names any other such Service. " : null;
        return OperationDecision.Refuse(
            ErrorId.ServiceWouldBeEmpty,
            $"Stopping {selector.OnlyServer} would empty its Service. "
                + $"Cannot remove {selector} from the selector of the Service '{selector.Service}': {failure.Message}",
            Advice.Run(others + "With an account that can change the Service", selector.Fix.ToCommand(view.Workload))
        );
    }

    /// <summary>Returns a warning for each server that an operation could not put back.</summary>
    public static IEnumerable<string> GetWarnings(OperationObservation observation) =>
        from pod in observation.Set.Pods
        where pod is { IsOutsideService: true, Deleting: false } && !CanReturn(observation, pod)
        let restartCommand = new Suggestion.Restart([pod.Name]).ToCommandText(observation.Set.Workload)
        select $"Services that select the label '{ServiceLabel.Name}' leave {pod.Name} out, because an admission "
            + $"webhook would restart that server if its label changed. To give it a new Pod, run: {restartCommand}";

    /// <summary>Returns false if a webhook would restart the server when its Pod is patched.</summary>
    public static bool CanReturn(OperationObservation observation, ObservedPod pod) =>
        !observation.Outcomes.Any(outcome =>
            outcome.Step.Uid == pod.Uid && outcome.Error == ErrorId.AdmissionWouldRestart
        );

    private static StepOutcome? FindFailure(OperationView view, OperationStepKind kind) =>
        view.Observation.Outcomes.FirstOrDefault(outcome => outcome.Step.Kind == kind && outcome.Error is not null);

    private static bool StopsServer(OperationView view, OperationStep step, ObservedPod pod) =>
        step.Kind switch
        {
            OperationStepKind.SetReplicas => view.Operation.Kind == OperationKind.Resize
                && step.Number is { } replicas
                && replicas <= view.GetIndex(pod),
            OperationStepKind.DeleteClaim => step.Target == pod.DataClaim,
            OperationStepKind.UpdateRunning or OperationStepKind.TransferLeadership or OperationStepKind.JoinGossip =>
                false,
            _ => step.Target == pod.Name,
        };
}
