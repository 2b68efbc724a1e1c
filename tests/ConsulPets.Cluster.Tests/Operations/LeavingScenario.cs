using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class LeavingScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Running_server_that_the_leader_reports_as_leaving_rejoins_during_an_operation(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "leaving");
        using Shell shell = ns.Shell();
        SetMode.Apply(shell, hasPlainGossip: true);
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        Dictionary<string, PSObject> servers = shell.Servers();
        Dictionary<string, string> uids = ns.Api.PodUids();
        string server = shell.LastFollower();

        // A modern Autopilot counts a leaving server as alive. Then only the view of the contacted agent holds up the
        // operation.
        bool isModern = ns.Cluster.HasConsul(1, 9);
        foreach (string deceived in isModern ? servers.Keys.Except([server]) : [shell.Leader()])
        {
            FalseGossip.ReportAsLeft(servers[deceived].Text("PodIP"), server);
        }

        shell.WaitForCheck("Members", "Failed", targets: [server]);
        bool isUnhealthy =
            !isModern
            || shell.One($"Get-ConsulMember -PetSet consul @kube | Where-Object Name -eq {server}").Text("Status")
                == "Leaving";
        Wait.Until(
            () =>
                shell.Run("Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 2").ErrorId
                == (isUnhealthy ? "WaitTimedOut" : null),
            "Autopilot does not report the expected health"
        );
        if (isUnhealthy)
        {
            ErrorRecord timeout = Assert.Single(shell.Run("Wait-ConsulPetSet consul @kube -TimeoutSeconds 10").Errors);
            Assert.Contains(
                "Repair-ConsulQuorum consul",
                timeout.ErrorDetails.RecommendedAction,
                StringComparison.Ordinal
            );
        }

        ShellResult restart = shell.Ok($"Restart-ConsulPetSet consul @kube -Verbose -StopAfter {server}");
        Assert.Equal(
            isUnhealthy,
            restart.Verbose.Any(message => message.EndsWith($"JoinGossip {server}", StringComparison.Ordinal))
        );
        Assert.Equal([server], ns.ReplacedPods(uids));
        shell.WaitForCheck("Members", "Passed");
        AssertRepairNeedsNoRestart(ns, shell, isModern);
        data.AssertOnEveryServer();
    }

    // With both followers unhealthy, quorum can spare neither.
    private static void AssertRepairNeedsNoRestart(TestNamespace ns, Shell shell, bool isModern)
    {
        string leader = shell.WaitUntilStable().Text("Leader");
        Dictionary<string, PSObject> servers = shell.Servers();
        Dictionary<string, string> uids = ns.Api.PodUids();
        foreach (string follower in servers.Keys.Except([leader]))
        {
            FalseGossip.ReportAsLeft(servers[leader].Text("PodIP"), follower, time: 2000);
        }

        // The followers still count if Autopilot is modern, and if the contacted agent is not the deceived leader.
        string detail = shell.WaitForCheck("Members", "Failed").Text("Detail");
        bool countsFollowers = isModern && detail.Contains("the leader reports", StringComparison.Ordinal);
        string fix = countsFollowers ? "Restart-ConsulPet *" : "Repair-ConsulQuorum *";

        // Only the first check with a command shows it, which can be 'Voters'.
        Wait.Until(
            () => shell.Ok($"Test-ConsulPetSet consul @kube | Where-Object Fix -like '{fix}'").Output.Count > 0,
            () => shell.Show("Test-ConsulPetSet consul @kube")
        );

        shell.Ok("Repair-ConsulQuorum consul @kube -Confirm:$false");
        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Members").Text("Result")
        );
        Assert.Empty(ns.ReplacedPods(uids));
    }
}
