using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class UndoScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    [Scenario(ClusterKind.Real)]
    public void Missing_image_reaches_one_server_and_undo_restores_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "undo");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        foreach (int leader in Leaders(ns, shell, 3))
        {
            Dictionary<string, PSObject> before = shell.Servers();
            Measure(ns, $"undo of a missing image, leader at {leader}", 3, () => UpdateAndUndo(shell, ns));
            ns.AssertOperationDone(shell, before);
            Assert.All(shell.Servers().Values, server => Assert.Equal(ns.Cluster.ConsulImage, server.Text("Image")));
        }
    }

    private static void UpdateAndUndo(Shell shell, TestNamespace ns)
    {
        Dictionary<string, string> uids = ns.Api.PodUids();
        ShellResult update = shell.Run(
            $"Update-ConsulPetSet consul @kube -Image {TestCluster.MissingImage} -Force "
                + "-SkipSnapshot -TimeoutSeconds 30"
        );
        Assert.Equal("WaitTimedOut", update.ErrorId);
        Assert.Contains(
            "Undo-ConsulPetSet consul",
            update.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        string stuck = Assert.Single(Changed());
        Assert.Equal("True", shell.One("Get-ConsulAutopilot consul @kube").Text("CleanupDeadServers"));

        // Another missing image does not reach the healthy servers either. They still have the template to return to.
        Assert.Equal(
            "WaitTimedOut",
            shell
                .Run(
                    "Update-ConsulPetSet consul @kube -Image hashicorp/consul:missing-too -UnhealthyFirst "
                        + "-Force -SkipSnapshot -TimeoutSeconds 20"
                )
                .ErrorId
        );
        Assert.Equal([stuck], ns.ReplacedPods(uids));
        shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Equal([stuck], ns.ReplacedPods(uids));

        IEnumerable<string> Changed() =>
            shell
                .Servers()
                .Where(static server => server.Value.Text("Image") == TestCluster.MissingImage)
                .Select(static server => server.Key);
    }
}
