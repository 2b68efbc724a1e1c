using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>A warning or an error that servers keep logging now.</summary>
/// <param name="Last">The newest occurrence.</param>
internal sealed partial record RepeatedLine(LogLine Last, IReadOnlyList<string> Servers, double PerMinute)
{
    /// <summary>How much of each log is read. Consul repeats some attempts only every four minutes.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>The most lines that are read from each log.</summary>
    public const int MaxLines = 1000;

    private static readonly TimeSpan RecentWindow = TimeSpan.FromMinutes(2);

    // A single event, such as an election, can cause a few lines or a short burst, which is not a lasting problem.
    private const int MinSeriesLines = 3;
    private static readonly TimeSpan MinSeriesDuration = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ToleratedPause = TimeSpan.FromSeconds(10);

    // After one of these lines, the earlier errors are about a state that has ended.
    private static readonly string[] RecoveryMessages =
    [
        "New leader elected",
        "Updated agent's ACL token",
        "Consul agent running",
    ];

    public string Text => Last.Component.Length > 0 ? $"{Last.Component}: {Last.Text}" : Last.Text;

    public LineMeaning Meaning => LineMeanings.Classify(this);

    /// <summary>The address of the client that has caused the newest line. Null if the line names none.</summary>
    public string? Sender =>
        NetworkAddress.Parse(SenderPattern().Match(Last.Text).Groups["address"].Value)?.Value.ToString();

    /// <summary>Returns whether a line of a log is worth parsing.</summary>
    public static bool IsWorthParsing(string line) =>
        !RoutineLevelPattern().IsMatch(line)
        || MeshCALog.ShowsStart(line)
        || RecoveryMessages.Any(text => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns the warnings and errors that are about the present state of a server.</summary>
    public static LogLine[] GetCurrentWarnings(LogTail log)
    {
        var lines = new List<LogLine>();
        foreach (LogLine line in log.Lines.Reverse())
        {
            if (RecoveryMessages.Any(text => line.Text.Contains(text, StringComparison.Ordinal)))
            {
                break;
            }

            if (line.Level >= ConsulLogLevel.Warning && !OwnRequests.IsAboutProbe(line.Text))
            {
                lines.Add(line);
            }
        }

        lines.Reverse();
        return [.. lines];
    }

    /// <summary>
    /// Returns the lines that repeat: those that show harm, then errors, then warnings, and the most frequent first.
    /// </summary>
    public static IReadOnlyList<RepeatedLine> FindAll(IEnumerable<LogTail> logs, DateTimeOffset now)
    {
        RepeatedLine[] lines =
        [
            .. logs.SelectMany(log => FindOngoingSeries(log, now))
                .GroupBy(static series => series.Signature)
                .Select(Merge)
                .Where(static line => !line.Meaning.IsRoutine),
        ];
        return
        [
            .. lines
                .OrderBy(RankHarmfulFirst)
                .ThenByDescending(static line => line.Last.Level)
                .ThenByDescending(static line => line.PerMinute),
        ];

        static int RankHarmfulFirst(RepeatedLine line) => line.Meaning.IsHarmful ? 0 : 1;
    }

    /// <summary>Returns the servers, the rate, the line, and what it means.</summary>
    /// <param name="pods">The names of Pods by their addresses.</param>
    public string Describe(IReadOnlyDictionary<string, string> pods)
    {
        string rate = FormattableString.Invariant($"{Math.Max(2, Math.Round(PerMinute))} times a minute");
        string? sender =
            Sender is { } address && pods.TryGetValue(address, out string? pod)
                ? $" The sender is the Pod '{pod}'."
                : null;
        string verb = Servers.Count == 1 ? "logs" : "log";
        return $"{Phrases.List(Servers)} {verb} {rate}: {LogTail.Quote(Text)}{sender} {Meaning.Text}".TrimEnd();
    }

    private static IEnumerable<LineSeries> FindOngoingSeries(LogTail log, DateTimeOffset now) =>
        GetCurrentWarnings(log)
            .Where(line => now - line.Time < RecentWindow)
            .GroupBy(GetSignature)
            .Select(group => new LineSeries(log.Pod, group.Key, [.. group]))
            .Where(series => IsOngoing(series.Lines, now));

    private static RepeatedLine Merge(IEnumerable<LineSeries> seriesOfServers)
    {
        LogLine newestLine = seriesOfServers.Select(static series => series.Lines[^1]).MaxBy(static line => line.Time)!;
        string[] servers = [.. seriesOfServers.Select(static series => series.Pod)];
        double linesPerMinute = seriesOfServers.Sum(static series => GetLinesPerMinute(series.Lines));
        return new RepeatedLine(newestLine, servers, linesPerMinute);
    }

    // The signature consists of the message and its error. The other fields, and all numbers and names in quotes,
    // differ from line to line.
    private static string GetSignature(LogLine line)
    {
        string message = line.GetMessage();
        string error = ErrorPattern()
            .Match(line.Text)
            .Groups["text"]
            .Value.Replace("rpc error making call: ", string.Empty, StringComparison.Ordinal);
        string textWithoutValues = ValuesPattern().Replace($"{message} {error}", string.Empty);
        return $"{line.Component} {textWithoutValues}";
    }

    // A flood fills the part of the log that is read in less time than a series needs.
    private static bool IsOngoing(LogLine[] lines, DateTimeOffset now)
    {
        TimeSpan duration = lines[^1].Time - lines[0].Time;
        if (lines.Length < MinSeriesLines || (duration < MinSeriesDuration && lines.Length < MaxLines / 4))
        {
            return false;
        }

        TimeSpan longestGap = lines.Zip(lines.Skip(1), static (first, second) => second.Time - first.Time).Max();
        TimeSpan timeSinceLastLine = now - lines[^1].Time;
        bool isRegular = longestGap < LogTail.RecentWindow || longestGap < 0.75 * duration;
        return timeSinceLastLine < ToleratedPause || (isRegular && timeSinceLastLine < 1.5 * longestGap);
    }

    private static double GetLinesPerMinute(LogLine[] lines) =>
        (lines.Length - 1) / Math.Max((lines[^1].Time - lines[0].Time).TotalMinutes, 0.01);

    [GeneratedRegex(
        """\[(INFO|DEBUG|TRACE)\]|"@level":"(info|debug|trace)" """,
        RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex RoutineLevelPattern();

    [GeneratedRegex(@"\bfrom=(?<address>[0-9a-fA-F.:\[\]]{7,})", RegexOptions.CultureInvariant)]
    private static partial Regex SenderPattern();

    [GeneratedRegex(""" err(or)?=("(?<text>(\\.|[^"\\])*)|(?<text>\S+))""", RegexOptions.CultureInvariant)]
    private static partial Regex ErrorPattern();

    [GeneratedRegex("""\\?"[^"]*"|'[^']*'|\S*\d\S*""", RegexOptions.CultureInvariant)]
    private static partial Regex ValuesPattern();

    /// <summary>The lines of one server that have the same signature, oldest first.</summary>
    private sealed record LineSeries(string Pod, string Signature, LogLine[] Lines);
}
