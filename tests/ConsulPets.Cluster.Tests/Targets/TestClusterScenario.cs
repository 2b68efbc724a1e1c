namespace ConsulPets.Cluster.Tests;

/// <summary>The cluster of tests/cluster keeps its traffic on the machine.</summary>
public sealed class TestClusterScenario
{
    // A user can run only ten sandboxes at once.
    [SandboxFact]
    public void Sandbox_of_one_scenario_ends_with_its_last_namespace()
    {
        TestCluster cluster = TestCluster.NewSandbox();
        using (var first = new TestNamespace(cluster, "first"))
        {
            new TestNamespace(cluster, "second").Dispose();
            Assert.Empty(first.Api.Names("pods"));
        }

        Assert.Throws<HttpRequestException>(() => cluster.ApiFor("default").Names("pods"));
    }

    // Both programs only read the kernel's tables.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Address_of_a_deleted_Service_has_no_way_out(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "route");
        ns.Api.Create("apiVersion: v1\nkind: Service\nmetadata: { name: gone }\nspec: { ports: [{ port: 80 }] }");
        string address = $"{ns.Api.Get("services", "gone").At("spec.clusterIP")}";
        ns.Api.Delete("services", "gone");

        Assert.Matches($"^{address} dev cpets-nodes ", AdminProgram.Start("ip", ["route", "get", address]));
        Assert.Matches(@"-i \S+ -j REJECT[^\n]*$", AdminProgram.Start("iptables", ["-w", "-S", "CONSULPETS-FORWARD"]));
    }
}
