using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Checks that warn before a healthy set breaks. They are skipped without data, because other checks report silent
/// servers.
/// </summary>
internal static class CapacityChecks
{
    private const long Mi = 1 << 20;
    private const long Gi = 1 << 30;

    // Consul reports the duration of a restore only for ten seconds. Consul 2.1 restored a heap of 260Mi in 2 to 3
    // seconds on a local disk.
    private const double RestoredPerSecond = 100 * Mi;

    public const string WhatFills = "Measure-ConsulSnapshot shows which data fills the servers.";

    public static CheckVerdict Disk(CheckSubject subject)
    {
        if (subject.Surroundings.Disks.Value is not [_, ..] disks)
        {
            return NotRead("the free space", subject.Surroundings.Disks.Failure);
        }

        // A tenth of a large or shared file system is still enough. A snapshot needs up to the size of the heap, and
        // the previous one stays.
        long enough = Math.Max(Gi, 2 * (subject.Surroundings.Loads.Value?.Max(static load => (long?)load.Heap) ?? 0));
        ObservedDisk[] low =
        [
            .. disks
                .Where(disk => disk.IsFull || disk.Free < Math.Min(disk.Size / 10, enough))
                .OrderBy(static disk => disk.Free),
        ];
        ObservedDisk least = low.FirstOrDefault() ?? disks.MinBy(static disk => disk.Free)!;
        string figures =
            $"{least.Pod} has {Phrases.Memory(least.Free)} of {Phrases.Memory(least.Size)} free in {least.Mount}.";
        if (low.Length == 0)
        {
            return CheckVerdict.Passed($"All servers that report have enough space. {figures}");
        }

        string[] servers =
        [
            .. low.Where(disk => disk.IsFull == least.IsFull).Select(static disk => disk.Pod).Distinct(),
        ];
        Suggestion? fix = MoreStorage(subject.Observation, subject.Surroundings.Limits, least);
        string advice = $"{(fix is null ? " Free space on this file system, or enlarge it." : null)} {WhatFills}";
        return least.IsFull
            ? CheckVerdict.Failed(
                $"No space is left for {Phrases.List(servers)}, so Consul cannot write. {figures}{advice}",
                IfIdle(subject, fix),
                servers
            )
            : CheckVerdict.Warning(
                $"Little space is left for {Phrases.List(servers)}. {figures}{advice}",
                IfIdle(subject, fix),
                servers
            );
    }

    /// <summary>
    /// Returns the command that doubles the volumes. Null if the file system is not that of a claim, or is much larger
    /// than it.
    /// </summary>
    public static Suggestion? MoreStorage(PetSetObservation set, ObservedLimits limits, ObservedDisk disk) =>
        limits.Storage is { } size
        && disk.IsDataFolder
        && disk.Size < size * 1.5
        && set.Pods.Any(pod => pod.Name == disk.Pod && pod.DataClaim is not null)
            ? new Suggestion.Change($" -StorageSize {Twice(size)}")
            : null;

    public static CheckVerdict Memory(CheckSubject subject)
    {
        if (subject.Surroundings.Loads.Value is not [_, ..] loads)
        {
            return NotRead("the metrics", subject.Surroundings.Loads.Failure);
        }

        // A high peak alone can be garbage in the heap, and much reserved memory alone can be from the past.
        ObservedLoad[] exposed =
        [
            .. loads.Where(load => LimitOf(load) is { } limit && limit.Peak(load.Heap) > limit.Bytes),
        ];
        ObservedLoad[] near = [.. exposed.Where(load => load.Reserved >= MemoryLimit.Near * LimitOf(load)!.Bytes)];
        ObservedLoad most = loads.MaxBy(load => (near.Contains(load), exposed.Contains(load), load.Heap))!;
        string figures =
            $"{most.Pod} uses {Phrases.Memory(most.Heap)} for data, and has reserved {Phrases.Memory(most.Reserved)}.";
        if (LimitOf(most) is not { } limit)
        {
            return CheckVerdict.Passed($"{figures} The servers have no memory limit.");
        }

        figures += $" The limit is {Phrases.Memory(limit.Bytes)}.";
        if (near.Length == 0 && SoftLimit(subject, loads) is { } strained)
        {
            return strained;
        }

        if (exposed.Length > 0)
        {
            figures += " Ordinary reads can take the server to this limit before Go collects their garbage.";
        }

        string[] servers = [.. near.Select(static load => load.Pod)];
        return servers.Length == 0
            ? CheckVerdict.Passed(figures)
            : CheckVerdict.Warning(
                $"Kubernetes may soon kill {Phrases.List(servers)} for lack of memory. {figures} {WhatFills}",
                HigherLimit(subject),
                servers
            );

        // A LimitRange or an autoscaler can give a Pod another limit than its template has.
        MemoryLimit? LimitOf(ObservedLoad load) =>
            subject.Observation.Pods.FirstOrDefault(pod => pod.Name == load.Pod)?.MemoryLimit?.With(load.Start)
            ?? (subject.Surroundings.Limits.MemoryLimit is { } bytes ? new MemoryLimit(bytes) : null);
    }

    // Go keeps the heap, with all its garbage, some percent below the soft limit for as long as it can.
    private static CheckVerdict? SoftLimit(CheckSubject subject, IReadOnlyList<ObservedLoad> loads)
    {
        ObservedLoad[] full = [.. loads.Where(static load => load.Heap >= 0.97 * load.Start.SoftLimit)];
        if (
            full is not [var first, ..]
            || subject.Observation.Pods.First(pod => pod.Name == first.Pod).MemoryLimit is not { Soft: null } limit
        )
        {
            return null;
        }

        string[] servers = [.. full.Select(static load => load.Pod)];
        long soft = first.Start.SoftLimit!.Value;
        string harm =
            $"Go collects garbage all the time on {Phrases.List(servers)}, "
            + $"because the data has reached its soft limit of {Phrases.Memory(soft)}.";
        return soft < 0.75 * limit.Bytes
            ? CheckVerdict.Warning(
                $"{harm} A restart lets Go use the present limit of {Phrases.Memory(limit.Bytes)}.",
                IfIdle(subject, new Suggestion.Restart()),
                servers
            )
            : CheckVerdict.Warning(
                $"{harm} The limit is {Phrases.Memory(limit.Bytes)}. {WhatFills}",
                HigherLimit(subject),
                servers
            );
    }

    /// <summary>Returns the command that doubles the memory limit of the Pods.</summary>
    public static Suggestion? HigherLimit(CheckSubject subject)
    {
        ObservedLimits limits = subject.Surroundings.Limits;
        long? limit = subject.Observation.Pods.Max(static pod => pod.MemoryLimit?.Bytes) ?? limits.MemoryLimit;
        return IfIdle(subject, new Suggestion.Change($" -Resources {MoreMemory(limits with { MemoryLimit = limit })}"));
    }

    /// <summary>
    /// Returns the resources with twice the memory. They include the other values, because -Resources replaces all of
    /// them.
    /// </summary>
    /// <param name="least">The smallest new limit.</param>
    public static JsonNode MoreMemory(ObservedLimits limits, long least = 0)
    {
        JsonNode resources = limits.Resources?.DeepClone() ?? new JsonObject();
        foreach (
            (string part, long? memory) in new[] { ("requests", limits.MemoryRequest), ("limits", limits.MemoryLimit) }
        )
        {
            if (memory is { } bytes)
            {
                (resources[part] ??= new JsonObject())["memory"] = Twice(
                    bytes == limits.MemoryLimit ? Math.Max(bytes, least / 2) : bytes
                );
            }
        }

        return resources;
    }

    /// <summary>
    /// The estimate does not count against a server that is visibly behind. One that has just started is still getting
    /// the data.
    /// </summary>
    public static CheckVerdict CatchUp(CheckSubject subject)
    {
        foreach (
            ObservedPod pod in subject.Observation.Pods.Where(pod =>
                subject.Clues.IsUnhealthy(pod) && !subject.IsStarting(pod)
            )
        )
        {
            if (RaftCauses.Lag(subject.Observation, pod.Name) is { } lag)
            {
                return CheckVerdict.Warning(lag, null, pod.Name);
            }
        }

        return CatchUp(subject.Observation, subject.Surroundings.Loads);
    }

    /// <summary>
    /// A follower that restores a snapshot needs the entries after it. If the leader drops them meanwhile, it starts
    /// again (hashicorp/consul#9609). There is no command for this, because a new setting needs the restarts that are
    /// at risk.
    /// </summary>
    public static CheckVerdict CatchUp(PetSetObservation set, Fact<IReadOnlyList<ObservedLoad>> loads)
    {
        if (set.Consul?.Peers is [_])
        {
            return CheckVerdict.Skipped("There is no follower.");
        }

        if (loads.Value?.FirstOrDefault(static load => load.Log is not null) is not { Log: { } log } leader)
        {
            return NotRead("the Raft metrics of a leader", loads.Failure);
        }

        // The age grows until the next snapshot, so only the share of the trailing entries counts. It covers more time
        // than the rate, and evens out a burst.
        long entries = log.LastIndex - Math.Max(0, log.SnapshotIndex - log.TrailingLogs);
        double kept = Math.Max(
            log.TrailingLogs / log.WritesPerSecond,
            log.OldestAge * log.TrailingLogs / Math.Max(entries, 1)
        );
        double restore = leader.Heap / RestoredPerSecond;
        string span = kept > 3600 ? "more than an hour" : FormattableString.Invariant($"{kept:0.0} seconds");
        string figures =
            FormattableString.Invariant(
                $"At {log.WritesPerSecond:0.#} writes a second, the leader keeps its log for {span}. "
            )
            + FormattableString.Invariant(
                $"A server restores {Phrases.Memory(leader.Heap)} in about {restore:0.0} seconds."
            );
        return kept >= 2 * restore
            ? CheckVerdict.Passed(figures)
            : CheckVerdict.Warning(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"A restarted server may never catch up. {figures} Reduce the writes first. "
                        + $"Then raise 'raft_trailing_logs', which is {log.TrailingLogs}."
                ),
                null
            );
    }

    public static CheckVerdict MeshCA(CheckSubject subject)
    {
        if (subject.Surroundings.MeshCA is not { Value: { } ca })
        {
            return subject.Surroundings.MeshCA.Failure switch
            {
                null when subject.HasLeader => CheckVerdict.Skipped("The service mesh is off."),
                { ErrorId: ErrorId.ConsulRequestFailed } failure => CheckVerdict.Failed(
                    $"No service can get a mesh certificate. {failure.Message}",
                    null
                ),
                var failure => NotRead("the mesh CA", failure),
            };
        }

        if (ca.Root is null)
        {
            return WithoutRoot(subject);
        }

        // After a rotation, the list also has the new root, signed by the previous one. That copy lasts a week, and is
        // never renewed.
        MeshCertificate? intermediate = ca
            .Intermediates.Where(certificate => certificate.PublicKey != ca.Root.PublicKey)
            .MaxBy(static certificate => certificate.NotBefore);
        CheckVerdict?[] verdicts =
        [
            Expiry(
                "root",
                ca.Root,
                "Consul never renews a root certificate. "
                    + "Rotate it with 'consul connect ca set-config' and a new key or root."
            ),
            intermediate is null
                ? null
                : Expiry(
                    "intermediate",
                    intermediate,
                    "Consul has not renewed it. Check the leader's log and the CA provider."
                ),
        ];
        return Array.Find(verdicts, static verdict => verdict?.Result == CheckResult.Failed)
            ?? Array.Find(verdicts, static verdict => verdict?.Result == CheckResult.Warning)
            ?? CheckVerdict.Passed(
                string.Join(' ', verdicts.OfType<CheckVerdict>().Select(static verdict => verdict.Detail))
            );

        // Consul renews an intermediate at half time, and some last only hours.
        CheckVerdict Expiry(string kind, MeshCertificate certificate, string advice)
        {
            TimeSpan left = certificate.NotAfter - subject.Observation.Taken;
            string name = $"The {kind} certificate of the mesh";
            string date = FormattableString.Invariant($"{certificate.NotAfter.UtcDateTime:yyyy-MM-dd}");
            return left <= TimeSpan.Zero ? CheckVerdict.Failed($"{name} expired on {date}. {advice}", null)
                : left.TotalDays < 30 && left < (certificate.NotAfter - certificate.NotBefore) / 10
                    ? CheckVerdict.Warning($"{name} expires on {date}. {advice}", null)
                : CheckVerdict.Passed($"{name} is valid until {date}.");
        }
    }

    // A new leader creates the CA at once. If that fails, it tries again at longer and longer intervals.
    private static CheckVerdict WithoutRoot(CheckSubject subject)
    {
        LogLine? error = subject
            .Surroundings.Serving.Logs.SelectMany(RepeatedLine.Current)
            .Where(static line =>
                line.Level >= ConsulLogLevel.Error
                && line.Text.Contains("initialize Connect CA", StringComparison.OrdinalIgnoreCase)
            )
            .MaxBy(static line => line.Time);
        if (!subject.Observation.Pods.Any(pod => subject.Clues.IsOld(pod.RunningSince)) && error is null)
        {
            return CheckVerdict.Skipped("The service mesh has no CA yet.");
        }

        return CheckVerdict.Failed(
            "No service can get a mesh certificate, because the mesh has no CA. "
                + (error is null ? null : $"The leader logs: {LogEnd.Quote(error.Text)} ")
                + "Correct 'connect.ca_provider' and 'connect.ca_config', or make the provider reachable.",
            error is null ? new Suggestion.Show($"Get-ConsulPetLog {subject.Name} -Level Error -Tail 20") : null
        );
    }

    private static CheckVerdict NotRead(string what, ObservedFailure? failure) =>
        CheckVerdict.Skipped(
            failure is null
                ? $"Cannot read {what}."
                : $"Cannot read {what}. "
                    + $"{Phrases.Sentence(failure.IsDenied ? failure.RecommendedAction : failure.Message)}"
        );

    // An unfinished operation refuses another change.
    private static Suggestion? IfIdle(CheckSubject subject, Suggestion? fix) =>
        UnfinishedOperation.Describe(subject.Workload) is null ? fix : null;

    private static string Twice(long bytes) =>
        2 * bytes % Gi == 0
            ? FormattableString.Invariant($"{2 * bytes / Gi}Gi")
            : FormattableString.Invariant($"{((2 * bytes) + Mi - 1) / Mi}Mi");
}
