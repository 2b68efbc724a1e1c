using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Quorum;

/// <summary>The text of a repair for -WhatIf and the prompt.</summary>
internal sealed class QuorumRepairOutline(QuorumRepairObservation observation)
{
    private readonly Survivors survivors = new(observation.Set);
    private readonly bool isMajorityLost = LeaderDiagnosis.Diagnose(observation.Set)?.Loss == LeaderLoss.MajorityLost;

    /// <summary>The end of the data that the set continues with. Null if no data is lost.</summary>
    public RaftLog? LastLogEntry => isMajorityLost ? survivors.NewestServer!.Log : null;

    private string RecoveryServer =>
        survivors.NewestServer?.Pod ?? observation.RecoveryServer ?? observation.Set.Workload.Name;

    /// <summary>What is lost, as a sentence for the prompt.</summary>
    public string LossSummary =>
        isMajorityLost
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{RecoveryServer} has the newest data, up to index {LastLogEntry?.Index}. "
                    + $"Newer writes are lost, if there were any."
            )
            : "No data is lost.";

    /// <summary>The data of each server.</summary>
    public IEnumerable<string> DataSummaries =>
        observation.Set.Servers.OrderBy(static server => server.Pod, PodNameComparer.Instance).Select(DescribeData);

    public IReadOnlyList<ConsulPetStep> Steps
    {
        get
        {
            ConsulPetStep catalogStep = new(
                "correct the catalog of",
                observation.Set.Workload.Name,
                "if it has outdated entries"
            );
            if (QuorumRepairPlanner.OnlyRejoins(observation))
            {
                string leavingServers = Phrases.List(QuorumRepairPlanner.GetServersReportedAsLeaving(observation.Set));
                return
                [
                    new("join", leavingServers, "to the others again, to correct the status 'leaving' in gossip"),
                    catalogStep,
                ];
            }

            var steps = new List<ConsulPetStep>();
            if (isMajorityLost)
            {
                steps.Add(new("save the data of", FormatNames(survivors.ServersWithData), "to this computer"));
                steps.Add(new("restart", RecoveryServer, "as the only voter, with all its data"));
            }

            string[] emptyServers =
            [
                .. observation.Set.Servers.Where(static server => !server.HasData).Select(static server => server.Pod),
            ];
            if (isMajorityLost && emptyServers.Length > 0)
            {
                steps.Add(new("restart", Phrases.List(emptyServers), "only to prevent a second cluster"));
            }

            string[] crashingPods =
            [
                .. observation
                    .Set.Pods.Where(static pod => pod.IsInCrashLoop)
                    .Select(static pod => pod.Name)
                    .Except(observation.ServersWithOtherFault),
            ];
            if (crashingPods.Length > 0)
            {
                steps.Add(new("move a damaged peers.json of", Phrases.List(crashingPods), "if it prevents the start"));
            }

            string[] otherPods =
            [
                .. observation.Set.Pods.Select(static pod => pod.Name).Where(name => name != RecoveryServer),
            ];
            if (otherPods.Length > 0)
            {
                steps.Add(new("join", Phrases.List(otherPods), $"to {RecoveryServer}, and wait until they vote"));
            }

            steps.Add(catalogStep);
            return steps;
        }
    }

    private static string DescribeData(ObservedServer server)
    {
        if (!server.HasData)
        {
            return $"{server.Pod} has no data";
        }

        return server.Log is { } log
            ? Invariant($"{server.Pod} has data up to index {log.Index} of term {log.Term}")
            : $"{server.Pod} has data";
    }

    private static string FormatNames(IEnumerable<ObservedServer> servers) =>
        Phrases.List([.. servers.Select(static server => server.Pod)]);
}
