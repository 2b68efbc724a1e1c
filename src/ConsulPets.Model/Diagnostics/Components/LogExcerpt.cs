using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Selects the lines of any program's log that say why it does not work.</summary>
internal static partial class LogExcerpt
{
    private const int HeadLength = 120;
    private const int TailLength = 170;
    private const int MaxWords = 30;

    // A program that stops its parts logs an error for each of them, after the error that has ended it.
    private const int MaxErrorsOfOneExit = 3;

    private static readonly TimeSpan ExitTime = TimeSpan.FromSeconds(1);

    // A probe must fail several times before its Pod is no longer ready.
    private static readonly TimeSpan ProbeDelay = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the complaints that still apply, or else the last line. The rarest comes first, because the symptom of a
    /// cause repeats more often.
    /// </summary>
    /// <param name="since">When the Pod stopped to work.</param>
    /// <param name="endsWithExit">Whether the run has ended. Its last error then comes first.</param>
    public static Complaint[] FindComplaints(
        IReadOnlyList<LogLine> log,
        DateTimeOffset since,
        bool endsWithExit = false
    )
    {
        // A program that rejects its arguments prints the reason before its help.
        LogLine[] linesBeforeHelp = [.. log.TakeWhile(static line => !UsagePattern().IsMatch(line.Text))];
        if (linesBeforeHelp.Length > 0 && linesBeforeHelp.Length < log.Count)
        {
            return [new Complaint(linesBeforeHelp[^1], 1)];
        }

        LogLine[] problems = [.. log.Where(IsProblem)];
        if (problems.Length == 0)
        {
            return [.. log.TakeLast(1).Select(static line => new Complaint(line, 1))];
        }

        LogLine[] lastErrors =
        [
            .. problems.Where(line => line.Level >= ConsulLogLevel.Error && problems[^1].Time - line.Time < ExitTime),
        ];
        if (endsWithExit && lastErrors.Length > MaxErrorsOfOneExit)
        {
            return [new Complaint(lastErrors[0], 1)];
        }

        LogLine[] recentProblems = [.. problems.Where(line => since - line.Time < ProbeDelay)];
        LogLine[] candidates = recentProblems.Length > 0 ? recentProblems : problems;

        // A program that has a new error for the same step has overcome the earlier one.
        IEnumerable<LogLine[]> groups = Enumerable
            .Reverse(candidates)
            .GroupBy(static line => LogLine.Normalize(line.GetMessage()))
            .Select(static step => step.Where(line => line.NormalizedText == step.First().NormalizedText).ToArray());
        Complaint[] complaints =
        [
            .. groups
                .Where(group => !HasStopped(group, candidates[^1].Time))
                .OrderBy(static group => group.Length)
                .Select(static group => new Complaint(group[0], group.Length)),
        ];
        LogLine lastError = lastErrors.LastOrDefault() ?? candidates[^1];
        Complaint[] first = [.. complaints.Where(complaint => endsWithExit && complaint.Line == lastError)];
        return [.. first.Union(complaints)];
    }

    public static bool IsProblem(LogLine line) =>
        line.Level >= ConsulLogLevel.Warning || ProblemPattern().IsMatch(line.Text);

    /// <summary>
    /// Returns a quotation without secrets. It keeps the end of a long text, where a wrapped error has its reason.
    /// </summary>
    public static string Quote(string text, int maxWords = MaxWords)
    {
        string[] words = SecretPatterns
            .Hide(LogLine.RemoveStack(text))
            .ReplaceLineEndings(" ")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length > maxWords)
        {
            int headCount = maxWords / 3;
            int tailCount = maxWords - headCount - 1;
            words = [.. words[..headCount], "...", .. words[^tailCount..]];
        }

        string line = string.Join(' ', words);
        bool isLong = line.Length > HeadLength + TailLength;
        return LogTail.Quote(isLong ? $"{line[..HeadLength]}...{line[^TailLength..]}" : line);
    }

    // A line that has repeated has stopped if it is long overdue, while the program logs other errors.
    private static bool HasStopped(LogLine[] newestFirst, DateTimeOffset lastProblemTime)
    {
        if (newestFirst.Length < 2)
        {
            return false;
        }

        TimeSpan longestGap = newestFirst.Zip(newestFirst.Skip(1), static (next, line) => next.Time - line.Time).Max();
        return lastProblemTime - newestFirst[0].Time > ProbeDelay + (2 * longestGap);
    }

    [GeneratedRegex(@"^[Uu]sage( of \S*)?:")]
    private static partial Regex UsagePattern();

    [GeneratedRegex(
        @"(error|exception)\b|\b(warn|warning|fatal|panic|failed|unable|cannot|denied|refused|invalid)\b",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex ProblemPattern();
}

/// <summary>The newest of several similar lines, and their number.</summary>
internal sealed record Complaint(LogLine Line, int Count);
