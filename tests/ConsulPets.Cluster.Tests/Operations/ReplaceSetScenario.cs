using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The runbook that moves the servers of a Consul cluster from one set to another.</summary>
public sealed class ReplaceSetScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Secured_servers_move_without_losing_a_write(ClusterKind cluster) => Move(cluster, isSecured: true);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Open_servers_move_without_losing_a_write(ClusterKind cluster) => Move(cluster, isSecured: false);

    private static void Move(ClusterKind cluster, bool isSecured)
    {
        using var ns = new TestNamespace(cluster, "replace");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Bootstrap("blue", isSecured ? "-Secure" : "-Insecure");
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("replace-set.md");
        Assert.Equal(14, blocks.Count);
        using var writer = new SteadyWriter(ns, "green-0", "green-1", "green-2", "blue-0", "blue-1", "blue-2");

        shell.Ok(blocks[isSecured ? "add secured" : "add open"]);
        Assert.Contains(
            "'green' join only through 'blue'",
            shell.Show("Remove-ConsulPetSet blue -WhatIf"),
            StringComparison.Ordinal
        );
        if (isSecured)
        {
            Assert.Equal("CAIsShared", shell.Run("Update-ConsulCA blue").ErrorId);
            string key = ns.GossipKey("blue");
            shell.Ok("Update-ConsulGossipKey blue");
            Assert.NotEqual(key, ns.GossipKey("blue"));
            Assert.Equal(ns.GossipKey("blue"), ns.GossipKey("green"));
        }

        Array.ForEach(["join", "stop blue", "delete blue"], name => shell.Ok(blocks[name]));
        Assert.DoesNotContain(
            ns.Api.Names("statefulsets", "services", "secrets", "persistentvolumeclaims"),
            static name => name.Contains("blue", StringComparison.Ordinal)
        );

        // Kubernetes restarts a server without the module's help.
        Dictionary<string, string> before = ns.Api.PodUids();
        ns.Api.Delete("pods", "green-2");
        Wait.Until(() => ns.ReplacedPods(before).Any(), "the server does not stop");
        Assert.Equal("3", shell.One("Wait-ConsulPetSet green -For Stable").Text("Voters"));
        writer.AssertNothingLost();
    }
}
