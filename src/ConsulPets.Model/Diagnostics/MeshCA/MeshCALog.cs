using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// What the servers have logged about the mesh CA since it last started or got new settings (hashicorp/consul,
/// agent/consul/leader_connect_ca.go).
/// </summary>
internal sealed partial class MeshCALog
{
    private readonly CheckSubject subject;
    private readonly LogTail[] logs;

    public MeshCALog(CheckSubject subject)
    {
        this.subject = subject;
        IReadOnlyList<LogTail> allLogs = subject.Get(SetEvidence.Serving).Logs.Items;
        DateTimeOffset lastStart = allLogs
            .SelectMany(static log => log.Lines)
            .Where(static line => ShowsStart(line.Text))
            .Select(static line => line.Time)
            .DefaultIfEmpty(DateTimeOffset.MinValue)
            .Max();
        logs = [.. allLogs.Select(log => log with { Lines = GetCurrentLines(log) })];

        LogLine[] GetCurrentLines(LogTail log) =>
            [.. RepeatedLine.GetCurrentWarnings(log).Where(line => line.Time > lastStart)];
    }

    /// <summary>Whether a server has failed to start the CA. It can have been the leader only for a moment.</summary>
    public bool HasStartError => logs.Any(static log => log.Lines.Any(IsStartError));

    /// <summary>Returns whether a line says that the CA works again.</summary>
    public static bool ShowsStart(string line) => StartPattern().IsMatch(line);

    /// <summary>
    /// Returns the leader's failed attempts to start the CA, oldest first. The leader tries again at longer and longer
    /// intervals, up to about four minutes.
    /// </summary>
    public LogLine[] FindStartErrors() =>
        [.. logs.Where(log => IsLeader(log.Pod)).SelectMany(static log => log.Lines).Where(IsStartError)];

    /// <summary>Returns whether the leader's log would show that the CA has started after an error.</summary>
    public bool CanShowStart() => subject.RecentLogs.ServersWithInfo.Any(IsLeader);

    /// <summary>Returns an error of the CA that requests for certificates still cause. Null if there is none.</summary>
    public RepeatedLine? FindRepeatedError() =>
        RepeatedLine
            .FindAll(logs, subject.Observation.ObservedAt)
            .FirstOrDefault(static line => SigningErrorPattern().IsMatch(line.Text));

    /// <summary>Returns the newest error of the CA, which can have ended. Null if there is none.</summary>
    public LogLine? FindLastError() =>
        logs.SelectMany(static log => log.Lines)
            .Where(static line => SigningErrorPattern().IsMatch(line.Text) || IsStartError(line))
            .MaxBy(static line => line.Time);

    private static bool IsStartError(LogLine line) => StartErrorPattern().IsMatch(line.Text);

    private bool IsLeader(string server) =>
        subject.Observation.Consul?.Leader is { } leader
        && subject.Observation.Pods.Any(pod => pod.Name == server && subject.Matcher.FindRaftId(pod) == leader.Id);

    [GeneratedRegex(
        "initialized (the Connect|primary datacenter|secondary datacenter) CA"
            + "|CA provider config updated|CA rotated to new root"
    )]
    private static partial Regex StartPattern();

    // A leader of Consul 1.8 gives up its leadership instead.
    [GeneratedRegex("to initialize Connect CA|failed to establish leadership.*(provider|certificate)")]
    private static partial Regex StartErrorPattern();

    // Any client can cause other errors, for example with an invalid name.
    [GeneratedRegex("error issuing cert|CA is uninitialized|CA (root|provider) is nil|(root|intermediate) expired")]
    private static partial Regex SigningErrorPattern();
}
