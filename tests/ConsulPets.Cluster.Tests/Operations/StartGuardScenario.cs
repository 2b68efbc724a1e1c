using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The script of the start guard in a real container.</summary>
public sealed class StartGuardScenario
{
    internal const string Guarded = "guard=127.0.0.1 ";

    // Only Consul 1.22 and later ask for the bind address. The test asks in their place, so it works with any version.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Guard_answers_at_the_address_that_a_starting_server_asks(ClusterKind cluster)
    {
        const string PidFile = "/consul/data/pid";
        using var ns = new TestNamespace(cluster, "guardasked");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 -ServerConfig @{{ pid_file = '{PidFile}' }}");

        // A named pipe as PID file holds the next start after Raft has begun, and before the HTTP API listens.
        string processId = ns.Api.Run("consul-0", "cat", PidFile);
        Assert.NotEqual("1", processId);
        RunScript($"rm {PidFile} && mkfifo {PidFile}");
        RunScript($"(sleep 1; kill -KILL {processId}) > /dev/null 2>&1 &");
        Wait.Until(() => ns.Restarts("consul-0") > 0, "the server does not start again");
        var kubectl = new Kubectl(ns);
        Wait.Until(
            () => kubectl.Run("logs consul-0").Contains("cluster leadership acquired", StringComparison.Ordinal),
            "the starting server does not become the leader"
        );

        // The command line finds its agent by the same variables as the server.
        const string AskWithServerVariables = """
            server=$(for id in $(pidof consul); do grep -qs X-Consulpets-Start /proc/$id/cmdline && echo $id; done)
            variables=$(tr '\0' '\n' < /proc/$server/environ | grep ^CONSUL_HTTP_)
            env -i $variables /bin/consul members 2>&1 || true
            """;
        Assert.Matches(@"\nguard +127\.0\.0\.1:\d+ +alive", RunScript(AskWithServerVariables));

        RunScript($"cat {PidFile}");
        shell.WaitUntilStable();
        Assert.StartsWith(Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);

        string RunScript(string script) => ns.Api.Run("consul-0", "sh", "-c", script);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Guard_ends_after_the_start_leaves_scripts_alone_and_reports_its_own_failure(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "guard");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {MemoryLimitParameter("200M")}");
        Assert.Matches(@"^guard=127\.0\.0\.1 memory=1(599|600)\d{5}$", ns.ReadStartGuardReport("consul-0"));
        Wait.Until(
            () => !ns.Api.Run("consul-0", "ps").Contains("-node=guard", StringComparison.Ordinal),
            "the agent of the guard does not end"
        );

        ns.Api.Run(
            "consul-0",
            "sh",
            "-c",
            "CONSUL_HTTP_ADDR=unix:///dev/shm/consulpets-guard/api consul kv put answered 1"
        );
        Assert.NotNull(ns.Api.FindConsul("consul-0", "kv/answered"));

        ns.Api.Run("consul-0", "chmod", "500", "/dev/shm/consulpets-guard");
        const string Recovery =
            "cd /consul/data/raft; touch peers.json; consul agent -help 2>&1; echo $?; rm peers.json";
        Assert.Matches("^==> A recovery keeps all data only.*\n1$", ns.Api.Run("consul-0", "sh", "-c", Recovery));
        ns.Crash("consul-0");
        Assert.StartsWith("guard=none memory=1", ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        Assert.Equal(
            137,
            ns.Api.Get("pods", "consul-0")
                .At("status.containerStatuses")[0]
                .At("lastState.terminated.exitCode")
                .GetInt32()
        );
        Assert.Contains(
            "did not work on consul-0",
            shell.Ok("Update-ConsulPetSet consul @kube -StartGuard").Warnings.Single(),
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Script_that_bypasses_PATH_reaches_its_server_in_a_new_set_after_new_Pods_and_if_it_is_added_later(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "scripts");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {Watch("new")}");
        AssertAnswered("new");

        shell.Ok($"Update-ConsulPetSet consul @kube -Label @{{ team = 'a' }} {Watch("replaced")}");
        AssertAnswered("replaced");

        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard -ServerConfig @{ watches = $null }");
        shell.Ok($"Update-ConsulPetSet consul @kube -StartGuard:$false {Watch("later")}");
        AssertAnswered("later");
        shell.None("Compare-ConsulPetSet consul @kube");

        shell.Ok($"Update-ConsulPetSet consul @kube -StartGuard {Watch("guarded", "consul")}");
        Assert.StartsWith(Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        AssertAnswered("guarded");

        static string Watch(string key, string program = "/bin/consul") =>
            $"-ServerConfig @{{ watches = @(@{{ type = 'key'; key = '{key}'; args = '{program}', 'kv', 'put', "
            + $"'answered/{key}', '1' }}) }}";

        void AssertAnswered(string key)
        {
            ns.Api.PutKey("consul-0", key);
            Wait.Until(
                () => ns.Api.FindConsul("consul-0", $"kv/answered/{key}") is not null,
                $"the script '{key}' does not reach its server"
            );
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Cold_start_finds_a_guard_without_its_script(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noscript");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        const string Check = "Test-ConsulPetSet consul @kube -ColdStart | Where-Object Name -eq ColdStart";
        const string Patch =
            """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null},"template":{"metadata":{"annotations":null}}}}""";
        ns.Api.Patch("statefulsets", "consul", Patch);

        Assert.Contains(
            "run: Update-ConsulPetSet consul -UnhealthyFirst",
            shell.One(Check).Text("Detail"),
            StringComparison.Ordinal
        );
        shell.Ok("Update-ConsulPetSet consul -UnhealthyFirst @kube");
        Assert.Equal("Passed", shell.One(Check).Text("Result"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Set_without_the_guard_shows_no_drift_and_gets_the_guard_with_its_next_Pods(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "addguard");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        var data = new UserData(ns);
        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard:$false");
        Dictionary<string, string> uids = ns.Api.PodUids();

        shell.None("Compare-ConsulPetSet consul @kube");
        shell.Bootstrap("consul", "-Replicas 1");
        shell.Ok("Update-ConsulPetSet consul @kube -Image $other");
        Assert.Empty(ns.ReplacedPods(uids));
        Assert.Empty(ns.ReadStartGuardReport("consul-0"));

        ShellResult result = shell.Ok("Update-ConsulPetSet consul @kube -Label @{ team = 'a' } -Verbose");
        Assert.Contains(result.Verbose, static plan =>
            plan.Contains("- start guard is added", StringComparison.Ordinal)
        );
        Assert.StartsWith(Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        shell.None("Compare-ConsulPetSet consul @kube");
        data.AssertOnEveryServer();
    }
}

/// <summary>A resize does not change the soft memory limit of a running server.</summary>
public sealed class SoftLimitScenario
{
    private const string MemoryCheck = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Memory";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public async Task Tight_limit_restarts_the_servers_and_a_higher_one_helps_at_once(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "soft");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{MemoryLimitParameter("2Gi")} {ShortTimers}");
        Wait.Until(() => shell.One(MemoryCheck).Text("Result") == "Passed", "the servers have no metrics");
        Assert.Equal(0, Resize("1Gi").CountWrites("RestartInPlace"));
        Assert.Equal(3, Resize("75Mi").CountWrites("RestartInPlace"));
        Assert.EndsWith($"memory={60 << 20}", ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);

        Resize("500Mi");
        using var production = new ProductionData(
            ns.Api.Get("services", "consul-client").At("spec.clusterIP").GetString()!
        );
        await production.AddKeysAsync(Enumerable.Range(0, 300).Select(static key => $"large/{key}"), 300_000);
        Assert.All(UserData.CurrentServers(ns), server => Assert.Equal(1, ns.Restarts(server)));

        PSObject check = null!;
        Wait.Until(
            () => (check = shell.One(MemoryCheck)).Text("Result") == "Warning",
            "the check does not notice the old soft limit"
        );
        shell.Ok($"{check.Text("Fix")} -Confirm:$false");
        Assert.EndsWith($"memory={400 << 20}", ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        Assert.Equal("Passed", shell.One(MemoryCheck).Text("Result"));

        ShellResult Resize(string limit) =>
            shell.Ok($"Update-ConsulPetSet consul @kube {MemoryLimitParameter(limit)} -Verbose");
    }
}
