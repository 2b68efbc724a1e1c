namespace ConsulPets.Operations;

/// <summary>Chooses the preconditions that apply before and after a server's rollout.</summary>
internal static class ServerRolloutPreconditions
{
    /// <summary>A server that was not ready for a shorter time recovers by itself.</summary>
    public static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns why a server must not get the change now. Null if it can.</summary>
    public static Blocker? CheckChange(OperationView view, ObservedPod pod) =>
        UpdateWithoutRestart.CanUpdateServer(view, pod)
            ? UpdateWithoutRestartPreconditions.Check(view, pod)
            : CheckStop(view, pod);

    /// <summary>Returns why a server must not stop now. Null if it can.</summary>
    public static Blocker? CheckStop(OperationView view, ObservedPod pod)
    {
        Blocker? blocker = OperationPreconditions.Check(view, ClassifyStop(view, pod), pod);
        if (
            view.Operation.UnhealthyFirst
            || blocker is not Blocker.Waiting { Precondition: PreconditionKind.Pods or PreconditionKind.Voters } waiting
        )
        {
            return blocker;
        }

        ObservedPod? unhealthyPod = view.Pods.FirstOrDefault(other =>
            view.IsPending(other) && IsUnhealthyForLong(view, other)
        );
        if (unhealthyPod is null)
        {
            return blocker;
        }

        return Blocker.Wait(
            waiting.Precondition,
            $"{waiting.Reason} (to replace {unhealthyPod.Name} first, use -UnhealthyFirst)"
        );
    }

    /// <summary>Returns why a rollout must not pause or end now. Null if all changed servers work.</summary>
    public static Blocker? CheckEnd(OperationView view)
    {
        if (!view.State.StopsNoServer)
        {
            if (EmptySetRules.LacksFirstToken(view))
            {
                return EmptySetRules.CheckServersHaveLeader(view);
            }

            return OperationPreconditions.Check(view, ServerChange.Continue);
        }

        // A Pod that is lost below the partition returns with the previous template.
        if (view.Pods.Count(static pod => !pod.Deleting) < view.Workload.Replicas)
        {
            return Blocker.Wait(PreconditionKind.Controller, "a server is waiting for its new Pod");
        }

        return UpdateWithoutRestartPreconditions.CheckChangedServers(view);
    }

    // A server that is stuck on an outdated template, or in its restart, blocks the rollouts of all others. So does
    // the only server that is not ready.
    public static bool ShouldGoFirst(OperationView view, ObservedPod pod)
    {
        if (OperationView.IsStuck(pod))
        {
            return true;
        }

        bool isHealthy = view.IsHealthyInRole(pod);
        if (pod.HangsInShutdown(view.Set.ObservedAt) && (!pod.Ready || !isHealthy))
        {
            return true;
        }

        bool prefersUnhealthy = view.Operation.UnhealthyFirst || view.Operation.Kind == OperationKind.Undo;
        if (!prefersUnhealthy || view.Consul is null)
        {
            return false;
        }

        IEnumerable<ObservedPod> otherPods = view.Pods.Where(other => other.Name != pod.Name);
        bool isOnlyUnreadyPod = !pod.Ready && otherPods.All(static other => other.Ready);
        return !isHealthy || isOnlyUnreadyPod;
    }

    private static ServerChange ClassifyStop(OperationView view, ObservedPod pod)
    {
        if (view.CanReplaceStuckPod(pod))
        {
            return ServerChange.ReplaceStuck;
        }

        if (view.AwaitsFirstLeader)
        {
            return ServerChange.ReplaceEmpty;
        }

        return ShouldGoFirst(view, pod) ? ServerChange.ReplaceUnhealthy : ServerChange.Replace;
    }

    private static bool IsUnhealthyForLong(OperationView view, ObservedPod pod) =>
        !pod.Deleting
        && !view.IsLeader(pod)
        && view.Matcher.FindHealth(view.FindNodeId(pod)) is { Healthy: false, StableSince: { } unhealthySince }
        && view.Set.ObservedAt - unhealthySince >= RecoveryTimeout;
}
