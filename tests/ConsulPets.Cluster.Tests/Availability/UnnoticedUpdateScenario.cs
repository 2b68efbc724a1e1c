using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// <see cref="LongestFirst"/> runs this scenario alone, because servers that lack processor time fail requests and lose
/// their locks.
/// </summary>
public sealed class UnnoticedUpdateScenario(ITestOutputHelper output)
{
    // Before Consul 1.15, each update ends with an election and a new Pod for the leader. So only its first server can
    // change unnoticed.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsVault = true)]
    public void Five_updates_fail_no_new_connection_and_no_DNS_query_and_Vault_stays_active(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unnoticed");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul");
        var data = new UserData(ns);
        using var vault = new Vault();
        vault.Start(
            $$"""storage "consul" { address = "{{ns.Api.Get("services", "consul-client").At("spec.clusterIP")}}:8500" }"""
        );
        using var client = new ClientWithoutRetries(ns);

        foreach (
            string image in (string[])(
                ns.Cluster.TransfersLeadership ? ["$other", "$image", "$other", "$image", "$other"] : ["$other -Canary"]
            )
        )
        {
            shell.Ok($"Update-ConsulPetSet consul @kube -Image {image}");
        }

        output.WriteLine($"{client.AssertNoneFailed()} requests");
        Assert.True(vault.StayedActive, vault.Log);
        data.AssertOnEveryServer();
    }
}
