using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The runbook for node upgrades.</summary>
public sealed class NodeUpgradeScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Runbook_moves_servers_with_and_without_their_volumes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pool");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap(
            "consul",
            "-ServerConfig @{ ports = @{ serf_wan = -1 }; autopilot = @{ server_stabilization_time = '1s' } }"
        );
        ns.Api.PutKey("consul-0", "app/kept");
        var data = new UserData(ns);
        string node = NodeOf("consul-0");
        Dictionary<string, string> blocks = Open(ns, shell)
            .ToDictionary(
                static block => block.Key,
                block =>
                    block
                        .Value.Replace("worker-1", node)
                        .Replace("pool = 'consul'", $"'kubernetes.io/hostname' = '{node}'")
            );
        Assert.Contains(
            "A drain is safe",
            shell
                .Ok(blocks["before"])
                .Output.Single(static check => check.Properties["Name"]?.Value is "Budget")
                .Text("Detail")
        );
        Array.ForEach([blocks["probe"], blocks["during"], blocks["after"]], block => shell.Ok(block));

        // The pool is one node, and the volume of the first server to move is in another zone.
        string pinned = shell.LastFollower();
        ns.Api.Patch(
            "persistentvolumes",
            ns.Api.Get("persistentvolumeclaims", $"data-{pinned}").At("spec.volumeName").GetString()!,
            """
            {"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[
              {"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"NotIn","values":["NODE"]}]}]}}}}
            """.Replace("NODE", node, StringComparison.Ordinal)
        );
        using var pods = new PodWatch(ns, 3);
        ErrorRecord error = Assert.Single(shell.Run($"{blocks["new pool"].TrimEnd()} -TimeoutSeconds 40").Errors);
        output.WriteLine($"{error.FullyQualifiedErrorId}: {error} {error.ErrorDetails?.RecommendedAction}");
        Assert.Matches($"{pinned}.*node affinity", $"{error}");
        shell.Ok(blocks["reset"].Replace("consul-2", pinned, StringComparison.Ordinal));

        pods.AssertNeverTwoDown();
        Assert.All(ns.Api.Names("pods"), server => Assert.Equal(node, NodeOf(server)));
        Assert.Equal(["app/kept"], ns.Api.Keys(pinned, "app/"));
        Assert.False(ns.HasOperation());
        data.AssertOnEveryServer();

        string NodeOf(string pod) => ns.Api.Get("pods", pod).At("spec.nodeName").GetString()!;
    }

    /// <summary>Prepares a session for the examples of the runbook, and returns them.</summary>
    internal static Dictionary<string, string> Open(TestNamespace ns, Shell shell)
    {
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Ok($"$null = $ExecutionContext.SessionState.Path.SetLocation('{ns.Folder}')");
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("node-upgrade.md");
        Assert.Equal(7, blocks.Count);
        return blocks;
    }
}
