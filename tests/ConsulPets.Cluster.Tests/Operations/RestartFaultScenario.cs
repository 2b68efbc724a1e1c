using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class RestartFaultScenario
{
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    [SandboxFact]
    public void Restart_waits_while_a_node_or_the_leader_is_missing()
    {
        using var ns = new TestNamespace(TestCluster.NewSandbox(), "node");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        Dictionary<string, string> before = ns.Api.PodUids();
        string[] Restarted() =>
            ns.Api.PodUids() is var now
                ? [.. Servers.Where(server => now.TryGetValue(server, out string? uid) && uid != before[server])]
                : [];
        string first = shell.LastFollower();
        string leader = shell.Leader();
        string node = ns
            .Api.Get("pods", Servers.Single(server => server != first && server != leader))
            .At("spec.nodeName")
            .GetString()!;
        using var writer = new SteadyWriter(ns, Servers);

        using (PowerShell restart = shell.Create("Restart-ConsulPetSet consul @kube -TimeoutSeconds 20"))
        {
            IAsyncResult running = restart.BeginInvoke();
            Wait.Until(() => Restarted().Length > 0, $"{first} is not restarted");
            ns.Api.StopNode(node);
            Assert.True(running.AsyncWaitHandle.WaitOne(Wait.Timeout), "the command does not end");
            Assert.StartsWith(
                "WaitTimedOut,",
                Assert.Single(restart.Streams.Error).FullyQualifiedErrorId,
                StringComparison.Ordinal
            );
            Assert.Equal([first], Restarted());
            ns.Api.StartNode(node);
        }

        string firstUid = ns.Api.PodUids()[first];
        using PowerShell rest = shell.Create("Restart-ConsulPetSet consul @kube");
        IAsyncResult continued = rest.BeginInvoke();
        Wait.Until(() => Restarted().Length == 2, "the command does not continue");
        string[] restarted = Restarted();
        string last = Servers.Except(restarted).Single();

        // The last server runs, but does not reach the others.
        ns.Api.DisconnectPods(restarted);
        Wait.Until(() => ns.Api.Leader(last, TimeSpan.FromSeconds(2)) is null, "there is still a leader");
        Assert.False(
            Wait.IsTrueWithin(TimeSpan.FromSeconds(5), () => continued.IsCompleted || Restarted().Length != 2),
            "the command does not wait for a leader"
        );
        ns.Api.ConnectPods(restarted);

        Assert.True(continued.AsyncWaitHandle.WaitOne(Wait.Timeout), "the command does not end");
        Assert.Empty(rest.Streams.Error);
        Assert.Equal(Servers, Restarted());
        Assert.Equal(firstUid, ns.Api.PodUids()[first]);
        writer.AssertNothingLost();
    }
}
