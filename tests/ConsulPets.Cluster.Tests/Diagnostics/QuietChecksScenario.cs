namespace ConsulPets.Cluster.Tests;

public sealed class QuietChecksScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Checks_of_servers_without_ACLs_log_no_error_about_a_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "quiet");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{ShortTimers} -Insecure");

        string result = $"{shell.One("Test-ConsulPetSet consul @kube -Deep | Where-Object Name -eq Data")}";

        Assert.StartsWith("Data: Passed", result, StringComparison.Ordinal);
        shell.None("Get-ConsulPetLog consul @kube -Level Error | Where-Object Message -like '*acl/token/self*'");
    }
}
