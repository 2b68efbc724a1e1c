using System.Collections.Concurrent;
using System.Diagnostics;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>The commands, faults, and leaders of a storm, and the rules that it has broken.</summary>
/// <param name="file">A file to follow the storm in, or null.</param>
internal sealed class Timeline(string? file)
{
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly List<string> lines = [];
    private readonly ConcurrentQueue<string> violations = new();

    public TimeSpan Now => clock.Elapsed;

    public IReadOnlyCollection<string> Violations => violations;

    public void Add(string text)
    {
        lock (lines)
        {
            lines.Add(FormattableString.Invariant($"{Now.TotalSeconds, 7:0.0} {text.ReplaceLineEndings(" ")}"));
            if (file is not null)
            {
                File.AppendAllLines(file, [lines[^1]]);
            }
        }
    }

    public void AddViolation(string text)
    {
        violations.Enqueue(text);
        Add($"VIOLATION: {text}");
    }

    public override string ToString()
    {
        lock (lines)
        {
            return string.Join('\n', lines);
        }
    }
}
