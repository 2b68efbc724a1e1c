namespace ConsulPets.Observing;

/// <summary>The state of Consul, as one agent reports it.</summary>
internal sealed record ObservedConsul
{
    /// <summary>The Pod or address of the agent.</summary>
    public required string AnsweredBy { get; init; }

    public required IReadOnlyList<ObservedMember> Members { get; init; }

    /// <summary>Null if the observation does not include the WAN.</summary>
    public IReadOnlyList<ObservedMember>? WanMembers { get; init; }

    /// <summary>The Raft configuration. Null if unknown.</summary>
    public IReadOnlyList<ObservedPeer>? Peers { get; init; }

    /// <summary>
    /// Whether the Raft configuration comes from a server without a leader, so that it can be outdated.
    /// </summary>
    public bool PeersAreStale { get; init; }

    /// <summary>Autopilot's health report. Null if unknown.</summary>
    public IReadOnlyList<ObservedServerHealth>? Health { get; init; }

    /// <summary>
    /// The IDs of the servers in each redundancy zone (Consul Enterprise). Only read if a server does not vote.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<string>> Zones { get; init; } = [];

    /// <summary>The number of servers that do not vote because another server in their zone does.</summary>
    public int Standbys => Peers?.Count(peer => IsStandby(peer.Id)) ?? 0;

    /// <summary>Whether ACLs hid some results.</summary>
    public bool FilteredByAcls { get; init; }

    /// <summary>Why Raft or Autopilot could not be read.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the token cannot read Raft or Autopilot.</summary>
    public bool IsDenied { get; init; }

    /// <summary>Whether the agent does not know the set's token, at least not yet.</summary>
    public bool IsTokenUnknown { get; init; }

    /// <summary>The leader's address according to the agent. Reading it requires no permission.</summary>
    public string? LeaderAddress { get; init; }

    /// <summary>The members that the leader's own agent reports as leaving. Empty if it was not asked.</summary>
    public IReadOnlyList<string> ReportedAsLeavingByLeader { get; init; } = [];

    public string? Datacenter =>
        Members.FirstOrDefault(static member => member is { IsServer: true, Datacenter.Length: > 0 })?.Datacenter;

    /// <summary>Whether the servers are known to have ACLs.</summary>
    public bool HasAcls =>
        IsDenied || Members.Any(static member => member.Tags.GetValueOrDefault("acls") is not (null or "0"));

    public IReadOnlyList<ObservedMember> LiveServers => [.. Members.Where(static member => member.IsLiveServer)];

    public bool HasLeader => Leader is not null || LeaderAddress is not null;

    public ObservedPeer? Leader => Peers?.FirstOrDefault(static peer => peer.IsLeader);

    /// <summary>Null if the Raft configuration is unknown.</summary>
    public RaftQuorum? Quorum =>
        Peers is null
            ? null
            : new RaftQuorum(
                Peers.Count(static peer => peer.IsVoter),
                Peers.Count(peer => peer.IsVoter && IsHealthy(peer.Id))
            );

    /// <summary>
    /// Returns whether Autopilot reports a server as healthy or, if Autopilot's report is missing, whether it is alive
    /// in gossip.
    /// </summary>
    public bool IsHealthy(string id) =>
        Health is null
            ? Members.Any(member => member.NodeId == id && member.Status == ConsulMemberStatus.Alive)
            : Health.Any(server => server.Id == id && server.Healthy);

    /// <summary>Returns the version that a server reports in gossip. Null if it is unknown.</summary>
    public Version? FindVersion(string? id)
    {
        ObservedMember? member = Members.FirstOrDefault(member => id is not null && member.NodeId == id);
        return ConsulBuild.Parse(member?.Build)?.Number;
    }

    /// <summary>
    /// Returns whether a server runs a newer version than another one. As the leader, it could write entries that the
    /// other cannot read.
    /// </summary>
    public bool IsNewer(string? id, string? otherId)
    {
        Version? version = FindVersion(id);
        Version? otherVersion = FindVersion(otherId);
        return version is not null && otherVersion is not null && version > otherVersion;
    }

    /// <summary>Returns whether a server is in Raft, and votes if it is expected to.</summary>
    public bool HasExpectedRole(string? id)
    {
        bool isPeer = Peers is not null && Peers.Any(peer => peer.Id == id);
        return isPeer && (IsVoter(id) || NeedsNoVote(id));
    }

    public bool NeedsNoVote(string? id) => IsReadReplica(id) || IsStandby(id);

    public bool IsReadReplica(string? id) =>
        !IsVoter(id) && Members.Any(member => member.IsReadReplica && member.NodeId == id);

    private bool IsStandby(string? id) =>
        Zones.Any(zone => zone.Contains(id) && zone.Any(IsVoter)) && !IsVoter(id) && !IsReadReplica(id);

    private bool IsVoter(string? id) => Peers is not null && Peers.Any(peer => peer.Id == id && peer.IsVoter);
}

/// <param name="Address">The Raft address. It can be outdated: see <see cref="RaftConfiguration"/>.</param>
/// <param name="LastIndex">Null before Consul 1.14.8.</param>
internal sealed record ObservedPeer(
    string Id,
    string Name,
    string Address,
    bool IsLeader,
    bool IsVoter,
    string ProtocolVersion,
    long? LastIndex
)
{
    /// <summary>Consul writes <c>(unknown)</c> if it does not find a member for the peer.</summary>
    public bool IsNamed => !Name.StartsWith('(');

    public string NameOrId => IsNamed ? Name : Id;
}

/// <summary>Autopilot's health report for one server.</summary>
internal sealed record ObservedServerHealth(
    string Id,
    bool Healthy,
    bool Voter,
    DateTimeOffset? StableSince,
    long? LastIndex = null
);
