namespace ConsulPets.Operations;

/// <summary>The gates for a reload or a resize, which changes a server while it runs.</summary>
internal static class RunningUpdateGates
{
    private const string Anyway = "(to update the others anyway, use -UnhealthyFirst)";

    /// <summary>Returns why a running server must not get the change now.</summary>
    public static Blocker? Check(OperationView view, ObservedPod pod) =>
        Harm(view) ?? FirstReplacement(view) ?? ResourceGates(view, pod);

    /// <summary>Holds while a server does not respond that has got a change, or a part of it, while it ran.</summary>
    public static Blocker? WaitIfSilent(OperationView view, ObservedPod pod) =>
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

    // A change does not spread while a server that has it is worse off.
    public static Blocker? Harm(OperationView view) => Killed(view) ?? ServingGate.Check(view) ?? Unhealthy(view);

    private static Blocker? ResourceGates(OperationView view, ObservedPod pod) =>
        view.UpdateOf(pod) is { } update && update.Has(ChangeWay.Resources)
            ? OperationGates.Check(
                view,
                update.LimitsMemory ? ServerChange.LimitMemory : ServerChange.SetResources,
                pod
            )
            : null;

    // If the first server gets the change with a new Pod, the others wait for the result too.
    private static Blocker? FirstReplacement(OperationView view)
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
            ? Blocker.Wait(OperationGate.PartialChange, "no server is ready with the change yet")
            : null;
    }

    // The server starts again with little data, so it can look healthy for a while.
    private static Blocker? Killed(OperationView view)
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

    private static Blocker? Unhealthy(OperationView view)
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
                return Blocker.Wait(OperationGate.Pods, $"{PetSetHealth.NotReady(pod)} {Anyway}");
            }
        }

        return null;
    }
}
