using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Repairs servers that have the memory limit of HashiCorp's chart, in a namespace with the Pod Security Standard
/// "restricted".
/// </summary>
public sealed class TightSurvivorScenario(ITestOutputHelper output)
{
    private const string Survivor = "consul-0";
    private const string Servers =
        $"{ShortTimersWithoutLeaving} -Resources @{{ requests = @{{ cpu = '50m'; memory = '200Mi' }}; "
        + "limits = @{ cpu = '2'; memory = '200Mi' } }";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public async Task Survivor_with_a_large_mesh_is_not_killed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "tight");
        await RepairAsync(ns, Servers, 2400, () => ns.LoseVolumes("consul-1", "consul-2"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public async Task Servers_without_volumes_are_repaired_under_a_full_quota(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "fullquota");
        ns.SetQuota(pods: 3, cpu: "6", memory: "600Mi");
        await RepairAsync(ns, $"{Servers} -Ephemeral", 500, () => ns.Api.KillPods("consul-1", "consul-2"));
    }

    private async Task RepairAsync(TestNamespace ns, string parameters, int pods, Action loseMajority)
    {
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        ns.EnforceRestricted();
        shell.Ok(
            "New-ConsulPetSet consul @kube -Image $image -Wait -TimeoutSeconds 300 "
                + $"{BrokenStartGuardParameter} {parameters}"
        );
        using var mesh = new ProductionData(ns.Api.Get("pods", Survivor).At("status.podIP").GetString()!);
        await mesh.AddMeshAsync(pods);
        var data = new UserData(ns);
        string[] servers = UserData.CurrentServers(ns);
        loseMajority();
        shell.WaitUntilRepairIsSuggested();
        output.WriteLine(
            ns.Api.Run(
                Survivor,
                "sh",
                "-c",
                "grep -shE '^(anon|rss) ' /sys/fs/cgroup/memory.stat /sys/fs/cgroup/memory/memory.stat; true"
            )
        );

        ShellResult result = shell.Ok($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'");

        output.WriteLine(string.Join(", ", folder.Files.Select(Path.GetFileName)));
        Assert.Empty(result.Warnings);
        Assert.Equal([1, 0, 0], servers.Select(server => Container(server).At("restartCount").GetInt32()));
        Assert.Equal("Completed", Container(Survivor).At("lastState.terminated.reason").GetString());
        Assert.Single(folder.Files, static file => file.EndsWith(".raft.tar.gz", StringComparison.Ordinal));
        Assert.Equal(servers, ns.Api.Names("pods"));
        data.AssertOnEveryServer();
        foreach (string server in servers)
        {
            Assert.Equal((pods / 10) + 1, ns.Api.GetConsul(server, "config/service-intentions?stale").GetArrayLength());
            Assert.Equal(
                10,
                ns.Api.GetConsul(server, $"catalog/connect/shop-service-{(pods / 10) - 1}?stale").GetArrayLength()
            );
            Assert.DoesNotContain("consulpets", ns.Api.Run(server, "ls", "/consul/data"), StringComparison.Ordinal);
        }

        JsonElement Container(string server) => ns.Api.Get("pods", server).At("status.containerStatuses")[0];
    }
}
