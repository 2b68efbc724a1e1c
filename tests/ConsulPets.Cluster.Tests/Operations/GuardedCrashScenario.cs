using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>Each start is slow, and a client writes intentions all the time.</summary>
public sealed class GuardedCrashScenario
{
    internal const string Slow = $"-ServerConfig @{{ {SlowStart.Setting} }}";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Secured_servers_keep_all_data_through_an_update_crashes_a_resume_and_a_repair(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "crash");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {Slow}");
        using var slow = new SlowStart(ns);
        using (SteadyWriter writer = SteadyWriter.WithIntentions(ns, UserData.CurrentServers(ns)))
        {
            ShellResult update = shell.Ok("Update-ConsulPetSet consul @kube -Image $other -Verbose");
            Assert.Equal((3, 0), (update.CountWrites("RestartInPlace"), update.CountWrites("Rejoin")));
            Assert.Equal(
                "0",
                ns.Api.GetConsul("consul-0", "agent/self").At("Stats.raft.last_snapshot_index").GetString()
            );
            writer.AssertNothingLost();
        }

        SurviveEachStart(ns, shell, "consul");
    }

    internal static void SurviveEachStart(TestNamespace ns, Shell shell, string set)
    {
        string[] servers = UserData.CurrentServers(ns, set);
        var first = new UserData(ns, set);
        WhileWriting(() => ns.Crash(servers[^1]));
        WhileWriting(() => ns.Crash(servers));
        WhileWriting(() => shell.Ok($"Suspend-ConsulPetSet {set} @kube; Resume-ConsulPetSet {set} @kube"));
        if (servers.Length > 1)
        {
            // Only the leader is sure to have each acknowledged write.
            string leader = shell.One($"Get-ConsulPetSet {set} @kube").Text("Leader");
            WhileWriting(() => Repair([.. servers.Except([leader])]));
        }

        first.AssertOnEveryServer(set);
        SameDataScenario.AssertSameData(shell, set);

        void WhileWriting(Action start)
        {
            using SteadyWriter writer = SteadyWriter.WithIntentions(ns, servers);
            start();
            shell.Ok($"Wait-ConsulPetSet {set} @kube -For Stable");
            writer.AssertNothingLost();
        }

        // A frozen server cannot leave when its Pod ends.
        void Repair(string[] lost)
        {
            Array.ForEach(lost, server => ns.Api.Run(server, "sh", "-c", "kill -STOP $(pidof consul)"));
            ns.LoseVolumes(lost);
            shell.WaitUntilRepairIsSuggested(set);
            using var folder = new SavedData();
            shell.Ok($"Repair-ConsulQuorum {set} @kube -Path '{folder.Path}'");
            Assert.DoesNotContain(ns.Api.List("events"), static clusterEvent =>
                clusterEvent.GetRawText().Contains("log-replay", StringComparison.Ordinal)
            );
        }
    }
}

public sealed class SingleCrashScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Only_server_keeps_all_data_through_crashes_and_a_resume(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "crashone");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {GuardedCrashScenario.Slow}");
        using var slow = new SlowStart(ns);
        GuardedCrashScenario.SurviveEachStart(ns, shell, "consul");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Without_the_guard_crashes_lose_data_and_the_plain_checks_find_that(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noguard");
        using Shell shell = ns.Shell();
        ns.BootstrapWithoutGuard(shell, GuardedCrashScenario.Slow);
        using var slow = new SlowStart(ns);
        var data = new UserData(ns);
        string follower = shell.LastFollower();

        ns.Crash(follower);
        Assert.Equal([follower], data.FindMissingItems(ns).Select(static item => item.Server).Distinct());
        Wait.Until(() => Data().Text("Result") == "Failed", () => $"{Data()}");
        Assert.Contains(follower, Data().Text("Detail"), StringComparison.Ordinal);

        ns.Crash(UserData.CurrentServers(ns));
        Assert.Contains(data.FindMissingItems(ns), item => item.Server != follower);

        PSObject Data() => shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Data");
    }
}
