using ConsulPets.Raft;

namespace ConsulPets.Operations;

/// <summary>
/// Decides whose turn it is. Servers that can keep running come first, then unhealthy ones if the user asked, and the
/// leader last.
/// </summary>
internal static class ServerOrder
{
    public static OperationDecision Next(OperationView view, ObservedPod[] pending)
    {
        // Until a server has all of the change, nobody knows whether the change works.
        ObservedPod? begun = pending.FirstOrDefault(pod => KeepsTurn(view, pod));
        if (begun is not null && RunningUpdateGates.WaitIfSilent(view, begun) is { } wait)
        {
            return wait.ToDecision(view);
        }

        IEnumerable<ObservedPod> candidates =
            begun is not null && view.UpdateOf(begun) is not null ? [begun] : BeforePause(view, pending);
        if (candidates.FirstOrDefault(pod => RunningUpdate.IsEnoughFor(view, pod)) is { } running)
        {
            return TurnPlanner.Next(view, running);
        }

        ObservedPod first = pending[0];
        if (HarmfulChange.CanStop(view, pending).MinBy(pod => Priority(view, pod)) is not { } next)
        {
            string message = $"{first.Name} has to restart to get the previous revision.";
            return OperationDecision.Refuse(
                PlanRefusal.Suggest(
                    view.Workload,
                    ErrorId.OperationInProgress,
                    message,
                    ("do that", new Suggestion.Undo())
                )
            );
        }

        if (!view.CanTransfer && view.Operation.StopAfter == first.Name && next != first && view.IsLeader(first))
        {
            return OperationDecision.Refuse(
                ErrorId.CanaryIsLeader,
                $"'{first.Name}' is the leader, so it restarts last and cannot be the canary. "
                    + $"Consul before {LeaderTransferPlanner.FirstVersion} cannot transfer leadership.",
                "Specify another server with -StopAfter."
            );
        }

        return TurnPlanner.Next(view, next);
    }

    // The servers that can change before the rollout pauses, in their order.
    private static IEnumerable<ObservedPod> BeforePause(OperationView view, ObservedPod[] pending)
    {
        if (view.Operation.Canary && pending.FirstOrDefault(pod => pod.Name == view.State.Canary) is { } canary)
        {
            return [canary];
        }

        int last = Array.FindIndex(pending, pod => pod.Name == view.Operation.StopAfter);
        return last < 0 ? pending : pending.Take(last + 1);
    }

    private static int Priority(OperationView view, ObservedPod pod) =>
        pod switch
        {
            _ when view.Guards(OperationGate.Leader) && view.IsLeader(pod) && LeaderGoesLast(view, pod) => 4,
            _ when view.CostsNothing(pod) => 0,
            _ when TurnGates.GoesFirst(view, pod) => 1,
            _ when KeepsTurn(view, pod) => 2,
            _ => 3,
        };

    // Each transfer of leadership can fail writes, so the leader waits until a server is done that can take over for
    // good.
    private static bool LeaderGoesLast(OperationView view, ObservedPod leader)
    {
        if (!view.CanTransfer)
        {
            return true;
        }

        if (view.Operation.StopAfter == leader.Name || TurnGates.GoesFirst(view, leader) || KeepsTurn(view, leader))
        {
            return false;
        }

        // Only the order of the partition keeps a lost Pod from returning with another version, and a pause follows
        // that order too.
        return view.DeletesPods
            || (
                view.Operation is { Canary: false, StopAfter: null }
                && view.Pets.All(view.IsPending)
                && Leadership.KeepsVersion(view)
            )
            || view.Pets.All(other =>
                other.Name == leader.Name || !view.IsPending(other) || view.Set.NeedsNoVote(other)
            );
    }

    // A server with a part of a change, or with a harmful one, comes before the others. A leader may have to restart
    // last anyway.
    private static bool KeepsTurn(OperationView view, ObservedPod pod)
    {
        bool isChanging =
            view.TurnOf(pod) is { Phase: TurnPhase.Preparing or TurnPhase.Applying, Way: < ChangeWay.NewPod };
        bool isHarmed =
            (!view.IsHealthy(pod) && HarmfulChange.HasHarmed(view, pod))
            || (view.Operation is { Canary: false, StopAfter: null } && ServingGate.HasStoppedServing(view, pod));
        bool restartsLast =
            !view.CanTransfer && view.IsLeader(pod) && view.UpdateOf(pod) is { Way: >= ChangeWay.Restart };
        return view.Guards(OperationGate.PartialChange) && (isChanging || isHarmed) && !restartsLast;
    }
}
