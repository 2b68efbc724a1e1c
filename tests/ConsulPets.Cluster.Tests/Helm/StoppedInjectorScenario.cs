using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>While the chart's injector is down, its webhook rejects each new Pod that it does not exempt.</summary>
public sealed class StoppedInjectorScenario
{
    private const string EnableBackups = "Enable-ConsulBackup consul-server @kube -StorageSize 1Gi";
    private const string TestUpgrade = "Test-ConsulUpgrade consul-server @kube -Image $other";
    private const string Check = "Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Backups";
    private const string LabelsPath = "spec.jobTemplate.spec.template.metadata.labels";

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Backup_is_saved_tested_and_read_without_a_majority(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "injector");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);

        SaveAndTestBackup(ns, shell);
        ns.LoseVolumes(HelmRelease.Servers[1..]);

        AssertBackupIsReadable(shell);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Earlier_schedule_is_reported_and_gets_the_label_only_from_its_own_command(ClusterKind cluster)
    {
        const string Patch = """{"spec":{"jobTemplate":{"spec":{"template":{"metadata":{"labels":{"app":null}}}}}}}""";
        using var ns = new TestNamespace(cluster, "schedule");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.Ok($"{EnableBackups} -RunNow");
        ns.Api.Patch("cronjobs", "consul-server-backup", Patch);

        PSObject check = shell.One(Check);
        Assert.Equal("Passed", check.Text("Result"));
        Assert.Matches("injector is down.*Enable-ConsulBackup", check.Text("Detail"));

        string update = shell.Show("Update-ConsulPetSet consul-server @kube -Image $other -WhatIf");
        Assert.Contains("consul-server-backup", update, StringComparison.Ordinal);
        Assert.DoesNotMatch("get the label", update);

        Assert.Matches("get the label app=consul", shell.Show($"{EnableBackups} -WhatIf"));
        shell.Ok(EnableBackups);
        Assert.DoesNotMatch("injector", shell.One(Check).Text("Detail"));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Check_names_the_permission_that_the_label_needs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "oldrole");
        using Shell shell = ns.OperatorShell();
        string rules = $"{ns.Api.Get("roles", TestNamespace.Account).At("rules")}";
        rules = rules.Replace("networkpolicies", "none", StringComparison.Ordinal);
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{ "rules": {{rules}} }""");
        new HelmRelease(ns, isSecured: false).Install(shell);
        new Kubectl(ns).Run($"delete mutatingwebhookconfiguration {ns.Name}-consul");
        shell.Ok($"{EnableBackups} -RunNow");

        Assert.Matches("injector is down.*networkpolicies", shell.One(Check).Text("Detail"));

        rules = rules.Replace("\"services\"", "\"none\"", StringComparison.Ordinal);
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{ "rules": {{rules}} }""");
        string ReadDetail() => shell.One(Check).Text("Detail");
        Wait.Until(() => !ReadDetail().Contains("networkpolicies", StringComparison.Ordinal), ReadDetail);
        Assert.Matches("Not checked: .*injector", ReadDetail());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Backups_get_the_label_if_the_injector_of_another_namespace_rejects_them(ClusterKind cluster)
    {
        const string Spread =
            "@{ topologyKey = 'Node'; whenUnsatisfiable = 'ScheduleAnyway'; "
            + "labelSelector = @{ matchLabels = @{ app = 'consul' } } }";
        using var ns = new TestNamespace(cluster, "elsewhere");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap(HelmRelease.Set, $"-Replicas 1 -TopologySpread {Spread}");
        new HelmRelease(ns, isSecured: false).AddFailingWebhook("connect-injector.consul.hashicorp.com", "consul");

        Assert.Equal("True", shell.One($"{EnableBackups} -RunNow").Text("IsTested"));

        new Kubectl(ns).Run($"delete mutatingwebhookconfiguration {ns.Name}-consul");
        shell.Ok($"{EnableBackups} -Keep 2");
        Assert.Equal("consul", $"{ns.Api.Get("cronjobs", "consul-server-backup").At($"{LabelsPath}.app")}");
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Error_names_what_keeps_a_Pod_out(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "keptout");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: false);
        release.Install(shell);
        var kubectl = new Kubectl(ns);
        kubectl.Run("create poddisruptionbudget wide --selector=app=consul --max-unavailable=1");

        shell.Ok(EnableBackups);
        Assert.False(ns.Api.Get("cronjobs", "consul-server-backup").At(LabelsPath).TryGetProperty("app", out _));
        Assert.Matches("consul-connect-injector.*PodDisruptionBudget 'wide'", $"{shell.Run(TestUpgrade).Errors[0]}");

        kubectl.Run("delete poddisruptionbudget wide");
        release.AddFailingWebhook("policy.example.com", exemptApp: "policy");
        ShellResult result = shell.Run(TestUpgrade);
        Assert.Equal("KubernetesRequestFailed", result.ErrorId);
        Assert.Matches("^The admission webhook 'policy.example.com'", $"{result.Errors[0]}");
        Assert.DoesNotMatch("API server", result.Errors[0].ErrorDetails.RecommendedAction);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void New_set_starts_with_the_suggested_label(ClusterKind cluster)
    {
        const string Create = "New-ConsulPetSet copy @kube -Image $image -Replicas 1";
        const string Label = "-Label @{ app = 'consul' }";
        using var ns = new TestNamespace(cluster, "beside");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.Ok(Create);
        string ReadDetail() => shell.One("Test-ConsulPetSet copy @kube | Where-Object Name -eq Pods").Text("Detail");
        Wait.Until(() => ReadDetail().Contains("rejects the Pod", StringComparison.Ordinal), ReadDetail);

        Assert.Contains(Label, ReadDetail(), StringComparison.Ordinal);
        shell.Ok($"{Create} {Label} -Wait");
    }

    internal static void SaveAndTestBackup(TestNamespace ns, Shell shell)
    {
        ns.Api.PutKey(HelmRelease.Servers[0], "app/kept");
        Assert.Equal("True", $"{shell.One($"{TestUpgrade} -Quiet")}");
        Assert.Equal("True", shell.One($"{EnableBackups} -RunNow").Text("IsTested"));
        string file = shell.One($"Save-ConsulSnapshot consul-server '{ns.Folder}' @kube").Text("Path");
        Assert.Equal("True", $"{shell.One($"Test-ConsulSnapshot '{file}' -PetSet consul-server @kube -Quiet")}");
    }

    internal static void AssertBackupIsReadable(Shell shell)
    {
        PSObject key = shell.One("@(Get-ConsulBackup consul-server @kube)[0] | Get-ConsulSnapshotKey -Key app/*");
        Assert.Equal("app/kept", key.Text("Key"));
    }
}
