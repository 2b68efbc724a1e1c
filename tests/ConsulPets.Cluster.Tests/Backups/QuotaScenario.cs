using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class QuotaScenario
{
    private const string Servers = $"-Replicas 1 {ShortTimers} {StrictNamespace.ServerResources}";
    private const string Run = "Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow -TimeoutSeconds 120";
    private const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Backups_use_what_the_quota_leaves_when_the_servers_get_more_memory(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "room");
        ns.SetQuota(pods: 2, cpu: "4", memory: "2Gi");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", Servers);
        shell.Ok(Run);

        Assert.Empty(shell.Ok(Update("1900Mi")).Warnings);
        Assert.Equal("148Mi", MemoryOfBackups(ns));
        Assert.Equal("Passed", shell.One(Check).Text("Result"));
        Assert.Equal("True", shell.One(Run).Text("IsTested"));
        Assert.Equal("True", shell.One("@(Get-ConsulBackup consul @kube)[0] | Test-ConsulSnapshot").Text("IsValid"));

        // The Pod of a backup fits as long as the server has not grown.
        Assert.Contains(
            "Scheduled backups cannot run",
            Assert.Single(shell.Ok(Update("1960Mi")).Warnings),
            StringComparison.Ordinal
        );
        PSObject check = shell.One(Check);
        Assert.Equal("Warning", check.Text("Result"));
        Assert.Contains("exceeded quota: strict", check.Text("Detail"), StringComparison.Ordinal);
        Assert.Equal(
            "True",
            shell.One($"@(Get-ConsulBackup consul @kube)[0] | Save-ConsulSnapshot -Path '{ns.Folder}'").Text("IsValid")
        );

        Assert.Empty(shell.Ok(Update("1970Mi")).Warnings);
        ShellResult run = shell.Run(Run.Replace("120", "15", StringComparison.Ordinal));
        Assert.Equal("WaitTimedOut", run.ErrorId);
        Assert.Contains(
            "rejects its Pod: exceeded quota: strict",
            run.Errors[0].Exception.Message,
            StringComparison.Ordinal
        );
        using Shell reader = ns.NewShell(ns.KubeConfigOf("watcher", ClusterRoleFile.Reader));
        Assert.Contains("exceeded quota: strict", reader.One(Check).Text("Detail"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Update_of_a_setting_takes_no_memory_from_the_backups_while_the_quota_is_short(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "short");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", Servers);
        shell.Ok("Enable-ConsulBackup consul @kube -StorageSize 1Gi");
        ns.SetQuota(pods: 2, cpu: "4", memory: "1500Mi");

        Assert.Empty(
            shell.Ok("Update-ConsulPetSet consul @kube -Force -ServerConfig @{ log_level = 'debug' }").Warnings
        );

        Assert.Equal("1Gi", MemoryOfBackups(ns));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Check_names_a_new_rule_that_stops_the_backups_and_its_fix_restores_them(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "range");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", Servers);
        shell.Ok(Run);

        ns.SetLimitRange("maxLimitRequestRatio: { cpu: '4', memory: '2' }");
        PSObject check = null!;
        Wait.Until(() => (check = shell.One(Check)).Text("Result") == "Warning", "the check passes");
        Assert.Contains("limit to request ratio", check.Text("Detail"), StringComparison.Ordinal);

        shell.Ok(check.Text("Fix"));
        Assert.Equal("Passed", shell.One(Check).Text("Result"));
        Assert.Equal("1Gi", MemoryOfBackups(ns));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Pods_of_the_cold_start_run_one_after_another_if_the_quota_has_room_for_one(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "turns");
        ns.SetQuotaWithOneSparePod(servers: 1, hasSidecars: false);
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", Servers);

        ShellResult result = shell.Ok(
            "Test-ConsulPetSet consul @kube -ColdStart -Verbose | Where-Object Name -eq ColdStart"
        );

        Assert.Equal("Passed", Assert.Single(result.Output).Text("Result"));
        Assert.DoesNotContain(result.Verbose, static line => line.Contains("exceeded quota", StringComparison.Ordinal));
    }

    private static string Update(string memory) =>
        "Update-ConsulPetSet consul @kube -Force -Resources @{ requests = @{ cpu = '200m'; "
        + $"memory = '512Mi' }}; limits = @{{ cpu = '800m'; memory = '{memory}' }} }}";

    private static string? MemoryOfBackups(TestNamespace ns) =>
        ns
            .Api.Get("cronjobs", "consul-backup")
            .At("spec.jobTemplate.spec.template.spec.containers")[0]
            .At("resources.limits.memory")
            .GetString();
}
