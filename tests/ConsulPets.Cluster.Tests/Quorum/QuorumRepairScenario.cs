using System.Management.Automation;
using ConsulPets.Quorum;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class QuorumRepairScenario(ITestOutputHelper output)
{
    /// <summary>The process is killed after each kind of write, and the same command continues.</summary>
    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Set_that_lost_two_of_three_volumes_returns_with_every_acknowledged_write(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "repair");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        string survivor = shell.Bootstrap("consul", $"-Secure {ShortTimersWithoutLeaving}").Text("Leader");
        string[] lost = [.. shell.Servers().Keys.Where(name => name != survivor)];
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");
        ns.LoseVolumes(lost);
        PSObject? check = null;
        Wait.Until(
            () =>
            {
                check = shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Leader").Output.Single();
                return check.Text("Fix").StartsWith("Repair-ConsulQuorum consul", StringComparison.Ordinal)
                    && check
                        .Text("Detail")
                        .Contains(
                            $"These servers have lost their data: {lost[0]}, {lost[1]}.",
                            StringComparison.Ordinal
                        );
            },
            () => $"the lost majority is not found: {check}"
        );
        output.WriteLine(check!.ToString());

        // An empty server can be stopped in the middle of another step, which then would have no kill of its own.
        List<string> writes = KilledProcess.RunToEnd(
            ns,
            $"Repair-ConsulQuorum consul -Path '{folder.Path}'",
            nameof(QuorumRepairStep.EndRepair),
            nameof(QuorumRepairStep.StopEmptyServer)
        );
        output.WriteLine($"killed after {string.Join(", ", writes)}");
        Assert.Equal(
            [
                nameof(QuorumRepairStep.StartRepair),
                nameof(QuorumRepairStep.WritePeersFile),
                nameof(QuorumRepairStep.RestartServer),
                nameof(QuorumRepairStep.EndRepair),
            ],
            writes.Except([nameof(QuorumRepairStep.JoinServers), nameof(QuorumRepairStep.DeregisterNode)]).Distinct()
        );
        Assert.NotEmpty(folder.Files);
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        output.WriteLine($"{writer.AssertNothingLost()} acknowledged writes are there");
        AssertCatalogIsRight(ns, shell);
    }

    [SandboxFact]
    public void Servers_that_were_cut_off_are_joined_and_lose_nothing()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "cut");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.DisconnectPods("consul-1", "consul-2");
        Wait.Until(
            () => uids.Keys.All(server => ns.Api.Leader(server, TimeSpan.FromSeconds(2)) is null),
            "a server still reports a leader"
        );
        Assert.Equal(nameof(ErrorId.ServersNotConnected), shell.Run("Repair-ConsulQuorum consul @kube").ErrorId);

        // Full volumes can be the reason for a missing leader.
        shell.Ok("Update-ConsulPetSet consul @kube -StorageSize 2Gi");
        Assert.All(ns.Api.List("persistentvolumeclaims"), static claim =>
            Assert.Equal("2Gi", claim.At("spec.resources.requests.storage").GetString())
        );
        ns.Api.ConnectPods("consul-1", "consul-2");
        Repair(shell);
        Assert.Equal(uids, ns.Api.PodUids());
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.Equal(0, pod.At("status.containerStatuses")[0].GetProperty("restartCount").GetInt32())
        );
        data.AssertOnEveryServer();
    }

    /// <summary>This is what the runbook "No leader" suggests.</summary>
    [SandboxFact]
    public void Right_data_of_two_clusters_remains_if_all_wrong_servers_are_replaced_together()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "two");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        shell.Bootstrap("consul", $"-Replicas 5 {ShortTimersWithoutLeaving}");
        Assert.True(ns.Api.TryPutKey("consul-0", "right"));
        Wait.Until(() => KeysOf("consul-0") == "right", "the key does not arrive");

        // Three empty servers start a cluster if they cannot connect to the others.
        SetBootstrapExpect(from: 5, to: 3);
        ns.Api.DisconnectPods("consul-0", "consul-1");
        ns.LoseVolumes("consul-2", "consul-3", "consul-4");
        Wait.Until(() => ns.Api.TryPutKey("consul-2", "wrong"), "there is no second cluster");
        Assert.Equal(nameof(ErrorId.TwoClusters), shell.Run("Repair-ConsulQuorum consul @kube").ErrorId);

        SetBootstrapExpect(from: 3, to: 5);
        ns.LoseVolumes("consul-2", "consul-3", "consul-4");
        ns.Api.ConnectPods("consul-0", "consul-1");
        shell.WaitUntilRepairIsSuggested();
        Repair(shell, $"-Path '{folder.Path}'");
        Assert.All(shell.Servers().Keys, server => Assert.Equal("right", KeysOf(server)));

        string KeysOf(string server) => ns.Consul(server, "kv", "get", "-keys", "-separator=", "-stale").Trim();

        void SetBootstrapExpect(int from, int to)
        {
            string map = ns.ConfigMapOf("consul-0");
            string data = ns.Api.Get("configmaps", map).GetProperty("data").GetRawText();
            ns.Api.Patch(
                "configmaps",
                map,
                $$"""{"data":{{data.Replace($"bootstrap_expect\\\": {from}", $"bootstrap_expect\\\": {to}", StringComparison.Ordinal)}}}"""
            );
        }
    }

    /// <summary>
    /// With Consul's default timing, the repaired server needs seconds to elect itself. The other survivor must wait.
    /// </summary>
    [Scenario(ClusterKind.Sandbox)]
    public void Set_that_lost_three_of_five_volumes_returns_with_every_acknowledged_write(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "five");
        using Shell shell = ns.Shell();
        using var folder = new SavedData();
        string leader = shell
            .Bootstrap("consul", "-Replicas 5 -ServerConfig @{ leave_on_terminate = $false }")
            .Text("Leader");
        string[] lost = [.. shell.Servers().Keys.Where(name => name != leader).Take(3)];
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2", "consul-3", "consul-4");
        ns.LoseVolumes(lost);
        shell.WaitUntilRepairIsSuggested();
        Repair(shell, $"-Path '{folder.Path}'");
        Assert.Equal([".gz", ".gz", ".snap", ".snap"], folder.Files.Select(Path.GetExtension).Order());
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        output.WriteLine($"{writer.AssertNothingLost()} acknowledged writes are there");
        AssertCatalogIsRight(ns, shell);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Servers_that_crash_on_a_damaged_peers_file_start_again(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "crash");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimersWithoutLeaving);
        string[] servers = [.. shell.Servers().Keys];
        using var writer = new SteadyWriter(ns, servers);
        Array.ForEach(servers, server => ns.Api.Run(server, "sh", "-c", "echo '{' > /consul/data/raft/peers.json"));
        ns.Api.KillPods(servers);
        Wait.Until(
            () =>
                ns.Api.List("pods")
                    .Count(static pod =>
                        pod.GetProperty("status").GetRawText().Contains("CrashLoopBackOff", StringComparison.Ordinal)
                    ) == 3,
            "the servers do not crash"
        );
        Repair(shell);
        shell.WaitUntilStable();
        output.WriteLine($"{writer.AssertNothingLost()} acknowledged writes are there");
        Assert.Equal(servers, ns.Api.Names("pods"));
    }

    private static void Repair(Shell shell, string parameters = "") =>
        Assert.Equal("Healthy", shell.One($"Repair-ConsulQuorum consul @kube -PassThru {parameters}").Text("Status"));

    private static void AssertCatalogIsRight(TestNamespace ns, Shell shell) =>
        Assert.Equal(
            shell.Servers().ToDictionary(static server => server.Key, static server => server.Value.Text("NodeId")),
            ns.Api.GetConsul("consul-0", "catalog/nodes")
                .EnumerateArray()
                .Where(static node => node.GetProperty("Node").GetString() != UserData.Node)
                .ToDictionary(
                    static node => node.GetProperty("Node").GetString()!,
                    static node => node.GetProperty("ID").GetString()!
                )
        );
}
