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
        string? leaderId = null;
        if (leaderAddress is not null && !peers.Any(static peer => peer.IsLeader))
        {
            ObservedMember? leader = members.FirstOrDefault(member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive } && member.RaftAddress == leaderAddress
            );
            leaderId = leader?.NodeId;
        }

        return
        [
            .. peers.Select(peer =>
                peer with
                {
                    Name = ResolveName(peer, members),
                    IsLeader = peer.IsLeader || peer.Id == leaderId,
                }
            ),
        ];
    }

    private static string ResolveName(ObservedPeer peer, IReadOnlyList<ObservedMember> members)
    {
        if (peer.IsNamed)
        {
            return peer.Name;
        }

        return members.FirstOrDefault(member => member.NodeId == peer.Id)?.Name ?? peer.Name;
    }
}
