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

    public static bool IsSlow(IEnumerable<ObservedLoad> loads) => LeaderIn(loads)?.Writes.Commit >= SlowCommit;

    public static ObservedLoad? LeaderIn(IEnumerable<ObservedLoad> loads) =>
        loads.FirstOrDefault(static load => load.Log is not null);

    /// <summary>
    /// Returns whether a kind of entry is more frequent than those that the servers write for themselves.
    /// </summary>
    public static bool HasFrequentKind(ObservedLoad leader) => leader.Writes.TopPerSecond >= 0.4;

    public static CheckVerdict Run(CheckSubject subject)
    {
        IReadOnlyList<ObservedLoad> later = subject.Surroundings.Activity.LaterLoads;
        if (IsSlow(later))
        {
            return Slow(subject, later);
        }

        IReadOnlyList<ObservedLoad> loads = subject.Surroundings.Loads.Value ?? [];
        return LeaderIn(loads) switch
        {
            null => CheckVerdict.Skipped("Cannot read the Raft metrics of a leader."),
            { Writes.Commit: null } => CheckVerdict.Passed("Nothing was written in the last ten seconds."),
            var leader when IsSlow(loads) => CheckVerdict.Passed(
                $"{Figures(subject, leader)} The next ten seconds did not confirm that."
            ) with
            {
                IsNotable = true,
            },
            var leader => CheckVerdict.Passed(Figures(subject, leader)) with
            {
                IsNotable = leader.Log!.WritesPerSecond >= HighRate,
            },
        };
    }

    private static CheckVerdict Slow(CheckSubject subject, IReadOnlyList<ObservedLoad> loads)
    {
        ObservedLoad leader = LeaderIn(loads)!;
        string figures = Figures(subject, leader);

        // A write waits only for a majority, so a single slow follower does not explain it.
        ObservedLoad[] slow = [.. loads.Where(static load => load.Writes.Disk >= SlowDisk)];
        if (!slow.Contains(leader) && slow.Length <= (loads.Count - 1) / 2)
        {
            string? followers =
                subject.Observation.Consul?.Peers?.Count > 1
                    ? ", and the network to the followers, for which the leader waits"
                    : null;
            return CheckVerdict.Warning(
                $"{figures} No disk explains that in the metrics. Check the CPU of the servers{followers}.",
                new Suggestion.Show($"Get-ConsulPet -PetSet {subject.Name}")
            );
        }

        string[] servers = [.. slow.Select(static load => load.Pod)];
        string? claim = subject.Observation.Pods.First(pod => pod.Name == servers[0]).DataClaim;
        string cure = subject.Observation.Claims.FirstOrDefault(one => one.Name == claim)?.StorageClass is { } name
            ? $"Use Update-ConsulPetSet -StorageClass to move from '{name}' to faster volumes"
            : "Give the servers faster volumes";
        return CheckVerdict.Warning(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The disk of {Phrases.List(servers)} needs up to {slow.Max(static load => load.Writes.Disk):0} "
                    + $"ms to store an entry. {figures} "
            )
                + (leader.Log!.WritesPerSecond >= HighRate ? $"{cure}, or write less." : $"{cure}.")
                + (slow.Length == 1 && loads.Count > 2 ? " Until then, Move-ConsulLeader helps." : null),
            null,
            servers
        );
    }

    private static string Figures(CheckSubject subject, ObservedLoad leader)
    {
        ObservedWrites writes = leader.Writes;
        string figures = string.Create(
            CultureInfo.InvariantCulture,
            $"A write takes {writes.Commit:0} ms ({writes.Disk ?? 0:0} ms on the leader's disk), "
                + $"at {leader.Log!.WritesPerSecond:0.#} a second."
        );
        if (subject.Surroundings.Deep is not { } deep || !HasFrequentKind(leader))
        {
            return figures;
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
        return $"{figures} Most writes change "
            + $"{kind}{(deep.LastWritten is { } name ? $", most recently '{name}'" : null)}.";
    }
}
