namespace ConsulPets.Observing;

/// <summary>
/// Adds missing names and the leader to the Raft configuration. Consul finds both by the peer's address
/// (hashicorp/consul, agent/consul/operator_raft_endpoint.go). With one or two servers, the leader does not update its
/// own address after a restart (agent/consul/leader.go, joinConsulServer: "Skipping self join check"). Then its entry
/// has the name <c>(unknown)</c> and is not marked as the leader. Seen on Consul 1.8.7.
/// </summary>
internal static class RaftConfiguration
{
    /// <param name="leaderAddress">The leader's address according to an agent. Null if there is no leader.</param>
    public static IReadOnlyList<ObservedPeer> Complete(
        IReadOnlyList<ObservedPeer> peers,
        IReadOnlyList<ObservedMember> members,
        string? leaderAddress
    )
    {
        string? leader =
            leaderAddress is null || peers.Any(static peer => peer.IsLeader)
                ? null
                : members
                    .FirstOrDefault(member =>
                        member is { IsServer: true, Status: ConsulMemberStatus.Alive }
                        && member.RaftAddress == leaderAddress
                    )
                    ?.NodeId;
        return
        [
            .. peers.Select(peer =>
                peer with
                {
                    Name = peer.IsNamed
                        ? peer.Name
                        : members.FirstOrDefault(member => member.NodeId == peer.Id)?.Name ?? peer.Name,
                    IsLeader = peer.IsLeader || peer.Id == leader,
                }
            ),
        ];
    }
}
