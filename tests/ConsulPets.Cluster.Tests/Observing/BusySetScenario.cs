using System.Management.Automation;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Sets with much data, constant writes, and memory limits that the nodes enforce.</summary>
public sealed class BusySetScenario(ITestOutputHelper output)
{
    private const string DataCheck = "Test-ConsulPetSet consul @kube -Deep | Where-Object Name -eq Data";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public async Task Large_mesh_near_its_limit_survives_previews_and_checks_and_is_compared_with_the_suggested_limit(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "mesh");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{MemoryLimitParameter("560Mi")} {BrokenStartGuardParameter}");
        using ProductionData production = Production(ns);
        await production.AddMeshAsync(10_000);

        await WhileBusyAsync(production, 10_000, () =>
        {
            shell.Ok(
                "Restart-ConsulPetSet consul @kube -WhatIf; Update-ConsulPetSet consul @kube -Image $other -WhatIf"
            );
            PSObject check = shell.One(DataCheck);
            output.WriteLine(check.Text("Detail"));
            AssertNoRestart(ns);
            Assert.Equal("Unknown", check.Text("Result"));

            shell.Ok(
                "Update-ConsulPetSet consul @kube "
                    + $"{MemoryLimitParameter(Regex.Match(check.Text("Detail"), @"(?<=at least )\d+Mi").Value)}"
            );
            output.WriteLine(SameDataScenario.AssertSameData(shell));
        });

        AssertNoRestart(ns);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Large_keys_beside_a_lock_are_compared_within_the_limit(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "store");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{MemoryLimitParameter("512Mi")} {BrokenStartGuardParameter}");
        using ProductionData production = Production(ns);
        foreach (int key in Enumerable.Range(0, 1000))
        {
            await production.AddKeysAsync([$"app/{key:000}"], 80_000);
        }

        await production.AddKeysAsync(["app/.lock"], 1);

        output.WriteLine(SameDataScenario.AssertSameData(shell));
        AssertNoRestart(ns);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Each_key_and_each_instance_is_compared_once_whatever_its_name(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "names");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{MemoryLimitParameter("200Mi")} {ShortTimers}");
        using ProductionData production = Production(ns);
        string[] folders =
        [
            "app/.",
            "app/a b",
            "app/?#",
            "app/100%-",
            "app/%2F",
            "app/ü😀",
            "app/\\;+",
            "@",
            ".",
            "app//",
        ];
        await production.AddKeysAsync(
            from folder in folders
            from key in Enumerable.Range(0, 60)
            select $"{folder}{key}x",
            10
        );
        await Parallel.ForAsync(0, 200, async (pod, _) => await production.RegisterAsync(pod));
        ns.Api.PutConsul(
            "consul-0",
            "catalog/register",
            """{"Node":"odd `(.ü","Address":"127.0.0.1","Service":{"Service":"odd"}}"""
        );

        string detail = SameDataScenario.AssertSameData(shell);

        // 600 keys, 101 nodes, 401 instances, and 400 checks. The rest describes the servers and the mesh CA.
        output.WriteLine(detail);
        Assert.Matches(@"same 1,?51\d items\. For \d\d keys, only the name was compared", detail);
        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Memory").Text("Result")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public async Task Update_in_place_keeps_each_change_of_the_health_of_proxies(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "health");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{ShortTimersWithoutLeaving} {BrokenStartGuardParameter}");
        var data = new UserData(ns);
        using ProductionData production = Production(ns);
        await production.AddMeshAsync(1000);
        using var slow = new SlowStart(ns);

        await WhileBusyAsync(production, 1000, () =>
            shell.Ok($"Update-ConsulPetSet consul @kube -ServerConfig @{{ {SlowStart.Setting} }}")
        );

        IEnumerable<int> critical = UserData
            .CurrentServers(ns)
            .Select(server => ns.Api.GetConsul(server, "health/state/critical?stale").GetArrayLength());
        Assert.NotEqual(0, Assert.Single(critical.Distinct()));
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Largest_values_after_many_small_ones_kill_no_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "skewed");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"{MemoryLimitParameter("512Mi")} {BrokenStartGuardParameter}");
        using ProductionData production = Production(ns);
        await production.AddKeysAsync(Enumerable.Range(0, 5000).Select(static key => $"app/{key}"), 10);
        await production.AddKeysAsync(Enumerable.Range(0, 180).Select(static key => $"app/ü/.{key}"), 380_000);

        output.WriteLine(SameDataScenario.AssertSameData(shell));
        AssertNoRestart(ns);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public async Task Full_servers_that_do_not_leave_get_a_higher_limit_in_new_Pods_and_keep_their_data(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "full");
        using Shell shell = ns.Shell();
        shell.Bootstrap(
            "consul",
            $"{MemoryLimitParameter("256Mi")} {ShortTimersWithoutLeaving} {BrokenStartGuardParameter}"
        );
        using ProductionData production = Production(ns);
        await production.AddMeshAsync(4000);

        await WhileBusyAsync(production, 4000, () =>
        {
            ShellResult result = shell.Ok(
                $"Update-ConsulPetSet consul @kube {MemoryLimitParameter("1Gi")} -ReplacePods -Verbose"
            );
            Assert.Equal(3, result.CountWrites("Rejoin"));
        });

        output.WriteLine(SameDataScenario.AssertSameData(shell));
    }

    private static ProductionData Production(TestNamespace ns) =>
        new(ns.Api.Get("services", "consul-client").At("spec.clusterIP").GetString()!);

    private static void AssertNoRestart(TestNamespace ns) =>
        Assert.All(
            Enumerable
                .Range(0, 3)
                .Select(server => ns.Api.Get("pods", $"consul-{server}").At("status.containerStatuses").GetRawText()),
            static status => Assert.False(status.Contains("terminated", StringComparison.Ordinal), status)
        );

    private static async Task WhileBusyAsync(ProductionData production, int pods, Action act)
    {
        using var ending = new CancellationTokenSource();
        Task churn = Task.Run(() => production.ChurnAsync(pods, ending.Token));
        try
        {
            act();
        }
        finally
        {
            await ending.CancelAsync();
            await churn;
        }
    }
}
