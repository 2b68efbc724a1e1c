namespace ConsulPets.Benchmarks.Measuring;

/// <summary>Something to measure. Each run returns one or more times in milliseconds.</summary>
internal sealed record Candidate(string Name, Func<Task<double[]>> RunAsync);

/// <summary>Runs the candidates in turn, so that other work of the machine affects all of them.</summary>
internal static class Alternation
{
    /// <summary>Returns the medians of each candidate. The first round does not count.</summary>
    public static async Task<IReadOnlyList<double[]>> MeasureMediansAsync(int runs, params Candidate[] candidates)
    {
        List<double[]>[] samples = [.. candidates.Select(static _ => new List<double[]>())];
        for (int round = -1; round < runs; round++)
        {
            for (int index = 0; index < candidates.Length; index++)
            {
                double[] run = await candidates[index].RunAsync();
                if (round >= 0)
                {
                    samples[index].Add(run);
                }
            }
        }

        return [.. samples.Select(GetMedians)];
    }

    private static double[] GetMedians(List<double[]> runs)
    {
        double[] medians = new double[runs[0].Length];
        for (int index = 0; index < medians.Length; index++)
        {
            medians[index] = Median([.. runs.Select(run => run[index])]);
        }

        return medians;
    }

    public static double Median(double[] values)
    {
        double[] sorted = [.. values.Order()];
        int middle = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }
}
