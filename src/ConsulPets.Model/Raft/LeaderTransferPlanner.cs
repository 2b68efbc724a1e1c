namespace ConsulPets.Raft;

/// <param name="Plan">One step, or none if the leader remains.</param>
/// <param name="Warning">
/// What the user must know because the servers run different versions, or hold different data.
/// </param>
internal sealed record LeaderTransfer(ConsulPetPlan Plan, ObservedPeer? From, ObservedPeer? To, string? Warning = null);

/// <summary>Decides whether leadership can be transferred, and to which server.</summary>
internal static class LeaderTransferPlanner
{
    /// <summary>
    /// The first Consul version whose API can transfer leadership (hashicorp/consul, pull request 14132).
    /// </summary>
    public static readonly Version MinVersion = new(1, 15);

    private const string NewerLeaderRisk = "A newer leader can write entries that older servers cannot read.";

    /// <param name="requestedLeader">
    /// The new leader. Null for the healthy voter with the oldest version, then the latest log entry.
    /// </param>
    /// <param name="data">Null if the servers were not compared.</param>
    public static LeaderTransfer Plan(
        string? requestedLeader,
        PetSetObservation observation,
        DataComparison? data = null
    )
    {
        string set = observation.Workload.Name;
        string target = $"{observation.Workload.Namespace}/{set}";
        if (ConsulPreconditions.Check(observation) is { } preconditionRefusal)
        {
            return Refuse(preconditionRefusal);
        }

        ObservedConsul consul = observation.Consul!;
        ObservedPeer leader = consul.Leader!;
        var matcher = new ServerMatcher(observation);
        ObservedPod? pod = observation.Pods.FirstOrDefault(candidate =>
            string.Equals(candidate.Name, requestedLeader, StringComparison.OrdinalIgnoreCase)
        );
        if (requestedLeader is not null && pod is null)
        {
            return Refuse(ConsulPreconditions.RefuseUnknownServer(requestedLeader, observation));
        }

        if (pod is not null && matcher.FindMember(pod)?.NodeId == leader.Id)
        {
            return new LeaderTransfer(
                new ConsulPetPlan(target, []),
                leader,
                leader,
                FindVersionWarning(consul, leader)
            );
        }

        if (FindUnsupportedServer(consul) is { } oldServer)
        {
            string leaderName = FindPod(leader, observation, matcher)?.Name ?? leader.Name;
            return Refuse(RefuseOldServer(oldServer, leaderName, set));
        }

        var dataCheck = new SuccessorDataCheck(observation, data ?? new());
        ObservedPeer? successor = pod is null
            ? ChooseSuccessor(observation, matcher, dataCheck)
            : matcher.FindPeer(matcher.FindMember(pod)?.NodeId);
        if (pod is not null && CheckCanLead(pod, successor, observation) is { } problem)
        {
            return Refuse(RefuseUnfitServer(pod, problem, set));
        }

        if (successor is null)
        {
            return Refuse(RefuseOnlyVoter(leader, set));
        }

        // The leader takes part in the election, even if its Pod is about to stop.
        int leaderVotes = leader.IsVoter && consul.IsHealthy(leader.Id) ? 1 : 0;
        int followerVotes = Voters.FindCounting(observation).Count(static voter => !voter.IsLeader);
        RaftQuorum quorum = consul.Quorum! with { HealthyVoters = leaderVotes + followerVotes };
        if (!quorum.HasQuorum)
        {
            return Refuse(ConsulPreconditions.RefuseQuorumLoss($"An election in '{set}'", quorum));
        }

        if (dataCheck.CheckSuccessor(successor, isNamed: requestedLeader is not null) is { } dataRefusal)
        {
            return Refuse(dataRefusal);
        }

        if (requestedLeader is null && consul.IsNewer(successor.Id, leader.Id))
        {
            string name = FindPod(successor, observation, matcher)?.Name ?? successor.Name;
            string warning = ExplainKeptLeader(observation, name, data);
            return new LeaderTransfer(new ConsulPetPlan(target, []), leader, leader, warning);
        }

        string reason = requestedLeader is not null ? "as requested" : ExplainChoice(consul, successor, data);
        var step = new ConsulPetStep($"transfer leadership from {leader.Name} to", successor.Name, reason)
        {
            VotersBefore = quorum.Voters,
            VotersAfter = quorum.Voters,
            ToleranceBefore = quorum.Tolerance,
            ToleranceAfter = quorum.Tolerance,
        };
        return new LeaderTransfer(
            new ConsulPetPlan(target, [step]),
            leader,
            successor,
            dataCheck.FindWarning(successor) ?? FindVersionWarning(consul, successor)
        );

        LeaderTransfer Refuse(PlanRefusal refusal) => new(new ConsulPetPlan(target, [], refusal), null, null);
    }

    /// <summary>
    /// Returns a warning if a server that leads, or will lead, runs a newer version than others. Otherwise null.
    /// </summary>
    public static string? FindVersionWarning(ObservedConsul consul, ObservedPeer leader) =>
        GetOlderServers(consul, leader) is { Length: > 0 } olderServers
            ? $"'{leader.Name}' runs Consul {consul.FindVersion(leader.Id)}, "
                + $"which is newer than the version of {Phrases.List(olderServers)}. "
                + $"{NewerLeaderRisk} Let an older server lead until the upgrade is complete."
            : null;

    /// <summary>
    /// Returns a server that is too old for a transfer. Any server forwards the request to the leader, and Consul
    /// refuses it unless all servers support it. If a server does not report its version, Consul decides.
    /// </summary>
    internal static ObservedMember? FindUnsupportedServer(ObservedConsul consul) =>
        consul
            .Members.Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
            .FirstOrDefault(static member => ConsulBuild.Parse(member.Build) is { } build && build.Number < MinVersion);

    private static PlanRefusal RefuseOldServer(ObservedMember oldServer, string leaderName, string set) =>
        new(
            ErrorId.LeaderTransferUnsupported,
            $"'{oldServer.Name}' runs Consul {oldServer.Build}. "
                + $"The API can transfer leadership only if all servers run Consul {MinVersion} or later.",
            Advice.Run("To make the others elect a new leader", $"Restart-ConsulPet {leaderName} -PetSet {set}")
        );

    private static PlanRefusal RefuseUnfitServer(ObservedPod pod, string problem, string set) =>
        new(
            ErrorId.PetCannotBeLeader,
            $"'{pod.Name}' cannot become the leader: {problem}.",
            Advice.Run("Specify another server. To list the servers", $"Get-ConsulPet -PetSet {set}")
        );

    private static PlanRefusal RefuseOnlyVoter(ObservedPeer leader, string set) =>
        new(
            ErrorId.NoOtherVoter,
            $"'{set}' has no healthy voter except its leader '{leader.Name}'.",
            Advice.Run("To check the other servers", $"Get-ConsulPet -PetSet {set}")
        );

    private static string ExplainKeptLeader(PetSetObservation observation, string newerServer, DataComparison? data)
    {
        string set = observation.Workload.Name;
        ObservedConsul consul = observation.Consul!;
        ObservedPeer leader = consul.Leader!;
        string voters = data is { Gaps.Count: > 0 } ? "healthy voters with the right data" : "healthy voters";
        return $"'{leader.Name}' remains the leader, because all other {voters} run a newer version than its "
            + $"Consul {consul.FindVersion(leader.Id)}. "
            + Advice
                .Run($"{NewerLeaderRisk} To transfer leadership anyway", $"Move-ConsulLeader {set} -To {newerServer}")
                .Format(observation.Workload.Scope);
    }

    private static string ExplainChoice(ObservedConsul consul, ObservedPeer successor, DataComparison? data)
    {
        if (data is { Gaps.Count: > 0 })
        {
            return "the data of the servers differs, and it has all that the leader has";
        }

        bool hasNewerPeer = consul.Peers!.Any(peer => consul.IsNewer(peer.Id, successor.Id));
        return hasNewerPeer ? "so that the older version leads" : "the healthy voter with the latest log entry";
    }

    private static ObservedPeer? ChooseSuccessor(
        PetSetObservation observation,
        ServerMatcher matcher,
        SuccessorDataCheck dataCheck
    ) =>
        observation
            .Consul!.Peers!.Where(peer =>
                !peer.IsLeader && CheckCanLead(FindPod(peer, observation, matcher), peer, observation) is null
            )
            .OrderBy(dataCheck.Rank)
            .ThenBy(peer => GetOlderServers(observation.Consul, peer).Length)
            .ThenByDescending(static peer => peer.LastIndex ?? 0)
            .ThenBy(static peer => peer.Name, PodNameComparer.Instance)
            .FirstOrDefault();

    private static string[] GetOlderServers(ObservedConsul consul, ObservedPeer server) =>
        [.. consul.Peers!.Where(peer => consul.IsNewer(server.Id, peer.Id)).Select(static peer => peer.Name)];

    private static ObservedPod? FindPod(ObservedPeer peer, PetSetObservation observation, ServerMatcher matcher) =>
        observation.Pods.FirstOrDefault(pod => matcher.FindMember(pod)?.NodeId == peer.Id);

    // A server outside of the set has no Pod, but can become the leader.
    private static string? CheckCanLead(ObservedPod? pod, ObservedPeer? peer, PetSetObservation observation)
    {
        if (pod is { Deleting: true })
        {
            return "it is stopping";
        }

        if (pod is { Running: false })
        {
            return $"Consul is not running ({pod.Phase})";
        }

        if (peer is null)
        {
            return "it is not in the Raft configuration";
        }

        ObservedConsul consul = observation.Consul!;
        if (consul.NeedsNoVote(peer.Id))
        {
            return "it is a read replica or a standby server";
        }

        if (!peer.IsVoter)
        {
            return "it is not a voter yet";
        }

        if (!consul.IsHealthy(peer.Id))
        {
            return "Autopilot reports it as unhealthy";
        }

        bool isAlive = consul.Members.Any(member =>
            member.NodeId == peer.Id && member.Status == ConsulMemberStatus.Alive
        );
        return isAlive ? Voters.FindDoubt(observation, peer) : "it is not alive in gossip";
    }
}
