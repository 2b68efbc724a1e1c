namespace ConsulPets.Observing;

/// <summary>What one server knows about the datacenters of its federation.</summary>
/// <param name="Datacenter">The server's own datacenter.</param>
/// <param name="Primary">The datacenter that stores the ACLs. Null if the token cannot read the configuration.</param>
/// <param name="JoinAddresses">The addresses in <c>retry_join_wan</c>.</param>
/// <param name="Members">The WAN pool. Empty if it is disabled.</param>
internal sealed record ObservedWan(
    string Datacenter,
    string? Primary,
    IReadOnlyList<string> JoinAddresses,
    IReadOnlyList<ObservedMember> Members
)
{
    /// <summary>
    /// The errors of the datacenters that are alive in gossip, but did not respond to a request. Only read by the
    /// check.
    /// </summary>
    public IReadOnlyDictionary<string, string> Failures { get; init; } = new Dictionary<string, string>();

    /// <summary>The datacenters that respond, but have no leader. Only read by the check.</summary>
    public IReadOnlyList<string> Leaderless { get; init; } = [];

    /// <summary>
    /// The other datacenters, sorted by name. The primary is one of them even if no server has joined it.
    /// </summary>
    public IReadOnlyList<string> OtherDatacenters =>
        [
            .. Members
                .Select(static member => member.Datacenter)
                .Append(Primary ?? Datacenter)
                .Except([Datacenter])
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>
    /// Returns how a datacenter is connected to this server. For its own, returns whether any other one is.
    /// </summary>
    public WanStatus GetStatus(string datacenter)
    {
        bool isRemote = datacenter != Datacenter;
        IEnumerable<ObservedMember> servers = isRemote
            ? Members.Where(member => member.Datacenter == datacenter)
            : Members.Where(member => member.Datacenter != Datacenter);
        ConsulMemberStatus[] statuses = [.. servers.Select(static member => member.Status)];
        bool hasFailedServer = statuses.Any(static status =>
            status is not (ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving or ConsulMemberStatus.Left)
        );
        if (statuses.Contains(ConsulMemberStatus.Alive))
        {
            return hasFailedServer && isRemote ? WanStatus.Degraded : WanStatus.Connected;
        }

        if (hasFailedServer)
        {
            return WanStatus.Disconnected;
        }

        return statuses.Length > 0 && isRemote ? WanStatus.Left : WanStatus.NotJoined;
    }

    /// <param name="consul">The state of the datacenter. Null if it does not respond.</param>
    public ConsulDatacenter ToDatacenter(string name, ObservedConsul? consul) =>
        new()
        {
            Name = name,
            IsPrimary = Primary is null ? null : Primary == name,
            Wan = GetStatus(name).ToString(),
            Leader = consul?.Leader?.Name,
            Voters = consul?.Quorum?.Voters,
            HealthyVoters = consul?.Quorum?.HealthyVoters,
            FailureTolerance = consul?.Quorum is { } quorum ? Math.Max(0, quorum.Tolerance) : null,
            Version = consul?.Members.FirstOrDefault(member => member.NodeId == consul.Leader?.Id)?.Build,
        };
}

/// <summary>How a secondary datacenter copies the ACLs of its primary.</summary>
/// <param name="Error">
/// Why the last attempt has failed. Null if it has succeeded, and empty if Consul does not report the reason.
/// </param>
internal sealed record ObservedReplication(string Primary, string? Error)
{
    // Without changes, each attempt waits up to ten minutes in a blocking query.
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan MaxStartTime = TimeSpan.FromMinutes(2);

    /// <summary>Null if no attempt has succeeded.</summary>
    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>Without a replication token, the servers ask the primary about each token instead.</summary>
    public bool HasNeverTried => Error is null && LastSuccess is null;

    /// <summary>Returns whether the last attempt, if there was one, has succeeded a short time ago.</summary>
    public bool IsHealthy(PetSetObservation set)
    {
        bool isLate = set.ObservedAt - LastSuccess >= MaxPause;

        // A server that leads again still reports the last success of its earlier term.
        bool isStarting = set.ObservedAt - set.LastServerChange < MaxStartTime;
        return Error is null && (!isLate || isStarting);
    }
}

internal enum WanStatus
{
    Connected,
    Degraded,
    Disconnected,
    Left,
    NotJoined,
}
