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
        OperationGate? open = null,
        bool stopAtFirst = false,
        bool writesBlindly = false
    )
    {
        var ends = new ConcurrentDictionary<string, int>();
        ulong lowest = ulong.MaxValue;
        object gate = new();
        Parallel.For(0L, count, (n, loop) =>
        {
            ulong seed = firstSeed + (ulong)n;
            SimOutcome outcome = SimHistory.Run(Scenario(seed), open);
            string end = outcome.Breach is null
                ? outcome.End
                : string.Create(CultureInfo.InvariantCulture, $"BREACH {seed}: {outcome.Breach}");
            ends.AddOrUpdate(end, 1, static (_, so) => so + 1);
            if (outcome.Breach is not null)
            {
                lock (gate)
                {
                    lowest = Math.Min(lowest, seed);
                }

                if (stopAtFirst)
                {
                    loop.Break();
                }
            }
        });
        return (lowest == ulong.MaxValue ? null : Shrink(Scenario(lowest), open), ends);

        SimScenario Scenario(ulong seed) => SimScenario.From(seed) with { WritesBlindly = writesBlindly };
    }

    /// <summary>Removes the events that are not needed to break the rule.</summary>
    public static SimScenario Shrink(SimScenario broken, OperationGate? open = null)
    {
        SimScenario smallest = broken;
        for (int n = smallest.Adversary.Count - 1; n >= 0; n--)
        {
            SimScenario fewer = smallest with { Adversary = [.. smallest.Adversary.Where((_, index) => index != n)] };
            smallest = SimHistory.Run(fewer, open).Breach is null ? smallest : fewer;
        }

        return smallest;
    }

    public static string Tell(SimScenario scenario, OperationGate? open = null)
    {
        var log = new List<string> { scenario.ToString() };
        SimOutcome outcome = SimHistory.Run(scenario, open, log);
        log.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"ended: {outcome.Breach ?? outcome.End} (last words: "
                    + $"{outcome.LastWords}) after {outcome.Steps.Count} steps, {outcome.Seconds} s"
            )
        );
        return string.Join(Environment.NewLine, log);
    }
}
