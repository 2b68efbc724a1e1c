using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>
/// All servers are healthy at the moment of the check. Only their metrics and their history show the trouble.
/// </summary>
public sealed class ActivityScenario(ITestOutputHelper output)
{
    // hashicorp/consul-k8s#1493, hashicorp/consul#16601
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Blocked_UDP_and_slow_disks_are_found(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "slow", parameters: string.Empty);
        set.Ns.RunIptables("consul-2", "-A INPUT -p udp --dport 8301 -j DROP");
        output.WriteLine(
            $"{set.WaitForFirstCheck("Members", "UDP is blocked between consul-2 and the other members")}"
        );
        set.Ns.RunIptables("consul-2", "-F INPUT");

        // Both programs end with the container at the latest.
        const string Delay =
            "timeout 400 strace -f -qq -o /dev/null -p $pid -e trace=fsync,fdatasync -e "
            + "inject=fsync,fdatasync:delay_enter=400000";
        Array.ForEach(set.Servers, server => set.Ns.RunOnNode(server, $"{Delay} > /dev/null 2>&1 &"));
        const string Write =
            "timeout 400 curl -s -Z --parallel-max 4 -X PUT 'http://127.0.0.1:8500/v1/kv/shop/counter?flags=[1-9999]'";
        set.Ns.Api.Run("consul-0", "sh", "-c", $"{Write} > /dev/null 2>&1 &");
        output.WriteLine($"{set.WaitForFirstCheck("Writes", "The disk of consul-0, consul-1, consul-2")}");
        Assert.Matches(
            "Most writes change keys, most recently 'shop/counter'.*-StorageClass",
            $"{set.Shell.One("Test-ConsulPetSet consul @kube -Deep | Where-Object Name -eq Writes")}"
        );
    }

    // hashicorp/consul-helm#477
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Lost_leaders_are_counted_but_not_transfers_and_restarts(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "flap", parameters: string.Empty);
        set.Shell.Ok("Restart-ConsulPetSet consul @kube -InPlace");
        set.Shell.Ok(
            "1..3 | ForEach-Object { Wait-ConsulPetSet consul @kube -For Stable; Move-ConsulLeader consul @kube }"
        );
        set.Shell.WaitUntilStable();
        set.Shell.None("Test-ConsulPetSet consul @kube | Where-Object Result -notin Passed, Skipped");

        ForceElections(set, 3);
        output.WriteLine($"{set.WaitForFirstCheck("Elections", "without a restart, because the leader lost contact")}");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Elections_that_the_log_level_hides_do_not_pass(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "quiet", "-ServerConfig @{ log_level = 'error' }");
        ForceElections(set, 4);
        Assert.Matches(
            "Skipped: .*log_level",
            $"{set.Shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Elections")}"
        );
    }

    private static void ForceElections(BrokenSet set, int count)
    {
        for (int election = 0; election < count; election++)
        {
            string leader = set.Shell.Leader();
            string other = set.Servers.First(server => server != leader);
            string? before = set.Ns.Api.Leader(other, Wait.Timeout);
            set.Ns.RunIptables(leader, "-I INPUT ! -i lo -p tcp -m multiport --ports 8300 -j DROP");
            set.Ns.RunIptables(leader, "-I OUTPUT ! -o lo -p tcp -m multiport --ports 8300 -j DROP");
            Wait.Until(
                () => set.Ns.Api.Leader(other, Wait.Timeout) is [_, ..] now && now != before,
                "the others elect no leader"
            );
            set.Ns.RunIptables(leader, "-F");
            set.Shell.WaitUntilStable();
        }
    }

    // hashicorp/consul-k8s#2509
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Failing_peering_is_named_with_its_reason(ClusterKind cluster)
    {
        using var east = new BrokenSet(TestCluster.Get(cluster), "peer-east", "-Replicas 1");
        using var west = new BrokenSet(TestCluster.Get(cluster), "peer-west", "-Replicas 1");
        JsonElement token = JsonSerializer.Deserialize<JsonElement>(
            east.Ns.Api.PostConsul("consul-0", "peering/token", """{"PeerName":"west"}""")
        );
        west.Ns.Api.PostConsul(
            "consul-0",
            "peering/establish",
            $$"""{"PeerName":"east","PeeringToken":"{{token.At("PeeringToken")}}"}"""
        );
        Assert.Equal("'east' is ACTIVE.", west.Shell.WaitForCheck("Peerings", "Passed").Text("Detail"));

        east.Ns.RunIptables("consul-0", "-A INPUT -p tcp --dport 8503 -j REJECT --reject-with tcp-reset");
        output.WriteLine($"{west.WaitForFirstCheck("Peerings", "connection refused")}");
        output.WriteLine($"{east.WaitForFirstCheck("Peerings", "The peer opens the connection")}");

        const string Gateway = """
            { "Node": "n", "Address": "127.0.0.1", "Service": { "Kind": "mesh-gateway", "Service": "edge", "Port": 8443 },
              "Check": { "Name": "ready", "ServiceID": "edge", "Status": "critical" } }
            """;
        west.Ns.Api.PutConsul("consul-0", "catalog/register", Gateway);
        west.Ns.Api.PutConsul("consul-0", "config", """{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");
        output.WriteLine($"{west.WaitForFirstCheck("Peerings", "no instance of 'edge' is healthy")}");
    }
}
