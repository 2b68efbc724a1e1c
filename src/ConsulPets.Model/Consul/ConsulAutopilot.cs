namespace ConsulPets;

/// <summary>The configuration of Autopilot, and the health of the servers that it reports.</summary>
public sealed record ConsulAutopilot : ClusterObject
{
    /// <summary>The name of the pet set. Null with -Address.</summary>
    public string? PetSet { get; init; }

    /// <summary>Whether Autopilot removes failed servers from Raft.</summary>
    public required bool CleanupDeadServers { get; init; }

    /// <summary>A server is unhealthy if it had no contact to the leader for this time.</summary>
    public required TimeSpan LastContactThreshold { get; init; }

    /// <summary>A server is unhealthy if it is this many log entries behind the leader.</summary>
    public required long MaxTrailingLogs { get; init; }

    /// <summary>Autopilot never removes so many servers that fewer than this number remain. 0 for no limit.</summary>
    public required int MinQuorum { get; init; }

    /// <summary>A new server becomes a voter after it was healthy for this time.</summary>
    public required TimeSpan ServerStabilizationTime { get; init; }

    /// <summary>The node metadata key for the zone of a server (Consul Enterprise).</summary>
    public string? RedundancyZoneTag { get; init; }

    /// <summary>Whether upgrade migrations are disabled (Consul Enterprise).</summary>
    public bool DisableUpgradeMigration { get; init; }

    /// <summary>The node metadata key for the version in an upgrade migration (Consul Enterprise).</summary>
    public string? UpgradeVersionTag { get; init; }

    /// <summary>The Raft index of the last change to the configuration.</summary>
    public required long ModifyIndex { get; init; }

    /// <summary>Whether all servers are healthy. Null without a leader.</summary>
    public bool? Healthy { get; init; }

    /// <summary>How many healthy voters can fail without losing quorum. Null without a leader.</summary>
    public int? FailureTolerance { get; init; }

    /// <summary>The number of voters. Null without a leader.</summary>
    public int? Voters { get; init; }

    /// <summary>The number of healthy voters. Null without a leader.</summary>
    public int? HealthyVoters { get; init; }

    /// <summary>The servers. Empty without a leader.</summary>
    public required IReadOnlyList<ConsulAutopilotServer> Servers
    {
        get;
        init => field = value as ResultList<ConsulAutopilotServer> ?? new(value);
    }
}

/// <summary>The health of a server, as Autopilot reports it.</summary>
public sealed record ConsulAutopilotServer
{
    /// <summary>The name of the member.</summary>
    public required string Name { get; init; }

    /// <summary>The node ID, which is also the Raft ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The Raft address.</summary>
    public required string Address { get; init; }

    /// <summary>The status in gossip: Alive, Leaving, Left, or Failed.</summary>
    public required string MemberStatus { get; init; }

    /// <summary>The Consul version. Empty if unknown.</summary>
    public required string Version { get; init; }

    /// <summary>Whether it is the leader.</summary>
    public required bool IsLeader { get; init; }

    /// <summary>Whether it is a voter.</summary>
    public required bool IsVoter { get; init; }

    /// <summary>Whether it is healthy.</summary>
    public required bool Healthy { get; init; }

    /// <summary>The time since its last contact to the leader. Null if unknown.</summary>
    public TimeSpan? LastContact { get; init; }

    /// <summary>The index of its last log entry. Null if unknown.</summary>
    public long? LastIndex { get; init; }

    /// <summary>When its health last changed. Null if unknown.</summary>
    public DateTime? StableSince { get; init; }

    /// <summary>Returns the name and the role.</summary>
    /// <returns>For example <c>consul-1 (leader)</c> or <c>consul-2 (voter, unhealthy)</c>.</returns>
    public override string ToString()
    {
        string role = this switch
        {
            { IsLeader: true } => "leader",
            { IsVoter: true } => "voter",
            _ => "non-voter",
        };
        return Healthy ? $"{Name} ({role})" : $"{Name} ({role}, unhealthy)";
    }
}
