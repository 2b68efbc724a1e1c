using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Selects the few lines of any program's log that say why it does not work.</summary>
internal static partial class LogExcerpt
{
    private const int HeadLength = 120;
    private const int TailLength = 170;

    // A probe must fail several times before its Pod is no longer ready.
    private static readonly TimeSpan ProbeDelay = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns at most four quotations, in the order of the log. A cause is usually early or rare, and its symptom
    /// repeats.
    /// </summary>
    /// <param name="log">At least one line.</param>
    /// <param name="since">When the Pod stopped to work.</param>
    public static string Describe(IReadOnlyList<LogLine> log, DateTimeOffset since)
    {
        // A program that rejects its arguments prints the reason before its help.
        LogLine[] linesBeforeHelp = [.. log.TakeWhile(static line => !UsagePattern().IsMatch(line.Text))];
        IReadOnlyList<LogLine> lines = linesBeforeHelp.Length > 0 ? linesBeforeHelp : log;
        LogLine[] problems = [.. lines.Where(IsProblem)];
        LogLine[] recentProblems = [.. problems.Where(line => since - line.Time < ProbeDelay)];
        List<LogLine> candidates = [.. recentProblems.Length > 0 ? recentProblems : problems];
        if (candidates.Count == 0)
        {
            candidates.Add(lines[0]);
        }

        if (problems.Length == 0 || lines.Count < log.Count)
        {
            candidates = [.. candidates.Union([lines[^1]])];
        }

        LogLine[][] groups =
        [
            .. candidates.GroupBy(static line => line.NormalizedText).Select(static group => group.ToArray()),
        ];
        HashSet<LogLine[]> selection = [groups[0], groups.First(group => group.Contains(candidates[^1]))];
        selection.UnionWith(groups.Where(static group => group[0].Level == ConsulLogLevel.Error).Take(1));
        LogLine[][] rarestGroups =
        [
            .. groups.Except(selection).OrderBy(static group => group.Length).Take(4 - selection.Count),
        ];
        selection.UnionWith(rarestGroups);
        return string.Join(' ', groups.Where(selection.Contains).Select(DescribeGroup));
    }

    /// <summary>
    /// Returns a quotation without secrets. It keeps the end of a long text, where a wrapped error has its reason.
    /// </summary>
    public static string Quote(string text)
    {
        string line = SecretPatterns.Hide(text).ReplaceLineEndings(" ").Trim();
        bool isLong = line.Length > HeadLength + TailLength;
        return LogTail.Quote(isLong ? $"{line[..HeadLength]} ... {line[^TailLength..]}" : line);
    }

    private static bool IsProblem(LogLine line) =>
        line.Level >= ConsulLogLevel.Warning || ProblemPattern().IsMatch(line.Text);

    private static string DescribeGroup(LogLine[] lines)
    {
        string quotation = Quote(lines[^1].Text);
        return lines.Length == 1 ? quotation : $"{quotation[..^1]} ({Phrases.Count(lines.Length, "time")}).";
    }

    [GeneratedRegex(@"^[Uu]sage( of \S*)?:", RegexOptions.CultureInvariant)]
    private static partial Regex UsagePattern();

    [GeneratedRegex(
        @"(error|exception)\b|\b(warn|warning|fatal|panic|failed|unable|cannot|denied|refused|invalid)\b",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex ProblemPattern();
}
