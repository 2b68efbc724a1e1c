using System.Collections.Concurrent;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Snapshots;
using ConsulPets.Stale;
using Xunit.Abstractions;

namespace ConsulPets.Model.Tests.Simulation;

public class SuggestionHistoryTests(ITestOutputHelper output)
{
    private static readonly int Histories = Tier.IsAll ? 10_000 : 1000;

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public void Suggestions_lead_to_a_healthy_set_without_losing_data()
    {
        (ulong[] failingSeeds, IReadOnlyDictionary<string, int> events) = Run(ListUnusedVolumes);
        Assert.True(
            failingSeeds.Length == 0,
            $"{failingSeeds.Length} histories break a rule.\n"
                + $"{string.Join("\n\n", failingSeeds.Take(3).Select(seed => DescribeHistory(seed, ListUnusedVolumes)))}"
        );
        output.WriteLine(string.Join('\n', events.Select(static entry => $"{entry.Value} {entry.Key}").Order()));
        Assert.Superset(
            new HashSet<string>([
                .. (string[])
                    ["Restart", "Reset", "Resize", "Resume", "Update", "Undo", "RemoveStale", "SetMinQuorum", "Show"],
                // The simulated sets have no Secret with a token, and no record of revoked ones.
                .. Enum.GetNames<RestoreStep>()
                    .Except([nameof(RestoreStep.RecreateToken), nameof(RestoreStep.RevokeTokens)]),
                "restored",
                nameof(ErrorId.SnapshotNotRestored),
                nameof(ErrorId.SnapshotNotSupported),
                nameof(ErrorId.TokenNotRestored),
                nameof(ErrorId.PetSetChanged),
            ]),
            events.Keys.ToHashSet()
        );
    }

    /// <summary>
    /// Until version 0.2, a volume was stale if the set did not mount it, and the checks suggested to delete it.
    /// </summary>
    [Fact]
    public void Some_history_loses_data_if_volumes_of_voters_are_stale()
    {
        ulong[] failingSeeds = Run(ListUnmountedVolumes, stopAtFirst: true).Broken;
        Assert.NotEmpty(failingSeeds);
        output.WriteLine(DescribeHistory(failingSeeds[0], ListUnmountedVolumes));
    }

    [Theory]
    [InlineData("restart", "the suggestions go in a circle")]
    [InlineData("reset another", "a suggestion is refused")]
    public void Some_history_breaks_a_rule_if_a_damaged_server_gets_the_wrong_advice(string advice, string breach)
    {
        Suggestion ToWrongAdvice(Suggestion suggestion)
        {
            if (suggestion is not Suggestion.Reset reset)
            {
                return suggestion;
            }

            if (advice == "restart")
            {
                return new Suggestion.Restart(reset.Servers, Waits: false);
            }

            string otherServer = reset.Servers[0] == "consul-0" ? "consul-1" : "consul-0";
            return new Suggestion.Reset([otherServer]);
        }

        Assert.Contains(Enumerable.Range(1, Histories), seed =>
        {
            var history = new SuggestionHistory((ulong)seed, ListUnusedVolumes) { Advise = ToWrongAdvice };
            Exception? error = Record.Exception(history.Run);
            return error is not null && error.Message.StartsWith(breach, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("the previous data is not saved")]
    [InlineData("the next run sends the snapshot again")]
    [InlineData("other commands are not noticed")]
    [InlineData("the result is reported at once")]
    [InlineData("a missing response is a success")]
    [Trait(Tier.Trait, Tier.CI)]
    public void Some_history_breaks_a_rule_if_a_restore_is_careless(string fault)
    {
        Decision<RestoreStep> DecideWithFault(
            RestoreRequest request,
            RestoreProgress progress,
            RestoreObservation observation
        ) =>
            fault switch
            {
                "the previous data is not saved" => RestorePlanner.Decide(
                    request,
                    WithWrittenStep(progress, RestoreStep.Save),
                    observation
                ),
                "the next run sends the snapshot again"
                    when observation.State is { } state && state.Run != request.Run => RestoreStep.Restore,
                "other commands are not noticed" => RestorePlanner.Decide(
                    request,
                    progress with
                    {
                        KnownState = observation.State,
                    },
                    observation
                ),
                "the result is reported at once" => RestorePlanner.Decide(
                    request with
                    {
                        SettlingTime = TimeSpan.Zero,
                    },
                    progress,
                    observation
                ),
                "a missing response is a success" when progress.ExecutedSteps.Contains(RestoreStep.Restore) =>
                    RestorePlanner.Decide(request, progress, observation with { Marker = null }),
                _ => RestorePlanner.Decide(request, progress, observation),
            };
        static RestoreProgress WithWrittenStep(RestoreProgress progress, RestoreStep step) =>
            progress with
            {
                ExecutedSteps = progress.ExecutedSteps.Add(step),
            };
        ulong[] failingSeeds = Run(ListUnusedVolumes, DecideWithFault, stopAtFirst: true).Broken;
        Assert.NotEmpty(failingSeeds);
        output.WriteLine(DescribeHistory(failingSeeds[0], ListUnusedVolumes, DecideWithFault));
    }

    private static IEnumerable<string> ListUnusedVolumes(PetSetObservation first, PetSetObservation second) =>
        StaleRules
            .Confirm(first, second)
            .Where(stale => stale.Kind == StalePetKind.Volume && RemoveStalePlanner.Plan(stale, second).Refusal is null)
            .Select(static stale => stale.Name);

    private static IEnumerable<string> ListUnmountedVolumes(PetSetObservation first, PetSetObservation second) =>
        from claim in second.Claims
        where
            second.Workload.Replicas > 0
            && !second.Workload.IncludesOrdinal(claim.Ordinal!.Value)
            && !second.Pods.Any(pod => pod.Claims.Contains(claim.Name))
        select claim.Name;

    private static (ulong[] Broken, IReadOnlyDictionary<string, int> Events) Run(
        Func<PetSetObservation, PetSetObservation, IEnumerable<string>> unusedVolumes,
        Func<RestoreRequest, RestoreProgress, RestoreObservation, Decision<RestoreStep>>? restorePlanner = null,
        bool stopAtFirst = false
    )
    {
        var failingSeeds = new ConcurrentBag<ulong>();
        var events = new ConcurrentDictionary<string, int>();
        Parallel.For(1L, Histories + 1, (seed, loop) =>
        {
            var history = new SuggestionHistory((ulong)seed, unusedVolumes)
            {
                Planner = restorePlanner ?? RestorePlanner.Decide,
            };
            if (Record.Exception(history.Run) is not null)
            {
                failingSeeds.Add((ulong)seed);
                if (stopAtFirst)
                {
                    loop.Break();
                }
            }

            foreach (string name in history.Followed.Concat(history.Restores))
            {
                events.AddOrUpdate(name, 1, static (_, count) => count + 1);
            }
        });
        return ([.. failingSeeds.Order()], events);
    }

    private static string DescribeHistory(
        ulong seed,
        Func<PetSetObservation, PetSetObservation, IEnumerable<string>> unusedVolumes,
        Func<RestoreRequest, RestoreProgress, RestoreObservation, Decision<RestoreStep>>? restorePlanner = null
    )
    {
        var log = new List<string>();
        Record.Exception(
            new SuggestionHistory(seed, unusedVolumes, log) { Planner = restorePlanner ?? RestorePlanner.Decide }.Run
        );
        return string.Join('\n', log);
    }
}
