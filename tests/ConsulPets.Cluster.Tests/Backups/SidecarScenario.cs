using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class SidecarScenario
{
    private const string Run = "Enable-ConsulBackup consul @kube -RunNow -TimeoutSeconds 120";
    private const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Job_of_a_backup_completes_in_a_mesh_with_classic_sidecars(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "mesh");
        using var sidecars = new SidecarInjector(ns, honorsAnnotations: true);
        using Shell shell = DestinationScenario.Start(ns, store);

        shell.Ok($"{Run} -StorageSize 1Gi -Destination safe:consul -DestinationSecret backups");

        Assert.Equal(1, Assert.Single(ns.Api.List("jobs")).At("status.succeeded").GetInt32());
        Assert.Single(shell.Ok("Get-ConsulBackup @kube -Destination safe:consul").Output);

        // Another tool changes the set.
        Assert.DoesNotContain("outdated", shell.One(Check).Text("Detail"), StringComparison.Ordinal);
        ns.Api.Patch("statefulsets", "consul", """{ "spec": { "minReadySeconds": 20 } }""");
        Assert.Contains(
            "The manifest beside the uploads is outdated",
            shell.One(Check).Text("Detail"),
            StringComparison.Ordinal
        );
        shell.Ok("Enable-ConsulBackup consul @kube");
        Assert.DoesNotContain("outdated", shell.One(Check).Text("Detail"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Backup_keeps_its_result_if_an_unknown_webhook_adds_a_sidecar(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "sidecar");
        using var sidecars = new SidecarInjector(ns, honorsAnnotations: false);
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        Assert.Equal("True", shell.One($"{Run} -StorageSize 1Gi").Text("IsTested"));

        Wait.Until(
            () => ns.Api.List("jobs").Single().At("status").TryGetProperty("conditions", out JsonElement _),
            "the Job does not end"
        );
        Assert.Equal("Passed", shell.One(Check).Text("Result"));
        Assert.Single(shell.Ok("Get-ConsulBackup consul @kube -FromVolume").Output);
    }
}
