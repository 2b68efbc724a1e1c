using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Answers how long a write takes, and where that time goes.</summary>
internal static class WritesCheck
{
    public const string Keys = "kvs";
    public const string Registrations = "register";

    // In milliseconds. Network disks and servers in several regions stay below these.
    private const double SlowCommit = 300;
    private const double SlowDisk = 100;

    // A disk that is slow below this rate does not recover with fewer writes.
    private const double HighRate = 50;

    public static bool NeedsSecondMeasurement(IEnumerable<ObservedLoad> loads) =>
        FindLeader(loads) is { } leader && (IsSlow(leader) || IsStalled(leader));

    public static ObservedLoad? FindLeader(IEnumerable<ObservedLoad> loads) =>
        loads.FirstOrDefault(static load => load.Log is not null);

    /// <summary>
    /// Returns whether a kind of entry is more frequent than those that the servers write for themselves.
    /// </summary>
    public static bool HasFrequentKind(ObservedLoad leader) => leader.Writes.TopPerSecond >= 0.4;

    public static CheckVerdict Run(CheckSubject subject)
    {
        var probes = subject.Find(SetEvidence.WriteProbes) ?? new Dictionary<string, WriteProbeResult>();
        return new WriteAccessRules(subject.Observation, probes).Apply(CheckSpeed(subject));
    }

    private static CheckVerdict CheckSpeed(CheckSubject subject)
    {
        ServerResults<ObservedLoad> loads = subject.Get(SetEvidence.Loads);
        if (FindLeader(loads.Items) is not { } leader)
        {
            return CapacityChecks.SkipWithoutRaftMetrics(subject.Observation, loads);
        }

        if (NeedsSecondMeasurement(loads.Items))
        {
            return CheckSecondMeasurement(subject, leader);
        }

        if (leader.Writes.CommitMilliseconds is null)
        {
            return CheckVerdict
                .Passed("The leader reports no commit in the last ten seconds.")
                .NameUnread("how long a write takes", isUnread: true);
        }

        bool isBusy = leader.Log!.WritesPerSecond >= HighRate;
        return CheckVerdict.Passed(DescribeMeasurements(subject, leader)) with { IsNotable = isBusy };
    }

    private static bool IsSlow(ObservedLoad leader) => leader.Writes.CommitMilliseconds is >= SlowCommit;

    private static bool IsStalled(ObservedLoad leader) => leader.Log!.WritesPerSecond > 0 && HasNoCommit(leader);

    // A filter for metrics can hide the commit time, but an applied entry shows a commit too.
    private static bool HasNoCommit(ObservedLoad leader) =>
        leader.Writes is { CommitMilliseconds: null, TopKind: null };

    private static CheckVerdict CheckSecondMeasurement(CheckSubject subject, ObservedLoad leader)
    {
        string stall = $"The leader {leader.Pod} has received writes, and committed none in ten seconds.";
        string firstResult = IsStalled(leader) ? stall : DescribeMeasurements(subject, leader);
        IReadOnlyList<ObservedLoad> laterLoads = subject.Find(SetEvidence.LaterLoads)?.Items ?? [];
        if (FindLeader(laterLoads) is not { } laterLeader)
        {
            return CheckVerdict.Skipped($"{firstResult} Cannot read the Raft metrics again to confirm that.");
        }

        // Clients that wait for their writes send no new ones.
        if (IsStalled(laterLeader) || (IsStalled(leader) && HasNoCommit(laterLeader)))
        {
            Suggestion showFacts = Suggestion.ShowFacts(subject.Name);
            return CheckVerdict.Warning($"{stall} The cause is not known.", showFacts, leader.Pod);
        }

        return IsSlow(laterLeader)
            ? ReportSlowWrites(subject, laterLoads)
            : CheckVerdict.Passed(firstResult).AddNote("The next ten seconds did not confirm that.");
    }

    private static CheckVerdict ReportSlowWrites(CheckSubject subject, IReadOnlyList<ObservedLoad> loads)
    {
        ObservedLoad leader = FindLeader(loads)!;
        string measurements = DescribeMeasurements(subject, leader);

        // A write waits only for a majority, so a single slow follower does not explain it.
        ObservedLoad[] slowServers = [.. loads.Where(static load => load.Writes.DiskMilliseconds is >= SlowDisk)];
        if (!slowServers.Contains(leader) && slowServers.Length <= (loads.Count - 1) / 2)
        {
            return CheckVerdict.Warning(
                $"{measurements} No disk explains that in the metrics, and the cause is not known.",
                Suggestion.ShowFacts(subject.Name)
            );
        }

        string[] servers = slowServers.GetNames();
        string? claimName = subject.Observation.Pods.First(pod => pod.Name == servers[0]).DataClaim;
        ObservedClaim? claim = subject.Observation.Claims.FirstOrDefault(claim => claim.Name == claimName);
        string remedy = claim?.StorageClass is { } storageClass
            ? $"Use Update-ConsulPetSet -StorageClass to move from '{storageClass}' to faster volumes"
            : "Give the servers faster volumes";
        remedy += leader.Log!.WritesPerSecond >= HighRate ? ", or write less." : ".";
        if (slowServers.Length == 1 && loads.Count > 2)
        {
            remedy += " Until then, Move-ConsulLeader helps.";
        }

        double? maxDiskTime = slowServers.Max(static load => load.Writes.DiskMilliseconds);
        string problem = Invariant(
            $"The disk of {Phrases.List(servers)} needs up to {maxDiskTime:0} ms to store an entry."
        );
        return CheckVerdict.Warning($"{problem} {measurements} {remedy}", null, servers);
    }

    private static string DescribeMeasurements(CheckSubject subject, ObservedLoad leader)
    {
        ObservedWrites writes = leader.Writes;
        string measurements = string.Create(
            CultureInfo.InvariantCulture,
            $"Raft commits an entry in {writes.CommitMilliseconds:0} ms ({writes.DiskMilliseconds ?? 0:0} ms on the "
                + $"leader's disk), at {leader.Log!.WritesPerSecond:0.#} a second."
        );
        if (!subject.IsDeep || !HasFrequentKind(leader))
        {
            return measurements;
        }

        string kind = writes.TopKind switch
        {
            Keys => "keys",
            Registrations => "service instances or their checks",
            "txn" => "data in transactions",
            "session" => "sessions",
            "acl.token" => "tokens",
            _ => $"entries of the kind '{writes.TopKind}'",
        };
        string? example = subject.Find(SetEvidence.LastWritten) is { } name ? $", most recently '{name}'" : null;
        return $"{measurements} Most writes change {kind}{example}.";
    }
}
