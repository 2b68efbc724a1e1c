using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Checks that Raft keeps its quorum and its leader if a server stops.</summary>
internal static class QuorumPreconditions
{
    /// <summary>Refuses to stop a server if the others would lose quorum, whatever the user confirmed.</summary>
    public static PlanRefusal? FindQuorumLoss(OperationView view, ObservedPod server, string action = "Restarting")
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Quorum) || IsKnownNonVoter(view, server))
        {
            return null;
        }
        // A restart of the only server keeps its data, but a reset deletes it.
        bool restartsOnlyServer = view.IsOnlyServer && view.Operation.Kind != OperationKind.Reset;
        bool keepsQuorum = view.GetToleranceWithout(server) is { } tolerance && tolerance >= 0;
        if (restartsOnlyServer || keepsQuorum)
        {
            return null;
        }

        // One of two voters can only leave gracefully.
        bool canLeave =
            view.Observation.LeavesOnTerminate == true
            && view.Operation.NamedServers is null
            && view.Quorum is { Voters: 2, HealthyVoters: 2 };
        return canLeave && view.CountHealthyVotersWithout(server) == 1
            ? null
            : ConsulPreconditions.RefuseQuorumLoss($"{action} '{server.Name}'", view.Quorum);
    }

    /// <summary>Returns whether the decision to stop a server still holds for a later observation.</summary>
    public static bool StillAllowsStop(OperationView decided, OperationView current, string server)
    {
        if (decided.IsEmptySet)
        {
            return current.IsEmptySet;
        }

        bool hasBecomeLeader = IsLeader(current) && !IsLeader(decided);
        return !hasBecomeLeader && !GetOtherVoters(decided).Except(GetOtherVoters(current)).Any();

        bool IsLeader(OperationView view) => view.Pods.Any(pod => pod.Name == server && view.IsLeader(pod));

        // A voter that has restarted in between has another container. A server of another set has none.
        IEnumerable<(string Id, string? Container)> GetOtherVoters(OperationView view) =>
            from voter in Voters.FindCounting(view.Set)
            let pod = view.Pods.FirstOrDefault(pod => view.FindNodeId(pod) == voter.Id)
            where (pod?.Name ?? voter.Name) != server
            select (voter.Id, pod is null ? null : $"{pod.Uid} {pod.ContainerId}");
    }

    public static Blocker? CheckQuorumDuringRestart(PlannedServerChange change)
    {
        string action =
            change.Kind == ServerChange.LimitMemory
                ? "A lower memory limit can kill a server, and losing"
                : "Restarting";
        if (FindQuorumLoss(change.View, change.Server!, action) is not { } refusal)
        {
            return CheckNeededVotersAreAlive(change.View, change.Server!);
        }

        // If all servers are healthy, waiting does not help.
        return change.Kind == ServerChange.ReplaceUnhealthy
            ? Blocker.Wait(PreconditionKind.Quorum, refusal.Message)
            : Blocker.Refuse(refusal);
    }

    public static Blocker? CheckQuorumAfterRemoval(PlannedServerChange change)
    {
        OperationView view = change.View;
        RaftQuorum quorum = view.Quorum ?? new RaftQuorum(0, 0);
        int lostVotes = change.ExcludedServer is null ? 1 : 0;
        RaftQuorum? remainingQuorum = view.State.LeavesOnTerminate
            ? quorum.AfterLeave(lostVotes)
            : quorum.AfterStop(lostVotes);
        return remainingQuorum is { HasQuorum: true }
            ? null
            : Blocker.Refuse(
                ConsulPreconditions.RefuseQuorumLoss($"Removing a server from '{view.Workload.Name}'", view.Quorum)
            );
    }

    public static Blocker? CheckMinQuorum(PlannedServerChange change)
    {
        OperationView view = change.View;
        if (view.Observation.Autopilot is not { } autopilot)
        {
            return Blocker.Wait(PreconditionKind.MinQuorum, "Autopilot did not report its MinQuorum");
        }

        int majority = RaftQuorum.Majority(view.CountVotersAtSize(view.Workload.Replicas - 1));
        return autopilot.HasMinQuorum && autopilot.MinQuorum > majority ? new Blocker.MinQuorumTooHigh(majority) : null;
    }

    public static Blocker? CheckServerIsNotLeader(PlannedServerChange change)
    {
        OperationView view = change.View;
        if (change.Server is not { } leader || !view.IsLeader(leader) || view.Pods.Count == 1)
        {
            return null;
        }

        if (!view.CanTransferLeadership)
        {
            bool othersGoFirst =
                view.Operation.NamedServers is null
                && view.Pods.Any(pod => view.IsPending(pod) && pod.Name != leader.Name);
            return othersGoFirst
                ? Blocker.Wait(PreconditionKind.Leader, $"{leader.Name} is the leader and restarts last")
                : null;
        }

        return Leadership.RequireSuccessor(view, leader);
    }

    // Autopilot reports a failure some seconds after gossip or the probe. Its next report decides about the stop.
    private static Blocker? CheckNeededVotersAreAlive(OperationView view, ObservedPod server)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Quorum) || IsKnownNonVoter(view, server))
        {
            return null;
        }

        string[] doubts =
        [
            .. view.GetHealthyVotersWithout(server).Select(voter => Voters.FindDoubt(view.Set, voter)).OfType<string>(),
        ];
        bool needsDoubtfulVoter = doubts.Length > 0 && doubts.Length > view.GetToleranceWithout(server);
        return needsDoubtfulVoter ? Blocker.Wait(PreconditionKind.Quorum, doubts[0]) : null;
    }

    // A server that Autopilot reports as unhealthy can still vote. Only one that is known not to be a voter cannot.
    private static bool IsKnownNonVoter(OperationView view, ObservedPod server)
    {
        ObservedMember? member = view.Matcher.FindMember(server);
        if (member?.NodeId is null || view.Consul?.Peers is null)
        {
            return false;
        }

        return view.Matcher.FindPeer(member.NodeId) is not { IsVoter: true } || view.Matcher.IsCopy(member);
    }
}
