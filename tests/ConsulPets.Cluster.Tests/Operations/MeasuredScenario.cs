using System.Globalization;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Changes sets while a client writes, asserts that no acknowledged write is lost, and prints the interruptions for
/// docs/availability.md.
/// </summary>
public abstract class MeasuredScenario(ITestOutputHelper output)
{
    /// <summary>
    /// Returns the ordinal of the leader. In the weekly matrix, it makes each server the leader in turn, if Consul can
    /// do that.
    /// </summary>
    protected static IEnumerable<int> Leaders(TestNamespace ns, Shell shell, int size)
    {
        if (!Tier.IsMatrix || !ns.Cluster.TransfersLeadership)
        {
            yield return int.Parse(
                shell.WaitUntilStable().Text("Leader")["consul-".Length..],
                CultureInfo.InvariantCulture
            );
            yield break;
        }

        for (int ordinal = 0; ordinal < size; ordinal++)
        {
            shell.WaitUntilStable();
            shell.Ok($"Move-ConsulLeader consul -To consul-{ordinal} @kube");
            Assert.Equal($"consul-{ordinal}", shell.WaitUntilStable().Text("Leader"));
            yield return ordinal;
        }
    }

    /// <summary>Runs an action while a client writes to the first servers of the set "consul".</summary>
    protected void Measure(TestNamespace ns, string title, int servers, Action act)
    {
        string[] names = [.. Enumerable.Range(0, servers).Select(static ordinal => $"consul-{ordinal}")];
        using var leaders = new LeaderWatch(ns, names);
        using var writer = new SteadyWriter(ns, names);
        act();
        int writes = writer.AssertNothingLost();
        output.WriteLine(
            $"{ns.Kind}: {title}: {writes} writes, none lost; longest without a leader "
                + $"{leaders.End().TotalSeconds:0.0} s, between two writes {writer.LongestGap.TotalSeconds:0.0} s"
        );
    }
}
