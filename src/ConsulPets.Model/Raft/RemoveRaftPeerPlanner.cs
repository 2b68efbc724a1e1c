namespace ConsulPets.Raft;

/// <summary>
/// Decides whether a peer can be removed from the Raft configuration. Consul checks almost nothing: its source calls
/// the operation "super dangerous" (hashicorp/consul, agent/consul/operator_raft_endpoint.go).
/// </summary>
internal static class RemoveRaftPeerPlanner
{
    /// <param name="observation">A new observation, with the gossip members that each agent reports.</param>
    /// <returns>One step, none if the peer does not exist, or a refusal.</returns>
    public static ConsulPetPlan Plan(string nodeId, PetSetObservation observation)
    {
        string target = observation.Workload.FullName;
        if (ConsulPreconditions.Check(observation) is { } preconditionRefusal)
        {
            return new ConsulPetPlan(target, [], preconditionRefusal);
        }

        ObservedConsul consul = observation.Consul!;
        if (consul.Peers!.FirstOrDefault(candidate => candidate.Id == nodeId) is not { } peer)
        {
            return new ConsulPetPlan(target, []);
        }

        if (CheckRemovable(peer, observation) is { } refusal)
        {
            return new ConsulPetPlan(target, [], refusal);
        }

        RaftQuorum quorumBefore = consul.Quorum!;
        RaftQuorum quorumAfter = quorumBefore with { Voters = quorumBefore.Voters - (peer.IsVoter ? 1 : 0) };
        ObservedMember? member = consul.Members.FirstOrDefault(member => member.NodeId == peer.Id);
        string reason = member is null
            ? "it is not in gossip and has no Pod"
            : $"{member.Name} has {FormatStatus(member)} and has no Pod";
        var step = new ConsulPetStep(peer.IsVoter ? "remove the Raft voter" : "remove the Raft peer", peer.Id, reason)
        {
            VotersBefore = quorumBefore.Voters,
            VotersAfter = quorumAfter.Voters,
            ToleranceBefore = quorumBefore.Tolerance,
            ToleranceAfter = quorumAfter.Tolerance,
        };
        return new ConsulPetPlan(target, [step]);
    }

    private static PlanRefusal? CheckRemovable(ObservedPeer peer, PetSetObservation observation)
    {
        string set = observation.Workload.Name;
        if (FindSignOfLife(peer, observation.Consul!) is { } evidence)
        {
            return new PlanRefusal(
                ErrorId.RaftPeerIsAlive,
                $"The Raft peer {peer.Id} is alive: {evidence}.",
                Advice.Run(
                    "Keep the peer while its server runs. To see which peers are not in gossip",
                    $"Get-ConsulRaftPeer -PetSet {set}"
                )
            );
        }

        if (DescribeOwningPod(peer, observation) is { } ownership)
        {
            return new PlanRefusal(
                ErrorId.RaftPeerHasPod,
                $"The Raft peer {peer.Id} {ownership}.",
                Advice.Run(
                    "Keep the peer, because the server uses it again when it recovers. To check the servers",
                    $"Get-ConsulPet -PetSet {set}"
                )
            );
        }

        return ConsulPreconditions.CheckNotUpdating(observation)
            ?? ConsulPreconditions.CheckPeerRemoval(peer.Id, peer, observation);
    }

    private static string? FindSignOfLife(ObservedPeer peer, ObservedConsul consul)
    {
        if (peer.IsLeader)
        {
            return "it is the leader";
        }

        if (consul.IsHealthy(peer.Id))
        {
            return "Autopilot reports it as healthy";
        }

        // Raft protocol 2 uses addresses as IDs. So a running server with the peer's address and without another peer
        // is this one.
        ObservedMember? member = consul.Members.FirstOrDefault(candidate =>
            candidate is { IsServer: true, Status: ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving }
            && (candidate.NodeId == peer.Id || MatchesByAddress(candidate))
        );
        return member is null ? null : $"gossip reports '{member.Name}' as {FormatStatus(member)}";

        bool MatchesByAddress(ObservedMember candidate) =>
            GetHost(peer.Address) == candidate.Address
            && !consul.Peers!.Any(otherPeer => otherPeer.Id == candidate.NodeId);
    }

    // A Pod without a known member can be any peer.
    private static string? DescribeOwningPod(ObservedPeer peer, PetSetObservation observation)
    {
        var matcher = new ServerMatcher(observation);

        // If no member has the peer's ID, Raft reports the name of the server that now has the peer's address.
        string[] names =
        [
            .. observation
                .Consul!.Members.Where(member => member.NodeId == peer.Id)
                .Select(static member => member.Name)
                .DefaultIfEmpty(peer.Name),
        ];
        ObservedPod? owningPod = observation.Pods.FirstOrDefault(pod =>
            pod.AgentNodeId == peer.Id || matcher.FindMember(pod)?.NodeId == peer.Id || names.Contains(pod.Name)
        );
        if (owningPod is not null)
        {
            return $"belongs to '{owningPod.Name}', whose Pod exists";
        }

        ObservedWorkload[] sets =
        [
            observation.Workload,
            .. observation.Neighbors.Select(static neighbor => neighbor.Workload),
        ];
        string? expectedPodName = names.FirstOrDefault(name =>
            sets.Any(set => PodNaming.ParseOrdinal(name, set.Name) is { } ordinal && set.IncludesOrdinal(ordinal))
        );
        if (expectedPodName is not null)
        {
            return $"belongs to '{expectedPodName}', which the set will start again";
        }

        ObservedPod? unmatchedPod = observation.Pods.FirstOrDefault(pod => matcher.FindMember(pod) is null);
        return unmatchedPod is null ? null : $"can belong to '{unmatchedPod.Name}', which is not in gossip yet";
    }

    private static string FormatStatus(ObservedMember member) => member.Status.ToString().ToLowerInvariant();

    private static string GetHost(string address)
    {
        int colon = address.LastIndexOf(':');
        return colon < 0 ? address : address[..colon].Trim('[', ']');
    }
}
