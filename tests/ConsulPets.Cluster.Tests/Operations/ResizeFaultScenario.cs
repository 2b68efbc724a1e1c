using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class ResizeFaultScenario
{
    /// <summary>The last server has no quorum then, because Raft still counts the one that was killed.</summary>
    [SandboxFact]
    public void Server_that_is_killed_while_it_leaves_returns_and_leaves_again()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "killed");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        using var writer = new SteadyWriter(ns, "consul-0");

        // Only this Pod has no time to leave. The next one gets its grace period from the template.
        ns.Api.Patch("pods", "consul-1", """{ "spec": { "terminationGracePeriodSeconds": 0 } }""");
        ShellResult resize = shell.Ok("Resize-ConsulPetSet consul @kube 1 -Verbose");

        Assert.Contains(resize.Verbose, static line => line.EndsWith(": start consul-1", StringComparison.Ordinal));
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        writer.AssertNothingLost();
    }

    /// <summary>
    /// The resize waits for a server that does not recover by itself. A restart of this server must not disturb the
    /// resize.
    /// </summary>
    [SandboxFact]
    public void Resize_continues_after_an_unhealthy_server_is_restarted()
    {
        string[] remaining = ["consul-0", "consul-1", "consul-2"];
        using var ns = new TestNamespace(ClusterKind.Sandbox, "unhealthy");
        using Shell shell = ns.Shell();
        string leader = shell.Bootstrap("consul", $"-Replicas 5 {ShortTimers}").Text("Leader");
        var data = new UserData(ns);
        Dictionary<string, string> before = ns.Api.PodUids();
        string unhealthy = remaining.Last(server => server != leader);
        string healthy = remaining.First(server => server != leader);

        using PowerShell resize = shell.Create("Resize-ConsulPetSet consul 3 @kube -TimeoutSeconds 20");
        IAsyncResult running = resize.BeginInvoke();
        Wait.Until(() => !ns.Api.PodUids().ContainsKey("consul-4"), "no server is removed");
        ns.Api.DisconnectPods(unhealthy);
        Assert.True(running.AsyncWaitHandle.WaitOne(Wait.Timeout), "the command does not end");
        Assert.StartsWith(
            "WaitTimedOut,",
            Assert.Single(resize.Streams.Error).FullyQualifiedErrorId,
            StringComparison.Ordinal
        );

        Assert.Equal("OperationInProgress", shell.Run($"Restart-ConsulPet {healthy} @kube -Force").ErrorId);
        shell.Ok($"Restart-ConsulPet {unhealthy} @kube -Force -Wait");
        Assert.True(ns.HasOperation());
        shell.Ok("Resize-ConsulPetSet consul 3 @kube");

        Dictionary<string, string> after = ns.Api.PodUids();
        Assert.Equal(remaining, after.Keys.Order());
        Assert.Equal([unhealthy], remaining.Where(server => before[server] != after[server]));
        Assert.False(ns.HasOperation());
        data.AssertOnEveryServer();
    }
}
