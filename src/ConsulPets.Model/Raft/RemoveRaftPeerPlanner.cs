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
        if (ConsulPreconditions.Refusal(observation) is { } unknown)
        {
            return new ConsulPetPlan(target, [], unknown);
        }

        ObservedConsul consul = observation.Consul!;
        if (consul.Peers!.FirstOrDefault(candidate => candidate.Id == nodeId) is not { } peer)
        {
            return new ConsulPetPlan(target, []);
        }

        if (Refusal(peer, observation) is { } refusal)
        {
            return new ConsulPetPlan(target, [], refusal);
        }

        RaftQuorum before = consul.Quorum!;
        RaftQuorum after = before with { Voters = before.Voters - (peer.IsVoter ? 1 : 0) };
        ObservedMember? member = consul.Members.FirstOrDefault(member => member.NodeId == peer.Id);
        string reason = member is null
            ? "it is not in gossip and has no Pod"
            : $"{member.Name} has {Status(member)} and has no Pod";
        var step = new ConsulPetStep(peer.IsVoter ? "remove the Raft voter" : "remove the Raft peer", peer.Id, reason)
        {
            VotersBefore = before.Voters,
            VotersAfter = after.Voters,
            ToleranceBefore = before.Tolerance,
            ToleranceAfter = after.Tolerance,
        };
        return new ConsulPetPlan(target, [step]);
    }

    private static PlanRefusal? Refusal(ObservedPeer peer, PetSetObservation observation)
    {
        string set = observation.Workload.Name;
        if (WhyAlive(peer, observation.Consul!) is { } alive)
        {
            return new PlanRefusal(
                ErrorId.RaftPeerIsAlive,
                $"The Raft peer {peer.Id} is alive: {alive}.",
                Advice.Run(
                    "Keep the peer while its server runs. To see which peers are not in gossip",
                    $"Get-ConsulRaftPeer -PetSet {set}"
                )
            );
        }

        if (WhyInSet(peer, observation) is { } owner)
        {
            return new PlanRefusal(
                ErrorId.RaftPeerHasPod,
                $"The Raft peer {peer.Id} {owner}.",
                Advice.Run(
                    "Keep the peer, because the server uses it again when it recovers. To check the servers",
                    $"Get-ConsulPet -PetSet {set}"
                )
            );
        }

        return ConsulPreconditions.UpdateRefusal(observation)
            ?? ConsulPreconditions.RemovalRefusal(peer.Id, peer, observation);
    }

    private static string? WhyAlive(ObservedPeer peer, ObservedConsul consul)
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
            && (
                candidate.NodeId == peer.Id
                || (
                    HostOf(peer.Address) == candidate.Address
                    && !consul.Peers!.Any(other => other.Id == candidate.NodeId)
                )
            )
        );
        return member is null ? null : $"gossip reports '{member.Name}' as {Status(member)}";
    }

    // A Pod without a known member can be any peer.
    private static string? WhyInSet(ObservedPeer peer, PetSetObservation observation)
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
        if (
            observation.Pods.FirstOrDefault(pod =>
                pod.AgentNodeId == peer.Id || matcher.Member(pod)?.NodeId == peer.Id || names.Contains(pod.Name)
            ) is
            { } found
        )
        {
            return $"belongs to '{found.Name}', whose Pod exists";
        }

        ObservedWorkload[] sets =
        [
            observation.Workload,
            .. observation.Neighbors.Select(static neighbor => neighbor.Workload),
        ];
        if (
            names.FirstOrDefault(name =>
                sets.Any(set => PetName.Ordinal(name, set.Name) is { } ordinal && set.Wants(ordinal))
            ) is
            { } expected
        )
        {
            return $"belongs to '{expected}', which the set will start again";
        }

        return observation.Pods.FirstOrDefault(pod => matcher.Member(pod) is null) is { } unknown
            ? $"can belong to '{unknown.Name}', which is not in gossip yet"
            : null;
    }

    private static string Status(ObservedMember member) => member.Status.ToString().ToLowerInvariant();

    private static string HostOf(string address) =>
        address.LastIndexOf(':') is var colon and >= 0 ? address[..colon].Trim('[', ']') : address;
}
