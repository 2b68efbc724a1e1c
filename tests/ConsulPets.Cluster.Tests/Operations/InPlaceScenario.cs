using System.Management.Automation;
using System.Text.Json;
using ConsulPets.Operations;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class InPlaceScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    internal static readonly OperationStepKind[] Writes =
    [
        OperationStepKind.PauseCleanup,
        OperationStepKind.LeaveService,
        OperationStepKind.RestartInPlace,
        OperationStepKind.ReturnToService,
        OperationStepKind.LowerPartition,
        OperationStepKind.ResumeCleanup,
    ];

    // Consul keeps its default time to drain.
    internal const string Settings =
        "-ServerConfig @{ ports = @{ serf_wan = -1 }; autopilot = @{ server_stabilization_time = '1s'; "
        + "last_contact_threshold = '2s' } }";

    [Scenario(ClusterKind.Real)]
    public void Image_changes_inside_the_Pods_although_the_command_is_killed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "inplace");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", Settings);

        // The partition can follow only if the last server is updated first.
        shell.MakeFollower("consul-2");

        const string Update = "Update-ConsulPetSet consul -Image $other";
        Assert.Contains(
            "change the image inside consul-2",
            shell.Show($"{Update} @kube -WhatIf"),
            StringComparison.Ordinal
        );
        using (
            Shell earlier = ns.NewShell(
                ns.KubeConfigOf("earlier", new ClusterRoleFile("tests", "released", "0.2", "operator.yaml"))
            )
        )
        {
            Assert.Matches(
                @"replace consul-2 .*in a new Pod because[\s\S]*patch",
                earlier.Show($"{Update} @kube -WhatIf -ErrorAction Stop")
            );
        }

        Roll(ns, shell, "update in place", () =>
            Assert.Empty(
                Writes
                    .Select(static kind => kind.ToString())
                    .Except(KilledProcess.RunToEnd(ns, Update, nameof(OperationStepKind.ReleaseOperation)))
            )
        );
        Assert.All(ns.Api.List("pods"), pod =>
            Assert.EndsWith(
                ns.Cluster.OtherConsulImage,
                pod.At("status.containerStatuses")[0].At("image").GetString(),
                StringComparison.Ordinal
            )
        );
        Wait.Until(
            () =>
                ns.Api.Get("statefulsets", "consul").At("status") is var status
                && JsonElement.DeepEquals(status.At("currentRevision"), status.At("updateRevision")),
            "Kubernetes does not call the rollout complete"
        );
        Assert.Equal("True", shell.One("Test-ConsulPetSet consul @kube -Quiet").ToString());
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Consul_restarts_inside_the_Pods(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "inplace");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", Settings);
        Roll(ns, shell, "restart in place", () => shell.Ok("Restart-ConsulPetSet consul @kube -InPlace"));
    }

    private void Roll(TestNamespace ns, Shell shell, string title, Action act)
    {
        Dictionary<string, PSObject> before = shell.Servers();
        Dictionary<string, string> uids = ns.Api.PodUids();
        string[] replaced = Version.Parse(ns.Cluster.ConsulVersion) < new Version(1, 15) ? [shell.Leader()] : [];
        using var pods = new PodWatch(ns, 3);
        Measure(ns, title, 3, act);
        pods.AssertNeverTwoDown();
        Assert.Equal(replaced, ns.ReplacedPods(uids));
        Assert.All(shell.Servers().ExceptBy(replaced, static server => server.Key), static server =>
            Assert.NotEqual("0", server.Value.Text("Restarts"))
        );
        Assert.Equal("True", shell.One("Get-ConsulAutopilot consul @kube").Text("CleanupDeadServers"));
        ns.AssertOperationDone(shell, before);
    }
}
