using System.Collections.Concurrent;
using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>Runs simulated histories and finds the shortest one that breaks a rule.</summary>
internal static class ModelCheck
{
    /// <summary>Runs histories in parallel. The result does not depend on the number of processors.</summary>
    /// <returns>
    /// The shortened scenario with the lowest seed that breaks a rule, and the number of histories for each result.
    /// </returns>
    public static (SimScenario? Broken, IReadOnlyDictionary<string, int> Ends) Run(
        ulong firstSeed,
        int count,
        PreconditionKind? disabledPrecondition = null,
        bool stopAtFirst = false,
        bool writesBlindly = false
    )
    {
        var ends = new ConcurrentDictionary<string, int>();
        ulong lowestFailingSeed = ulong.MaxValue;
        object seedLock = new();
        Parallel.For(0L, count, (offset, loop) =>
        {
            ulong seed = firstSeed + (ulong)offset;
            SimOutcome outcome = SimHistory.Run(CreateScenario(seed), disabledPrecondition);
            string end = outcome.Breach is null
                ? outcome.End
                : string.Create(CultureInfo.InvariantCulture, $"BREACH {seed}: {outcome.Breach}");
            ends.AddOrUpdate(end, 1, static (_, total) => total + 1);
            if (outcome.Breach is not null)
            {
                lock (seedLock)
                {
                    lowestFailingSeed = Math.Min(lowestFailingSeed, seed);
                }

                if (stopAtFirst)
                {
                    loop.Break();
                }
            }
        });
        return (
            lowestFailingSeed == ulong.MaxValue
                ? null
                : Shrink(CreateScenario(lowestFailingSeed), disabledPrecondition),
            ends
        );

        SimScenario CreateScenario(ulong seed) => SimScenario.FromSeed(seed) with { WritesBlindly = writesBlindly };
    }

    /// <summary>Removes the events that are not needed to break the rule.</summary>
    public static SimScenario Shrink(SimScenario failingScenario, PreconditionKind? disabledPrecondition = null)
    {
        SimScenario smallestScenario = failingScenario;
        for (int removedIndex = smallestScenario.Failures.Count - 1; removedIndex >= 0; removedIndex--)
        {
            SimScenario candidate = smallestScenario with
            {
                Failures = [.. smallestScenario.Failures.Where((_, index) => index != removedIndex)],
            };
            smallestScenario = SimHistory.Run(candidate, disabledPrecondition).Breach is null
                ? smallestScenario
                : candidate;
        }

        return smallestScenario;
    }

    public static string DescribeHistory(SimScenario scenario, PreconditionKind? disabledPrecondition = null)
    {
        var log = new List<string> { scenario.ToString() };
        SimOutcome outcome = SimHistory.Run(scenario, disabledPrecondition, log);
        log.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"ended: {outcome.Breach ?? outcome.End} (last words: "
                    + $"{outcome.LastMessage}) after {outcome.Steps.Count} steps, {outcome.Seconds} s"
            )
        );
        return string.Join(Environment.NewLine, log);
    }
}
