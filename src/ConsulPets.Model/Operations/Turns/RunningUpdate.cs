namespace ConsulPets.Operations;

/// <summary>
/// Changes servers while they run, by a reload or a resize. That costs no vote, so it needs neither a spare voter nor a
/// leader.
/// </summary>
internal static class RunningUpdate
{
    private const string Anyway = "(to update the others anyway, use -UnhealthyFirst)";

    // A server's memory grows between two garbage collections.
    private static readonly TimeSpan MemoryTrial = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether an operation can start without stopping any of the servers that respond.</summary>
    public static bool IsEnough(OperationView view)
    {
        ServerUpdate[] known = [.. view.Pets.Select(view.UpdateOf).OfType<ServerUpdate>()];
        return view.Operation is { InPlace: true, TemplateHash: not null }
            && (known.Any(static update => update.Needs.Count > 0) || view.Observation.State is { StopsNoServer: true })
            && known.All(static update => update.Way < ChangeWay.Restart);
    }

    // One of two voters must leave Raft before it ends, and a server that exceeds its memory limit cannot.
    public static bool IsEnoughFor(OperationView view, ObservedPod pod) =>
        view is { Operation.InPlace: true, State.ReplacesPods: false }
        && view.UpdateOf(pod) is { Way: < ChangeWay.Restart } update
        && !pod.HangsInShutdown(view.Set.Taken)
        && !(update.LimitsMemory && view.Workload.Replicas == 2);

    /// <summary>Returns why a running server must not get the change now.</summary>
    public static OperationDecision? Check(OperationView view, ObservedPod pod) =>
        Harm(view) ?? FirstReplacement(view) ?? ResourceGates(view, pod);

    /// <summary>Holds while a server does not respond that has got a change, or a part of it, while it ran.</summary>
    public static OperationDecision? WaitIfSilent(OperationView view, ObservedPod pod) =>
        view is { Operation: { InPlace: true, UnhealthyFirst: false }, State.ReplacesPods: false }
        && view.UpdateOf(pod) is null
        && (pod.Changed is { IsComplete: false, Way: < ChangeWay.Restart } || HarmfulChange.HasHarmed(view, pod))
            ? Harm(view)
                ?? HarmfulChange.Hold(
                    view,
                    OperationGate.PartialChange,
                    pod,
                    $"{pod.Name} does not respond in the middle of its change {Anyway}"
                )
            : null;

    public static OperationStep Step(OperationView view, ObservedPod pod)
    {
        ServerUpdate update = view.UpdateOf(pod)!;
        string action = (update.Has(ChangeWay.Resources), update.Has(ChangeWay.Reload)) switch
        {
            (true, true) => "resize and reload",
            (true, false) => "resize",
            (false, true) => "reload the settings of",
            _ => "record the new revision in",
        };
        return TurnPlanner.Inside(view, pod, OperationStepKind.UpdateRunning, action) with
        {
            Reason = $"without a restart, because {update.Reason}",
            Delay =
                update.LimitsMemory && !view.Operation.HasAmpleMemory
                    ? MemoryTrial
                    : update.Needs.Select(static need => need.Delay).DefaultIfEmpty().Max(),
        };
    }

    /// <summary>Holds until a rollout can pause or end.</summary>
    public static OperationDecision? Settle(OperationView view)
    {
        if (!view.State.StopsNoServer)
        {
            return OperationGates.Check(view, ServerChange.Continue);
        }

        // A Pod that is lost below the partition returns with the previous template.
        return view.Pets.Count(static pod => !pod.Deleting) < view.Workload.Replicas
            ? OperationDecision.Hold(OperationGate.Controller, "the controller has not recreated all Pods yet")
            : Harm(view);
    }

    /// <summary>
    /// Returns the step that must precede the first stop of a server. From then on, the rollout ends only when the set
    /// is healthy.
    /// </summary>
    public static OperationDecision? BeforeStop(OperationView view) =>
        view.State.StopsNoServer
            ? view.Write(
                OperationStepKind.AnnotateOperation,
                "record the restarts in",
                view.State with
                {
                    StopsNoServer = false,
                }
            )
            : null;

    private static OperationDecision? ResourceGates(OperationView view, ObservedPod pod) =>
        view.UpdateOf(pod) is { } update && update.Has(ChangeWay.Resources)
            ? OperationGates.Check(
                view,
                update.LimitsMemory ? ServerChange.LimitMemory : ServerChange.SetResources,
                pod
            )
            : null;

    // A change does not spread while a server that has it is worse off.
    private static OperationDecision? Harm(OperationView view) =>
        Killed(view) ?? ServingGate.Check(view) ?? Unhealthy(view);

    // If the first server gets the change with a new Pod, the others wait for the result too.
    private static OperationDecision? FirstReplacement(OperationView view)
    {
        if (view.State.StopsNoServer || view.Operation.UnhealthyFirst || !view.Guards(OperationGate.PartialChange))
        {
            return null;
        }

        ObservedPod[] staying = [.. view.Pets.Where(static pod => !pod.Deleting)];
        bool isStarting =
            staying.Length < view.Workload.Replicas
            || staying.Any(pod => view.TurnOf(pod) is { HasChange: true, Way: >= ChangeWay.Restart });
        return isStarting && !staying.Any(pod => !view.IsPending(pod) && pod.Ready)
            ? OperationDecision.Hold(OperationGate.PartialChange, "no server is ready with the change yet")
            : null;
    }

    // The server starts again with little data, so it can look healthy for a while.
    private static OperationDecision? Killed(OperationView view)
    {
        ObservedPod? killed = view.Pets.FirstOrDefault(pod =>
            pod is { Changed.LimitsMemory: true, ResourcesChanged: { } changed }
            && (
                (view.TurnOf(pod).WasHealthy && pod.Changed.Run == view.State.Run) || HarmfulChange.HasHarmed(view, pod)
            )
            && pod.Containers.Any(container =>
                container.Name == pod.Container && container.WasKilledAfter(changed.AddSeconds(-1))
            )
        );
        return killed is null || view.Operation.Waivers.Harm
            ? null
            : HarmfulChange.Stop(
                view,
                killed.Name,
                ErrorId.MemoryLimitTooLow,
                $"{killed.Name} was killed at its new memory limit."
            );
    }

    private static OperationDecision? Unhealthy(OperationView view)
    {
        foreach (ObservedPod pod in view.Pets.Where(pod => view.Guards(OperationGate.Pods) && !view.IsPending(pod)))
        {
            bool wasHealthy = view.TurnOf(pod).WasHealthy;
            if ((wasHealthy || HarmfulChange.HasHarmed(view, pod)) && !view.IsHealthy(pod))
            {
                string reason = $"{pod.Name} was healthy before its update, and is not healthy now";
                return HarmfulChange.Hold(view, OperationGate.Pods, pod, wasHealthy ? reason : $"{reason} {Anyway}");
            }

            if (OperationView.IsStuck(pod) && !view.Operation.UnhealthyFirst)
            {
                return OperationDecision.Hold(OperationGate.Pods, $"{PetSetHealth.NotReady(pod)} {Anyway}");
            }
        }

        return null;
    }
}
