namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class EntryPointScenario
{
    // hashicorp/consul#4172
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Entry_point_that_needs_root_is_named_and_the_variable_cures_it(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "non-root", parameters: null);
        set.Apply(new() { Container = "securityContext: { runAsUser: 100, runAsGroup: 1000 }" });

        Assert.Matches(
            "not root.*Operation not permitted.*CONSUL_DISABLE_PERM_MGMT",
            set.WaitForCause("EntryPointNeedsRoot", "entry-point-needs-root").Text("Detail")
        );

        new Kubectl(set.Ns).Run("set env statefulset/consul CONSUL_DISABLE_PERM_MGMT=true");
        set.Ns.Api.KillPods(set.Servers);
        set.WaitAndWriteKey();
        set.AssertHealthy();
    }
}
