using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class UpdateScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    [Scenario(ClusterKind.Sandbox)]
    public void Server_configuration_reaches_a_canary_then_all_servers_and_is_rolled_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "config");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        Dictionary<string, PSObject> before = shell.Servers();
        Measure(ns, "server configuration, canary, lost server, and undo", 3, () => UpdateAndUndo(shell, ns));
        ns.AssertOperationDone(shell, before);
    }

    private static void UpdateAndUndo(Shell shell, TestNamespace ns)
    {
        const string Update =
            "Update-ConsulPetSet consul @kube -ServerConfig @{ disable_update_check = $true; "
            + "log_level = 'DEBUG' } -Annotation @{ round = '1' }";
        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Ok($"{Update} -WhatIf");
        Assert.Equal(["consul-server"], ns.ConfigMaps());

        // Only a leader that cannot hand over comes last.
        string canary = ns.Cluster.TransfersLeadership ? "consul-2" : shell.LastFollower();
        shell.Ok($"{Update} -StopAfter {canary}");
        Assert.Equal([canary], ns.ReplacedPods(uids));

        // A server that is replaced now returns with the old template and configuration.
        string waiting = uids.Keys.First(server => server != canary);
        ns.Api.Delete("pods", waiting);
        Wait.Until(() => ns.ReplacedPods(uids).Contains(waiting), "the server does not stop");
        shell.WaitUntilStable();
        Assert.Equal("consul-server", ns.ConfigMapOf(waiting));
        Assert.NotEqual("consul-server", ns.ConfigMapOf(canary));

        shell.Ok(Update);
        string configuration = Assert.Single(ns.ConfigMaps(), static map => map != "consul-server");
        Assert.All(uids.Keys, server => Assert.Equal(configuration, ns.ConfigMapOf(server)));
        Assert.True(ns.Api.GetConsul("consul-0", "agent/self").At("DebugConfig.DisableUpdateCheck").GetBoolean());
        Assert.False(ns.HasOperation());
        Assert.Contains(ns.Api.List("events"), static item =>
            item.GetRawText()
                .Contains("Changes: setting disable_update_check, setting log_level", StringComparison.Ordinal)
        );

        shell.Ok("Get-ConsulRevision consul @kube | Where-Object Revision -eq 1 | Undo-ConsulPetSet");
        Assert.All(uids.Keys, server => Assert.Equal("consul-server", ns.ConfigMapOf(server)));
    }
}
