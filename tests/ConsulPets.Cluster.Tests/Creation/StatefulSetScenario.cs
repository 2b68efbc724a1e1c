using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class StatefulSetScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Servers_keep_their_identity_and_data_when_they_are_lost_or_restarted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pets");
        using Shell shell = ns.Shell();
        PSObject set = shell.Bootstrap("consul", ShortTimers);
        Assert.Equal(
            ("Healthy", "3", "3", "1", ns.Cluster.ConsulVersion),
            (
                set.Text("Status"),
                set.Text("Voters"),
                set.Text("HealthyVoters"),
                set.Text("FailureTolerance"),
                set.Text("Version")
            )
        );
        AssertMembers(shell);
        AssertServers(shell, ns);

        ns.Consul("consul-0", "kv", "put", "story", "before");
        string lost = LoseServer(shell, ns);
        Assert.Equal("before", ns.Consul(lost, "kv", "get", "story"));

        // The same command again changes nothing.
        Dictionary<string, string> uids = ns.Api.PodUids();
        string generation = Generation(ns);
        shell.Bootstrap("consul", ShortTimers);
        Assert.Equal(
            "PetSetExists",
            shell.Run($"New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Replicas 5 {ShortTimers}").ErrorId
        );
        Assert.Equal(generation, Generation(ns));
        Assert.Equal(uids, ns.Api.PodUids());
        RestartServers(shell, ns);
    }

    private static void AssertMembers(Shell shell)
    {
        IReadOnlyList<PSObject> members = shell.Ok("Get-ConsulMember @kube -PetSet consul").Output;
        Assert.Equal(["consul-0", "consul-1", "consul-2"], members.Select(static member => member.Text("Name")));
        Assert.All(members, static member =>
            Assert.Equal(
                ("Alive", "Server", "True", member.Text("Name")),
                (member.Text("Status"), member.Text("Type"), member.Text("IsVoter"), member.Text("Pod"))
            )
        );
        Assert.Single(members, static member => member.Text("IsLeader") == "True");
    }

    private static void AssertServers(Shell shell, TestNamespace ns)
    {
        Dictionary<string, PSObject> servers = shell.Servers();
        Assert.Equal(ns.Api.PodUids().Keys.Order(), servers.Keys.Order());
        Assert.Single(servers.Values, static server => server.Text("RaftRole") == "Leader");
        foreach ((string name, PSObject server) in servers)
        {
            Assert.Equal($"data-{name}", server.Text("Volume"));
            Assert.Equal(name[^1..], server.Text("Ordinal"));
            Assert.Equal(ns.Api.Get("pods", name).At("status.podIP").GetString(), server.Text("PodIP"));
            Assert.Equal(ns.Api.Run(name, "cat", "/consul/data/node-id"), server.Text("NodeId"));
        }
    }

    private static string LoseServer(Shell shell, TestNamespace ns)
    {
        string lost = shell.LastFollower();
        PSObject before = shell.Servers()[lost];
        ns.Api.KillPods(lost);
        shell.None("Find-StalePet consul @kube -IntervalSeconds 2");
        shell.WaitUntilStable();
        PSObject after = shell.Servers()[lost];
        Assert.Equal((before.Text("NodeId"), before.Text("Volume")), (after.Text("NodeId"), after.Text("Volume")));
        Assert.NotEqual(before.Text("PodIP"), after.Text("PodIP"));
        Assert.Equal(3, shell.Ok("Get-ConsulMember @kube -PetSet consul").Output.Count);
        shell.None("Find-StalePet consul @kube -IntervalSeconds 2");
        return lost;
    }

    private static void RestartServers(Shell shell, TestNamespace ns)
    {
        string leader = shell.Leader();
        PSObject before = shell.Servers()[leader];
        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Ok($"Restart-ConsulPet {leader} @kube -WhatIf");
        Assert.Empty(ns.ReplacedPods(uids));

        PSObject after = shell.One($"Get-ConsulPet {leader} @kube | Restart-ConsulPet -Wait -PassThru");
        Assert.Equal(before.Text("NodeId"), after.Text("NodeId"));
        Assert.NotEqual(before.Text("PodIP"), after.Text("PodIP"));
        Assert.Contains(after.Text("RaftRole"), new[] { "Voter", "Leader" });
        Assert.Equal([leader], ns.ReplacedPods(uids));

        // Two servers are restarted one after the other. Then the set is free for another operation.
        string[] others = [.. uids.Keys.Where(server => server != leader)];
        uids = ns.Api.PodUids();
        using var pods = new PodWatch(ns, 3);
        shell.Ok($"Restart-ConsulPet {string.Join(",", others)} @kube -PetSet consul -Wait");
        pods.AssertNeverTwoDown();
        Assert.Equal(others.Order(), ns.ReplacedPods(uids).Order());
        Assert.False(ns.HasOperation());
    }

    private static string Generation(TestNamespace ns) =>
        ns.Api.Get("statefulsets", "consul").At("metadata.generation").GetRawText();
}
