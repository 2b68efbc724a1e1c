using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The way from a fresh installation to a passed <c>Assert-ConsulPetSet -Production</c>.</summary>
public sealed class ProductionScenario(ITestOutputHelper output)
{
    private const string Warnings = "Test-ConsulPetSet -Production | Where-Object Result -notin Passed, Skipped";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsS3 = true, NeedsConsul = "1.22")]
    public void Chart_passes_after_three_commands_that_replace_each_Pod_once(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "production");
        using var chart = new ChartMesh(ns, output);
        store.Start(ns);
        store.CreateSecret(ns, "backups");
        chart.InstallRelease(
            "--set=server.replicas=3,server.resources.limits.cpu=1,global.tls.enabled=true",
            "--set=global.acls.manageSystemACLs=true,global.gossipEncryption.autoGenerate=true"
        );
        Shell shell = chart.Shell;
        shell.Ok("Wait-ConsulPetSet consul-server -For Stable");
        shell.Ok("Assert-ConsulPetSet");
        Dictionary<string, PSObject> warnings = shell.Ok(Warnings).Output.ToDictionary(static row => row.Text("Name"));
        output.WriteLine(shell.Show(Warnings));
        Assert.Subset(warnings.Keys.ToHashSet(), new HashSet<string> { "Backups", "Budget", "Versions" });
        Assert.Contains("connectInject.replicas=2", warnings["Budget"].Text("Detail"), StringComparison.Ordinal);
        Assert.False((bool)shell.One("Test-ConsulPetSet -Production -Quiet").BaseObject);

        using (var pods = new PodWatch(ns, HelmRelease.Servers))
        {
            shell.Ok(warnings["Versions"].Text("Fix"));
            shell.Ok(
                "function Read-Host($prompt) { $prompt -like 'Secret*' ? 'backups' : 'safe:consul' }; "
                    + warnings["Backups"].Text("Fix")
            );
            shell.Ok(
                "Update-ConsulRelease -Chart $chart "
                    + "-Set @{ 'connectInject.replicas' = 2; 'connectInject.disruptionBudget.maxUnavailable' = 1 }"
            );
            pods.AssertReplaced(times: 1);
        }

        output.WriteLine(shell.Show(Warnings));
        shell.Ok("Assert-ConsulPetSet -Production");
    }
}
