namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A survivor that has restarted without a leader has its newest data only in its Raft log. From 1.22 on, Consul's own
/// recovery drops the intentions and proxies in that log.
/// </summary>
public sealed class RestartedSurvivorScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Repair_of_a_secured_set_keeps_every_kind_of_data(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "survivor");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimersWithoutLeaving} {BrokenStartGuardParameter}");
        LoseMajorityAndRepair(ns, shell, "consul");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Repair_of_a_secured_Helm_release_keeps_every_kind_of_data(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helmsurvivor");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);

        // The chart's servers have no recovery token. Without a leader, they accept only the tokens in their newest
        // snapshot.
        ns.Consul(HelmRelease.Servers[0], "snapshot", "save", "-stale", "/tmp/tokens.snap");
        LoseMajorityAndRepair(ns, shell, HelmRelease.Set);
    }

    private static void LoseMajorityAndRepair(TestNamespace ns, Shell shell, string set)
    {
        var data = new UserData(ns, set);
        string[] servers = UserData.CurrentServers(ns, set);
        Dictionary<string, string> before = ns.Api.PodUids();
        ns.LoseVolumes(servers[1..]);
        ns.Api.KillPods(servers[0]);
        Wait.Until(
            () => ns.Api.PodUids().GetValueOrDefault(servers[0], before[servers[0]]) != before[servers[0]],
            "the survivor does not restart"
        );
        shell.WaitUntilRepairIsSuggested(set);

        string folder = Directory.CreateTempSubdirectory("consulpets-").FullName;
        try
        {
            shell.Ok($"Repair-ConsulQuorum {set} @kube -Path '{folder}'");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        data.AssertOnEveryServer(set);
        Assert.Equal(string.Empty, ns.Api.Run(servers[0], "sh", "-c", "ls /consul/data | grep consulpets || true"));
    }
}
