using ConsulPets.Raft;

namespace ConsulPets.Operations;

/// <summary>
/// Decides whose turn it is. Servers that can keep running come first, then unhealthy ones if the user asked, and the
/// leader last.
/// </summary>
internal static class ServerOrder
{
    public static OperationDecision Decide(OperationView view, ObservedPod[] pendingPods)
    {
        // Until a server has all of the change, nobody knows whether the change works.
        ObservedPod? startedPod = pendingPods.FirstOrDefault(pod => MustFinishFirst(view, pod));
        if (
            startedPod is not null
            && UpdateWithoutRestartPreconditions.CheckServerResponds(view, startedPod) is { } blocker
        )
        {
            return blocker.ToDecision(view);
        }

        bool canFinishStartedPod = startedPod is not null && view.FindUpdate(startedPod) is not null;
        IEnumerable<ObservedPod> candidates = canFinishStartedPod
            ? [startedPod!]
            : GetPodsBeforePause(view, pendingPods);
        if (candidates.FirstOrDefault(pod => UpdateWithoutRestart.CanUpdateServer(view, pod)) is { } runningPod)
        {
            return ServerRolloutPlanner.Decide(view, runningPod);
        }

        return DecideNextStop(view, pendingPods);
    }

    private static OperationDecision DecideNextStop(OperationView view, ObservedPod[] pendingPods)
    {
        ObservedPod firstPod = pendingPods[0];
        ObservedPod? nextPod = HarmfulChange.GetStoppablePods(view, pendingPods).MinBy(pod => GetRank(view, pod));
        if (nextPod is null)
        {
            string message = $"{firstPod.Name} has to restart to get the previous revision.";
            return OperationDecision.Refuse(
                PlanRefusal.Suggest(
                    view.Workload,
                    ErrorId.OperationInProgress,
                    message,
                    ("do that", new Suggestion.Undo())
                )
            );
        }

        bool skipsCanary = view.Operation.StopAfter == firstPod.Name && nextPod != firstPod;
        if (skipsCanary && !view.CanTransferLeadership && view.IsLeader(firstPod))
        {
            return OperationDecision.Refuse(
                ErrorId.CanaryIsLeader,
                $"'{firstPod.Name}' is the leader, so it restarts last and cannot be the canary. "
                    + $"Consul before {LeaderTransferPlanner.MinVersion} cannot transfer leadership.",
                "Specify another server with -StopAfter."
            );
        }

        return ServerRolloutPlanner.Decide(view, nextPod);
    }

    // The servers that can change before the rollout pauses, in their order.
    private static IEnumerable<ObservedPod> GetPodsBeforePause(OperationView view, ObservedPod[] pendingPods)
    {
        if (view.Operation.Canary && pendingPods.FirstOrDefault(pod => pod.Name == view.State.Canary) is { } canary)
        {
            return [canary];
        }

        int lastIndex = Array.FindIndex(pendingPods, pod => pod.Name == view.Operation.StopAfter);
        return lastIndex < 0 ? pendingPods : pendingPods.Take(lastIndex + 1);
    }

    // The server with the lowest rank stops first.
    private static int GetRank(OperationView view, ObservedPod pod) =>
        pod switch
        {
            _ when view.IsPreconditionEnabled(PreconditionKind.Leader)
                    && view.IsLeader(pod)
                    && ShouldLeaderGoLast(view, pod) => 4,
            // The outdated Pods can be what keeps a Pod from its node.
            { Node: null } when view.IsEmptySet => 4,
            _ when view.CanReplaceStuckPod(pod) => 0,
            _ when ServerRolloutPreconditions.ShouldGoFirst(view, pod) => 1,
            _ when MustFinishFirst(view, pod) => 2,
            _ => 3,
        };

    // Each transfer of leadership can fail writes, so the leader waits until an updated server can take over
    // permanently.
    private static bool ShouldLeaderGoLast(OperationView view, ObservedPod leader)
    {
        if (!view.CanTransferLeadership)
        {
            return true;
        }

        if (
            view.Operation.StopAfter == leader.Name
            || ServerRolloutPreconditions.ShouldGoFirst(view, leader)
            || MustFinishFirst(view, leader)
        )
        {
            return false;
        }

        if (view.DeletesPods)
        {
            return true;
        }

        // Only the order of the partition keeps a lost Pod from returning with another version, and a pause follows
        // that order too.
        bool willPause = view.Operation.Canary || view.Operation.StopAfter is not null;
        if (!willPause && view.Pods.All(view.IsPending) && Leadership.KeepsVersion(view))
        {
            return true;
        }

        IEnumerable<ObservedPod> otherPendingPods = view.Pods.Where(pod =>
            pod.Name != leader.Name && view.IsPending(pod)
        );
        return otherPendingPods.All(view.Set.NeedsNoVote);
    }

    // A server with a part of a change, or with a harmful one, comes before the others. A leader may have to restart
    // last anyway.
    private static bool MustFinishFirst(OperationView view, ObservedPod pod)
    {
        bool isChanging =
            view.GetProgress(pod) is
            { Phase: ServerRolloutPhase.Preparing or ServerRolloutPhase.Applying, Method: < UpdateMethod.NewPod };
        bool willPause = view.Operation.Canary || view.Operation.StopAfter is not null;
        bool becameUnhealthy = !view.IsHealthy(pod) && HarmfulChange.HasHarmed(view, pod);
        bool isHarmed = becameUnhealthy || (!willPause && ServingPrecondition.HasStoppedServing(view, pod));
        bool restartsLast =
            !view.CanTransferLeadership
            && view.IsLeader(pod)
            && view.FindUpdate(pod) is { Method: >= UpdateMethod.Restart };
        return view.IsPreconditionEnabled(PreconditionKind.PartialChange) && (isChanging || isHarmed) && !restartsLast;
    }
}
