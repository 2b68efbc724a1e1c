using System.Text.RegularExpressions;
using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that the servers report themselves, or write to their logs.</summary>
internal static partial class ConsulCauses
{
    // Just after a start, some servers have no data or no connection yet.
    public static Cause? Leaderless(Clues clues, LeaderLoss loss, CauseKind kind) =>
        LeaderDiagnosis.Of(clues.Set) is { } diagnosis && diagnosis.Loss == loss && (loss == LeaderLoss.TwoClusters || clues.Troubled.Length > 0)
            ? new(kind, "Leader", diagnosis.Detail, []) { Fix = diagnosis.Fix, Occurrence = loss == LeaderLoss.NotJoined ? null : clues.Now }
            : null;

    public static Cause? Alone(Clues clues) =>
        MemberChecks.NotConnected(clues.Set) is { } alone ? new(CauseKind.NotConnected, "Members", alone.Detail, alone.Target) { Fix = alone.Fix } : null;

    public static Cause? Shutdown(Clues clues) =>
        clues.Set.Pods.FirstOrDefault(pod => pod.HasNotStopped(clues.Now) && !pod.Ready && !pod.Deleting) is { } pod
            ? new(CauseKind.ShutdownHangs, "Pods", $"Consul in {pod.Name} got SIGINT for a restart more than a minute ago, and has not ended.", [pod.Name])
            {
                Remedy = "It needs a new Pod.",
                Fix =
                    clues.Workload.Operation is { } state && state.Run == pod.Restarted!.Run
                        ? OperationPlanner.Continuation(clues.Workload, state)
                        : new Suggestion.Restart([pod.Name]),
            }
            : null;

    public static Cause? SameName(Clues clues) =>
        MemberChecks.SameName(clues.Set) is { } same
            ? new(CauseKind.DuplicateNodeName, "NodeNames", same.Detail, same.Target) { Occurrence = clues.Now }
            : null;

    public static Cause? SameId(Clues clues)
    {
        if (
            clues
                .Set.Servers.Where(static server => server.NodeId is not null)
                .GroupBy(static server => server.NodeId)
                .FirstOrDefault(static same => same.Count() > 1)
            is not { } same
        )
        {
            return null;
        }

        ObservedPod[] copies = [.. clues.Set.Pods.Where(pod => ServerMatcher.HasCopiedId(clues.Set, pod.Name))];
        (string remedy, Suggestion? fix) = copies switch
        {
            [] => ("Find out which server has a copy of the other's data, and replace its volume.", null),
            [{ DataClaim: null } copy, ..] => ($"Specify a separate data folder and node ID for {copy.Name}.", null),
            _ => Cures.EmptyVolume(clues, copies, $"{copies[0].Name} has the copy, and needs an empty volume."),
        };
        string[] names = [.. same.Select(static server => server.Pod)];
        return new(
            CauseKind.DuplicateNodeId,
            "NodeIds",
            $"{string.Join(" and ", names)} have the same node ID {same.Key}, so only one of them can join.",
            names
        )
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.Now,
        };
    }

    public static Cause? ExpiredCertificate(Clues clues) =>
        clues.Evidence.Certificates.Any(certificate => certificate.NotAfter <= clues.Set.Taken)
        && CertificateChecks.Servers(clues.Set, clues.Evidence.Certificates) is var expired
            ? new(CauseKind.CertificateExpired, "Certificates", $"The servers refuse new connections to each other. {expired.Detail}", [])
            {
                Fix = expired.Fix,
                Occurrence = clues.Now,
            }
            : null;

    public static Cause? KnownLine(Clues clues)
    {
        foreach (KnownLine known in KnownLines.All)
        {
            // With full volumes, leaders come and go, and each server looks healthy at times.
            IEnumerable<ObservedPod> suspects = known.CanPass
                ? clues.Troubled
                : clues.Set.Pods.Where(pod => !pod.Deleting && (!pod.Ready || clues.IsUnhealthy(pod) || known.Kind == CauseKind.VolumeFull));
            ObservedPod[] pods = [.. suspects.Where(pod => known.LastIn(clues.LogOf(pod)) is not null)];
            if (pods is not [var first, ..])
            {
                continue;
            }

            LogLine line = known.LastIn(clues.LogOf(first))!;
            (string remedy, Suggestion? fix) = known.Cure(clues, pods);
            string detail = $"{Clues.List(pods)} {known.Problem}. {first.Name} logs: {LogEnd.Quote(line.Text)}";
            return new(known.Kind, known.Check, detail, Clues.Names(pods))
            {
                Remedy = remedy,
                Fix = fix ?? PodChecks.Logs(clues.Workload, first),
                Occurrence =
                    known.Kind == CauseKind.DataDamaged ? clues.Now
                    : known.CanPass || clues.IsGrowing ? null
                    : pods.Max(pod => known.LastIn(clues.LogOf(pod))!.Time),
            };
        }

        return null;
    }

    /// <summary>Only a server that tries to write logs an error, and without a leader, that is rare.</summary>
    public static Cause? FullDisk(Clues clues)
    {
        ObservedPod[] pods = [.. clues.Set.Pods.Where(pod => clues.Evidence.Disks.Any(disk => disk.Pod == pod.Name && disk.IsFull))];
        if (pods.Length == 0)
        {
            return null;
        }

        (string remedy, Suggestion? fix) = Cures.MoreSpace(clues, pods);
        return new(CauseKind.VolumeFull, "Disk", $"{Clues.List(pods)} cannot write, because the volume is full: no space left on device.", Clues.Names(pods))
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.IsGrowing ? null : clues.Now,
        };
    }

    /// <summary>Finds servers that are alive in gossip, and whose present Raft address fails again and again.</summary>
    public static Cause? RaftPort(Clues clues)
    {
        ObservedPod[] running = [.. clues.Set.Pods.Where(pod => pod is { Running: true, Deleting: false } && clues.IsOld(pod.RunningSince))];
        (ObservedPod Pod, ObservedMember Member, LogLine Line)[] blocked =
        [
            .. from target in running
            let member = clues.MemberOf(target)
            where member is { Status: ConsulMemberStatus.Alive, RaftAddress: not null }
            let failures = running
                .Where(source => source != target && (clues.IsUnhealthy(source) || clues.IsUnhealthy(target)))
                .SelectMany(source => clues.LogOf(source).Lines)
                .Where(line => ConnectionError().Matches(line.Text).Any(error => error.Groups["to"].Value == member.RaftAddress))
                .ToArray()
            where failures.Length >= 3
            select (target, member, failures.MaxBy(static line => line.Time)),
        ];
        if (blocked is not [var first, ..])
        {
            return null;
        }

        ObservedPod[] pods = [.. blocked.Select(static one => one.Pod)];
        string detail = $"Gossip works, but connections to port {first.Member.Tags["port"]} of {Clues.List(pods)} fail: {LogEnd.Quote(first.Line.Text)}";
        return new(CauseKind.RaftPortBlocked, clues.HasLeader ? "Voters" : "Leader", detail, [])
        {
            Remedy = "Allow this TCP port between the servers. Check NetworkPolicies, firewalls, and the sidecars of a service mesh.",
            Fix = new Suggestion.Show($"kubectl describe networkpolicies"),
            Occurrence = clues.Troubled.Length > 0 ? blocked.Max(static one => one.Line.Time) : null,
        };
    }

    /// <summary>Quotes the log of servers that run. The checks keep their own suggestions.</summary>
    public static Cause? NotKnown(Clues clues)
    {
        ObservedPod[] pods = clues.Troubled;
        if (pods.Length == 0)
        {
            return null;
        }

        string state = clues.Set.Consul is { HasLeader: false }
            ? "The elections have failed"
            : $"{Clues.List(pods)} {(pods.Length == 1 ? "has" : "have")} not been healthy";
        string log = LogEnd.MostFrequent(pods.SelectMany(pod => clues.LogOf(pod).Lines)) is { } line
            ? $" The most frequent recent error is: {LogEnd.Quote(line)}"
            : string.Empty;
        string check =
            clues.Set.Consul is null ? "Consul"
            : !clues.HasLeader ? "Leader"
            : pods.Any(clues.IsUnhealthy) ? "Voters"
            : "Pods";
        return new(CauseKind.NotKnown, check, $"{state} for more than a minute, and the cause is not known.{log}", Clues.Names(pods))
        {
            Fix = PodChecks.Logs(clues.Workload, pods[0]),
        };
    }

    // dial tcp 10.244.3.2:0->10.244.2.2:8300: connect: connection refused
    [GeneratedRegex(
        @"dial tcp (\S+->)?(?<to>\S+): |->(?<to>\S+): (read|write): connection reset",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex ConnectionError();
}
