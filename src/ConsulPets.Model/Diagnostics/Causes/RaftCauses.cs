using System.Globalization;
using System.Text.RegularExpressions;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that keep Raft from working, although gossip does.</summary>
internal static partial class RaftCauses
{
    // Autopilot's default for MaxTrailingLogs.
    private const int UsualLag = 250;

    /// <summary>Finds servers that are alive in gossip, and whose present Raft address fails again and again.</summary>
    public static Cause? Port(Clues clues)
    {
        ObservedPod[] running =
        [
            .. clues.Set.Pods.Where(pod => pod is { Running: true, Deleting: false } && clues.IsOld(pod.RunningSince)),
        ];
        (ObservedPod Pod, ObservedMember Member, LogLine Line)[] blocked =
        [
            .. from target in running
            let member = clues.MemberOf(target)

            // The log still has the errors of a cut-off that has ended.
            where
                member is { Status: ConsulMemberStatus.Alive, RaftAddress: not null }
                && !(clues.HasLeader && FollowsLeader(clues, target))
            let failures = running
                .Where(source => source != target && (clues.IsUnhealthy(source) || clues.IsUnhealthy(target)))
                .SelectMany(source => clues.LogOf(source).Lines)
                .Where(line =>
                    ConnectionError().Matches(line.Text).Any(error => error.Groups["to"].Value == member.RaftAddress)
                )
                .ToArray()
            where failures.Length >= 3
            select (target, member, failures.MaxBy(static line => line.Time)),
        ];
        if (blocked is not [var first, ..])
        {
            return null;
        }

        ObservedPod[] pods = [.. blocked.Select(static one => one.Pod)];
        string detail =
            $"Gossip works, but connections to port {first.Member.Tags["port"]} of {Clues.List(pods)} fail: "
            + $"{LogEnd.Quote(first.Line.Text)}";
        return new(CauseKind.RaftPortBlocked, clues.HasLeader ? "Voters" : "Leader", detail, [])
        {
            Remedy =
                "Allow this TCP port between the servers. Check NetworkPolicies, firewalls, "
                + "and the sidecars of a service mesh.",
            Fix = new Suggestion.Show($"kubectl describe networkpolicies"),
            Occurrence = clues.Troubled.Length > 0 ? blocked.Max(static one => one.Line.Time) : null,
            CanFollowChange = true,
        };
    }

    /// <summary>
    /// Finds followers that hear the leader, and still do not get its log. A restart would only put them further
    /// behind.
    /// </summary>
    public static Cause? FallsBehind(Clues clues)
    {
        ObservedPod[] pods =
        [
            .. clues.Troubled.Where(pod =>
                clues.ServerOf(pod) is { Leader: not null } && Lag(clues.Set, pod.Name) is not null
            ),
        ];
        return pods is [var first, ..]
            ? new(CauseKind.FallsBehind, "CatchUp", Lag(clues.Set, first.Name)!, Clues.Names(pods))
            {
                Remedy =
                    $"Reduce the writes, and check the network and the disk of {first.Name}. "
                    + "Then raise 'raft_trailing_logs' on the leader. Do not restart the server, "
                    + "because that puts it further behind.",
                Fix = Suggestion.ShowWarnings(clues.Workload.Name),
                IsVague = true,
            }
            : null;
    }

    /// <summary>
    /// Returns how far a server trails the leader, in a sentence. Null if it is not behind, or if that is unknown.
    /// </summary>
    public static string? Lag(PetSetObservation set, string pod)
    {
        ObservedServer? leader = set.Servers.FirstOrDefault(server =>
            server.NodeId is not null && server.NodeId == set.Consul?.Leader?.Id
        );
        if (
            leader?.Log is not { } newest
            || set.Servers.FirstOrDefault(server => server.Pod == pod)?.Log is not { } own
        )
        {
            return null;
        }

        bool isDropped =
            long.TryParse(leader.Settings.GetValueOrDefault("RaftTrailingLogs"), out long kept)
            && own.Index < leader.SnapshotIndex - kept;
        string lag = Invariant($"{pod} trails the leader by {newest.Index - own.Index} entries.");
        if (isDropped)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{lag} The leader has deleted the missing entries, because it keeps only {kept} entries "
                    + $"before its snapshot."
            );
        }

        return newest.Index - own.Index > UsualLag ? lag : null;
    }

    /// <summary>
    /// Finds voters without a server that have been unhealthy for a minute. An operation removes its own.
    /// </summary>
    public static Cause? StalePeers(Clues clues)
    {
        if (
            clues.Workload.HasOperation
            || !UnknownCause.LostVoters(clues).Any()
            || MemberChecks.StalePeers(clues.Set) is not { } stale
        )
        {
            return null;
        }

        // The command stays with the check that suggests it during the first minute.
        bool hasFailed = clues.Set.Consul!.Members.Any(member =>
            member.Status == ConsulMemberStatus.Failed && stale.Target.Contains(member.Name)
        );
        return new(CauseKind.StalePeers, hasFailed ? "Members" : "RaftPeers", stale.Detail, stale.Target)
        {
            Fix = stale.Fix,
        };
    }

    private static bool FollowsLeader(Clues clues, ObservedPod pod) =>
        clues.IsUnhealthy(pod) && clues.ServerOf(pod) is { Leader: not null, SinceLeader.TotalSeconds: < 5 };

    // dial tcp 10.244.3.2:0->10.244.2.2:8300: connect: connection refused
    [GeneratedRegex(
        @"dial tcp (\S+->)?(?<to>\S+): |->(?<to>\S+): (read|write): connection reset",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex ConnectionError();
}
