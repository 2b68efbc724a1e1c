using System.Globalization;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>tests/benchmarks/README.md describes the storm, and how to run other seeds.</summary>
public sealed class StormScenario(ITestOutputHelper output)
{
    // In its first round, the kubelet refuses a resize while requests fail. In the third, a harmful reload meets frozen
    // servers.
    private const string Default = "2170:4";

    private static readonly string? Chosen = Environment.GetEnvironmentVariable("CONSULPETS_TEST_STORMS")
        is { Length: > 0 } storms
        ? storms
        : null;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public async Task Random_commands_under_random_faults_break_no_rule(ClusterKind cluster)
    {
        string?[] failures = await Task.WhenAll(
            from storm in (Chosen ?? Default).Split(',')
            let numbers = Array.ConvertAll(storm.Split(':'), static number =>
                int.Parse(number, CultureInfo.InvariantCulture)
            )
            select Task.Factory.StartNew(
                () => Run(cluster, numbers[0], numbers[1]),
                default,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );

        Assert.True(failures.All(static failure => failure is null), string.Join("\n\n", failures.OfType<string>()));
    }

    private string? Run(ClusterKind cluster, int seed, int rounds)
    {
        using var ns = new TestNamespace(cluster, $"storm-{seed}");
        var timeline = new Timeline(
            Chosen is null ? null : Path.Combine(Path.GetTempPath(), $"consulpets-{ns.Name}.log")
        );

        // A drain cordons a node, which would disturb the other scenarios.
        using var storm = new Storm(ns, seed, drains: Chosen is not null, timeline);
        try
        {
            storm.Run(rounds);
            output.WriteLine(
                $"Seed {seed} passed {rounds} rounds with Consul {ns.Cluster.ConsulVersion} in "
                    + $"{timeline.Now.TotalSeconds:0} s."
            );
            return null;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            timeline.Add($"FAILED: {exception}");
            return $"Seed {seed} failed with Consul {ns.Cluster.ConsulVersion}: {exception.Message}\n{timeline}";
        }
    }
}
