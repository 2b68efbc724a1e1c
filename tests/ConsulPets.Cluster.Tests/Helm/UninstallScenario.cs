using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the blocks of docs/runbooks/uninstall.md for HashiCorp's own chart, and installs it again.</summary>
public sealed class UninstallScenario(ITestOutputHelper output)
{
    private const string Resource = """
        { "apiVersion": "consul.hashicorp.com/v1alpha1", "kind": "ServiceDefaults",
          "metadata": { "name": "db" }, "spec": { "protocol": "http" } }
        """;

    private static readonly Dictionary<string, string> Blocks = RunbookScenario.NamedBlocks("uninstall.md");

    private static string DeleteResources => Blocks["resources"];

    private static string Uninstall => Blocks["uninstall"];

    private static string DeleteData => Blocks["data"];

    private static string RemoveFinalizers => Blocks["finalizers"];

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Next_installation_is_empty_after_all_steps(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "uninstall");
        using var chart = new ChartMesh(ns, output);
        Install(ns, chart);

        Run(ns, DeleteResources, Uninstall, DeleteData);

        string leftovers = new Kubectl(ns).Run("get secrets,persistentvolumeclaims,roles -o name");
        Assert.DoesNotMatch("(?m)/(data-|consul-)", leftovers);
        Assert.Empty(Install(ns, chart));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Next_installation_has_the_data_if_volumes_and_Secrets_stay(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "uninstall");
        using var chart = new ChartMesh(ns, output);
        Install(ns, chart);

        Run(ns, DeleteResources, Uninstall);

        Assert.Equal(["story"], Install(ns, chart));
        var kubectl = new Kubectl(ns);
        kubectl.Run("delete servicedefaults db");
        kubectl.Run($"apply -f {ns.Folder}/consul-resources.yaml");
        kubectl.Run("wait servicedefaults db --for=condition=Synced --timeout=90s");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Next_installation_works_although_the_servers_were_removed_first(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "uninstall");
        using var chart = new ChartMesh(ns, output);
        Install(ns, chart);

        string information = string.Join(
            ' ',
            chart.Run("Remove-ConsulPetSet consul-server -PurgeVolumes -Confirm:$false")
        );
        Assert.Matches("uninstall.md.*ServiceDefaults.*consul-bootstrap-acl-token", information);
        Run(ns, Uninstall);
        using Shell shell = ns.OperatorShell();
        string error = $"{shell.Run("Find-StalePet consul-server @kube -Kind All").Errors.Single()}";
        Assert.Contains("consul-bootstrap-acl-token", error, StringComparison.Ordinal);
        Run(ns, DeleteData, RemoveFinalizers);

        Assert.Empty(Install(ns, chart));
    }

    // Returns the keys that the servers had at their start, and leaves a key and a synced custom resource.
    private static string[] Install(TestNamespace ns, ChartMesh chart)
    {
        chart.InstallRelease(
            "--set=global.tls.enabled=true,global.acls.manageSystemACLs=true",
            "--set=global.gossipEncryption.autoGenerate=true"
        );
        var kubectl = new Kubectl(ns);
        kubectl.Run("apply -f -", Resource);
        kubectl.Run("wait servicedefaults db --for=condition=Synced --timeout=90s");
        ShellResult keys = chart.Shell.Ok("Get-ConsulKey * -PetSet consul-server");
        chart.Shell.Ok("Invoke-ConsulApi kv/story consul-server -Method Put -Body saved -Confirm:$false");
        return [.. keys.Output.Select(static key => key.Text("Key"))];
    }

    private void Run(TestNamespace ns, params string[] blocks)
    {
        string prologue =
            $"$env:KUBECONFIG = '{ns.Cluster.AdminKubeConfig}'; "
            + $"Set-Alias helm (Get-Command '{Helm.Programs[0]}').Source";
        string script = string.Join('\n', blocks)
            .Replace("--namespace consul", $"--namespace {ns.Name}", StringComparison.Ordinal);
        output.WriteLine(UserScript.Run(ns, $"{prologue}\nSet-Location '{ns.Folder}'\n{script}"));
    }
}
