using System.Diagnostics;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A node upgrade with Consul's default timers. It cordons nodes, so <see cref="LongestFirst"/> runs it alone.
/// </summary>
public sealed class DrainScenario(ITestOutputHelper output)
{
    private const string ProbeOfVersion03 = """
        {"spec":{"template":{"spec":{"containers":[{"name":"consul","readinessProbe":{"exec":{"command":["/bin/sh","-ec",
          "(wget -q -O - http://127.0.0.1:8500/v1/status/leader 2>/dev/null || curl -s http://127.0.0.1:8500/v1/status/leader) | grep -E '\".+\"'"]}}}]}}}}
        """;

    // Prints the arguments of all processes in the container, at a moment when the probe's curl runs.
    private const string ProcessesDuringProbe = """
        until list=$(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n'); echo "$list" | grep -qx curl; do :; done; echo "$list"
        """;

    private readonly string run = Guid.NewGuid().ToString("n");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Drain_of_each_node_leaves_two_voters_and_keeps_counters_and_locks(ClusterKind cluster)
    {
        using var open = new TestNamespace(cluster, "drain-open");
        using var secured = new TestNamespace(cluster, "drain-secured");
        Create(open);
        Create(secured, "-Secure -Wait");
        WaitUntilStable(open, secured);
        using var openClients = new Applications(open);
        using var securedClients = new Applications(secured);

        Assert.Equal([2, 2], Drain(open, secured));

        output.WriteLine($"open: {openClients.AssertValid()}");
        output.WriteLine($"secured: {securedClients.AssertValid()}");

        // The search also reads the Pods, and the Events of the probes that failed.
        Assert.Contains(secured.Api.List("events"), static found =>
            found.GetRawText().Contains("the server does not vote", StringComparison.Ordinal)
        );
        secured.AssertNoSecretLeaked(secured.Api.Run("consul-0", "sh", "-c", ProcessesDuringProbe));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Drain_leaves_a_single_voter_with_the_probe_of_version_0_3(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "drain-old");
        Create(ns);
        ns.Api.Patch("statefulsets", "consul", ProbeOfVersion03);

        // kubectl's own wait can miss the deletion of a Pod that returns under the same name (kubernetes#135562).
        Dictionary<string, string> uids = ns.Api.PodUids();
        new Kubectl(ns).Run("delete pods --all --wait=false");
        Wait.Until(() => ns.ReplacedPods(uids).Count() == uids.Count, "the Pods do not stop");
        WaitUntilStable(ns);

        // kubectl retries an eviction only every 5 seconds, so it can miss the time without a vote.
        Assert.Contains(Enumerable.Range(0, 3), _ => Drain(ns)[0] < 2);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.22")]
    public void Only_server_on_a_cordoned_node_keeps_its_Pod_and_gets_the_guard_when_it_is_suspended(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "cordoned");
        using Shell shell = ns.Shell();
        SlowColdStartScenario.BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        var data = new UserData(ns);
        var kubectl = new Kubectl(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();
        string node = TieVolumeToNode(ns, "consul-0");
        try
        {
            kubectl.Run($"cordon {node}");

            // This account cannot read nodes.
            ShellResult restart = shell.Run("Restart-ConsulPetSet consul @kube -InPlace");
            Assert.Equal("PodRejected", restart.ErrorId);
            string advice = restart.Errors[0].ErrorDetails.RecommendedAction;
            Assert.Contains($"kubectl uncordon {node}", advice, StringComparison.Ordinal);
            Assert.Contains("node affinity", $"{restart.Errors[0]}", StringComparison.Ordinal);
            Assert.Empty(ns.ReplacedPods(uids));

            shell.Ok("Restart-ConsulPetSet consul @kube -InPlace -Force -WarningAction SilentlyContinue");
            Assert.Empty(ns.ReplacedPods(uids));
            ns.AssertNoGuard();

            shell.Ok("Suspend-ConsulPetSet consul @kube");

            Assert.Empty(ns.Api.Names("pods"));
        }
        finally
        {
            kubectl.Run($"uncordon {node}");
        }

        shell.Ok("Resume-ConsulPetSet consul @kube");
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsHelm = true, NeedsConsul = "1.22")]
    public void Release_stays_unchanged_if_its_only_server_needs_the_guard_on_a_cordoned_node(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "cordonedhelm");
        release.Install("server.replicas=1");
        _ = new UserData(release.Namespace, HelmRelease.Set);
        var kubectl = new Kubectl(release.Namespace);
        string node = TieVolumeToNode(release.Namespace, HelmRelease.Servers[0]);
        string image = release.Namespace.Cluster.OtherConsulImage;
        try
        {
            kubectl.Run($"cordon {node}");

            string error = release.AssertRefused(
                "PodRejected",
                $"{TestRelease.Update} -Set @{{ 'global.image' = '{image}' }}"
            );

            Assert.Contains($"kubectl uncordon {node}", error, StringComparison.Ordinal);
        }
        finally
        {
            kubectl.Run($"uncordon {node}");
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.22")]
    public void Only_server_on_a_tainted_node_gets_the_guard_on_another_node_if_its_volume_can_move(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "tainted");
        using Shell shell = ns.Shell();
        SlowColdStartScenario.BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        var data = new UserData(ns);
        var kubectl = new Kubectl(ns);
        string node = GetNode(ns, "consul-0");
        try
        {
            kubectl.Run($"taint node {node} {ns.Name}:NoSchedule");

            shell.Ok("Restart-ConsulPetSet consul @kube -InPlace");
        }
        finally
        {
            kubectl.Run($"taint node {node} {ns.Name}-");
        }

        Assert.NotEqual(node, GetNode(ns, "consul-0"));
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(
        ClusterKind.Real,
        NeedsRealCluster = true,
        NeedsKubectl = true,
        NeedsHelm = true,
        NeedsModernImages = true
    )]
    public void Release_stays_unchanged_if_its_only_server_needs_the_image_first_on_a_cordoned_node(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "cordonedimage");
        (string oldImage, string newImage) = TestCluster.ModernImages!.Value;
        release.Install($"server.replicas=1,global.image={oldImage}");
        var data = new UserData(release.Namespace, HelmRelease.Set);
        var kubectl = new Kubectl(release.Namespace);
        string node = TieVolumeToNode(release.Namespace, HelmRelease.Servers[0]);

        // The affinity needs a new Pod anyway, and the old image rejects the setting.
        string values = release.WriteValues(
            newImage,
            "server: { replicas: 1, affinity: false, settings: { feature_gates: { bootstrap: {} } } }"
        );
        string upgrade = $"{TestRelease.Update} -Values '{values}'";
        try
        {
            kubectl.Run($"cordon {node}");

            string error = release.AssertRefused("PodRejected", upgrade);

            Assert.Contains($"kubectl uncordon {node}", error, StringComparison.Ordinal);
            release.AssertComplete(oldImage);
        }
        finally
        {
            kubectl.Run($"uncordon {node}");
        }

        release.Shell.Ok(upgrade);
        release.AssertComplete(newImage);
        string? report = release.Namespace.ReadStartGuardReport(HelmRelease.Servers[0]);
        Assert.StartsWith(StartGuardScenario.Guarded, report, StringComparison.Ordinal);
        data.AssertOnEveryServer(HelmRelease.Set);
    }

    private static string GetNode(TestNamespace ns, string server) =>
        ns.Api.Get("pods", server).At("spec.nodeName").GetString()!;

    /// <returns>The node of the server.</returns>
    private static string TieVolumeToNode(TestNamespace ns, string server)
    {
        string node = GetNode(ns, server);
        string patch = $$"""
            { "spec": { "nodeAffinity": { "required": { "nodeSelectorTerms": [
              { "matchExpressions": [{ "key": "kubernetes.io/hostname", "operator": "In", "values": ["{{node}}"] }] }
            ] } } } }
            """;
        string volume = Assert.Single(ns.Api.List("persistentvolumeclaims")).At("spec.volumeName").GetString()!;
        ns.Api.Patch("persistentvolumes", volume, patch);
        return node;
    }

    private static void WaitUntilStable(params TestNamespace[] sets)
    {
        foreach (TestNamespace ns in sets)
        {
            using Shell shell = ns.OperatorShell();
            shell.WaitUntilStable();
        }
    }

    private void Create(TestNamespace ns, string parameters = "")
    {
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Ok(
            $"New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi -Label @{{ drain = '{run}' }} {parameters}"
        );
    }

    /// <summary>
    /// Drains each node in turn, and returns the lowest number of voters of each set. It evicts only the Pods of this
    /// test.
    /// </summary>
    private int[] Drain(params TestNamespace[] sets)
    {
        var kubectl = new Kubectl(sets[0]);
        var clock = Stopwatch.StartNew();
        RaftWatch[] watches = [.. sets.Select(static ns => new RaftWatch(ns))];
        try
        {
            foreach (
                string node in kubectl.Run("get nodes --field-selector spec.unschedulable=false -o name").Split('\n')
            )
            {
                try
                {
                    string log = kubectl.Run($"drain {node} --pod-selector drain={run} --delete-emptydir-data");
                    output.WriteLine(
                        $"{clock.Elapsed.TotalSeconds:0} s: {node}, {log.Split(" evicted").Length - 1} evictions"
                    );
                }
                finally
                {
                    kubectl.Run($"uncordon {node}");
                }
            }

            WaitUntilStable(sets);
            foreach ((TestNamespace ns, RaftWatch watch) in sets.Zip(watches))
            {
                output.WriteLine(
                    $"{ns.Name}: "
                        + $"{string.Join(", ", watch.End().Select(static time => $"{time.Value:0.0} s with {time.Key} voters"))}"
                );
            }

            return [.. watches.Select(static watch => watch.End().Keys.Min())];
        }
        finally
        {
            Array.ForEach(watches, static watch => watch.Dispose());
        }
    }
}
