using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class RestartSetScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Real)]
    public void One_of_two_operators_restarts_each_server_once_with_the_leader_last(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "roll");
        using Shell shell = ns.Shell();
        using Shell other = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        Dictionary<string, PSObject> before = shell.Servers();
        Assert.Equal("True", shell.One($"Test-ConsulQuorum consul {shell.Leader()} @kube").ToString());
        Assert.Equal("False", shell.One("Test-ConsulQuorum consul consul-0, consul-1 @kube").ToString());
        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Ok("Restart-ConsulPetSet consul @kube -WhatIf");
        Assert.Empty(ns.ReplacedPods(uids));

        using var pods = new PodWatch(ns, 3);
        using var leaders = new LeaderWatch(ns, [.. before.Keys]);
        using var writer = new SteadyWriter(ns, [.. before.Keys]);
        PowerShell[] operators =
        [
            .. new[] { shell, other }.Select(static session => session.Create("Restart-ConsulPetSet consul @kube")),
        ];
        IAsyncResult[] running = [.. operators.Select(static command => command.BeginInvoke())];
        Assert.All(running, static run =>
            Assert.True(run.AsyncWaitHandle.WaitOne(Wait.Timeout * 2), "a command does not end")
        );
        ErrorRecord error = Assert.Single(operators.SelectMany(static command => command.Streams.Error));
        Assert.StartsWith("PetSetIsLocked,", error.FullyQualifiedErrorId, StringComparison.Ordinal);
        Array.ForEach(operators, static command => command.Dispose());

        pods.AssertReplaced(1);
        output.WriteLine(
            $"{cluster}: {writer.AssertNothingLost()} writes, "
                + $"the longest time between two was {writer.LongestGap.TotalSeconds:0.0} s"
        );
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        ns.AssertOperationDone(shell, before);

        // The last server led when it was restarted. An election can have made it the leader after the start.
        string last = ClusterApi.NameOf(
            ns.Api.List("pods")
                .MaxBy(static pod => pod.At("metadata.creationTimestamp").GetString(), StringComparer.Ordinal)
        );
        Assert.Contains(before[last].Text("PodIP"), leaders.Leaders);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Restart_takes_over_from_a_gone_operator_and_continues_after_each_stop(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "half");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Create(
            """
            apiVersion: coordination.k8s.io/v1
            kind: Lease
            metadata: { name: consul-consulpets }
            spec: { holderIdentity: somebody@elsewhere, leaseDurationSeconds: 600 }
            """
        );
        using (PowerShell waiting = shell.Create("Restart-ConsulPetSet consul @kube"))
        {
            IAsyncResult running = waiting.BeginInvoke();
            Wait.Until(
                () =>
                    shell.Host.Progress.Any(static record =>
                        record.StatusDescription.Contains("somebody@elsewhere", StringComparison.Ordinal)
                    ),
                "the command does not report who holds the Lease"
            );

            // A Lease that changes has a living holder.
            ns.Api.Patch("leases", "consul-consulpets", """{"spec":{"leaseTransitions":7}}""");
            Assert.True(running.AsyncWaitHandle.WaitOne(Wait.Timeout), "the command does not end");
            Assert.StartsWith(
                "PetSetIsLocked,",
                Assert.Single(waiting.Streams.Error).FullyQualifiedErrorId,
                StringComparison.Ordinal
            );
        }

        ns.Api.Patch("leases", "consul-consulpets", """{"spec":{"leaseDurationSeconds":2}}""");
        string canary = shell.LastFollower();
        shell.Ok($"Restart-ConsulPetSet consul @kube -StopAfter {canary}");
        Assert.Equal([canary], ns.ReplacedPods(uids));
        Assert.True(ns.HasOperation());
        string canaryUid = ns.Api.PodUids()[canary];

        // Ctrl-C, as soon as the next server is restarted.
        using (PowerShell stopped = shell.Create("Restart-ConsulPetSet consul @kube"))
        {
            IAsyncResult running = stopped.BeginInvoke();
            Wait.Until(() => ns.ReplacedPods(uids).Count() == 2, "no second server is restarted");
            stopped.Stop();
            Assert.Throws<PipelineStoppedException>(() => stopped.EndInvoke(running));
        }

        shell.Ok("Restart-ConsulPetSet consul @kube");
        Assert.Equal(3, ns.ReplacedPods(uids).Count());
        Assert.Equal(canaryUid, ns.Api.PodUids()[canary]);
        Assert.False(ns.HasOperation());
    }
}
