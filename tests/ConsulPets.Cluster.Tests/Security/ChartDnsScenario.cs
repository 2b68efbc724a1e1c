using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The steps that New-ConsulToken -For Dns names if another tool owns the settings of the servers.</summary>
public sealed class ChartDnsScenario
{
    private const string Command = "New-ConsulToken dns @kube -For Dns -Confirm:$false";

    private static string Chart => Environment.GetEnvironmentVariable("CONSULPETS_TEST_CHART")!;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.17")]
    public void Refusal_changes_nothing_and_each_of_its_cures_makes_DNS_answer(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "dnschart");
        using Shell shell = ns.OperatorShell();
        var helm = new Helm(ns, Helm.Programs[0]);
        string image = Environment.GetEnvironmentVariable("CONSULPETS_TEST_MESH_IMAGE")!;
        helm.Run(
            $"install dns {Chart} --wait --set=global.name=dns,connectInject.enabled=false,dns.enabled=false,"
                + $"global.image={ns.Cluster.ConsulImage},global.imageK8S={image},global.acls.manageSystemACLs=true"
        );
        try
        {
            AssertCures(ns, shell, helm);
        }
        finally
        {
            helm.Run("uninstall dns --no-hooks");
        }
    }

    private static void AssertCures(TestNamespace ns, Shell shell, Helm helm)
    {
        shell.Ok("Wait-ConsulPetSet dns-server @kube");

        ShellResult refusal = shell.Run(Command);

        Assert.Equal("ServerConfigNotManaged", refusal.ErrorId);
        Assert.Empty(shell.Ok("Get-ConsulToken @kube | Where-Object Name -eq dns").Output);
        string advice = refusal.Errors[0].ErrorDetails.RecommendedAction;
        Assert.Matches(@"(?s)dns\.enabled=true.*acl\.tokens\.dns", advice);

        shell.Ok(Regex.Match(advice, "New-ConsulToken .*").Value);
        string token = ns.Api.Secret("consul-dns", "CONSUL_HTTP_TOKEN");
        string settings = $$"""{ "acl": { "tokens": { "dns": "{{token}}" } } }""";
        new Kubectl(ns).Run(["create", "secret", "generic", "own", $"--from-literal=dns.json={settings}"]);
        Upgrade("""--set-json=server.extraVolumes=[{"type":"secret","name":"own","load":true}]""");
        Assert.Contains("already answer", shell.Show(Command), StringComparison.Ordinal);
        Assert.Equal(string.Empty, shell.One("Get-ConsulToken 'Anonymous Token' @kube").Text("Allows"));

        Upgrade("--set-json=server.extraVolumes=[] --set=dns.enabled=true");
        Assert.Contains("already answer", shell.Show(Command), StringComparison.Ordinal);
        Assert.NotEmpty(shell.One("Get-ConsulToken 'Anonymous Token' @kube").Text("Allows"));

        void Upgrade(string values)
        {
            helm.Run($"upgrade dns {Chart} --reuse-values --wait {values}");
            shell.Ok("Wait-ConsulPetSet dns-server @kube");
        }
    }
}
