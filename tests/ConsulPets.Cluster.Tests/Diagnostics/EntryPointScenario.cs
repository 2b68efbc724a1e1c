using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class EntryPointScenario(ITestOutputHelper output)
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

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Read_only_mount_that_stops_the_entry_point_is_named_and_the_variable_cures_it(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "read-only", parameters: null);
        new Kubectl(set.Ns).Run("create configmap settings");
        set.Apply(
            new()
            {
                DataMount = "/consul/data }, { name: settings, mountPath: /consul/config",
                Pod = "volumes: [{ name: settings, configMap: { name: settings } }]",
            }
        );

        string detail = new FindingSteps(set.Ns, set.Shell, output)
            .WaitForFirst("Test-ConsulPetSet consul", "read-only mount")
            .Text("Detail");

        Assert.Matches("/consul/config: Read-only.*CONSUL_DISABLE_PERM_MGMT", detail);
        string page = $"{set.Shell.One("Get-ConsulDiagnostic consul @kube")}";
        Assert.Contains("/consul/config=settings(configMap,read-only)", page, StringComparison.Ordinal);
        new Kubectl(set.Ns).Run("set env statefulset/consul CONSUL_DISABLE_PERM_MGMT=true");
        set.Ns.Api.KillPods(set.Servers);
        set.WaitAndWriteKey();
    }
}
