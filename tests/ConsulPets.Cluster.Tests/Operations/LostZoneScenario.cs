using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests.Operations;

/// <summary>What the real scheduler does with a new Pod after one of three zones has disappeared.</summary>
public sealed class LostZoneScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void One_of_three_servers_returns(ClusterKind cluster) => AssertServerReturns(cluster, 3, 3);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void One_of_five_servers_returns(ClusterKind cluster) => AssertServerReturns(cluster, 5, 5);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void One_of_seven_servers_returns(ClusterKind cluster) => AssertServerReturns(cluster, 7, 7);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Server_returns_after_five_have_grown_to_seven(ClusterKind cluster) =>
        AssertServerReturns(cluster, 5, 7);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Pod_that_the_spread_would_keep_out_is_not_deleted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "kept-out");
        using var zones = new Zones(ns);
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        using Shell shellWithoutNodes = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 5 {Spread(zones, "minDomains = 3")} {ShortTimers}");
        zones.PinVolumes();
        IGrouping<string, string>[] servers = zones.GetServers();
        string server = servers[^1].First();
        string restart = $"Restart-ConsulPet {server} @kube -TimeoutSeconds 60";
        shell.Ok($"{restart} -WhatIf");
        Dictionary<string, string> uids = ns.Api.PodUids();

        zones.Remove(servers[0].Key);

        Assert.Equal("PodRejected", shell.Run(restart).ErrorId);
        Assert.Equal("PodRejected", shell.Run($"Reset-ConsulPet {server} @kube").ErrorId);
        Assert.Equal("PodRejected", shell.Run("Restart-ConsulPetSet consul @kube").ErrorId);
        Assert.Equal("PodRejected", shell.Run("Update-ConsulPetSet consul @kube -Label @{ a = 'b' }").ErrorId);
        Stop(ns, shell, [.. servers[0]], remainingServers: 4);
        Assert.Equal("PodRejected", shell.Run($"{restart} -Force").ErrorId);
        Assert.Equal("PodRejected", shellWithoutNodes.Run(restart).ErrorId);
        Assert.Equal(servers[0], ns.ReplacedPods(uids));
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_that_outgrows_its_spread_is_told_and_the_advice_helps(ClusterKind cluster)
    {
        const string Resize = "Resize-ConsulPetSet consul @kube -Replicas 5";
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Spread";
        using var ns = new TestNamespace(cluster, "outgrown");
        using var zones = new Zones(ns);
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        shell.Bootstrap("consul", $"{Spread(zones)} {ShortTimers}");

        Assert.Contains("-TopologySpread", shell.Show($"{Resize} -WhatIf"), StringComparison.Ordinal);
        shell.Ok(Resize);
        zones.PinVolumes();
        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Bootstrap("consul", $"-Replicas 5 {Spread(zones)}");
        Assert.Empty(ns.ReplacedPods(uids));
        string detail = shell.One(Check).Text("Detail");

        shell.Ok(detail[detail.IndexOf("Update-ConsulPetSet", StringComparison.Ordinal)..]);

        Assert.DoesNotContain("-TopologySpread", shell.One(Check).Text("Detail"), StringComparison.Ordinal);
        shell.None("Compare-ConsulPetSet consul @kube");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void New_spread_is_refused_if_the_volumes_cannot_follow(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pinned");
        using var zones = new Zones(ns);
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        shell.Bootstrap("consul", $"-NodeSelector @{{ '{zones.Key}' = '{ns.Api.Names("nodes")[0]}' }} {ShortTimers}");
        string update = $"Update-ConsulPetSet consul @kube {Spread(zones)} -NodeSelector @{{}} -WhatIf";
        shell.Ok(update);

        zones.PinVolumes();

        Assert.Equal("PodRejected", shell.Run(update).ErrorId);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Five_servers_grow_to_nine_with_the_advice_of_the_plan(ClusterKind cluster)
    {
        const string Resize = "Resize-ConsulPetSet consul @kube -Replicas 9";
        using var ns = new TestNamespace(cluster, "nine");
        using var zones = new Zones(ns);
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        shell.Bootstrap("consul", $"-Replicas 5 {Spread(zones)} {ShortTimers}");
        zones.PinVolumes();

        Match advice = Regex.Match(shell.Show($"{Resize} -WhatIf"), "Update-ConsulPetSet.*");
        Assert.True(advice.Success);
        shell.Ok(advice.Value);
        shell.Ok(Resize);

        Assert.Equal([3, 3, 3], zones.GetServers().Select(static zone => zone.Count()));
    }

    private static void AssertServerReturns(ClusterKind cluster, int initialSize, int size)
    {
        using var ns = new TestNamespace(cluster, "zones");
        using var zones = new Zones(ns);
        using var roles = new AppliedRoles(ns);
        using Shell shell = roles.Shell("operator");
        shell.Bootstrap("consul", $"-Replicas {initialSize} {Spread(zones)} {ShortTimers}");
        shell.Ok($"Resize-ConsulPetSet consul @kube -Replicas {size}");
        zones.PinVolumes();
        IGrouping<string, string>[] servers = zones.GetServers();
        Assert.Equal(size / 2, servers[^1].Count());
        zones.Remove(servers[0].Key);

        // Two of three servers could not spare another one.
        if (size > 3)
        {
            Stop(ns, shell, [.. servers[0]], size - servers[0].Count());
        }

        string server = servers[^1].First();
        Dictionary<string, string> uids = ns.Api.PodUids();

        // The lost zone has used up the disruption budget.
        shell.Ok($"Restart-ConsulPet {server} @kube -Force -Wait -TimeoutSeconds 180");

        Assert.Equal([server], ns.ReplacedPods(uids));
        Assert.True(ns.Api.IsVoter(server, TimeSpan.FromSeconds(30)));
    }

    private static string Spread(Zones zones, string fields = "") =>
        $"-TopologySpread @{{ topologyKey = '{zones.Key}'; {fields} }}";

    private static void Stop(TestNamespace ns, Shell shell, string[] servers, int remainingServers)
    {
        foreach (string server in servers)
        {
            ns.Api.Delete("pods", server);
            Wait.Until(
                () =>
                    ns
                        .Api.List("pods")
                        .Any(pod => ClusterApi.NameOf(pod) == server && $"{pod.At("status.phase")}" == "Pending"),
                $"{server} does not stop"
            );
        }

        const string HealthyServers = "(Get-ConsulAutopilot consul @kube).Servers | Where-Object Healthy";
        Wait.Until(() => shell.Run(HealthyServers).Output.Count == remainingServers, "the others do not recover");
    }
}
