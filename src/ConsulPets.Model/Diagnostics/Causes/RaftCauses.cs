using System.Text.RegularExpressions;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that keep Raft from working, although gossip does.</summary>
internal static partial class RaftCauses
{
    // Autopilot's default for MaxTrailingLogs.
    private const int MaxNormalLag = 250;

    /// <summary>Finds servers that are alive in gossip, and whose present Raft address fails again and again.</summary>
    public static Cause? FindBlockedPort(Clues clues)
    {
        ObservedPod[] runningPods = clues.Set.FindPods(clues.HasRunForAMinute);
        var blockedServers = new List<(ObservedPod Pod, ObservedMember Member, LogLine Line)>();
        foreach (ObservedPod target in runningPods)
        {
            if (clues.FindMember(target) is not { Status: ConsulMemberStatus.Alive, RaftAddress: { } address } member)
            {
                continue;
            }

            // The log still has the errors of a network partition that has ended.
            if (clues.HasLeader && IsRecovering(clues, target))
            {
                continue;
            }

            IEnumerable<ObservedPod> sources = runningPods.Where(source =>
                source != target && (clues.IsUnhealthy(source) || clues.IsUnhealthy(target))
            );
            IEnumerable<LogLine> lines = sources.SelectMany(source => clues.GetLog(source).Lines);
            LogLine[] failures = [.. lines.Where(line => IsConnectionError(line, address))];
            if (failures.Length >= 3)
            {
                blockedServers.Add((target, member, failures.MaxBy(static line => line.Time)!));
            }
        }
        if (blockedServers is not [var firstServer, ..])
        {
            return null;
        }

        ObservedPod[] pods = [.. blockedServers.Select(static server => server.Pod)];
        string detail =
            $"Gossip works, but connections to port {firstServer.Member.Tags["port"]} of "
            + $"{pods.FormatNames()} fail: {LogTail.Quote(firstServer.Line.Text)}";
        return new Cause(CauseKind.RaftPortBlocked, clues.HasLeader ? "Voters" : "Leader", detail, [])
        {
            Remedy = "The servers must reach each other on this TCP port.",
            Fix = Suggestion.ShowFacts(clues.Workload.Name),
            Occurrence =
                clues.PersistentlyUnhealthyPods.Length > 0
                    ? blockedServers.Max(static server => server.Line.Time)
                    : null,
            CanFollowChange = true,
        };
    }

    /// <summary>
    /// Finds followers that hear the leader, and still do not get its log. A restart would only put them further
    /// behind.
    /// </summary>
    public static Cause? FindLaggingFollowers(Clues clues)
    {
        ObservedPod[] pods =
        [
            .. clues.PersistentlyUnhealthyPods.Where(pod =>
                clues.FindServer(pod) is { Leader: not null } && DescribeLag(clues.Set, pod.Name) is not null
            ),
        ];
        if (pods is not [var firstServer, ..])
        {
            return null;
        }

        string remedy = FindExceededTrailingLogs(clues.Set, firstServer.Name) is null
            ? "The reason is not known. "
            : "Reduce the writes, or raise 'raft_trailing_logs'. ";
        return new Cause(CauseKind.FallsBehind, "CatchUp", DescribeLag(clues.Set, firstServer.Name)!, pods.GetNames())
        {
            Remedy = remedy + "Do not restart the server.",
            Fix = Suggestion.ShowFacts(clues.Workload.Name),
            IsVague = true,
        };
    }

    /// <summary>
    /// Returns how far a server trails the leader, in a sentence. Null if it is not behind, or if that is unknown.
    /// </summary>
    public static string? DescribeLag(PetSetObservation set, string pod)
    {
        if (FindLeader(set)?.Log is not { } leaderLog || FindLog(set, pod) is not { } followerLog)
        {
            return null;
        }

        string lag = Invariant($"{pod} trails the leader by {leaderLog.Index - followerLog.Index} entries.");
        if (FindExceededTrailingLogs(set, pod) is { } trailingLogs)
        {
            return Invariant(
                $"{lag} The leader has deleted some, because it keeps only {trailingLogs} entries before its snapshot."
            );
        }

        return leaderLog.Index - followerLog.Index > MaxNormalLag ? lag : null;
    }

    /// <summary>
    /// Finds voters without a server that have been unhealthy for a minute. An operation removes its own.
    /// </summary>
    public static Cause? FindStalePeers(Clues clues)
    {
        if (clues.Workload.HasOperation || !UnknownCause.FindLostVoters(clues).Any())
        {
            return null;
        }

        if (MemberChecks.CheckStalePeers(clues.Set) is not { } verdict)
        {
            return null;
        }

        // The command stays with the check that suggests it during the first minute.
        bool hasFailed = clues.Set.Consul!.Members.Any(member =>
            member.Status == ConsulMemberStatus.Failed && verdict.Target.Contains(member.Name)
        );
        return verdict.ToCause(CauseKind.StalePeers, hasFailed ? "Members" : "RaftPeers");
    }

    private static ObservedServer? FindLeader(PetSetObservation set) =>
        set.Servers.FirstOrDefault(server => server.NodeId is not null && server.NodeId == set.Consul?.Leader?.Id);

    private static RaftLog? FindLog(PetSetObservation set, string pod) =>
        set.Servers.FirstOrDefault(server => server.Pod == pod)?.Log;

    // Returns how many entries the leader keeps, if a server needs older ones.
    private static long? FindExceededTrailingLogs(PetSetObservation set, string pod)
    {
        if (
            FindLeader(set) is not { SnapshotIndex: { } snapshotIndex } leader
            || FindLog(set, pod) is not { } followerLog
            || !long.TryParse(leader.Settings.GetValueOrDefault("RaftTrailingLogs"), out long trailingLogs)
        )
        {
            return null;
        }

        return followerLog.Index < snapshotIndex - trailingLogs ? trailingLogs : null;
    }

    private static bool IsConnectionError(LogLine line, string address) =>
        ConnectionErrorPattern().Matches(line.Text).Any(error => error.Groups["to"].Value == address);

    private static bool IsRecovering(Clues clues, ObservedPod pod) =>
        clues.IsUnhealthy(pod)
        && clues.FindServer(pod) is { Leader: not null, TimeSinceLeaderContact.TotalSeconds: < 5 };

    // dial tcp 10.244.3.2:0->10.244.2.2:8300: connect: connection refused
    [GeneratedRegex(
        @"dial tcp (\S+->)?(?<to>\S+): |->(?<to>\S+): (read|write): connection reset",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex ConnectionErrorPattern();
}
