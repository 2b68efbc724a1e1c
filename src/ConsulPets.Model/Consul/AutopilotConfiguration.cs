namespace ConsulPets.Consul;

internal sealed record AutopilotConfiguration
{
    public required bool CleanupDeadServers { get; init; }

    public required TimeSpan LastContactThreshold { get; init; }

    public required long MaxTrailingLogs { get; init; }

    public required int MinQuorum { get; init; }

    /// <summary>False before Consul 1.6.2.</summary>
    public bool HasMinQuorum { get; init; } = true;

    public required TimeSpan ServerStabilizationTime { get; init; }

    public bool DisableUpgradeMigration { get; init; }

    /// <summary>The Raft index of the last change, for a check-and-set write.</summary>
    public required long ModifyIndex { get; init; }

    /// <summary>
    /// The complete response in JSON. A write must send all fields: Consul resets missing ones, and a newer version can
    /// have fields that are unknown here.
    /// </summary>
    public required string Document { get; init; }

    internal AutopilotSettings PlannerSettings =>
        new(MinQuorum, ServerStabilizationTime)
        {
            HasMinQuorum = HasMinQuorum,
            CleanupDeadServers = CleanupDeadServers,
            DisableUpgradeMigration = DisableUpgradeMigration,
        };
}

/// <summary>The settings that the planners use.</summary>
internal sealed record AutopilotSettings(int MinQuorum, TimeSpan ServerStabilizationTime)
{
    public bool CleanupDeadServers { get; init; }

    public bool DisableUpgradeMigration { get; init; }

    public bool HasMinQuorum { get; init; } = true;
}

/// <summary>Autopilot's health report.</summary>
internal sealed record AutopilotHealthReport(
    bool Healthy,
    int FailureTolerance,
    IReadOnlyList<ConsulAutopilotServer> Servers
);
