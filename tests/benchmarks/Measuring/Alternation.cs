namespace ConsulPets.Benchmarks.Measuring;

/// <summary>Something to measure. Each run returns one or more times in milliseconds.</summary>
internal sealed record Candidate(string Name, Func<Task<double[]>> RunAsync);

/// <summary>Runs the candidates in turn, so that other work of the machine affects all of them.</summary>
internal static class Alternation
{
    /// <summary>Returns the medians of each candidate. The first round does not count.</summary>
    public static async Task<IReadOnlyList<double[]>> MediansAsync(int runs, params Candidate[] candidates)
    {
        List<double[]>[] figures = [.. candidates.Select(static _ => new List<double[]>())];
        for (int round = -1; round < runs; round++)
        {
            for (int index = 0; index < candidates.Length; index++)
            {
                double[] run = await candidates[index].RunAsync();
                if (round >= 0)
                {
                    figures[index].Add(run);
                }
            }
        }

        return
        [
            .. figures.Select(static runs =>
                Enumerable
                    .Range(0, runs[0].Length)
                    .Select(figure => Median([.. runs.Select(run => run[figure])]))
                    .ToArray()
            ),
        ];
    }

    public static double Median(double[] values)
    {
        double[] sorted = [.. values.Order()];
        int middle = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }
}
