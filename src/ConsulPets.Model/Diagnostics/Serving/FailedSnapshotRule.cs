using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Finds a snapshot that a server could not write. Snapshots are rare, so one failure counts.</summary>
internal static partial class FailedSnapshotRule
{
    /// <summary>How long a failure counts, unless a later snapshot succeeds.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromHours(1);

    // By default, Raft takes a snapshot by itself only after at least this many entries.
    private const int MinAutomaticDistance = 8192;

    // Raft logs its part of a failed request as complete, possibly on a server with another clock.
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether a line reports the failure or the success of a snapshot.</summary>
    public static bool IsRelevant(string line) =>
        line.Contains("snapshot", StringComparison.Ordinal)
        && (SuccessPattern().IsMatch(line) || FailurePattern().IsMatch(line));

    public static CheckVerdict? Check(IReadOnlyList<LogTail> logs, DateTimeOffset now)
    {
        // A server can forward a request, so the success can be in the log of another one.
        DateTimeOffset? lastRequest = logs.Max(FindLastRequestedSnapshot);
        foreach (LogTail log in logs)
        {
            DateTimeOffset? lastSuccess = log.Lines.LastOrDefault(IsSuccess)?.Time;
            LogLine[] failures = [.. log.Lines.Where(line => IsCurrentFailure(line, lastSuccess))];
            if (failures.Length > 0)
            {
                var error = new RepeatedLine(failures, [log.Pod], LogOrigin.Server);
                string detail =
                    $"A snapshot has failed, and no later one is known to have succeeded. {error.Quote(now)}";
                return CheckVerdict.Warning(detail, null, log.Pod) with { LacksCause = true };
            }
        }

        return null;

        bool IsCurrentFailure(LogLine line, DateTimeOffset? lastSuccess)
        {
            bool isRequest = line.Text.Contains("/v1/snapshot", StringComparison.Ordinal);
            DateTimeOffset? success = isRequest ? lastRequest - MaxClockDifference : lastSuccess;
            bool isOvercome = success is { } time && time > line.Time;
            return FailurePattern().IsMatch(line.Text) && now - line.Time < Window && !isOvercome;
        }
    }

    // Only a requested snapshot needs the temporary folder, so those that Raft takes by itself prove nothing about it.
    private static DateTimeOffset? FindLastRequestedSnapshot(LogTail log)
    {
        DateTimeOffset? time = null;
        long? previousIndex = null;
        foreach (LogLine line in log.Lines.Where(IsSuccess))
        {
            long index = long.Parse(
                SuccessPattern().Match(line.Text).Groups["index"].Value,
                CultureInfo.InvariantCulture
            );
            if (previousIndex is not { } previous || index - previous < MinAutomaticDistance)
            {
                time = line.Time;
            }

            previousIndex = index;
        }

        return time;
    }

    private static bool IsSuccess(LogLine line) => SuccessPattern().IsMatch(line.Text);

    [GeneratedRegex(
        "(snapshot complete up to|restored user snapshot).*?index.{1,2}?(?<index>[0-9]{1,18})",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex SuccessPattern();

    // Go names the operation and the path of a file that fails. Other errors are those of a client or of an election.
    [GeneratedRegex(
        @"(url\W+/v1/snapshot|failed to take snapshot).*(\b(open|write|sync|mkdir|rename|stat) /|failed to persist)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex FailurePattern();
}
