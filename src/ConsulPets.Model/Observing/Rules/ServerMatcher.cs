namespace ConsulPets.Observing;

/// <summary>
/// Finds the member, the Raft peer, and the health report of a Pod. Never compares IP addresses of peers: with a host
/// port, a server advertises the address of the node.
/// </summary>
internal sealed class ServerMatcher
{
    private readonly Dictionary<string, ObservedPod> podByMember = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedMember> memberByPod = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedPeer> peerById = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedServerHealth> healthById = new(StringComparer.Ordinal);
    private readonly IReadOnlyList<ObservedMember> members;

    public ServerMatcher(PetSetObservation observation)
    {
        ObservedConsul? consul = observation.Consul;
        foreach (ObservedPeer peer in consul?.Peers ?? [])
        {
            peerById[peer.Id] = peer;
        }

        foreach (ObservedServerHealth health in consul?.Health ?? [])
        {
            healthById[health.Id] = health;
        }

        members = consul?.Members ?? [];
        foreach (ObservedPod pod in observation.Pods)
        {
            if (MatchMember(pod, members) is { } member)
            {
                memberByPod[pod.Name] = member;
                podByMember[member.Name] = pod;
            }
        }
    }

    public ObservedMember? FindMember(ObservedPod pod) => memberByPod.GetValueOrDefault(RequireNotNull(pod).Name);

    /// <summary>
    /// Returns the ID under which Raft knows the server of a Pod. Null for a copy, because the ID is that of another
    /// server.
    /// </summary>
    public string? FindRaftId(ObservedPod pod) =>
        FindMember(pod) is { } member && !IsCopy(member) ? member.NodeId : null;

    public ObservedPod? FindPod(ObservedMember member) => podByMember.GetValueOrDefault(RequireNotNull(member).Name);

    public ObservedPeer? FindPeer(string? nodeId) => nodeId is null ? null : peerById.GetValueOrDefault(nodeId);

    public ObservedServerHealth? FindHealth(string? nodeId) =>
        nodeId is null ? null : healthById.GetValueOrDefault(nodeId);

    /// <summary>
    /// Returns whether a server has the data and the node ID of another one, which is the server that Raft knows under
    /// this ID. So it has no vote.
    /// </summary>
    public bool IsCopy(ObservedMember member)
    {
        ObservedPeer? peer = FindPeer(RequireNotNull(member).NodeId);
        if (peer is null || HasAddress(member, peer))
        {
            return false;
        }

        return members.Any(other =>
            other.NodeId == member.NodeId && other.Name != member.Name && HasAddress(other, peer)
        );
    }

    /// <summary>
    /// Returns whether a server has the node ID of another one, and only that one follows the leader. So it has no
    /// vote.
    /// </summary>
    public static bool HasCopiedId(PetSetObservation set, string pod)
    {
        ObservedMember? member = set.Servers.FirstOrDefault(server => server.Pod == pod)?.Member;
        if (member?.NodeId is not { } nodeId)
        {
            return false;
        }

        ObservedPeer? peer = set.Consul?.Peers?.FirstOrDefault(peer => peer.Id == nodeId);
        if (peer is null || HasAddress(member, peer))
        {
            return false;
        }

        return set
            .Servers.Where(server => server.Leader is not null && server.NodeId == nodeId)
            .Any(server => HasAddress(server.Member!, peer));
    }

    /// <summary>Returns a value of <see cref="RaftRole"/>.</summary>
    public string GetRole(string? nodeId) =>
        FindPeer(nodeId) switch
        {
            null => RaftRole.None,
            { IsLeader: true } => RaftRole.Leader,
            { IsVoter: true } => RaftRole.Voter,
            _ => RaftRole.NonVoter,
        };

    /// <summary>
    /// Returns the member with the node ID that the Pod's agent reported, with the Pod's name, or with the Pod's
    /// address, in this order. Returns null for the member of the previous Pod, which gossip reports as alive for some
    /// seconds.
    /// </summary>
    public static ObservedMember? MatchMember(ObservedPod pod, IReadOnlyList<ObservedMember> members)
    {
        ObservedMember? match = null;
        if (pod.AgentNodeId is not null)
        {
            match = members.FirstOrDefault(member => member.NodeId == pod.AgentNodeId);
        }

        match ??= members.FirstOrDefault(member => member.Name == pod.Name);
        match ??= members.FirstOrDefault(member => MatchesByAddress(pod, member));
        return match is null || IsFromPreviousPod(pod, match) ? null : match;
    }

    /// <summary>
    /// Returns whether only the Pod's own agent can confirm the member, because the addresses differ. Either Consul
    /// advertises another address, or the Pod was replaced and gossip has not noticed yet.
    /// </summary>
    public static bool NeedsConfirmation(ObservedPod pod, ObservedMember member) =>
        RequireNotNull(member).Status == ConsulMemberStatus.Alive
        && RequireNotNull(pod).PodIP is not null
        && !pod.HasAddress(member.Address);

    private static bool HasAddress(ObservedMember member, ObservedPeer peer) =>
        peer.Address.StartsWith($"{member.Address}:", StringComparison.Ordinal)
        || peer.Address.StartsWith($"[{member.Address}]:", StringComparison.Ordinal);

    private static bool MatchesByAddress(ObservedPod pod, ObservedMember member)
    {
        if (member.Status != ConsulMemberStatus.Alive || !pod.HasAddress(member.Address))
        {
            return false;
        }

        // A member with the name of another Pod had this address before.
        int hyphen = pod.Name.LastIndexOf('-');
        bool isNamedLikePod = hyphen > 0 && member.Name.StartsWith(pod.Name[..(hyphen + 1)], StringComparison.Ordinal);
        return !isNamedLikePod;
    }

    private static bool IsFromPreviousPod(ObservedPod pod, ObservedMember member)
    {
        if (pod.AgentNodeId is null || !NeedsConfirmation(pod, member) || member.NodeId is null)
        {
            return false;
        }

        bool hasOtherAddress = pod.AgentAddress is not null && pod.AgentAddress != member.Address;
        return member.NodeId != pod.AgentNodeId || hasOtherAddress;
    }

    private static T RequireNotNull<T>(T value) => value ?? throw new ArgumentNullException(nameof(value));
}
