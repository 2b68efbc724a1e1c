namespace ConsulPets.Operations;

/// <summary>
/// One server's turn, from its first step until it has the change. The gates before the next turn verify the server.
/// </summary>
internal static class TurnPlanner
{
    /// <summary>
    /// Returns the next decision for a server that lacks the change. The gates and the way are judged again before each
    /// step.
    /// </summary>
    public static OperationDecision Next(OperationView view, ObservedPod pod)
    {
        if (RunningUpdate.IsEnoughFor(view, pod))
        {
            return RunningUpdate.Check(view, pod)
                ?? CanaryPlanner.Choose(view, pod)
                ?? Enter(view, pod, view.UpdateOf(pod)!.Way, TurnPhase.Applying, RunningUpdate.Step(view, pod));
        }

        // A leader leaves its Service before the transfer, so that the nodes notice it meanwhile.
        OperationDecision? gate = ServerOrder.CheckStop(view, pod);
        OperationDecision? transfer =
            gate is { Step.Kind: OperationStepKind.TransferLeadership } && view.IsLeader(pod) ? gate : null;
        if (gate is not null && transfer is null)
        {
            return gate;
        }

        if ((RunningUpdate.BeforeStop(view) ?? CanaryPlanner.Choose(view, pod)) is { } record)
        {
            return record;
        }

        if (AllowedWriters.BeforeLockout(view) is { } resume)
        {
            return OperationDecision.Do(resume);
        }

        if (!view.Operation.InPlace || InPlaceRules.Obstacle(view, pod, handsOver: transfer is not null) is not null)
        {
            return transfer ?? Enter(view, pod, ChangeWay.NewPod, TurnPhase.Applying, PodReplacement.Step(view, pod));
        }

        if ((ServiceExit.Leave(view, pod) ?? transfer?.Step ?? Borrowing.PauseCleanup(view)) is { } leaving)
        {
            return Enter(view, pod, ChangeWay.Restart, TurnPhase.Leaving, leaving);
        }

        // Only the run that has waited for the files knows that they have arrived.
        ServerUpdate update = view.UpdateOf(pod)!;
        if (
            (update.NeedsFiles || update.Has(ChangeWay.Resources))
            && view.Written(OperationStepKind.PrepareRestart, pod) is null
        )
        {
            return Enter(
                view,
                pod,
                ChangeWay.Restart,
                TurnPhase.Preparing,
                Inside(view, pod, OperationStepKind.PrepareRestart, "prepare the restart of")
            );
        }

        string action = update.ChangesImage ? "change the image inside" : "restart Consul inside";
        return ServiceExit.Wait(view, pod)
            ?? Enter(
                view,
                pod,
                ChangeWay.Restart,
                TurnPhase.Applying,
                Inside(view, pod, OperationStepKind.RestartInPlace, action)
            );
    }

    /// <summary>Returns a step that first records the phase to which it belongs. That ends the previous turn.</summary>
    public static OperationDecision Enter(
        OperationView view,
        ObservedPod pod,
        ChangeWay way,
        TurnPhase phase,
        OperationStep step
    )
    {
        var turn = new ServerTurn(view.NameOf(pod), pod.Uid, way, phase)
        {
            From = pod.CompleteRevision,
            WasHealthy = WasHealthy(view, pod),
        };
        if (step.State is null && view.Observation.State!.Turns is [.., var stored] && stored == turn)
        {
            return OperationDecision.Do(step);
        }

        OperationState state = step.State ?? view.State;
        IEnumerable<ServerTurn> others =
            from other in state.Turns
            where other.Server != turn.Server
            select other.HasChange ? other with { Phase = TurnPhase.Done } : other;

        // A server of a DaemonSet can have joined since the start.
        string[] servers = [.. state.InitialServers.Append(view.IdOf(pod)).OfType<string>().Distinct()];
        return OperationDecision.Do(
            step with
            {
                State = state with { Turns = [.. others, turn], InitialServers = servers },
            }
        );
    }

    /// <summary>Returns a step that changes a server inside its Pod.</summary>
    public static OperationStep Inside(OperationView view, ObservedPod pod, OperationStepKind kind, string action)
    {
        ServerUpdate update = view.UpdateOf(pod)!;
        var change = new InPlaceChange(
            view.State.Run,
            view.Operation.Run,
            [.. update.Needs.Select(static need => need.Way).Distinct()]
        )
        {
            From = pod.CompleteRevision,
            WasHealthy = WasHealthy(view, pod),
            LimitsMemory = update.LimitsMemory,
            FilesOf = pod.Changed?.FilesOf,
        };
        return new(kind, pod.Name, action) { Uid = pod.Uid, Change = change };
    }

    private static bool WasHealthy(OperationView view, ObservedPod pod) =>
        view.IsHealthy(pod) || view.TurnOf(pod).WasHealthy || HarmfulChange.HasHarmed(view, pod);
}
