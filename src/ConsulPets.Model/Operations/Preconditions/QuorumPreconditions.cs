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
        bool hasLostPod = HasLost(GetOtherVoters);
        bool hasLostPeer = HasLost(GetOtherPeers);

        // Autopilot keeps the last statistics of a server that hangs, so it can be the last to notice.
        bool suspectsVoter = HasLost(GetReadyPods) || HasLost(GetAlivePeers);
        return !hasBecomeLeader && !hasLostPod && !hasLostPeer && !suspectsVoter;

        bool HasLost<T>(Func<OperationView, IEnumerable<T>> select) => select(decided).Except(select(current)).Any();

        bool IsLeader(OperationView view) => view.Pods.Any(pod => pod.Name == server && view.IsLeader(pod));

        IEnumerable<(string, string)> GetOtherVoters(OperationView view) =>
            from pod in view.Pods
            where pod.Name != server && pod is { Running: true, Deleting: false } && view.IsHealthyVoter(pod)
            select (pod.Uid, pod.ContainerId);

        IEnumerable<string> GetReadyPods(OperationView view) =>
            from pod in view.Pods
            where pod.Name != server && pod.Ready && view.IsHealthyVoter(pod)
            select pod.Uid;

        // These include the servers of other sets.
        IEnumerable<string> GetOtherPeers(OperationView view) =>
            from peer in view.Consul?.Peers ?? []
            where peer.Name != server && peer.IsVoter && view.Consul!.IsHealthy(peer.Id)
            select peer.Id;

        IEnumerable<string> GetAlivePeers(OperationView view) =>
            GetOtherPeers(view)
                .Where(id =>
                    view.Consul!.Members.Any(member => member.NodeId == id && member.Status == ConsulMemberStatus.Alive)
                );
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

    // Autopilot reports a failure some seconds after gossip. Its next report decides whether the stop is refused.
    private static Blocker? CheckNeededVotersAreAlive(OperationView view, ObservedPod server)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Quorum) || IsKnownNonVoter(view, server))
        {
            return null;
        }

        ObservedPeer[] lostVoters =
        [
            .. view.GetHealthyVotersWithout(server).Where(voter => view.Consul!.IsLostInGossip(voter.Id)),
        ];
        bool needsLostVoter = lostVoters.Length > 0 && lostVoters.Length > view.GetToleranceWithout(server);
        return needsLostVoter
            ? Blocker.Wait(PreconditionKind.Quorum, $"{lostVoters[0].Name} is not alive in gossip")
            : null;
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
