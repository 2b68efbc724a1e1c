using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Raft;

/// <summary>The changes to Autopilot's configuration. Null keeps a setting.</summary>
internal sealed record AutopilotChange
{
    /// <summary>Whether the leader removes dead servers from Raft.</summary>
    public bool? CleanupDeadServers { get; init; }

    /// <summary>How long a healthy server can be without contact to the leader.</summary>
    public TimeSpan? LastContactThreshold { get; init; }

    /// <summary>How many log entries a healthy server can be behind.</summary>
    public long? MaxTrailingLogs { get; init; }

    /// <summary>How many voters the cleanup always keeps.</summary>
    public int? MinQuorum { get; init; }

    /// <summary>How long a new server must be healthy before it votes.</summary>
    public TimeSpan? ServerStabilizationTime { get; init; }

    /// <summary>
    /// Returns the changed configuration. Its <see cref="AutopilotConfiguration.Document"/> does not change.
    /// </summary>
    internal AutopilotConfiguration ApplyTo(AutopilotConfiguration settings)
    {
        return settings with
        {
            CleanupDeadServers = CleanupDeadServers ?? settings.CleanupDeadServers,
            LastContactThreshold = LastContactThreshold ?? settings.LastContactThreshold,
            MaxTrailingLogs = MaxTrailingLogs ?? settings.MaxTrailingLogs,
            MinQuorum = MinQuorum ?? settings.MinQuorum,
            ServerStabilizationTime = ServerStabilizationTime ?? settings.ServerStabilizationTime,
        };
    }
}

/// <summary>Decides how to change Autopilot's configuration.</summary>
internal static class AutopilotPlanner
{
    /// <summary>
    /// The shortest accepted time except zero. PowerShell converts a number without a unit to units of 100 ns, and the
    /// user meant seconds.
    /// </summary>
    public static readonly TimeSpan MinDuration = TimeSpan.FromMilliseconds(1);

    /// <summary>Refuses values that are invalid for every cluster.</summary>
    public static PlanRefusal? CheckValues(AutopilotChange change)
    {
        return change switch
        {
            _ when change == new AutopilotChange() => RefuseValue(
                "No setting was specified.",
                "Specify -CleanupDeadServers, -LastContactThreshold, -MaxTrailingLogs, -MinQuorum, "
                    + "or -ServerStabilizationTime."
            ),
            { MinQuorum: < 0 } => RefuseValue(
                $"MinQuorum cannot be {FormatNumber(change.MinQuorum)}.",
                "Specify a number of servers, or 0 for no lower limit."
            ),
            { MaxTrailingLogs: < 0 } => RefuseValue(
                $"MaxTrailingLogs cannot be {FormatNumber(change.MaxTrailingLogs)}.",
                "Specify a number of log entries, for example 250."
            ),
            { LastContactThreshold: { } threshold } when threshold < MinDuration => RefuseValue(
                $"With a LastContactThreshold of {ConsulDuration.Text(threshold)}, every server would be unhealthy.",
                "Specify a time with a unit, for example 200ms, which is Consul's default."
            ),
            { ServerStabilizationTime: { } time } when time != TimeSpan.Zero && time < MinDuration => RefuseValue(
                $"ServerStabilizationTime cannot be {ConsulDuration.Text(time)}.",
                "Specify a time with a unit, for example 10s, which is Consul's default."
            ),
            _ => null,
        };
    }

    /// <param name="serverCount">The number of servers, or the set's size if that is larger.</param>
    /// <returns>One step for each setting that changes.</returns>
    public static ConsulPetPlan Plan(
        string target,
        AutopilotChange change,
        AutopilotConfiguration settings,
        int serverCount,
        bool force = false
    )
    {
        if (CheckValues(change) is { } refusal)
        {
            return new ConsulPetPlan(target, [], refusal);
        }

        // Consul accepts such a value, but its cleanup stops at this number of servers. So each dead server counts for
        // the quorum until somebody removes it.
        if (change.MinQuorum is { } minimum && minimum != settings.MinQuorum && minimum > serverCount && !force)
        {
            var minQuorumRefusal = new PlanRefusal(
                ErrorId.MinQuorumTooLarge,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"With MinQuorum {minimum} and {serverCount} servers, Autopilot would never remove a dead "
                        + $"server of '{target}'."
                ),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Specify {RaftQuorum.Majority(serverCount)}, the majority of {serverCount}. "
                        + $"If you will add servers, use -Force."
                )
            );
            return new ConsulPetPlan(target, [], minQuorumRefusal);
        }

        AutopilotConfiguration desired = change.ApplyTo(settings);
        var steps = new List<ConsulPetStep>();
        AddIfChanged(
            "CleanupDeadServers",
            settings.CleanupDeadServers ? "true" : "false",
            desired.CleanupDeadServers ? "true" : "false"
        );
        AddIfChanged(
            "LastContactThreshold",
            ConsulDuration.Text(settings.LastContactThreshold),
            ConsulDuration.Text(desired.LastContactThreshold)
        );
        AddIfChanged("MaxTrailingLogs", FormatNumber(settings.MaxTrailingLogs), FormatNumber(desired.MaxTrailingLogs));
        AddIfChanged("MinQuorum", FormatNumber(settings.MinQuorum), FormatNumber(desired.MinQuorum));
        AddIfChanged(
            "ServerStabilizationTime",
            ConsulDuration.Text(settings.ServerStabilizationTime),
            ConsulDuration.Text(desired.ServerStabilizationTime)
        );
        return new ConsulPetPlan(target, steps);

        void AddIfChanged(string name, string oldValue, string newValue)
        {
            if (oldValue != newValue)
            {
                steps.Add(new($"set {name} to", newValue, $"was {oldValue}"));
            }
        }
    }

    private static PlanRefusal RefuseValue(string message, string action) =>
        new(ErrorId.AutopilotValueInvalid, message, action);

    private static string FormatNumber(long? value) => Invariant($"{value}");
}
