using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Operations;

/// <summary>A node selector stands for a cluster with one node, and its removal for an autoscaler.</summary>
public sealed class TopologySpreadScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube";
    private const string SpreadCheck = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Spread";
    private const string Field = "topologySpreadConstraints";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Servers_on_one_node_ask_for_more_nodes_and_move_to_them(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "spread");
        using var folder = new SavedData();
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        shell.Set("export", Path.Combine(folder.Path, "consul.yaml"));
        shell.Set("node", ClusterApi.NameOf(ns.Api.Get("/api/v1/nodes").At("items")[0]));
        shell.Bootstrap("consul", $"-NodeSelector @{{ 'kubernetes.io/hostname' = $node }} {ShortTimers}");
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();

        string fix = shell.One(SpreadCheck).Text("Fix");
        string plan = shell.Show(fix);
        Assert.Contains("topology spread is added", plan, StringComparison.Ordinal);
        Assert.Contains("autoscaler", plan, StringComparison.Ordinal);
        Assert.Equal("PodRejected", shell.Run($"{Update} -TopologySpread Node").ErrorId);
        Assert.Empty(ns.ReplacedPods(uids));

        // An autoscaler acts only on a Pod that the scheduler rejects.
        Assert.Equal("WaitTimedOut", shell.Run($"{Update} -TopologySpread Node -Force -TimeoutSeconds 30").ErrorId);
        Wait.Until(
            () =>
                ns
                    .Api.List("pods")
                    .Any(static pod => $"{pod.At("status")}".Contains("topology spread", StringComparison.Ordinal)),
            "the scheduler rejects no Pod"
        );
        Assert.Single(ns.ReplacedPods(uids));
        shell.Ok("Undo-ConsulPetSet consul @kube");

        shell.Ok($"{Update} -TopologySpread Node -NodeSelector @{{}}");
        Assert.Equal("Passed", shell.One(SpreadCheck).Text("Result"));

        uids = ns.Api.PodUids();
        shell.Ok($"{Update} -TopologySpread Node");
        shell.Bootstrap("consul", "-TopologySpread Node");
        Assert.Equal("PetSetExists", shell.Run("New-ConsulPetSet consul @kube -TopologySpread Zone").ErrorId);
        shell.Ok("Export-ConsulPetSet consul @kube -Path $export");
        shell.None("Compare-ConsulPetSet consul @kube");
        shell.None("Compare-ConsulPetSet consul @kube -Manifest $export");
        Assert.Empty(ns.ReplacedPods(uids));

        shell.Ok("Enable-ConsulBackup consul @kube -StorageSize 1Gi");
        Assert.False(
            ns.Api.List("cronjobs").Single().At("spec.jobTemplate.spec.template.spec").TryGetProperty(Field, out _)
        );

        shell.Ok($"{Update} -TopologySpread @() -Canary");
        Assert.False(ns.Api.Get("statefulsets", "consul").At("spec.template.spec").TryGetProperty(Field, out _));
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Field_names_are_stored_in_the_spelling_of_Kubernetes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "spelling");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        string screen = shell.Show(
            $"{Update} -TopologySpread @{{ topologyKey = 'Node'; WhenUnsatisfiable = 'ScheduleAnyway' }} "
                + "-Toleration @{ key = 'a'; Operator = 'Exists'; comment = 'b' } "
                + "-Resources @{ Limits = @{ Memory = '1Gi' } }"
        );

        JsonElement spec = ns.Api.Get("statefulsets", "consul").At("spec.template.spec");
        Assert.Equal("ScheduleAnyway", spec.At(Field)[0].At("whenUnsatisfiable").GetString());
        Assert.Equal("Exists", spec.At("tolerations")[0].At("operator").GetString());
        Assert.Equal("1Gi", spec.At("containers")[0].At("resources.limits.memory").GetString());
        Assert.Contains("'comment'", screen, StringComparison.Ordinal);
    }
}
