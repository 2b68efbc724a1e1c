using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Hosting;

/// <summary>Shows the progress of a command: as a bar in a terminal, and as an occasional line in a log.</summary>
/// <param name="write">Updates the bar.</param>
/// <param name="log">Writes a line if there is no terminal.</param>
/// <param name="advise">Writes a status that suggests a command, which the bar would cut off.</param>
internal sealed partial class ProgressReporter(Action<ProgressRecord> write, Action<string> log, Action<string> advise)
{
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);
    private const int ActivityId = 1016;
    private readonly HashSet<(string Activity, string Advice)> advised = [];
    private string? activity;
    private string status = string.Empty;
    private int done;
    private int total;
    private long started;
    private long? shown;
    private long? logged;

    /// <summary>The text to print when Ctrl-C stops an operation that can continue later, or null.</summary>
    public string? StopMessage =>
        total > 0
            ? FormattableString.Invariant(
                $"{activity}: stopped at {done} of {total}. To continue, run the command again."
            )
            : null;

    /// <summary>Shows a new state. The total is 0 if the command has no steps to count.</summary>
    public void Report(string newActivity, string newStatus, int newDone, int newTotal)
    {
        if (activity != newActivity)
        {
            started = TimeProvider.System.GetTimestamp();
        }

        if (activity != newActivity || done != newDone)
        {
            logged = null;
        }

        if (Advice().Match(newStatus) is { Success: true } advice && advised.Add((newActivity, advice.Value)))
        {
            advise($"{newActivity}: {newStatus}");
            logged = null;
        }

        (activity, status, done, total) = (newActivity, newStatus, newDone, newTotal);
        Refresh();
    }

    /// <summary>Shows the current state again, with the elapsed time.</summary>
    public void Refresh()
    {
        if (activity is null)
        {
            return;
        }

        TimeSpan elapsed = TimeProvider.System.GetElapsedTime(started);
        string count = total > 0 ? FormattableString.Invariant($"{done} of {total}, ") : string.Empty;
        string prefix = $"{count}{(int)elapsed.TotalMinutes}:{elapsed.Seconds:00}: ";
        if (IsDue(ref shown, RefreshInterval))
        {
            string text = prefix + Advice().Replace(status, string.Empty);
            write(
                new ProgressRecord(ActivityId, activity, text) { PercentComplete = total > 0 ? 100 * done / total : -1 }
            );
        }

        if (IsDue(ref logged, LogInterval))
        {
            log(FormattableString.Invariant($"[{DateTimeOffset.Now:HH:mm:ss}] {activity}: {prefix}{status}"));
        }
    }

    public void Complete()
    {
        if (activity is not null)
        {
            (activity, shown, logged, total) = (null, null, null, 0);
            write(new ProgressRecord(ActivityId, " ", " ") { RecordType = ProgressRecordType.Completed });
        }
    }

    private static bool IsDue(ref long? last, TimeSpan interval)
    {
        bool isDue = last is null || TimeProvider.System.GetElapsedTime(last.Value) >= interval;
        last = isDue ? TimeProvider.System.GetTimestamp() : last;
        return isDue;
    }

    // The rest of a status, from the first sentence or parenthesis that names a command.
    [GeneratedRegex(
        @"(^|\. | \()((?!\. | \().)*?(run: |\b[A-Z][a-z]+-(Consul|StalePet)).*",
        RegexOptions.CultureInvariant | RegexOptions.Singleline
    )]
    private static partial Regex Advice();
}
