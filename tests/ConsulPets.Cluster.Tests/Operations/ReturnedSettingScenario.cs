using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class ReturnedSettingScenario
{
    // The sandbox does not run the start guard. Without it, a changing mesh leads to new Pods.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Continued_update_keeps_what_the_user_has_set_in_Autopilot_after_Ctrl_C(ClusterKind cluster)
    {
        const string Update = "Update-ConsulPetSet consul @kube -Image $other";
        using var ns = new TestNamespace(cluster, "returned");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        using (PowerShell update = shell.Create($"{Update} -Verbose"))
        {
            update.Streams.Verbose.DataAdding += (_, line) =>
            {
                if ($"{line.ItemAdded}".Contains("written: PauseCleanup", StringComparison.Ordinal))
                {
                    update.BeginStop(null, null);
                }
            };
            Assert.Throws<PipelineStoppedException>(() => update.EndInvoke(update.BeginInvoke()));
        }

        Assert.Equal("True", CleansUp());
        shell.Ok("Set-ConsulAutopilot consul @kube -CleanupDeadServers:$false");
        shell.Ok(Update);

        Assert.Equal("False", CleansUp());
        data.AssertOnEveryServer();

        string CleansUp() => shell.One("Get-ConsulAutopilot consul @kube").Text("CleanupDeadServers");
    }
}
