namespace ConsulPets.Operations;

/// <summary>Creates the steps of a server's turn.</summary>
internal static class TurnSteps
{
    // A server's memory grows between two garbage collections.
    private static readonly TimeSpan MemoryTrial = TimeSpan.FromSeconds(10);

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

    public static OperationStep UpdateRunning(OperationView view, ObservedPod pod)
    {
        ServerUpdate update = view.UpdateOf(pod)!;
        string action = (update.Has(ChangeWay.Resources), update.Has(ChangeWay.Reload)) switch
        {
            (true, true) => "resize and reload",
            (true, false) => "resize",
            (false, true) => "reload the settings of",
            _ => "record the new revision in",
        };
        return Inside(view, pod, OperationStepKind.UpdateRunning, action) with
        {
            Reason = $"without a restart, because {update.Reason}",
            Delay =
                update.LimitsMemory && !view.Operation.HasAmpleMemory
                    ? MemoryTrial
                    : update.Needs.Select(static need => need.Delay).DefaultIfEmpty().Max(),
        };
    }

    private static bool WasHealthy(OperationView view, ObservedPod pod) =>
        view.IsHealthy(pod) || view.TurnOf(pod).WasHealthy || HarmfulChange.HasHarmed(view, pod);
}
