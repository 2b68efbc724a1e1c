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
        shell.Bootstrap("consul", QuickServers);
        var data = new UserData(ns);
        Dictionary<string, PSObject> servers = shell.Servers();
        Dictionary<string, string> uids = ns.Api.PodUids();
        string server = shell.LastFollower();
        FalseGossip.ReportAsLeft(servers[shell.Leader()].Text("PodIP"), server);
        shell.WaitForCheck("Members", "Failed", targets: [server]);

        // A modern Autopilot counts a leaving server as alive, so nothing holds up the operation.
        bool isUnhealthy = !ns.Cluster.HasConsul(1, 9);
        Wait.Until(
            () => shell.Run("Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 2").ErrorId == (isUnhealthy ? "WaitTimedOut" : null),
            "Autopilot does not report the expected health"
        );

        ShellResult restart = shell.Ok($"Restart-ConsulPetSet consul @kube -Verbose -StopAfter {server}");
        Assert.Equal(isUnhealthy, restart.Verbose.Any(message => message.EndsWith($"JoinGossip {server}", StringComparison.Ordinal)));
        Assert.Equal([server], ns.Replaced(uids));
        shell.WaitForCheck("Members", "Passed");
        data.AssertOnEveryServer();
    }
}
