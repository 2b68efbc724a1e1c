using System.Globalization;

namespace ConsulPets.Observing;

/// <summary>What one server reports about itself. This also works without a leader.</summary>
internal sealed record ObservedServer
{
    public required string Pod { get; init; }

    /// <summary>The leader's address, according to this server.</summary>
    public string? Leader { get; init; }

    /// <summary>The number of servers in its Raft configuration. A server without data has none.</summary>
    public required int Peers { get; init; }

    /// <summary>
    /// Its entry in gossip. Null if the token cannot read it. The same applies to the following properties.
    /// </summary>
    public ObservedMember? Member { get; init; }

    public RaftLog? Log { get; init; }

    /// <summary>The IDs of the voters in its Raft configuration.</summary>
    public IReadOnlyList<string> Voters { get; init; } = [];

    /// <summary>The members that it knows, including those that failed.</summary>
    public IReadOnlyList<ObservedMember> Members { get; init; } = [];

    /// <summary>The IDs of the members that it reports as alive.</summary>
    public IReadOnlyList<string>? AliveMemberIds { get; init; }

    /// <summary>The addresses that it joins when it starts (<c>retry_join</c>). Empty if unknown.</summary>
    public IReadOnlyList<string> JoinAddresses { get; init; } = [];

    /// <summary>
    /// The time since it last heard from a leader. The maximum if it has not done so since its start.
    /// </summary>
    public TimeSpan? TimeSinceLeaderContact { get; init; }

    public bool IsLeader { get; init; }

    /// <summary>The index of the newest change in its data.</summary>
    public long? AppliedIndex { get; init; }

    /// <summary>The index of the last entry in its newest snapshot.</summary>
    public long? SnapshotIndex { get; init; }

    /// <summary>
    /// The settings that it runs with, by their names in <c>/v1/agent/self</c>. Consul hides the secret ones.
    /// </summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    public bool? EncryptsGossip { get; init; }

    public ServerStart Start { get; init; } = ServerStart.Unguarded;

    /// <inheritdoc cref="ConsulVersions.DropsWritesAtStart"/>
    public bool CanHaveDroppedWrites =>
        !Start.IsGuarded && ConsulVersions.DropsWritesAtStart(ConsulBuild.Parse(Member?.Build)?.Number);

    public bool HasData => Peers > 0;

    public string? NodeId => Member?.NodeId;

    /// <summary>Returns whether it reports each voter as alive.</summary>
    public bool SeesAllVoters(IEnumerable<ObservedPeer> peers) =>
        peers
            .Where(static peer => peer.IsVoter)
            .All(voter => AliveMemberIds is not null && AliveMemberIds.Contains(voter.Id));

    /// <summary>Returns a setting that is a whole number. Null if it is unknown.</summary>
    public int? FindIntegerSetting(string setting) =>
        int.TryParse(Settings.GetValueOrDefault(setting), CultureInfo.InvariantCulture, out int number) ? number : null;
}

/// <summary>
/// The last entry of a Raft log. The log with the highest term is the newest one. In the same term, the index decides.
/// </summary>
internal readonly record struct RaftLog(long Term, long Index) : IComparable<RaftLog>
{
    /// <summary>The term of the first leader of a new cluster.</summary>
    public const long FirstTerm = 2;

    public int CompareTo(RaftLog other) => (Term, Index).CompareTo((other.Term, other.Index));
}
