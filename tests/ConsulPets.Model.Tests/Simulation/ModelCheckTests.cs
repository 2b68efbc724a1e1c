using System.Diagnostics;
using System.Globalization;
using ConsulPets.Operations;
using Xunit.Abstractions;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// Runs the planner on simulated clusters with failures. CONSULPETS_MODEL_SEED repeats one history, or sets the first
/// seed. CONSULPETS_MODEL_HISTORIES sets the number of histories. Otherwise, the tier decides.
/// </summary>
public class ModelCheckTests(ITestOutputHelper output)
{
    private static readonly string? Seed = Environment.GetEnvironmentVariable("CONSULPETS_MODEL_SEED");
    private static readonly string? Histories = Environment.GetEnvironmentVariable("CONSULPETS_MODEL_HISTORIES");

    // The first histories that need a rare precondition. The search starts there, and continues if the simulation has
    // changed.
    private static readonly Dictionary<PreconditionKind, ulong> FirstSeeds = new()
    {
        [PreconditionKind.GossipKey] = 2461,
        [PreconditionKind.Withdraw] = 21101,
        [PreconditionKind.PartialChange] = 1894,
    };

    [Fact]
    public void No_simulated_history_breaks_a_rule()
    {
        ulong seed = Seed is null ? 1 : ulong.Parse(Seed, CultureInfo.InvariantCulture);
        int count = GetHistoryCount();
        var watch = Stopwatch.StartNew();
        (SimScenario? failingScenario, IReadOnlyDictionary<string, int> ends) = ModelCheck.Run(seed, count);
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{count} histories from seed {seed} in {watch.Elapsed.TotalSeconds:0.0} s"
            )
        );
        foreach ((string end, int number) in ends.OrderByDescending(static entry => entry.Value))
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{number, 8} {end}"));
        }

        if (count == 1 && failingScenario is null)
        {
            output.WriteLine(ModelCheck.DescribeHistory(SimScenario.FromSeed(seed)));
        }

        Assert.True(
            failingScenario is null,
            failingScenario is null ? string.Empty : ModelCheck.DescribeHistory(failingScenario)
        );
    }

    private static int GetHistoryCount()
    {
        if (Histories is not null)
        {
            return int.Parse(Histories, CultureInfo.InvariantCulture);
        }

        if (Seed is not null)
        {
            return 1;
        }

        return Tier.IsAll ? 100_000 : Tier.Cases(30_000);
    }

    public static TheoryData<string> Preconditions() => [.. Enum.GetNames<PreconditionKind>()];

    [Theory]
    [MemberData(nameof(Preconditions))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Some_history_breaks_a_rule_without_a_precondition(string name)
    {
        PreconditionKind precondition = Enum.Parse<PreconditionKind>(name);
        var watch = Stopwatch.StartNew();
        (SimScenario? failingScenario, _) = ModelCheck.Run(
            FirstSeeds.GetValueOrDefault(precondition, 1UL),
            100_000,
            precondition,
            stopAtFirst: true
        );
        Assert.True(failingScenario is not null, $"the model check does not need the precondition {precondition}");
        Assert.Null(SimHistory.Run(failingScenario).Breach);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"found in {watch.Elapsed.TotalSeconds:0.0} s"));
        output.WriteLine(ModelCheck.DescribeHistory(failingScenario, precondition));
    }

    [Fact]
    public void Some_history_breaks_a_rule_without_resource_versions() =>
        Assert.NotNull(ModelCheck.Run(1, 30_000, stopAtFirst: true, writesBlindly: true).Broken);

    [Fact]
    public void A_seed_always_produces_the_same_history()
    {
        foreach (ulong seed in Enumerable.Range(1, 50).Select(static n => (ulong)n))
        {
            Assert.Equal(
                ModelCheck.DescribeHistory(SimScenario.FromSeed(seed)),
                ModelCheck.DescribeHistory(SimScenario.FromSeed(seed))
            );
        }
    }

    [Fact]
    [Trait(Tier.Trait, Tier.CI)]
    public void The_histories_cover_all_steps_and_most_results()
    {
        SimOutcome[] outcomes =
        [
            .. Enumerable.Range(1, 3000).Select(static seed => SimHistory.Run(SimScenario.FromSeed((ulong)seed))),
        ];
        // The simulation has no Consul Enterprise.
        Assert.Equal(
            [OperationStepKind.SetUpgradeMigration],
            Enum.GetValues<OperationStepKind>()
                .Except(outcomes.SelectMany(static outcome => outcome.Steps).Select(static step => step.Kind))
        );
        Assert.Superset(
            new HashSet<string>
            {
                "released",
                "done",
                "held",
                "refused QuorumWouldBeLost",
                "refused PetSetChanged",
                "taken back",
                "refused ServerNotServing",
            },
            outcomes.Select(static outcome => outcome.End).ToHashSet()
        );
        Assert.Contains(outcomes, static outcome =>
            outcome.End is "released" or "done"
            && outcome.Steps.Any(static step =>
                step.Description.StartsWith(ServerRestart.RestartUnhealthyAction, StringComparison.Ordinal)
            )
        );
        Assert.Equal(
            Enum.GetValues<UpdateMethod>(),
            Enumerable
                .Range(1, 3000)
                .Select(static seed => SimScenario.FromSeed((ulong)seed).UpdateMethod)
                .Distinct()
                .Order()
        );
        Assert.True(outcomes.Count(static outcome => outcome.End is "released" or "done") > 2000);
    }
}
