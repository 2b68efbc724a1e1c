using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Cluster.Tests.Storms;

namespace ConsulPets.Cluster.Tests;

/// <summary>The runbook for monitoring with the real Prometheus.</summary>
public sealed class MonitoringScenario
{
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    // In the tier "all", the test waits for the real delays of the alerts.
    private static readonly string Prefix = Tier.IsAll ? "Consul" : Prometheus.QuickAlertPrefix;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsPrometheus = true)]
    public void Alerts_fire_for_lost_servers_and_end_but_not_for_an_update(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "alerts");
        using Shell shell = Open(ns);
        using var prometheus = new Prometheus();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        shell.Ok(Step("metrics").Replace("'1m'", "'15s'", StringComparison.Ordinal));
        string token = CreateToken(ns, shell, "consul");
        Assert.Equal(403, ns.Api.ConsulStatus("consul-0", "kv/a", token));
        prometheus.Start(
            ns,
            (ns.Api.Get("configmaps", "consul-ca").At("data").GetProperty("ca.crt").GetString()!, token)
        );
        prometheus.WaitForServers(Servers);
        Wait.Until(
            () => prometheus.Query("consul_autopilot_failure_tolerance == 1", "pod").Length > 0,
            "the leader reports no failure tolerance"
        );

        shell.Ok("Update-ConsulPetSet consul -Image $other -ReplacePods");
        Assert.Empty(
            prometheus.Query("""max_over_time(ALERTS{alertstate="firing", alertname=~"Consul.*"}[1h])""", "alertname")
        );
        WaitUntilQuiet(prometheus);

        // A frozen server stays in Raft, and keeps its Pod.
        int[] followers =
        [
            .. shell
                .Servers()
                .Where(static server => server.Value.Text("RaftRole") == "Voter")
                .Select(static server => server.Key[^1] - '0'),
        ];
        shell.Ok("Set-ConsulAutopilot consul -CleanupDeadServers:$false");
        WhileFrozen(ns, followers[0], () =>
        {
            WaitFor(prometheus, "HasNoFailureTolerance");
            Assert.DoesNotContain("ConsulHasNoLeader", prometheus.Firing());
            WhileFrozen(ns, followers[1], () => WaitFor(prometheus, "HasNoLeader"));
        });
        WaitUntilQuiet(prometheus);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsPrometheus = true)]
    public void Open_set_is_scraped(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "scrape");
        using Shell shell = Open(ns);
        using var prometheus = new Prometheus();
        shell.Bootstrap("consul", $"-Insecure -Replicas 1 {ShortTimers}");
        shell.Ok(Step("metrics"));
        prometheus.Start(ns, null);
        prometheus.WaitForServers("consul-0");
        WaitUntilQuiet(prometheus);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsPrometheus = true, NeedsHelm = true)]
    public void Secured_servers_of_the_chart_are_scraped(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "chart");
        using Shell shell = Open(ns);
        using var prometheus = new Prometheus();
        new HelmRelease(ns, isSecured: true).Install(shell);

        // The chart turns the values of the runbook into these settings.
        string settings = """{"telemetry":{"prometheus_retention_time":"1m","disable_hostname":true}}""";
        ns.Api.Patch(
            "configmaps",
            "consul-server-tmp-extra-config",
            new JsonObject { ["data"] = new JsonObject { ["extra-from-values.json"] = settings } }.ToJsonString()
        );
        shell.Ok("Restart-ConsulPetSet consul-server");
        prometheus.Start(ns, (ns.Api.Secret("consul-ca-cert", "tls.crt"), CreateToken(ns, shell, HelmRelease.Set)));
        prometheus.WaitForServers(HelmRelease.Servers);
        Assert.Equal([HelmRelease.Set], prometheus.Query("count by (pet_set) (up)", "pet_set"));
        WaitUntilQuiet(prometheus);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsPrometheus = true)]
    public void Each_rule_passes_its_test_with_promtool(ClusterKind _)
    {
        string tests = Repository.PathOf("tests", "ConsulPets.Cluster.Tests", "Monitoring", "alerts.test.yaml");
        Assert.Contains("SUCCESS", Prometheus.Promtool("test", "rules", tests), StringComparison.Ordinal);
        string[] alerts =
        [
            .. File.ReadLines(Prometheus.Alerts)
                .Select(static line => line.Split("- alert: "))
                .Where(static parts => parts.Length == 2)
                .Select(static parts => parts[1]),
        ];
        Assert.InRange(alerts.Length, 1, 8);
        Assert.All(alerts, alert =>
            Assert.Contains($"alertname=\"{alert}\"", File.ReadAllText(tests), StringComparison.Ordinal)
        );
    }

    [Fact]
    [Trait(Tier.Trait, Tier.Quick)]
    public void PodMonitor_asks_what_the_job_asks() =>
        Assert.All(
            [
                "/v1/agent/metrics",
                "format: [prometheus]",
                "scheme: https",
                "server.dc1.consul",
                "15s",
                "[__meta_kubernetes_pod_controller_name]",
                "pet_set",
            ],
            static text =>
                Assert.All([Prometheus.Job, Prometheus.PodMonitor], example =>
                    Assert.Contains(text, example, StringComparison.Ordinal)
                )
        );

    private static Shell Open(TestNamespace ns)
    {
        Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        return shell;
    }

    private static string Step(string name) => RunbookScenario.NamedBlocks("monitoring.md")[name];

    private static string CreateToken(TestNamespace ns, Shell shell, string set)
    {
        shell.Ok(
            Step("token")
                .Replace("-SecretNamespace consul", $"-SecretNamespace {ns.Name}", StringComparison.Ordinal)
                .Replace(" consul ", $" {set} ", StringComparison.Ordinal)
        );
        return ns.Api.Secret("consul-metrics", "CONSUL_HTTP_TOKEN");
    }

    private static void WhileFrozen(TestNamespace ns, int ordinal, Action work) =>
        new StormFaults(ns, new Timeline(file: null)).Inject(
            new StormFault(FaultKind.FreezeServer, 0, default, default, ordinal),
            work
        );

    private static void WaitFor(Prometheus prometheus, string alert) =>
        Assert.True(
            Wait.IsTrueWithin(2 * Wait.Timeout, () => prometheus.Firing().Contains(Prefix + alert)),
            $"{alert} does not fire"
        );

    private static void WaitUntilQuiet(Prometheus prometheus) =>
        Wait.Until(
            () => prometheus.Query("ALERTS", "alertname") is [],
            () => string.Join(", ", prometheus.Query("ALERTS", "alertname"))
        );
}
