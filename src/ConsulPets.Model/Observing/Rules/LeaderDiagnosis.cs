using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Observing;

/// <summary>Why a set has no leader.</summary>
internal enum LeaderLoss
{
    /// <summary>The servers can elect a leader without help.</summary>
    Election,

    /// <summary>Too few voters are running, and others can return with their data.</summary>
    ServersCanReturn,

    /// <summary>Enough voters are running, but they are not in one gossip pool.</summary>
    NotJoined,

    /// <summary>The volumes of the majority are gone.</summary>
    MajorityLost,

    /// <summary>Some servers have the data of another cluster. This can also happen with a leader.</summary>
    TwoClusters,
}

/// <param name="Detail">What happened, in full sentences.</param>
/// <param name="Purpose">What the command does, to complete <c>To ..., run: </c>.</param>
/// <param name="Fix">The command that helps.</param>
internal sealed record LeaderDiagnosis(LeaderLoss Loss, string Detail, string Purpose, Suggestion Fix)
{
    /// <summary>No command helps, because only the user knows which data to keep.</summary>
    public const string TwoClustersRemedy =
        "Save the data of each server now, and keep one cluster, "
        + "as 'Two clusters' in docs/runbooks/no-leader.md in the module folder explains.";

    /// <summary>An election takes seconds. After this time, waiting does not help.</summary>
    public static readonly TimeSpan MaxElectionTime = TimeSpan.FromMinutes(1);

    /// <summary>Returns whether each running server has had no leader for longer than an election takes.</summary>
    public static bool IsElectionOverdue(PetSetObservation set)
    {
        if (set.Consul is not { HasLeader: false })
        {
            return false;
        }

        ObservedPod[] runningPods = [.. set.Pods.Where(static pod => pod.Running)];
        return runningPods.Length > 0 && runningPods.All(pod => LacksLeaderForLong(set, pod));
    }

    /// <summary>Returns whether a server has run without a leader for longer than an election takes.</summary>
    public static bool LacksLeaderForLong(PetSetObservation set, ObservedPod pod)
    {
        if (pod.RunningSince is not { } startTime || set.ObservedAt - startTime < MaxElectionTime)
        {
            return false;
        }

        if (pod is { Ready: false, ReadyChanged: { } unreadySince } && set.ObservedAt - unreadySince >= MaxElectionTime)
        {
            return true;
        }

        // Without a readiness probe, only the server itself knows that it has no leader.
        return set.Servers.Any(server => server.Pod == pod.Name && ReportsNoRecentLeader(server));
    }

    public PlanRefusal ToRefusal(ObservedWorkload workload)
    {
        string message = $"'{workload.Name}' has no leader. {Detail}";
        return Loss == LeaderLoss.TwoClusters
            ? new PlanRefusal(ErrorId.NoConsulLeader, message, TwoClustersRemedy)
            : PlanRefusal.Suggest(workload, ErrorId.NoConsulLeader, message, (Purpose, Fix));
    }

    /// <returns>Null if there is a leader, if the set is new, or if its servers were not asked.</returns>
    public static LeaderDiagnosis? Diagnose(PetSetObservation set)
    {
        var survivors = new Survivors(set);
        if (survivors.NewestServer is not { } newestServer)
        {
            return null;
        }

        if (survivors.ServersOfOtherCluster.Count > 0)
        {
            return DiagnoseTwoClusters(set, survivors, newestServer);
        }

        bool hasLeader = set.Consul?.HasLeader ?? set.Servers.Any(static server => server.Leader is not null);
        if (hasLeader)
        {
            return null;
        }

        // One server of a new set stores the list of voters before the others. The servers without data vote for it.
        bool isNewSet = newestServer.Log is { Term: 1, Index: 1 } && survivors.RecoverableServers.Count == 0;
        if (isNewSet || survivors.RunningVoters >= survivors.RequiredVoters)
        {
            return DiagnoseElection(set, survivors, isNewSet);
        }

        return survivors.RecoverableServers.Count > 0
            ? DiagnoseStoppedServers(set.Workload, survivors)
            : DiagnoseLostMajority(survivors);
    }

    private static bool ReportsNoRecentLeader(ObservedServer server)
    {
        if (server.Leader is not null)
        {
            return false;
        }

        bool isLastContactOld = server.TimeSinceLeaderContact is { } elapsed && elapsed >= MaxElectionTime;
        return !server.HasData || isLastContactOld;
    }

    private static LeaderDiagnosis DiagnoseTwoClusters(
        PetSetObservation set,
        Survivors survivors,
        ObservedServer newestServer
    )
    {
        string count = survivors.ClusterCount == 2 ? "two" : Invariant($"{survivors.ClusterCount}");
        string detail =
            $"The set consists of {count} clusters: {Phrases.List(survivors.ServersOfOtherCluster)} "
            + $"and {newestServer.Pod} have different data.";
        if (set.Servers.Count(static server => server.Member?.BootstrapExpect == 1) > 1)
        {
            detail += " Because 'bootstrap_expect' is 1, each server without data starts a cluster of its own.";
        }

        var showServers = new Suggestion.Show($"Get-ConsulPet -PetSet {set.Workload.Name}");
        return new LeaderDiagnosis(LeaderLoss.TwoClusters, detail, "list the servers", showServers);
    }

    private static LeaderDiagnosis DiagnoseElection(PetSetObservation set, Survivors survivors, bool isNewSet)
    {
        if (survivors.AreJoined && IsElectionOverdue(set))
        {
            return new LeaderDiagnosis(
                LeaderLoss.Election,
                "The elections have failed for more than a minute.",
                "see why",
                Suggestion.ShowWarnings(set.Workload.Name)
            );
        }

        if (isNewSet || survivors.AreJoined)
        {
            return new LeaderDiagnosis(
                LeaderLoss.Election,
                "The servers are electing a leader.",
                "wait for it",
                new Suggestion.Wait(WaitCondition.Leader)
            );
        }

        string[] podNames = [.. survivors.ServersWithData.Select(static server => server.Pod)];
        return new LeaderDiagnosis(
            LeaderLoss.NotJoined,
            $"Enough servers are running, but they are not connected: {Phrases.List(podNames)}.",
            "connect them",
            new Suggestion.Repair()
        );
    }

    private static LeaderDiagnosis DiagnoseStoppedServers(ObservedWorkload workload, Survivors survivors)
    {
        string voters = DescribeRunningVoters(survivors);
        string detail =
            $"{voters} These servers can return with their data: {Phrases.List(survivors.RecoverableServers)}.";
        if (survivors.SizeForAllVoters is { } size)
        {
            return new LeaderDiagnosis(LeaderLoss.ServersCanReturn, detail, "start them", new Suggestion.Resize(size));
        }

        if (survivors.AreOnlyNodeIdsKnown)
        {
            detail =
                $"{voters} No known server has these node IDs of voters: {Phrases.List(survivors.RecoverableServers)}. "
                + "Such a voter may have lost its volume, or may still return. "
                + "See -LostServer in docs/runbooks/no-leader.md.";
        }

        var showServers = new Suggestion.Show($"Get-ConsulPet -PetSet {workload.Name}");
        return new LeaderDiagnosis(LeaderLoss.ServersCanReturn, detail, "find out why they do not run", showServers);
    }

    private static LeaderDiagnosis DiagnoseLostMajority(Survivors survivors)
    {
        string lostServers =
            survivors.EmptyServers.Count > 0
                ? $" These servers have lost their data: {Phrases.List(survivors.EmptyServers)}."
                : " The other servers no longer exist.";
        return new LeaderDiagnosis(
            LeaderLoss.MajorityLost,
            DescribeRunningVoters(survivors) + lostServers,
            "recover the data that is left",
            new Suggestion.Repair()
        );
    }

    private static string DescribeRunningVoters(Survivors survivors)
    {
        bool isSingular = survivors.RunningVoters == 1 || survivors.Voters == 1;
        string verbPhrase = isSingular ? "is running with its" : "are running with their";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{survivors.RunningVoters} of {Phrases.Count(survivors.Voters, "voter")} {verbPhrase} data. "
                + $"{Phrases.Required(survivors.RequiredVoters)}."
        );
    }
}
