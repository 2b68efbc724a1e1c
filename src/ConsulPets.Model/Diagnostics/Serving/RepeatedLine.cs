using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>A warning or an error that Pods keep logging now.</summary>
/// <param name="Lines">Its occurrences, oldest first.</param>
internal sealed partial record RepeatedLine(IReadOnlyList<LogLine> Lines, IReadOnlyList<string> Pods, LogOrigin Origin)
{
    /// <summary>How much of a server's log counts. Consul repeats some attempts only every four minutes.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>How much of a component's log counts. A controller waits longer after each attempt.</summary>
    public static readonly TimeSpan LongWindow = TimeSpan.FromMinutes(10);

    /// <summary>How long the retries after an election, or after the start of a Pod, can take.</summary>
    public static readonly TimeSpan MaxRetryTime = TimeSpan.FromMinutes(1);

    /// <summary>The most lines that are read from each log.</summary>
    public const int MaxLines = 1000;

    private static readonly TimeSpan RecentWindow = TimeSpan.FromMinutes(2);

    // A single event, such as an election, can cause a few lines or a short burst, which is not a lasting problem.
    private const int MinSeriesLines = 3;
    private const int MinLinesInFloodedLog = 20;
    private static readonly TimeSpan MinSeriesDuration = TimeSpan.FromSeconds(20);

    // One or two bursts of retries do not fill this many intervals.
    private const int MinIntervals = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ToleratedPause = TimeSpan.FromSeconds(10);

    // The client of Kubernetes retries at random times, which are up to a minute apart.
    private static readonly TimeSpan ToleratedControllerPause = TimeSpan.FromSeconds(65);

    // After one of these lines, the earlier errors are about a state that has ended.
    private static readonly string[] RecoveryMessages =
    [
        "New leader elected",
        "Updated agent's ACL token",
        "Consul agent running",
    ];

    public LogLine Last => Lines[^1];

    public string Text => Last.FullText;

    public LineMeaning Meaning => field ??= LineMeanings.Classify(Last, Origin);

    /// <summary>The address of the client that has caused the newest line. Null if the line names none.</summary>
    public string? Sender =>
        NetworkAddress.Parse(SenderPattern().Match(Last.Text).Groups["address"].Value)?.Value.ToString();

    /// <summary>Returns whether a line of a log is worth parsing.</summary>
    public static bool IsWorthParsing(string line) =>
        !RoutineLevelPattern().IsMatch(line) || MeshCALog.ShowsStart(line) || ShowsRecovery(line);

    /// <summary>Returns the warnings and errors that are about the present state of a program.</summary>
    public static LogLine[] GetCurrentWarnings(LogTail log)
    {
        IEnumerable<LogLine> lines = log.Lines.Reverse().TakeWhile(static line => !ShowsRecovery(line.Text)).Reverse();
        return
        [
            .. lines.Where(static line => line.Level >= ConsulLogLevel.Warning && !OwnRequests.IsAboutProbe(line.Text)),
        ];
    }

    /// <summary>
    /// Returns the lines that repeat: those that show harm, then errors, then warnings, and the most frequent first.
    /// </summary>
    public static IReadOnlyList<RepeatedLine> FindAll(
        IEnumerable<LogTail> logs,
        DateTimeOffset now,
        LogOrigin origin = LogOrigin.Server,
        TimeSpan? window = null
    )
    {
        TimeSpan toleratedPause = origin == LogOrigin.Controller ? ToleratedControllerPause : ToleratedPause;
        return
        [
            .. logs.SelectMany(log => FindOngoingSeries(log, window ?? RecentWindow, toleratedPause, now))
                .GroupBy(static series => series.Signature)
                .Select(series => Merge(series, origin))
                .Where(static line => !line.Meaning.IsRoutine)
                .OrderBy(RankHarmfulFirst)
                .ThenByDescending(static line => line.Last.Level)
                .ThenByDescending(static line => line.Lines.Count),
        ];

        static int RankHarmfulFirst(RepeatedLine line) => line.Meaning.IsHarmful ? 0 : 1;
    }

    /// <summary>Returns the harmful lines that have gone on for longer than retries do, however slowly.</summary>
    /// <param name="getStart">Returns the time of the last change that can explain the errors of a log.</param>
    public static IEnumerable<RepeatedLine> FindLasting(
        IReadOnlyList<LogTail> logs,
        Func<LogTail, DateTimeOffset> getStart,
        DateTimeOffset now,
        LogOrigin origin
    )
    {
        IEnumerable<LogTail> laterLogs = logs.Select(log => log.Filter(line => line.Time >= getStart(log)));
        return FindAll(laterLogs, now, origin, LongWindow).Where(line => line.Meaning.IsHarmful && HasLasted(line));

        // A flooded log does not reach back to the first of its errors.
        bool HasLasted(RepeatedLine line)
        {
            int intervals = line.Lines.DistinctBy(static item => item.Time.UtcTicks / Interval.Ticks).Count();
            return (intervals >= MinIntervals && line.Last.Time - line.Lines[0].Time >= MaxRetryTime)
                || logs.Any(log => log.IsFlooded && line.Pods.Contains(log.Pod) && now - getStart(log) >= MaxRetryTime);
        }
    }

    /// <summary>Returns the Pods, how often and since when they have logged the line, and the line.</summary>
    public string Quote(DateTimeOffset now)
    {
        string first = Progress.FormatAge(now - Lines[0].Time);
        string last = Progress.FormatAge(now - Last.Time);
        string? count = Lines.Count > 1 ? $"{Phrases.Count(Lines.Count, "time")} " : null;
        string period = first == last ? last : $"between {first} and {last}";
        return $"{Phrases.List(Pods)} logged this {count}{period}: {QuoteText()}";
    }

    /// <summary>Returns the quotation, who has caused the line, and what it means.</summary>
    /// <param name="pods">The names of Pods by their addresses.</param>
    public string Describe(IReadOnlyDictionary<string, string> pods, DateTimeOffset now)
    {
        string? sender =
            Sender is { } address && pods.TryGetValue(address, out string? pod)
                ? $" The sender is the Pod '{pod}'."
                : null;
        return $"{Quote(now)}{sender} {Meaning.Text}".TrimEnd();
    }

    // The other fields of a controller can push its error out of the quotation.
    private string QuoteText()
    {
        string error = GetError(Last);
        bool isTooLong = LogLine.RemoveStack(Text).Length > LogTail.MaxLineLength;
        return isTooLong && Origin != LogOrigin.Server && error.Length > 0
            ? LogExcerpt.Quote($"{GetMessage(Last).TrimEnd(':')}: {error}")
            : LogTail.Quote(Text);
    }

    private static bool ShowsRecovery(string line) => RecoveryMessages.Any(line.Contains);

    private static IEnumerable<LineSeries> FindOngoingSeries(
        LogTail log,
        TimeSpan window,
        TimeSpan toleratedPause,
        DateTimeOffset now
    ) =>
        GetCurrentWarnings(log)
            .Where(line => now - line.Time < window)
            .GroupBy(GetSignature)
            .Select(group => new LineSeries(log.Pod, group.Key, RemoveEarlierEpisode([.. group], toleratedPause)))
            .Where(series => IsOngoing(series.Lines, log.IsFlooded, toleratedPause, now));

    private static RepeatedLine Merge(IEnumerable<LineSeries> seriesOfPods, LogOrigin origin)
    {
        LogLine[] lines = [.. seriesOfPods.SelectMany(static series => series.Lines).OrderBy(static line => line.Time)];
        return new RepeatedLine(lines, [.. seriesOfPods.Select(static series => series.Pod)], origin);
    }

    // The signature consists of the message and its error. The other fields, and all numbers and names in quotes,
    // differ from line to line.
    private static string GetSignature(LogLine line)
    {
        string error = GetError(line).Replace("rpc error making call: ", string.Empty, StringComparison.Ordinal);
        string textWithoutValues = ValuesPattern().Replace($"{GetMessage(line)} {error}", string.Empty);
        return $"{line.Component} {textWithoutValues}";
    }

    // The injector writes its fields as JSON.
    private static string GetMessage(LogLine line) => line.GetMessage().Split(" {\"")[0];

    private static string GetError(LogLine line) => ErrorPattern().Match(line.Text).Groups["text"].Value;

    // One pause that is much longer than all others separates two events with the same error.
    private static LogLine[] RemoveEarlierEpisode(LogLine[] lines, TimeSpan toleratedPause)
    {
        TimeSpan[] gaps = GetGaps(lines);
        if (gaps.Order().ToArray() is not [.., var secondLongest, var longest])
        {
            return lines;
        }

        bool hasTwoEpisodes =
            longest >= LogTail.RecentWindow && longest > toleratedPause && longest > 3 * secondLongest;
        return hasTwoEpisodes ? lines[(Array.IndexOf(gaps, longest) + 1)..] : lines;
    }

    private static TimeSpan[] GetGaps(LogLine[] lines) =>
        [.. lines.Zip(lines.Skip(1), static (first, second) => second.Time - first.Time)];

    // A flood fills the part of the log that is read in less time than a series needs.
    private static bool IsOngoing(LogLine[] lines, bool isLogFlooded, TimeSpan toleratedPause, DateTimeOffset now)
    {
        TimeSpan duration = lines[^1].Time - lines[0].Time;
        bool isFlood = lines.Length >= (isLogFlooded ? MinLinesInFloodedLog : MaxLines / 4);
        if (lines.Length < MinSeriesLines || (duration < MinSeriesDuration && !isFlood))
        {
            return false;
        }

        // A program that backs off doubles its pause.
        TimeSpan[] gaps = GetGaps(lines);
        bool isBackingOff = gaps[^1] > 1.25 * gaps[..^1].Max();
        TimeSpan expectedPause = (isBackingOff ? 2.5 : 1.5) * gaps.Max();
        TimeSpan timeSinceLastLine = now - lines[^1].Time;
        return timeSinceLastLine < toleratedPause || timeSinceLastLine < expectedPause;
    }

    [GeneratedRegex(
        """\[(INFO|DEBUG|TRACE)\]|"@?level":"(info|debug|trace)"|\t(INFO|DEBUG)\t|^I\d{4}\s""",
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex RoutineLevelPattern();

    [GeneratedRegex(@"\bfrom=(?<address>[0-9a-fA-F.:\[\]]{7,})")]
    private static partial Regex SenderPattern();

    [GeneratedRegex("""( err(or)?=|"err(or)?":\ )("(?<text>(\\.|[^"\\])*)|(?<text>\S+))""")]
    private static partial Regex ErrorPattern();

    [GeneratedRegex("""\\?"[^"]*"|'[^']*'|\S*\d\S*""")]
    private static partial Regex ValuesPattern();

    /// <summary>The lines of one Pod that have the same signature, oldest first.</summary>
    private sealed record LineSeries(string Pod, string Signature, LogLine[] Lines);
}
