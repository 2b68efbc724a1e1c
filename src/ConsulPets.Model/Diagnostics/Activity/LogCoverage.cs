namespace ConsulPets.Diagnostics;

/// <summary>A missing line proves something only in a log that was read, and whose level includes that line.</summary>
internal sealed class LogCoverage(PetSetObservation set, ServerResults<LogTail> logs)
{
    /// <summary>The servers whose logs were read, and have nothing below warnings.</summary>
    public string[] ServersWithOnlyWarnings => FindServersWithLevel("WARN");

    /// <summary>The servers whose logs were read, and are known to have the lines of the level INFO.</summary>
    public string[] ServersWithInfo =>
        [.. FindServersWithLevel("INFO"), .. FindServersWithLevel("DEBUG"), .. FindServersWithLevel("TRACE")];

    // Consul accepts both "err" and "error".
    private string[] ServersWithOnlyErrors => FindServersWithLevel("ERR");

    private IEnumerable<string> ServersWithUnknownLevel =>
        set
            .Servers.Where(static server => server.Settings.Count == 0)
            .GetNames()
            .Intersect(logs.Items.Select(static log => log.Pod));

    /// <summary>Returns Skipped if logs were asked for, and none can show a warning. Otherwise null.</summary>
    public CheckVerdict? CheckAnyShowsWarnings()
    {
        string[] silentServers = ServersWithOnlyErrors;
        if (logs.Items.Count > silentServers.Length)
        {
            return null;
        }

        if (silentServers.Length > 0)
        {
            return CheckVerdict.Skipped(
                $"Cannot read the warnings of {Phrases.List(silentServers)}, because 'log_level' hides them."
            );
        }

        return logs.FirstFailure is { } failure ? CapacityChecks.SkipAsUnreadable("the logs", failure) : null;
    }

    /// <summary>Names the servers whose warnings are unknown.</summary>
    public CheckVerdict NameGaps(CheckVerdict verdict) =>
        verdict
            .NameUnread("the log", logs.UnreadPods)
            .NameUnread("the warnings below the 'log_level'", ServersWithOnlyErrors)
            .NameUnread("the 'log_level'", ServersWithUnknownLevel);

    private string[] FindServersWithLevel(string prefix) =>
        [
            .. from server in set.Servers
            let level = server.Settings.GetValueOrDefault("Logging.LogLevel")
                ?? server.Settings.GetValueOrDefault("LogLevel", string.Empty)
            where level.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            where logs.Items.Any(log => log.Pod == server.Pod)
            select server.Pod,
        ];
}
