using System.Text.Json.Nodes;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Checks that warn before a healthy set breaks. They are skipped without data, because other checks report silent
/// servers.
/// </summary>
internal static class CapacityChecks
{
    private const long Mi = 1 << 20;
    private const long Gi = 1 << 30;

    // A snapshot needs up to the size of the heap, and the previous one stays.
    private const int SnapshotsOnDisk = 2;

    // The heap can be small or unknown, and the Raft log needs space too.
    private const long MinDiskReserve = Gi;

    // A small volume may never have the whole reserve free, so a tenth of its size is also enough.
    private const int LowDiskDivisor = 10;

    // Consul reports the duration of a restore only for ten seconds. Consul 2.1 restored a heap of 260Mi in 2 to 3
    // seconds on a local disk.
    private const double RestoredBytesPerSecond = 100 * Mi;

    // The duration of a restore is only an estimate, so the leader must keep its log for twice as long.
    private const int RestoreSafetyFactor = 2;

    // A new server has reserved less than it needs with its first clients.
    private const long MinMemoryUse = 128 * Mi;

    public const string MeasureDataAdvice = "Measure-ConsulSnapshot shows which data fills the servers.";

    public static CheckVerdict CheckDisk(CheckSubject subject)
    {
        if (subject.Get(SetEvidence.Disks).Items is not [_, ..] disks)
        {
            return SkipAsUnreadable("the free space", subject.Get(SetEvidence.Disks).FirstFailure);
        }

        // Less than a tenth of a large or shared file system can still be enough.
        long largestHeap = subject.Get(SetEvidence.Loads).Items.Max(static load => (long?)load.Heap) ?? 0;
        long sufficientBytes = Math.Max(MinDiskReserve, SnapshotsOnDisk * largestHeap);
        ObservedDisk[] lowDisks =
        [
            .. disks
                .Where(disk => disk.IsFull || disk.Free < Math.Min(disk.Size / LowDiskDivisor, sufficientBytes))
                .OrderBy(static disk => disk.Free),
        ];
        ObservedDisk fullestDisk = lowDisks.FirstOrDefault() ?? disks.MinBy(static disk => disk.Free)!;
        string measurements =
            $"{fullestDisk.Pod} has {Phrases.FormatBytes(fullestDisk.Free)} of {Phrases.FormatBytes(fullestDisk.Size)} "
            + $"free in {fullestDisk.Mount}.";
        if (lowDisks.Length == 0)
        {
            return CheckVerdict
                .Passed($"All servers that report have enough space. {measurements}")
                .NameUnread("the disk", subject.Get(SetEvidence.Disks).UnreadPods);
        }

        string[] servers =
        [
            .. lowDisks.Where(disk => disk.IsFull == fullestDisk.IsFull).Select(static disk => disk.Pod).Distinct(),
        ];
        Suggestion? fix = SuggestMoreStorage(subject.Observation, subject.Get(SetEvidence.Limits), fullestDisk);
        string problem = fullestDisk.IsFull
            ? $"No space is left for {Phrases.List(servers)}, so Consul cannot write."
            : $"Little space is left for {Phrases.List(servers)}.";
        string? advice = fix is null ? " Free space on this file system, or enlarge it." : null;
        string detail = $"{problem} {measurements}{advice} {MeasureDataAdvice}";
        return CheckVerdict.Fault(fullestDisk.IsFull, detail, SuggestIfIdle(subject, fix), servers);
    }

    /// <summary>
    /// Returns the command that doubles the volumes. Null if the file system is not that of a claim, or is much larger
    /// than it.
    /// </summary>
    public static Suggestion? SuggestMoreStorage(PetSetObservation set, ObservedLimits limits, ObservedDisk disk)
    {
        if (limits.Storage is not { } claimSize || !disk.IsDataFolder)
        {
            return null;
        }

        bool matchesClaimSize = disk.Size < claimSize * 1.5;
        bool hasClaim = set.Pods.Any(pod => pod.Name == disk.Pod && pod.DataClaim is not null);
        return matchesClaimSize && hasClaim ? new Suggestion.Change($" -StorageSize {FormatDoubled(claimSize)}") : null;
    }

    public static CheckVerdict CheckMemory(CheckSubject subject)
    {
        if (subject.Get(SetEvidence.Loads).Items is not [_, ..] loads)
        {
            return AdviseRequest(subject, SkipAsUnreadable("the metrics", subject.Get(SetEvidence.Loads).FirstFailure));
        }

        CheckVerdict verdict = AdviseRequest(subject, CheckMemory(subject, loads));
        return verdict.NameUnread("the memory", subject.Get(SetEvidence.Loads).UnreadPods);
    }

    // Kubernetes takes a limit as the request, also one that a LimitRange adds.
    private static CheckVerdict AdviseRequest(CheckSubject subject, CheckVerdict verdict)
    {
        ObservedLimits limits = subject.Get(SetEvidence.Limits);
        bool hasPodLimit = subject.Observation.Pods.Any(static pod => pod.MemoryLimit is not null);
        if (hasPodLimit || limits is not { MemoryRequest: null, MemoryLimit: null })
        {
            return verdict;
        }

        long reserved = subject.Get(SetEvidence.Loads).Items.Max(static load => (long?)load.Reserved) ?? 0;
        JsonNode resources = WithDoubledMemory(limits with { MemoryRequest = Math.Max(reserved, MinMemoryUse) });
        return verdict.Advise(
            "Without a memory request, a node that lacks memory evicts the servers first.",
            SuggestIfIdle(subject, new Suggestion.Change($" -Resources {resources}"))
        );
    }

    private static CheckVerdict CheckMemory(CheckSubject subject, IReadOnlyList<ObservedLoad> loads)
    {
        // A high peak alone can be garbage in the heap, and much reserved memory alone can be from the past.
        ObservedLoad[] serversAtRisk = [.. loads.Where(IsAtRisk)];
        ObservedLoad[] serversNearLimit = [.. serversAtRisk.Where(IsNearLimit)];
        ObservedLoad worstServer = FindLargestHeap(serversNearLimit)
            ?? FindLargestHeap(serversAtRisk)
            ?? FindLargestHeap(loads)!;
        string measurements =
            $"{worstServer.Pod} uses {Phrases.FormatBytes(worstServer.Heap)} for data, "
            + $"and has reserved {Phrases.FormatBytes(worstServer.Reserved)}.";
        if (FindLimit(worstServer) is not { } limit)
        {
            return CheckVerdict.Passed($"{measurements} The servers have no memory limit.");
        }

        measurements += $" The limit is {Phrases.FormatBytes(limit.Bytes)}.";
        if (serversNearLimit.Length == 0 && CheckSoftLimit(subject, loads) is { } softLimitWarning)
        {
            return softLimitWarning;
        }

        if (serversAtRisk.Length > 0)
        {
            measurements += " Ordinary reads can take the server to this limit before Go collects their garbage.";
        }

        string[] servers = serversNearLimit.GetNames();
        return servers.Length == 0
            ? CheckVerdict.Passed(measurements)
            : CheckVerdict.Warning(
                $"Kubernetes may soon kill {Phrases.List(servers)} for lack of memory. "
                    + $"{measurements} {MeasureDataAdvice}",
                SuggestHigherMemoryLimit(subject),
                servers
            );

        bool IsAtRisk(ObservedLoad load) => FindLimit(load) is { } limit && limit.EstimatePeak(load.Heap) > limit.Bytes;

        bool IsNearLimit(ObservedLoad load) => load.Reserved >= MemoryLimit.NearLimitRatio * FindLimit(load)!.Bytes;

        // A LimitRange or an autoscaler can give a Pod another limit than its template has.
        MemoryLimit? FindLimit(ObservedLoad load)
        {
            ObservedPod? pod = subject.Observation.Pods.FirstOrDefault(pod => pod.Name == load.Pod);
            if (pod?.MemoryLimit?.WithSoftLimit(load.Start) is { } podLimit)
            {
                return podLimit;
            }

            return subject.Get(SetEvidence.Limits).MemoryLimit is { } bytes ? new MemoryLimit(bytes) : null;
        }
    }

    private static ObservedLoad? FindLargestHeap(IEnumerable<ObservedLoad> loads) =>
        loads.MaxBy(static load => load.Heap);

    // Go keeps the heap, with all its garbage, some percent below the soft limit for as long as it can.
    private static CheckVerdict? CheckSoftLimit(CheckSubject subject, IReadOnlyList<ObservedLoad> loads)
    {
        ObservedLoad[] serversAtSoftLimit =
        [
            .. loads.Where(static load => load.Start.SoftLimit is { } bytes && load.Heap >= 0.97 * bytes),
        ];
        if (serversAtSoftLimit is not [var firstServer, ..])
        {
            return null;
        }

        ObservedPod pod = subject.Observation.Pods.First(pod => pod.Name == firstServer.Pod);
        if (pod.MemoryLimit is not { Soft: null } limit)
        {
            return null;
        }

        string[] servers = serversAtSoftLimit.GetNames();
        long softLimit = firstServer.Start.SoftLimit!.Value;
        string problem =
            $"Go collects garbage all the time on {Phrases.List(servers)}, "
            + $"because the data has reached its soft limit of {Phrases.FormatBytes(softLimit)}.";
        return softLimit < 0.75 * limit.Bytes
            ? CheckVerdict.Warning(
                $"{problem} A restart lets Go use the present limit of {Phrases.FormatBytes(limit.Bytes)}.",
                SuggestIfIdle(subject, new Suggestion.Restart()),
                servers
            )
            : CheckVerdict.Warning(
                $"{problem} The limit is {Phrases.FormatBytes(limit.Bytes)}. {MeasureDataAdvice}",
                SuggestHigherMemoryLimit(subject),
                servers
            );
    }

    /// <summary>Returns the command that doubles the memory limit of the Pods.</summary>
    public static Suggestion? SuggestHigherMemoryLimit(CheckSubject subject)
    {
        ObservedLimits limits = subject.Get(SetEvidence.Limits);
        long? limit = subject.Observation.Pods.Max(static pod => pod.MemoryLimit?.Bytes) ?? limits.MemoryLimit;
        JsonNode resources = WithDoubledMemory(limits with { MemoryLimit = limit });
        return SuggestIfIdle(subject, new Suggestion.Change($" -Resources {resources}"));
    }

    /// <summary>
    /// Returns the resources with twice the memory. They include the other values, because -Resources replaces all of
    /// them.
    /// </summary>
    /// <param name="minimumLimit">The smallest new limit.</param>
    public static JsonNode WithDoubledMemory(ObservedLimits limits, long minimumLimit = 0)
    {
        JsonNode resources = limits.Resources?.DeepClone() ?? new JsonObject();
        DoubleMemory("requests", limits.MemoryRequest);
        DoubleMemory("limits", limits.MemoryLimit);
        return resources;

        void DoubleMemory(string section, long? memory)
        {
            if (memory is not { } bytes)
            {
                return;
            }

            if (bytes == limits.MemoryLimit)
            {
                bytes = Math.Max(bytes, minimumLimit / 2);
            }

            resources[section] ??= new JsonObject();
            resources[section]!["memory"] = FormatDoubled(bytes);
        }
    }

    /// <summary>
    /// Warns about a server that trails the leader, whatever the estimate from the metrics says. A server that has just
    /// started is exempt, because it is still receiving the data.
    /// </summary>
    public static CheckVerdict CheckCatchUp(CheckSubject subject)
    {
        foreach (ObservedPod pod in subject.Observation.Pods)
        {
            bool isInTrouble = subject.Clues.IsUnhealthy(pod) && !subject.IsStarting(pod);
            if (isInTrouble && RaftCauses.DescribeLag(subject.Observation, pod.Name) is { } lag)
            {
                return CheckVerdict.Warning(lag, null, pod.Name);
            }
        }

        return CheckCatchUp(subject.Observation, subject.Get(SetEvidence.Loads));
    }

    /// <summary>
    /// A follower that restores a snapshot needs the entries after it. If the leader drops them meanwhile, it starts
    /// again (hashicorp/consul#9609). There is no command for this, because a new setting needs the restarts that are
    /// at risk.
    /// </summary>
    public static CheckVerdict CheckCatchUp(PetSetObservation set, ServerResults<ObservedLoad> loads)
    {
        if (set.Consul?.Peers is [_])
        {
            return CheckVerdict.Skipped("There is no follower.");
        }

        ObservedLoad? leader = WritesCheck.FindLeader(loads.Items);
        if (leader?.Log is not { } log)
        {
            return SkipWithoutRaftMetrics(set, loads);
        }

        // The age grows until the next snapshot, so only the share of the trailing entries counts. It covers more time
        // than the rate, and evens out a burst.
        long entries = log.LastIndex - Math.Max(0, log.SnapshotIndex - log.TrailingLogs);
        double retentionSeconds = Math.Max(
            log.TrailingLogs / log.WritesPerSecond,
            log.OldestAge * log.TrailingLogs / Math.Max(entries, 1)
        );
        double restoreSeconds = leader.Heap / RestoredBytesPerSecond;
        string retention = retentionSeconds > 3600 ? "more than an hour" : Invariant($"{retentionSeconds:0.0} seconds");
        string measurements =
            Invariant($"At {log.WritesPerSecond:0.#} writes a second, the leader keeps its log for {retention}. ")
            + Invariant($"A server restores {Phrases.FormatBytes(leader.Heap)} in about {restoreSeconds:0.0} seconds.");
        return retentionSeconds >= RestoreSafetyFactor * restoreSeconds
            ? CheckVerdict.Passed(measurements)
            : CheckVerdict.Warning(
                $"A restarted server may never catch up. {measurements} Reduce the writes first. "
                    + $"Then raise 'raft_trailing_logs', which is {log.TrailingLogs}."
            );
    }

    /// <summary>Says why the leader's metrics are missing. The error of another server does not explain that.</summary>
    public static CheckVerdict SkipWithoutRaftMetrics(PetSetObservation set, ServerResults<ObservedLoad> loads)
    {
        string? leader = set.FindLeaderName();
        if (!set.Pods.Any(pod => pod.Name == leader))
        {
            ObservedFailure? denial = loads.FirstFailure is { IsDenied: true } ? loads.FirstFailure : null;
            return SkipAsUnreadable("the Raft metrics of a leader", denial);
        }

        ObservedFailure? failure = loads.Unread.FirstOrDefault(server => server.Pod == leader)?.Failure;
        CheckVerdict verdict = SkipAsUnreadable($"the Raft metrics of the leader {leader}", failure);

        // Consul returns its last complete interval of ten seconds. It cannot encode one in which the server started
        // or lost its leadership (hashicorp/consul, agent/consul/leader_metrics.go).
        bool canBeEarly =
            failure is null or { IsNotApplicable: true }
            || failure.Message.Contains("unsupported value: NaN", StringComparison.Ordinal);
        return canBeEarly
            ? CheckVerdict.Skipped($"{verdict.Detail} That is normal for up to 20 seconds after an election.")
            : verdict;
    }

    public static CheckVerdict SkipAsUnreadable(string dataName, ObservedFailure? failure)
    {
        if (failure is null or { IsNotApplicable: true })
        {
            return CheckVerdict.Skipped($"Cannot read {dataName}.");
        }

        string reason = failure.IsDenied ? failure.RecommendedAction : failure.Message;
        var verdict = CheckVerdict.Skipped($"Cannot read {dataName}. {Phrases.EndWithPeriod(reason)}");
        return verdict with { IsUnread = failure.IsDenied };
    }

    private static Suggestion? SuggestIfIdle(CheckSubject subject, Suggestion? fix) => subject.IsIdle ? fix : null;

    private static string FormatDoubled(long bytes) =>
        2 * bytes % Gi == 0 ? Invariant($"{2 * bytes / Gi}Gi") : Invariant($"{((2 * bytes) + Mi - 1) / Mi}Mi");
}
