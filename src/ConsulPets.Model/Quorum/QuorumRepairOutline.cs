using static System.FormattableString;

namespace ConsulPets.Quorum;

/// <summary>The text of a repair for -WhatIf and the prompt.</summary>
internal sealed class QuorumRepairOutline(QuorumRepairObservation observation)
{
    private readonly Survivors survivors = new(observation.Set);
    private readonly bool isLoss = LeaderDiagnosis.Of(observation.Set)?.Loss == LeaderLoss.MajorityLost;

    /// <summary>The end of the data that the set continues with. Null if no data is lost.</summary>
    public RaftLog? End => isLoss ? survivors.Newest!.Log : null;

    private string Newest => survivors.Newest?.Pod ?? observation.Repaired ?? observation.Set.Workload.Name;

    /// <summary>What is lost, as a sentence for the prompt.</summary>
    public string Loss =>
        isLoss
            ? Invariant(
                $"{Newest} has the newest data, up to index {End?.Index}. Newer writes are lost, if there were any."
            )
            : "No data is lost.";

    /// <summary>The data of each server.</summary>
    public IEnumerable<string> Data =>
        observation
            .Set.Servers.OrderBy(static server => server.Pod, PetNameOrder.Instance)
            .Select(static server =>
                !server.HasData ? $"{server.Pod} has no data"
                : server.Log is { } log ? Invariant($"{server.Pod} has data up to index {log.Index} of term {log.Term}")
                : $"{server.Pod} has data"
            );

    public IReadOnlyList<ConsulPetStep> Steps
    {
        get
        {
            ConsulPetStep catalog = new(
                "correct the catalog of",
                observation.Set.Workload.Name,
                "if it has outdated entries"
            );
            if (QuorumRepairPlanner.OnlyRejoins(observation))
            {
                string leaving = Phrases.List(QuorumRepairPlanner.ReportedAsLeaving(observation.Set));
                return
                [
                    new("join", leaving, "to the others again, to correct the status 'leaving' in gossip"),
                    catalog,
                ];
            }

            var steps = new List<ConsulPetStep>();
            if (isLoss)
            {
                steps.Add(new("save the data of", Names(survivors.WithData), "to this computer"));
                steps.Add(new("restart", Newest, "as the only voter, with all its data"));
            }

            string[] crashing =
            [
                .. observation
                    .Set.Pods.Where(static pod => pod is { Running: false, Phase: "CrashLoopBackOff" })
                    .Select(static pod => pod.Name),
            ];
            if (crashing.Length > 0)
            {
                steps.Add(new("move a damaged peers.json of", Phrases.List(crashing), "if it prevents the start"));
            }

            string[] others = [.. observation.Set.Pods.Select(static pod => pod.Name).Where(name => name != Newest)];
            if (others.Length > 0)
            {
                steps.Add(new("join", Phrases.List(others), $"to {Newest}, and wait until they vote"));
            }

            steps.Add(catalog);
            return steps;
        }
    }

    private static string Names(IEnumerable<ObservedServer> servers) =>
        Phrases.List([.. servers.Select(static server => server.Pod)]);
}
