using System.Globalization;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Stale;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// Simulates a user who follows suggestions: those of the checks, and those of refused commands, also old ones, in any
/// order. Before and meanwhile, somebody scales the set with kubectl, commands are killed, and Pods are lost. A volume
/// is only lost if a command deletes it, or if the others have its data.
/// </summary>
/// <param name="unusedVolumes">Returns the volumes that the module deletes if the user asks for it.</param>
internal sealed partial class SuggestionHistory(
    ulong seed,
    Func<PetSetObservation, PetSetObservation, IEnumerable<string>> unusedVolumes,
    List<string>? log = null
)
{
    private const int FailuresEndAt = 400;
    private const int TimeoutSeconds = 3600;

    private readonly Dictionary<string, int> logIndexes = new(StringComparer.Ordinal);
    private readonly HashSet<string> followedTypes = new(StringComparer.Ordinal);
    private readonly List<Suggestion> pastSuggestions = [];
    private SimCluster cluster = null!;
    private SimRandom random = new((seed * 7368787) + 5);
    private string lastMessage = string.Empty;
    private int commitIndex;
    private int volumeLostAt;
    private int runs;

    /// <summary>The types of the suggestions that were followed.</summary>
    public IReadOnlyCollection<string> Followed => followedTypes;

    public void Run()
    {
        SimScenario scenario = SimScenario.FromSeed(seed) with
        {
            Harm = SimHarm.None,
            IsDaemonSet = false,
            Size = random.Percent(60) ? 3 : 5,
            StuckServers = 0,
            StartsOnDelete = false,
            RejectsPods = false,
            GossipKeyDiffers = false,
            Failures = [],
            LeaderIndex = 0,
        };
        cluster = new SimCluster(scenario, log);
        store = new SimStore(cluster);
        try
        {
            RunUntilHealthy(scenario.Size);
        }
        catch (SimBreach breach)
        {
            cluster.Servers.ForEach(server => cluster.Log(cluster.Describe(server)));
            log?.Insert(0, $"seed {seed}: {breach.Message}");
            throw;
        }
    }

    private void RunUntilHealthy(int size)
    {
        AdvanceTime(20);
        if (random.Percent(60))
        {
            RunCommand(DrawRequest(size), random.Between(1, 60));
        }

        if (random.Percent(60))
        {
            Scale(random.Between(1, size));
        }

        while (cluster.Now < TimeoutSeconds)
        {
            AdvanceTime(random.Between(1, 30));
            if (cluster.Now < FailuresEndAt)
            {
                InjectFailures(size);
                UseSnapshots();
            }

            IReadOnlyList<(string Name, CheckVerdict Verdict)> checks = RunChecks();
            Suggestion[] suggestions =
            [
                .. checks.Select(static check => check.Verdict.Fix).OfType<Suggestion>().Select(Advise),
            ];
            CheckSuggestions(suggestions);
            bool needsNoCommand = suggestions.All(static suggestion =>
                suggestion is Suggestion.Show or Suggestion.Wait or Suggestion.Configure
            );
            if (cluster.Now > FailuresEndAt && store.State is null && needsNoCommand && IsHealthy())
            {
                return;
            }

            // People start with the first one, and scripts run all.
            foreach (Suggestion suggestion in random.Percent(50) ? suggestions.Take(1) : Shuffle(suggestions))
            {
                Follow(suggestion);
            }

            // The checks say to specify a valid token, and to run an interrupted restore again.
            token = random.Percent(50) ? store.Data.Token : token;
            if (store.State is not null && random.Percent(50))
            {
                Restore(unfinishedFile!, random.Percent(15) ? random.Between(1, 60) : 300);
            }

            if (cluster.Now < FailuresEndAt && pastSuggestions.Count > 0 && random.Percent(20) && !HasDamage)
            {
                Follow(pastSuggestions[random.Next(pastSuggestions.Count)]);
            }

            if (random.Percent(15))
            {
                DeleteUnusedVolumes();
            }

            pastSuggestions.AddRange(suggestions);
        }

        throw new SimBreach("the suggestions do not lead to a healthy set");
    }

    private Suggestion[] Shuffle(Suggestion[] suggestions) =>
        [
            .. suggestions
                .Select(suggestion => (suggestion, SortKey: random.Next(1000)))
                .OrderBy(static entry => entry.SortKey)
                .Select(static entry => entry.suggestion),
        ];

    // A command that somebody has started before, and that is killed.
    private OperationRequest DrawRequest(int size) =>
        random.Next(6) switch
        {
            0 => CreateRequest(OperationKind.Restart),
            1 => CreateRequest(OperationKind.Suspend),
            2 => CreateRequest(OperationKind.Update) with { TemplateHash = random.Percent(50) ? "rev-2" : "bad-2" },
            3 => CreateRequest(OperationKind.Restart) with { NamedServers = [GetServerName(random.Next(size))] },
            _ => CreateRequest(OperationKind.Resize) with { Replicas = new[] { 1, 3, 5 }[random.Next(3)] },
        };

    private void InjectFailures(int size)
    {
        if (SimulateVolumeLoss())
        {
            return;
        }

        // While the old voter of a reset server is in Raft, one more failure can cost the quorum for good.
        MaybeDamageVolume();
        if (HasDamage || cluster.Servers.Exists(static server => server is { IsDamaged: true, IsVoter: true }))
        {
            return;
        }

        if (random.Percent(10))
        {
            Scale(random.Between(1, size));
        }

        if (random.Percent(25) && cluster.Pods.Count > 0)
        {
            SimPod pod = cluster.Pods[random.Next(cluster.Pods.Count)];
            cluster.Log($"{pod.Name} is lost");
            cluster.DeletePod(pod);
        }

        if (random.Percent(10))
        {
            cluster.LoseLeader();
        }
    }

    // The others have the data. They must not lose it too before the server has got it from them.
    private bool SimulateVolumeLoss()
    {
        if (volumeLostAt > 0 && (cluster.Now < volumeLostAt + 10 || !IsHealthy()))
        {
            return true;
        }

        volumeLostAt = 0;
        if (
            random.Percent(5)
            && cluster.Voters > 2
            && IsHealthy()
            && cluster.Pods.TrueForAll(static pod => pod.IsReady)
        )
        {
            SimPod pod = cluster.Pods[random.Next(cluster.Pods.Count)];
            cluster.Log($"{pod.Name} is lost with its volume");
            volumeLostAt = cluster.Now;
            logIndexes.Remove(pod.Server.Id);
            cluster.Write(new OperationStep(OperationStepKind.DeleteClaim, $"data-{pod.Name}", "lose"));
            cluster.DeletePod(pod);
        }

        return volumeLostAt > 0;
    }

    private void Scale(int replicas)
    {
        if (HasDamage)
        {
            return;
        }

        cluster.Log(string.Create(CultureInfo.InvariantCulture, $"kubectl scale --replicas={replicas}"));
        cluster.Replicas = replicas;
        cluster.Generation++;
        cluster.ResourceVersion++;
    }

    private void Follow(Suggestion suggestion)
    {
        followedTypes.Add(suggestion.GetType().Name);
        cluster.Log($"the user follows {suggestion.ToCommandText(Given.StatefulSet())}");
        int seconds = random.Percent(15) ? random.Between(1, 60) : 300;
        switch (suggestion)
        {
            case var _ when ToRequest(suggestion) is { } request:
                RunCommand(request, seconds);
                break;
            case Suggestion.SetMinQuorum autopilot when cluster.Leader is not null:
                cluster.MinQuorum = autopilot.Number;
                break;
            case Suggestion.RemoveStale:
                RemoveStale();
                break;
            case Suggestion.Repair:
                Require(
                    LeaderDiagnosis.Diagnose(Observe(null).Set)?.Loss != LeaderLoss.MajorityLost,
                    "a repair gives up data, although every voter still has its volume"
                );
                cluster.Pods.ForEach(static pod => SimCluster.JoinGossip(pod.Server));
                break;
            default:
                AdvanceTime(random.Between(1, 30));
                break;
        }
    }

    private OperationRequest CreateRequest(OperationKind kind) =>
        new() { Kind = kind, RunId = string.Create(CultureInfo.InvariantCulture, $"run-{++runs}") };

    // Runs a command until it ends, or until it is killed.
    private void RunCommand(OperationRequest operation, int seconds)
    {
        int killAt = cluster.Now + seconds;
        PetSetObservation? earlier = null;
        while (cluster.Now < killAt)
        {
            int version = cluster.ResourceVersion;
            OperationObservation observation = Observe(earlier);
            earlier ??= observation.Set;
            if (operation is { NamedServers: not null, ConfirmedPods: null })
            {
                operation = operation with { ConfirmedPods = [.. observation.Set.Pods.Select(static pod => pod.Uid)] };
            }

            OperationDecision decision = OperationPlanner.Decide(operation, observation);
            if (decision.Message != lastMessage)
            {
                lastMessage = decision.Message;
                cluster.Log($"{operation.Kind}: {lastMessage}");
            }

            if (
                decision.Kind == OperationDecisionKind.Refused
                && decision.Refusal!.ErrorId == ErrorId.PetSetChanged
                && !operation.Waivers.ForeignChanges
            )
            {
                operation = operation with
                {
                    Waivers = operation.Waivers with { ForeignChanges = true },
                    RunId = CreateRequest(operation.Kind).RunId,
                };
                continue;
            }

            if (decision.Refusal is { } refusal)
            {
                pastSuggestions.AddRange(refusal.Suggestions);
                if (OperationPlanner.FindCancellationStep(operation, observation) is { } cancellation)
                {
                    cluster.Write(cancellation);
                }

                return;
            }

            if (decision.Kind == OperationDecisionKind.Done)
            {
                return;
            }

            if (decision.Step is { } step && version == cluster.ResourceVersion)
            {
                CheckStep(step);
                cluster.Write(step);
                if (step.Kind == OperationStepKind.ReleaseOperation)
                {
                    return;
                }
            }

            AdvanceTime(random.Between(1, 4));
            earlier = (observation.Set.ObservedAt - earlier.ObservedAt).TotalSeconds >= 3 ? observation.Set : earlier;
        }
    }

    private void CheckStep(OperationStep step)
    {
        if (step.Kind == OperationStepKind.DeleteClaim)
        {
            DeleteClaim(step.Target);
        }
        else if (
            step is { Kind: OperationStepKind.DeletePod }
            && cluster.FindPod(step.Target) is { Server: { IsResponding: true, IsVoter: true } server }
        )
        {
            Require(
                cluster.Leader is null || cluster.Voters == 1 || CanStop(server),
                $"{server.Name} is taken down, and the quorum with it"
            );
        }
    }

    private void RemoveStale()
    {
        PetSetObservation first = Observe(null).Set;
        AdvanceTime(5);
        PetSetObservation second = Observe(null).Set;
        foreach (
            StalePet stale in StaleRules.Confirm(first, second).Where(static stale => stale.Kind != StalePetKind.Volume)
        )
        {
            if (
                RemoveStalePlanner.Plan(stale, Observe(null).Set).Refusal is null
                && cluster.Servers.Find(server => server.Id == stale.NodeId) is { } server
            )
            {
                cluster.Log($"{server.Name} is removed");
                cluster.ForceLeave(server);
                cluster.RemovePeer(server);
            }
        }
    }

    private void DeleteUnusedVolumes()
    {
        PetSetObservation first = Observe(null).Set;
        AdvanceTime(5);
        foreach (string volume in unusedVolumes(first, Observe(null).Set))
        {
            cluster.Log($"the user deletes {volume}");
            DeleteClaim(volume);
            cluster.Write(new OperationStep(OperationStepKind.DeleteClaim, volume, "delete"));
        }
    }

    // The others must have everything that a voter knows.
    private void DeleteClaim(string claim)
    {
        SimServer? server = cluster.Servers.FindLast(server => $"data-{server.Name}" == claim);
        Require(
            server is not { IsInRaft: true, IsVoter: true } || (cluster.Leader is not null && HasQuorumWithout(server)),
            $"{claim} is deleted, although {server?.Name} is a voter and the others have no quorum"
        );
        if (server is not null)
        {
            logIndexes.Remove(server.Id);
        }
    }

    private bool HasQuorumWithout(SimServer server) => CountOtherHealthyVoters(server) * 2 > cluster.Voters;

    // One of two voters can only leave.
    private bool CanStop(SimServer server) =>
        HasQuorumWithout(server)
        || (cluster.Scenario.LeavesOnTerminate && cluster.Voters == 2 && CountOtherHealthyVoters(server) == 1);

    private int CountOtherHealthyVoters(SimServer server) =>
        cluster.Servers.Count(other => !ReferenceEquals(other, server) && IsHealthyVoter(other));

    private bool IsHealthyVoter(SimServer server) =>
        server is { IsInRaft: true, IsVoter: true } && cluster.Now - server.LastHealthyAt <= SimRules.NoticeSeconds;

    private bool IsHealthy() =>
        cluster.Leader is not null
        && cluster.Replicas > 0
        && Enumerable
            .Range(0, cluster.Replicas)
            .All(index => cluster.FindPodAt(index) is { } pod && IsHealthyVoter(pod.Server))
        && cluster.Voters == cluster.Replicas;

    // Every write reaches the voters that respond. A leader without the last one has lost it.
    private void AdvanceTime(int seconds)
    {
        for (int n = 0; n < seconds; n++)
        {
            cluster.Tick();
            store.Tick();
            if (cluster.Leader is null)
            {
                continue;
            }

            SimServer[] respondingPeers =
            [
                .. cluster.Servers.Where(static server => server is { IsInRaft: true, IsResponding: true }),
            ];
            Require(
                respondingPeers.Any(server => logIndexes.GetValueOrDefault(server.Id) >= commitIndex),
                "an acknowledged write is lost"
            );
            commitIndex++;
            foreach (SimServer server in respondingPeers)
            {
                logIndexes[server.Id] = commitIndex;
            }
        }
    }

    private static string GetServerName(int index) => string.Create(CultureInfo.InvariantCulture, $"consul-{index}");

    private static void Require(bool condition, string breach) => SimBreach.ThrowUnless(condition, breach);
}
