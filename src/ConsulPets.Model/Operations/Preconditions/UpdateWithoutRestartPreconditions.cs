namespace ConsulPets.Operations;

/// <summary>The preconditions for a reload or a resize, which changes a server while it runs.</summary>
internal static class UpdateWithoutRestartPreconditions
{
    private const string OverrideHint = "(to update the others anyway, use -UnhealthyFirst)";

    /// <summary>Returns why a running server must not get the change now.</summary>
    public static Blocker? Check(OperationView view, ObservedPod pod) =>
        CheckChangedServers(view) ?? CheckFirstReplacement(view) ?? CheckResize(view, pod);

    /// <summary>Waits for a server that has stopped responding during or after a reload or a resize.</summary>
    public static Blocker? CheckServerResponds(OperationView view, ObservedPod pod)
    {
        if (!view.Operation.InPlace || view.Operation.UnhealthyFirst || view.State.ReplacesPods)
        {
            return null;
        }

        bool responds = view.FindUpdate(pod) is not null;
        if (responds)
        {
            return null;
        }

        bool hasPartialChange = pod.LastInPlaceChange is { IsComplete: false, Method: < UpdateMethod.Restart };
        if (!hasPartialChange && !HarmfulChange.HasHarmed(view, pod))
        {
            return null;
        }

        string reason = $"{pod.Name} does not respond in the middle of its change {OverrideHint}";
        return CheckChangedServers(view)
            ?? HarmfulChange.WaitForRecovery(view, PreconditionKind.PartialChange, pod, reason);
    }

    // A change does not spread while a server that has it is worse off.
    public static Blocker? CheckChangedServers(OperationView view) =>
        CheckOutOfMemoryKills(view) ?? ServingPrecondition.Check(view) ?? CheckHealth(view);

    private static Blocker? CheckResize(OperationView view, ObservedPod pod)
    {
        ServerUpdate? update = view.FindUpdate(pod);
        if (update is null || !update.Requires(UpdateMethod.Resources))
        {
            return null;
        }

        ServerChange kind = update.LimitsMemory ? ServerChange.LimitMemory : ServerChange.SetResources;
        return OperationPreconditions.Check(view, kind, pod);
    }

    // If the first server gets the change with a new Pod, the others wait for the result too.
    private static Blocker? CheckFirstReplacement(OperationView view)
    {
        if (
            view.State.StopsNoServer
            || view.Operation.UnhealthyFirst
            || !view.IsPreconditionEnabled(PreconditionKind.PartialChange)
        )
        {
            return null;
        }

        ObservedPod[] activePods = [.. view.Pods.Where(static pod => !pod.Deleting)];
        bool isStarting =
            activePods.Length < view.Workload.Replicas
            || activePods.Any(pod =>
                view.GetProgress(pod) is { IsChangeApplied: true, Method: >= UpdateMethod.Restart }
            );
        return isStarting && !activePods.Any(pod => !view.IsPending(pod) && pod.Ready)
            ? Blocker.Wait(PreconditionKind.PartialChange, "no server is ready with the change yet")
            : null;
    }

    // The server starts again with little data, so it can look healthy for a while.
    private static Blocker? CheckOutOfMemoryKills(OperationView view)
    {
        ObservedPod? killedPod = view.Pods.FirstOrDefault(pod => WasKilledAtNewLimit(view, pod));
        if (killedPod is null || view.Operation.Waivers.HarmfulChanges)
        {
            return null;
        }

        string message = $"{killedPod.Name} was killed at its new memory limit.";
        return HarmfulChange.StopRollout(view, killedPod.Name, ErrorId.MemoryLimitTooLow, message);
    }

    private static bool WasKilledAtNewLimit(OperationView view, ObservedPod pod)
    {
        if (pod.LastInPlaceChange is not { LimitsMemory: true } || pod.ResourcesChanged is not { } resizeTime)
        {
            return false;
        }

        bool wasHealthyBeforeChange = view.GetProgress(pod).WasHealthy && pod.LastInPlaceChange.Run == view.State.Run;
        if (!wasHealthyBeforeChange && !HarmfulChange.HasHarmed(view, pod))
        {
            return false;
        }

        return pod.Containers.Any(container =>
            container.Name == pod.Container && container.WasOomKilledAfter(resizeTime.AddSeconds(-1))
        );
    }

    private static Blocker? CheckHealth(OperationView view)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Pods))
        {
            return null;
        }

        foreach (ObservedPod pod in view.Pods.Where(pod => !view.IsPending(pod)))
        {
            bool wasHealthy = view.GetProgress(pod).WasHealthy;
            if ((wasHealthy || HarmfulChange.HasHarmed(view, pod)) && !view.IsHealthy(pod))
            {
                string reason = $"{pod.Name} was healthy before its update, and is not healthy now";
                return HarmfulChange.WaitForRecovery(
                    view,
                    PreconditionKind.Pods,
                    pod,
                    wasHealthy ? reason : $"{reason} {OverrideHint}"
                );
            }

            if (OperationView.IsStuck(pod) && !view.Operation.UnhealthyFirst)
            {
                return Blocker.Wait(PreconditionKind.Pods, $"{PetSetHealth.DescribeUnreadyPod(pod)} {OverrideHint}");
            }
        }

        return null;
    }
}
