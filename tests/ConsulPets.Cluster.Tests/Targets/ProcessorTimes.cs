using System.Globalization;

namespace ConsulPets.Cluster.Tests;

/// <summary>The time that the processors of a Linux machine have spent since its start, in ticks.</summary>
internal readonly record struct ProcessorTimes(long Idle, long Total)
{
    public static ProcessorTimes Read()
    {
        string[] fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        long[] ticks = Array.ConvertAll(fields[1..9], static field => long.Parse(field, CultureInfo.InvariantCulture));
        return new(ticks[3], ticks.Sum());
    }

    public double IdleShareSince(ProcessorTimes earlier) => (double)(Idle - earlier.Idle) / (Total - earlier.Total);
}
