using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Under a DaemonSet, a lost Pod returns with another name, and leaves a stale member and a stale Raft peer behind.
/// </summary>
public sealed class DaemonSetScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Lost_servers_of_a_DaemonSet_are_found_and_removed_and_no_others(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "cattle");
        using Shell shell = ns.Shell();
        Assert.Equal("DaemonSet", shell.Bootstrap("cattle", $"-Kind DaemonSet {ShortTimersWithWan}").Text("Kind"));
        RemoveMember(ns, shell);

        // Autopilot would remove dead peers itself.
        shell.Ok("Set-ConsulAutopilot cattle @kube -CleanupDeadServers:$false");
        RemoveByCheck(ns, shell);
        RemovePeer(ns, shell);
        RestartAll(ns, shell);
    }

    private static void RemoveMember(TestNamespace ns, Shell shell)
    {
        PSObject lost = Follower(shell);
        ns.Api.Delete("pods", lost.Text("Name"));
        shell.Ok("Wait-ConsulPetSet cattle @kube -For Stable -TimeoutSeconds 300");
        PSObject stale = shell.One("Find-StalePet cattle @kube -IntervalSeconds 2");
        Assert.Equal(
            (lost.Text("Name"), lost.Text("NodeId"), "Member"),
            (stale.Text("Name"), stale.Text("NodeId"), stale.Text("Kind"))
        );
        Assert.Equal("1", shell.One("Get-ConsulPetSet cattle @kube").Text("Stale"));

        string[] alive = Members(shell, "-Status Alive");
        shell.Ok("Remove-StalePet cattle @kube -IntervalSeconds 2 -WhatIf");
        ShellResult living = shell.Run(
            "Get-ConsulMember cattle @kube -Status Alive | Remove-StalePet -IntervalSeconds 2"
        );
        Assert.Equal(("MemberNotStale", 3), (living.ErrorId, living.Errors.Count));
        Assert.Equal(4, Members(shell).Length);
        shell.Ok("Get-ConsulMember @kube -Status Failed, Left | Remove-StalePet -IntervalSeconds 2");
        Assert.Equal(alive, Members(shell));
        Assert.Equal(alive, Members(shell, "-Status Alive"));
        Assert.Equal(
            alive,
            shell.Ok("Get-ConsulRaftPeer @kube -PetSet cattle").Output.Select(static peer => peer.Text("Name"))
        );
        foreach (string server in alive)
        {
            Assert.DoesNotContain(lost.Text("Name"), ns.Consul(server, "members"), StringComparison.Ordinal);
            Assert.DoesNotContain(lost.Text("Name"), ns.Consul(server, "members", "-wan"), StringComparison.Ordinal);
        }

        shell.None("Find-StalePet cattle @kube -IntervalSeconds 2");

        // To remove a member that is gone already is not an error.
        shell.Ok("$stale | Remove-StalePet", ("stale", stale));
    }

    private static void RemoveByCheck(TestNamespace ns, Shell shell)
    {
        string lost = Follower(shell).Text("Name");
        ns.Api.KillPods(lost);
        WaitForReplacement(shell, voters: 4);
        PSObject member = shell.WaitForCheck("Members", "Failed", "cattle", targets: [lost]);
        shell.WaitForCheck("RaftPeers", "Failed", "cattle", targets: [lost]);
        shell.Fix(member);
        shell.WaitForCheck("RaftPeers", "Passed", "cattle");
        WaitForReplacement(shell, voters: 3);
    }

    private static void RemovePeer(TestNamespace ns, Shell shell)
    {
        PSObject lost = Follower(shell);
        string id = lost.Text("NodeId");
        ns.Api.KillPods(lost.Text("Name"));
        WaitForReplacement(shell, voters: 4);
        ShellResult living = shell.Run(
            "Get-ConsulRaftPeer @kube -PetSet cattle | Where-Object NodeId -ne $id | Remove-ConsulRaftPeer",
            ("id", id)
        );
        Assert.Equal(3, living.Errors.Count);
        Assert.All(living.Errors, static error =>
            Assert.StartsWith("RaftPeerIsAlive,", error.FullyQualifiedErrorId, StringComparison.Ordinal)
        );
        shell.Ok($"Remove-ConsulRaftPeer {id} @kube -WhatIf");
        Assert.Equal(4, shell.Ok("Get-ConsulRaftPeer @kube").Output.Count);

        Assert.Equal(
            id,
            shell
                .One($"Get-ConsulRaftPeer @kube | Where-Object NodeId -eq {id} | Remove-ConsulRaftPeer -PassThru")
                .Text("NodeId")
        );
        Assert.DoesNotContain(
            id,
            ns.Consul(Members(shell, "-Status Alive")[0], "operator", "raft", "list-peers"),
            StringComparison.Ordinal
        );
        Assert.Equal("RaftPeerNotFound", shell.Run($"Remove-ConsulRaftPeer {id} @kube").ErrorId);
        WaitForReplacement(shell, voters: 3);
        Assert.Equal(
            lost.Text("Name"),
            shell.One("Find-StalePet cattle @kube -IntervalSeconds 2 | Remove-StalePet -PassThru").Text("Name")
        );
    }

    private static void RestartAll(TestNamespace ns, Shell shell)
    {
        Dictionary<string, string> uids = ns.Api.PodUids();
        var data = new UserData(ns, "cattle");
        shell.Ok("Restart-ConsulPetSet cattle @kube");
        data.AssertOnEveryServer("cattle");
        Assert.Empty(uids.Keys.Intersect(ns.Api.PodUids().Keys));
        Assert.Equal(3, Members(shell).Length);
        Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer @kube -PetSet cattle").Output.Count);
    }

    private static PSObject Follower(Shell shell) =>
        shell.Servers("cattle").Values.First(static server => server.Text("RaftRole") == "Voter");

    private static string[] Members(Shell shell, string parameters = "") =>
        [
            .. shell
                .Ok($"Get-ConsulMember @kube -PetSet cattle {parameters}")
                .Output.Select(static member => member.Text("Name")),
        ];

    private static void WaitForReplacement(Shell shell, int voters) =>
        Wait.Until(
            () =>
                shell.Run("Get-ConsulAutopilot cattle @kube").Output is [PSObject autopilot]
                && (autopilot.Text("Voters"), autopilot.Text("HealthyVoters")) == ($"{voters}", "3"),
            () => shell.Show("(Get-ConsulAutopilot cattle @kube).Servers")
        );
}
