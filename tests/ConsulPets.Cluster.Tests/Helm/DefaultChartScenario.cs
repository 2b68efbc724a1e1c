using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// HashiCorp's own chart with three servers and otherwise default values. The scenario runs alone, because servers that
/// lack processor time fail queries.
/// </summary>
public sealed class DefaultChartScenario(ITestOutputHelper output)
{
    [Scenario(
        ClusterKind.Real,
        NeedsRealCluster = true,
        NeedsChart = true,
        NeedsConsulCommand = true,
        NeedsConsul = "1.22"
    )]
    public void Update_fails_no_query_and_no_rescue_needs_the_injector(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "default");
        using var chart = new ChartMesh(ns, output);
        using Shell shell = ns.OperatorShell();
        var kubectl = new Kubectl(ns);
        chart.InstallRelease("--set=server.replicas=3");
        shell.Ok("Wait-ConsulPetSet consul-server @kube -For Stable");
        var data = new UserData(ns, HelmRelease.Set);
        kubectl.Run("scale deployment consul-connect-injector --replicas=0");
        kubectl.Run("delete pod -l component=connect-injector");

        StoppedInjectorScenario.SaveAndTestBackup(ns, shell);
        using (var client = new ClientWithoutRetries(ns, isOfChart: true))
        {
            string warning = Assert.Single(shell.Ok("Update-ConsulPetSet consul-server @kube -Image $other").Warnings);
            client.AssertNoneFailed();
            Assert.Matches(
                @"Update-ConsulRelease consul -Chart hashicorp/consul -Version '?\d.*'global.image' = ",
                warning
            );
        }

        ns.LoseVolumes(HelmRelease.Servers[1..]);
        shell.WaitUntilRepairIsSuggested(HelmRelease.Set);
        kubectl.Run("scale deployment consul-connect-injector --replicas=1");
        StoppedInjectorScenario.AssertBackupIsReadable(shell);
        shell.Ok($"Repair-ConsulQuorum consul-server @kube -Path '{ns.Folder}'");

        data.AssertOnEveryServer(HelmRelease.Set);
        kubectl.Run("rollout status deployment consul-connect-injector");
        OrdinaryDayScenario.AssertCommandsWork(ns, HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Benchmark_of_the_chart_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchchart");
        using var chart = new ChartMesh(ns, output);
        chart.InstallRelease("--set=server.replicas=3");
        string images = $"{ns.Cluster.ConsulImage}, {ns.Cluster.OtherConsulImage}";

        string upgrade = BenchmarkScenario.Run(
            ns,
            $"release.ps1 -Namespace {ns.Name} -Chart {ChartMesh.Chart} -Way Release"
        );
        string result = BenchmarkScenario.Run(ns, $"chart.ps1 -Namespace {ns.Name} -Image {images} -Way Image");

        Assert.Matches("Release +[0-9]", upgrade);
        Assert.Matches(@"Queries +: [1-9]", result);
    }
}
