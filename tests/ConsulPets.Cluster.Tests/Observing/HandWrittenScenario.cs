using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>Sets that the module did not create.</summary>
public sealed class HandWrittenScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Set_from_a_manifest_is_found_restarted_and_removed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "article");
        using Shell shell = ns.Shell();
        ns.Api.Create(ns.Fixture("article-statefulset.yaml"));
        PSObject set = shell.One("Wait-ConsulPetSet consul @kube -TimeoutSeconds 300");
        Assert.Equal(("Healthy", "3"), (set.Text("Status"), set.Text("HealthyVoters")));
        Assert.Equal("consul", shell.One("Get-ConsulPetSet @kube").Text("Name"));
        Dictionary<string, PSObject> servers = shell.Servers();
        Assert.Equal(["consul-0", "consul-1", "consul-2"], servers.Keys.Order());
        Assert.All(servers.Values, static server => Assert.Empty(server.Text("Volume")));
        Assert.Equal(3, shell.Ok("Get-ConsulMember @kube -Status Alive").Output.Count);
        Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer @kube").Output.Count);
        Assert.Equal(
            servers.Values.Select(static server => server.Text("PodIP")).Order(),
            shell.Ok("Get-ConsulPetEndpoint @kube").Output.Select(static endpoint => endpoint.Text("IP")).Order()
        );

        // Its data is in the Pod, so the server returns with its old name and a new node ID. It is not stale.
        PSObject restarted = shell.One("Restart-ConsulPet consul-2 @kube -Wait -PassThru");
        Assert.NotEqual(servers["consul-2"].Text("NodeId"), restarted.Text("NodeId"));
        Assert.Equal("Alive", restarted.Text("MemberStatus"));
        Assert.DoesNotContain(shell.Ok("Find-StalePet consul @kube -IntervalSeconds 2").Output, static stale =>
            stale.Text("Kind") == "Member"
        );

        // The module did not create the Service, and leaves it.
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        Assert.Empty(ns.Api.PodUids());
        Assert.Equal(["consul"], ns.Api.Names("services"));
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Members_are_matched_with_Pods_if_they_advertise_other_addresses(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "behind");
        using Shell shell = ns.Shell();
        string[] pods = ["behind-0", "behind-1", "behind-2"];
        Array.ForEach(pods, pod => ns.Api.Create(ns.Fixture("one-pet-service.yaml", ("POD_NAME", pod))));
        string[] addresses = [.. pods.Select(pod => ns.Api.Get("services", pod).At("spec.clusterIP").GetString()!)];
        ns.Api.Create(
            ns.Fixture(
                "advertised-address.yaml",
                ("ADDRESS_0", addresses[0]),
                ("ADDRESS_1", addresses[1]),
                ("ADDRESS_2", addresses[2])
            )
        );
        shell.Ok("Wait-ConsulPetSet behind @kube -TimeoutSeconds 300");

        Dictionary<string, PSObject> servers = shell.Servers("behind");
        for (int ordinal = 0; ordinal < pods.Length; ordinal++)
        {
            PSObject server = servers[pods[ordinal]];
            Assert.NotEqual(addresses[ordinal], server.Text("PodIP"));
            Assert.Equal(ns.Api.Run(pods[ordinal], "cat", "/consul/data/node-id"), server.Text("NodeId"));
            Assert.Contains(server.Text("RaftRole"), new[] { "Leader", "Voter" });
            PSObject member = shell.One($"Get-ConsulMember server-{ordinal}-of-east @kube");
            Assert.Equal(
                (addresses[ordinal], pods[ordinal], server.Text("NodeId")),
                (member.Text("Address"), member.Text("Pod"), member.Text("NodeId"))
            );
        }

        Assert.Single(servers.Values, static server => server.Text("RaftRole") == "Leader");
        Assert.Equal(pods, shell.Ok("Get-ConsulRaftPeer @kube").Output.Select(static peer => peer.Text("Pod")).Order());
        shell.None("Find-StalePet behind @kube -IntervalSeconds 2");
    }
}
