using System.Management.Automation;
using ConsulPets.Cluster.Tests.Diagnostics;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>A set that has never had a leader takes its fix. A set that can have data does not count as one.</summary>
public sealed class FirstElectionScenario(ITestOutputHelper output)
{
    private const string TestChart = "Test-ConsulPetSet consul-server";
    private const string OnlyServers = "--set=connectInject.enabled=false,server.replicas=3";
    private const string Pause = "--set=server.updatePartition=99";

    // hashicorp/consul-helm#195
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Chart_on_too_few_nodes_loses_its_anti_affinity(ClusterKind cluster)
    {
        const string TwoNodes =
            "nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: "
            + "[{ key: kubernetes.io/hostname, operator: In, values: [node-1, node-2] }] }] } }";
        const string OnePerNode =
            "podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: "
            + "[{ labelSelector: { matchLabels: { component: server } }, topologyKey: kubernetes.io/hostname }] }";
        using var ns = new TestNamespace(cluster, "two-nodes");
        using var chart = new ChartMesh(ns, output);
        var steps = new FindingSteps(ns, chart.Shell, output);

        // A hook of chart 2.1 would wait for a leader.
        chart.InstallRelease(OnlyServers, "--no-hooks", $"--set-literal=server.affinity={TwoNodes}\n{OnePerNode}");
        steps.WaitForFirst(TestChart, "^Pods: Failed: No node accepts");

        chart.Upgrade(Pause, $"--set-literal=server.affinity={TwoNodes}");

        PSObject finding = steps.WaitFor(TestChart, static results =>
            results[0].Text("Fix").StartsWith("Update", StringComparison.Ordinal)
        )[0];
        Assert.DoesNotContain("previous", finding.Text("Detail"), StringComparison.Ordinal);
        chart.Run($"{finding.Text("Fix")} -Confirm:$false");
        chart.Run("Wait-ConsulPetSet consul-server -For Updated");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Chart_with_ACLs_gets_another_bootstrap_expect_before_it_has_a_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "no-token");
        using var chart = new ChartMesh(ns, output);
        chart.InstallRelease(
            OnlyServers,
            "--no-hooks",
            "--set=global.acls.manageSystemACLs=true,server.bootstrapExpect=5"
        );
        new Kubectl(ns).Run("wait pod -l component=server --for=jsonpath={.status.phase}=Running --timeout=120s");

        chart.Upgrade(Pause, "--no-hooks", "--set=server.bootstrapExpect=3");
        chart.Run("Update-ConsulPetSet consul-server -Confirm:$false");

        chart.Upgrade("--set=server.updatePartition=0");
        chart.Run("Wait-ConsulPetSet consul-server -For Updated");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Own_set_gets_requests_that_fit(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "too-large");
        using Shell shell = ns.Shell();
        shell.Ok(
            $"New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi {ShortTimers} "
                + "-Resources @{ requests = @{ cpu = '900' } }"
        );
        Wait.Until(() => ns.Api.Names("pods").Length == 3, "Kubernetes does not create the Pods");

        shell.Ok($"Update-ConsulPetSet consul @kube {MemoryLimitParameter("256Mi")}");

        Assert.NotEmpty(shell.Leader());
        Assert.False(ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Servers_that_cannot_join_get_another_address(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "wrong-join", parameters: null);
        set.Apply(new PlainSet { Arguments = "-retry-join=other.$(NS).svc" });
        Wait.Until(() => set.Servers.All(server => HasResponded(set, server)), "the servers do not start");
        set.Replace(new PlainSet());

        set.Shell.Ok("Update-ConsulPetSet consul @kube");

        Assert.NotEmpty(set.Shell.Leader());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Empty_servers_keep_running_while_the_server_with_the_data_is_down(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "last-copy", ShortTimersWithoutLeaving);
        var kubectl = new Kubectl(set.Ns);
        kubectl.Run(
            """patch statefulset consul -p {"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"""
        );
        SetNodeSelector("""{"disk":"none"}""");
        kubectl.Run("delete pod consul-0");
        Wait.Until(() => set.Ns.Api.Names("pods").Contains("consul-0"), "Kubernetes does not create the Pod");
        SetNodeSelector("null");
        set.Ns.LoseVolumes("consul-1", "consul-2");
        Wait.Until(() => HasResponded(set, "consul-1") && HasResponded(set, "consul-2"), "the servers do not start");
        Dictionary<string, string> uids = set.Ns.Api.PodUids();

        ShellResult result = set.Shell.Run(
            "Update-ConsulPetSet consul @kube -Label @{ tried = 'yes' } -TimeoutSeconds 30"
        );

        output.WriteLine(
            string.Join('\n', result.Errors.Select(static error => $"{error} {error.ErrorDetails.RecommendedAction}"))
        );
        Assert.Equal("WaitTimedOut", result.ErrorId);
        Assert.Equal(["consul-0"], set.Ns.ReplacedPods(uids));
        Assert.Contains(
            "Repair-ConsulQuorum",
            result.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );

        set.Shell.Ok("Repair-ConsulQuorum consul @kube");
        Assert.Single(set.Ns.Api.GetConsul("consul-1", "kv/of-?keys&stale").EnumerateArray());

        void SetNodeSelector(string selector)
        {
            kubectl.Run(
                """patch statefulset consul -p {"spec":{"template":{"spec":{"nodeSelector":""" + selector + "}}}}"
            );
            string generation = kubectl.Run("get statefulset consul -o jsonpath={.metadata.generation}");
            kubectl.Run($"wait statefulset/consul --for=jsonpath={{.status.observedGeneration}}={generation}");
        }
    }

    private static bool HasResponded(BrokenSet set, string server) =>
        set.Ns.Api.TrySendToConsul(HttpMethod.Get, server, "status/peers", TimeSpan.FromSeconds(2)) is not null;
}
