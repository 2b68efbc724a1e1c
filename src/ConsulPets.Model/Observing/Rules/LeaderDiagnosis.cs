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
    /// <summary>An election takes seconds. After this time, waiting does not help.</summary>
    public static readonly TimeSpan LongestElection = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns whether the set has had no leader for that long, although no server has started meanwhile.
    /// </summary>
    public static bool HasLasted(PetSetObservation set) =>
        set.Consul is { HasLeader: false }
        && set.Pods.Where(static pod => pod.Running).ToArray() is [_, ..] running
        && running.All(pod => LacksLeaderForLong(set, pod));

    /// <summary>
    /// Returns whether a server has run for that long without a leader. Without a readiness probe, only the server
    /// itself knows that.
    /// </summary>
    public static bool LacksLeaderForLong(PetSetObservation set, ObservedPod pod) =>
        set.Taken - pod.RunningSince >= LongestElection
        && (
            (!pod.Ready && set.Taken - pod.ReadyChanged >= LongestElection)
            || set.Servers.Any(server =>
                server.Pod == pod.Name
                && server.Leader is null
                && (!server.HasData || server.SinceLeader >= LongestElection)
            )
        );

    public PlanRefusal Refusal(ObservedWorkload workload) =>
        PlanRefusal.Suggest(
            workload,
            ErrorId.NoConsulLeader,
            $"'{workload.Name}' has no leader. {Detail}",
            (Purpose, Fix)
        );

    /// <returns>Null if there is a leader, if the set is new, or if its servers were not asked.</returns>
    public static LeaderDiagnosis? Of(PetSetObservation set)
    {
        var survivors = new Survivors(set);
        if (survivors.Newest is not { } newest)
        {
            return null;
        }

        ObservedWorkload workload = set.Workload;
        if (survivors.Strangers.Count > 0)
        {
            string detail =
                $"The set consists of two clusters: {Phrases.List(survivors.Strangers)} and {newest.Pod} "
                + "have different data.";
            bool startsAlone = set.Servers.Count(static server => server.Member?.BootstrapExpect == 1) > 1;
            detail += startsAlone
                ? " Because 'bootstrap_expect' is 1, each server without data starts a cluster of its own."
                : null;
            return new(
                LeaderLoss.TwoClusters,
                detail,
                "show the next steps",
                new Suggestion.Show($"Repair-ConsulQuorum {workload.Name} -WhatIf")
            );
        }

        if (set.Consul?.HasLeader ?? set.Servers.Any(static server => server.Leader is not null))
        {
            return null;
        }

        // One server of a new set stores the list of voters before the others. The servers without data vote for it.
        bool isNew = newest.Log is { Term: 1, Index: 1 } && survivors.CanReturn.Count == 0;
        if (isNew || survivors.Present >= survivors.Required)
        {
            if (survivors.AreJoined && HasLasted(set))
            {
                var logs = Suggestion.ShowWarnings(workload.Name);
                return new(LeaderLoss.Election, "The elections have failed for more than a minute.", "see why", logs);
            }

            return isNew || survivors.AreJoined
                ? new(
                    LeaderLoss.Election,
                    "The servers are electing a leader.",
                    "wait for it",
                    new Suggestion.Wait(WaitCondition.Leader)
                )
                : new(
                    LeaderLoss.NotJoined,
                    $"Enough servers are running, but they are not connected: {Names(survivors.WithData)}.",
                    "connect them",
                    new Suggestion.Repair()
                );
        }

        string running =
            survivors.Present == 1 || survivors.Voters == 1 ? "is running with its" : "are running with their";
        string present = string.Create(
            CultureInfo.InvariantCulture,
            $"{survivors.Present} of {Phrases.Count(survivors.Voters, "voter")} {running} data. "
                + $"{Phrases.Required(survivors.Required)}."
        );
        if (survivors.CanReturn.Count > 0)
        {
            return new(
                LeaderLoss.ServersCanReturn,
                $"{present} These servers can return with their data: {Phrases.List(survivors.CanReturn)}.",
                survivors.SizeWithAll is null ? "find out why they do not run" : "start them",
                survivors.SizeWithAll is { } size
                    ? new Suggestion.Resize(size)
                    : new Suggestion.Show($"Get-ConsulPet -PetSet {workload.Name}")
            );
        }

        string empty =
            survivors.Empty.Count > 0
                ? $" These servers have lost their data: {Phrases.List(survivors.Empty)}."
                : " The other servers no longer exist.";
        return new(LeaderLoss.MajorityLost, present + empty, "recover the data that is left", new Suggestion.Repair());
    }

    private static string Names(IEnumerable<ObservedServer> servers) =>
        Phrases.List([.. servers.Select(static server => server.Pod)]);
}
