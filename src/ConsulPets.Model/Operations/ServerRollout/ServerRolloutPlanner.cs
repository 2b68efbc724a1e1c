using System.Diagnostics;

namespace ConsulPets.Operations;

/// <summary>Leads one server through the phases of its rollout, after the previous server is verified.</summary>
internal sealed class ServerRolloutPlanner
{
    private readonly OperationView view;
    private readonly ObservedPod pod;

    // The decision for an unmet precondition. Null if the server's rollout can continue.
    private readonly OperationDecision? preconditionDecision;

    // The transfer of leadership that this server needs before it stops. Null if it needs none.
    private readonly OperationStep? transfer;

    private ServerRolloutPlanner(OperationView view, ObservedPod pod)
    {
        this.view = view;
        this.pod = pod;
        OperationDecision? decision = ServerRolloutPreconditions.CheckChange(view, pod)?.ToDecision(view);
        if (decision is { Step.Kind: OperationStepKind.TransferLeadership } && view.IsLeader(pod))
        {
            transfer = decision.Step;
        }
        else
        {
            preconditionDecision = decision;
        }
    }

    /// <summary>Returns the next decision for a server that lacks the change.</summary>
    public static OperationDecision Decide(OperationView view, ObservedPod pod)
    {
        var planner = new ServerRolloutPlanner(view, pod);
        return planner.FindPhase() switch
        {
            ServerRolloutPhase.Verifying => planner.VerifyPrevious(),
            ServerRolloutPhase.Waiting => planner.Begin(),
            ServerRolloutPhase.Leaving => planner.Leave(),
            ServerRolloutPhase.Preparing => planner.Prepare(),
            ServerRolloutPhase.Applying => planner.Apply(),
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>
    /// Verifies the changed servers before a pause or the end of the rollout. Returns null if they work.
    /// </summary>
    public static OperationDecision? VerifyLast(OperationView view) =>
        ServerRolloutPreconditions.CheckEnd(view)?.ToDecision(view);

    // Returns the first phase that is not complete. That can be an earlier one than the recorded phase, because a
    // precondition can fail again, and a server that waits can return to its Service or become the leader.
    private ServerRolloutPhase FindPhase()
    {
        if (preconditionDecision is not null)
        {
            return ServerRolloutPhase.Verifying;
        }

        if (FindOpeningStep() is not null)
        {
            return ServerRolloutPhase.Waiting;
        }

        if (FindLeavingStep() is not null)
        {
            return ServerRolloutPhase.Leaving;
        }

        return NeedsPreparation() ? ServerRolloutPhase.Preparing : ServerRolloutPhase.Applying;
    }

    // The preconditions require that the previous servers vote, serve, and have their data. A server that lacks data
    // rejoins.
    private OperationDecision VerifyPrevious() => preconditionDecision!;

    private OperationDecision Begin() => OperationDecision.Execute(FindOpeningStep()!);

    private OperationDecision Leave()
    {
        OperationStep step = FindLeavingStep()!;
        return ChooseMethod() == UpdateMethod.Restart
            ? RecordPhase(ServerRolloutPhase.Leaving, step)
            : OperationDecision.Execute(step);
    }

    private OperationDecision Prepare()
    {
        OperationStep step = ServerRolloutSteps.CreateInPlaceStep(
            view,
            pod,
            OperationStepKind.PrepareRestart,
            "prepare the restart of"
        );
        return RecordPhase(ServerRolloutPhase.Preparing, step);
    }

    private OperationDecision Apply() =>
        ChooseMethod() switch
        {
            UpdateMethod.NewPod => RecordPhase(ServerRolloutPhase.Applying, PodReplacement.CreateFirstStep(view, pod)),
            UpdateMethod.Restart => RestartInPlace(),
            _ => RecordPhase(ServerRolloutPhase.Applying, ServerRolloutSteps.CreateRunningUpdateStep(view, pod)),
        };

    private OperationDecision RestartInPlace()
    {
        // The step writes its records and dry runs during the last part of this wait.
        DateTimeOffset? propagationEnd = ServiceMembership.FindPropagationEnd(view, pod);
        if (propagationEnd is { } end && end - view.Set.ObservedAt > PetSetObservation.MaxAge)
        {
            return OperationDecision.Wait(PreconditionKind.Service, $"{pod.Name} is leaving its Service");
        }

        string action = view.FindUpdate(pod)!.ChangesImage ? "change the image inside" : "restart Consul inside";
        OperationStep step = ServerRolloutSteps.CreateInPlaceStep(view, pod, OperationStepKind.RestartInPlace, action);
        return RecordPhase(ServerRolloutPhase.Applying, step with { EarliestStop = propagationEnd });
    }

    private UpdateMethod ChooseMethod()
    {
        if (UpdateWithoutRestart.CanUpdateServer(view, pod))
        {
            return view.FindUpdate(pod)!.Method;
        }

        bool canRestartInPlace =
            view.Operation.InPlace && InPlaceRules.FindObstacle(view, pod, willTransfer: transfer is not null) is null;
        return canRestartInPlace ? UpdateMethod.Restart : UpdateMethod.NewPod;
    }

    // Returns a write that must precede the first change of the server.
    private OperationStep? FindOpeningStep()
    {
        // From the first stop of a server on, the rollout ends only when the set is healthy.
        bool stopsServer = !UpdateWithoutRestart.CanUpdateServer(view, pod);
        if (stopsServer && view.State.StopsNoServer)
        {
            return Annotate("record the restarts in", view.State with { StopsNoServer = false });
        }

        if (view.Operation.Canary && view.State.Canary != pod.Name)
        {
            return Annotate($"choose {pod.Name} as the canary of", view.State with { Canary = pod.Name });
        }

        return stopsServer ? TemporarySettings.ResumeCleanupBeforeLockout(view) : null;
    }

    private OperationStep? FindLeavingStep()
    {
        if (ChooseMethod() != UpdateMethod.Restart)
        {
            return transfer;
        }

        // A leader leaves its Service before the transfer, so that the nodes notice it meanwhile. The kubelet
        // applies the loan in that time too.
        return ServiceMembership.RemoveServer(view, pod)
            ?? CpuLending.Lend(view, pod)
            ?? transfer
            ?? TemporarySettings.PauseCleanup(view);
    }

    private bool NeedsPreparation()
    {
        // Only the run that has waited for the files knows that they have arrived.
        bool isPrepared = view.FindStepTime(OperationStepKind.PrepareRestart, pod) is not null;
        if (isPrepared || ChooseMethod() != UpdateMethod.Restart)
        {
            return false;
        }

        ServerUpdate update = view.FindUpdate(pod)!;
        return update.NeedsFiles || update.Requires(UpdateMethod.Resources);
    }

    private OperationDecision RecordPhase(ServerRolloutPhase phase, OperationStep step) =>
        ServerRolloutSteps.EnterPhase(view, pod, ChooseMethod(), phase, step);

    private OperationStep Annotate(string action, OperationState state) =>
        new(OperationStepKind.AnnotateOperation, view.Workload.Name, action) { State = state };
}
