using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// A server that has accepted its configuration, and dies while it opens Raft, has damaged data, whatever the error
/// says. The exceptions are here, because the cure deletes that data.
/// </summary>
internal static partial class DataDamage
{
    // Consul logs an error for each of its snapshots, and then the one with which it ends.
    private const int DecidingErrors = 5;

    /// <summary>Returns whether something else than its files can keep a server from opening them.</summary>
    public static bool HasOtherExplanation(Clues clues, ObservedPod pod)
    {
        bool wasKilled = pod.Containers.Any(container =>
            container.Name == pod.Container && container is { Running: false, End.Reason: "OOMKilled" }
        );
        IEnumerable<LogLine> lastErrors = clues
            .GetLog(pod)
            .Lines.Where(static line => line.Level == ConsulLogLevel.Error)
            .TakeLast(DecidingErrors);
        bool namesObstacle = lastErrors.Any(static line => ObstaclePattern().IsMatch(LogLine.RemoveStack(line.Text)));
        return wasKilled || namesObstacle || PodChecks.FindNewerImage(clues.Set, pod) is not null;
    }

    // In this order: the errors of the operating system, a lock, a setting of Raft, a peers.json, and the data of
    // another version or edition.
    [GeneratedRegex(
        "no space left|quota exceeded|permission denied|not permitted|read-only file system|input/output error|"
            + "too many open files|out of memory|cannot allocate|invalid argument|no such device|not supported|"
            + "not implemented|stale (nfs )?file handle|not connected|"
            + "timeout|temporarily unavailable|no locks|resource busy|"
            + "protocol ?version|too low|must be|"
            + "recovery failed|"
            + "msg type|enterprise",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex ObstaclePattern();
}
