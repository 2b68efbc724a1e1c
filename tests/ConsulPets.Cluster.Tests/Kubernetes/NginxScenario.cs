using System.Security.Cryptography;

namespace ConsulPets.Cluster.Tests;

/// <summary>Requests to Consul that exceed the default limits of an nginx in front of the API server.</summary>
public sealed class NginxScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsNginx = true)]
    public void Snapshot_of_more_than_1_MB_is_restored(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "nginx");
        using var nginx = new Nginx(ns.Cluster);
        using Shell shell = nginx.OperatorShell(ns);
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        shell.Set("value", RandomNumberGenerator.GetBytes(500_000));
        shell.Ok("1..5 | ForEach-Object { Invoke-ConsulApi kv/large/$_ consul @kube -Method Put -Body $value }");
        string file = Path.Combine(ns.Folder, "large.snap");
        shell.Ok($"Save-ConsulSnapshot consul '{file}' @kube");
        Assert.InRange(new FileInfo(file).Length, 2_000_000, long.MaxValue);
        shell.Ok("Invoke-ConsulApi kv/large?recurse consul @kube -Method Delete");
        shell.Ok(
            $"Get-ConsulSnapshot '{file}' | Restore-ConsulSnapshot -PetSet consul @kube -PreviousPath '{ns.Folder}'"
        );
        Assert.Equal(5, shell.Ok("Invoke-ConsulApi kv/large?keys consul @kube").Output.Count);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsNginx = true)]
    public void Consul_can_take_more_than_60_seconds_to_respond(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "nginx");
        using var nginx = new Nginx(ns.Cluster);
        using Shell shell = nginx.OperatorShell(ns);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        ns.Api.PutKey("consul-0", "still");
        shell.One("Invoke-ConsulApi 'kv/still?index=1000000&wait=62s' consul @kube -TimeoutSeconds 200");
    }
}
