using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>A change that a server rejects, or that harms it, reaches no other server.</summary>
public sealed class HarmfulChangeScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube -TimeoutSeconds 60";
    private const string AllReads = "'/v1/kv', '/v1/health', '/v1/catalog'";
    private const string Limited =
        "-Resources @{ requests = @{ cpu = '100m'; memory = '128Mi' }; limits = @{ memory = '512Mi' } }";
    private const string Mistyped =
        "-Resources @{ requests = @{ cpu = '100m'; memory = '12Mi' }; limits = @{ memory = '12Mi' } }";

    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Resources_that_do_not_fit_stay_in_no_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "memory");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{ShortTimers} {Limited}");
        string before = Untouched(ns);
        string[] versions = Generations(ns);

        Assert.Equal("MemoryLimitTooLow", shell.Run($"{Update} {Mistyped} -WhatIf").ErrorId);
        AssertFails("ChangeRejected", "below current usage", shell.Run($"{Update} {Mistyped} -Force"));
        Assert.Equal(before, Untouched(ns));
        AssertOneChanged(versions, Generations(ns));

        // From Kubernetes 1.36 on, admission refuses the dry run. Before, the kubelet refuses the first resize.
        versions = Generations(ns);
        AssertFails(
            "ChangeRejected",
            "didn't have enough",
            shell.Run($"{Update} {Limited.Replace("'100m'", "900", StringComparison.Ordinal)}")
        );
        Assert.Equal(before, Untouched(ns));
        Assert.InRange(versions.Zip(Generations(ns)).Count(static pair => pair.First != pair.Second), 0, 1);
        shell.Ok("Assert-ConsulPetSet consul @kube");
    }

    // Kubernetes cannot remove a limit from a running Pod.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Refused_first_memory_limit_is_taken_back_with_one_new_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "limit");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();

        AssertFails("ChangeRejected", "below current usage", shell.Run($"{Update} {Mistyped} -Force"));

        Assert.Single(ns.ReplacedPods(uids));
        Assert.DoesNotContain("12Mi", Untouched(ns), StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Only_server_keeps_running_with_its_settings_if_it_rejects_a_reload(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "rejected");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        shell.Ok($"{Update} -ServerConfig @{{ node_meta = @{{ team = 'a' }} }}");
        string before = Untouched(ns);

        ShellResult result = shell.Run(
            $"{Update} -ServerConfig @{{ checks = @(@{{ name = 'x'; args = @('true'); interval = '10s' }}) }}"
        );

        AssertFails("ChangeRejected", "Scripts are disabled", result);
        Assert.Equal(before, Untouched(ns));

        // A reload that fails has already removed the metadata.
        Assert.Equal("a", $"{ns.Api.GetConsul("consul-0", "agent/self").At("Meta.team")}");
        ns.Api.KillPods("consul-0");
        Wait.Until(() => Untouched(ns) != before, "the Pod stays");
        shell.WaitUntilStable();
    }

    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Restart_after_which_a_server_refuses_reads_stops_there_and_names_the_rollback(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "refusing");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        // Consul 1.8 ignores a rate of 0. The only request of this burst is used up before the Pod is ready.
        string limit = ns.Cluster.HasConsul(1, 15) ? ReadRate(0) : "rpc_rate = 0.001; rpc_max_burst = 1";
        ShellResult result = shell.Run(
            $"{Update} -ServerConfig @{{ limits = @{{ kv_max_value_size = 1000000; {limit} }} }}"
        );

        AssertFails("ServerNotServing", "status 429", result);
        Assert.Contains(
            "Undo-ConsulPetSet consul",
            Assert.Single(result.Errors).ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Single(Refusing(ns));
        shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Empty(Refusing(ns));
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real)]
    public void Newly_blocked_endpoints_stop_at_the_first_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "blocked");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        foreach (string endpoints in (string[])["'/v1/kv'", AllReads])
        {
            // The second run continues the stored operation.
            AssertFails(
                "ServerNotServing",
                "block_endpoints",
                shell.Run($"Update-ConsulPetSet consul @kube {Block(endpoints)}")
            );
            AssertFails(
                "ServerNotServing",
                "/v1/kv",
                shell.Run($"Update-ConsulPetSet consul @kube {Block(endpoints)}")
            );
            Assert.Single(Servers, server => ns.Api.ConsulStatus(server, "kv/a", string.Empty) == 403);
            shell.Ok("Undo-ConsulPetSet consul @kube");
        }

        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real)]
    public void Endpoints_that_were_blocked_before_stop_no_update(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "hardened");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Acl {Block("'/v1/kv'")}");
        shell.Ok($"Update-ConsulPetSet consul @kube -ServerConfig @{{ log_level = 'debug' }}");
        Assert.Matches("^Passed .*/v1/kv", Serving());

        AssertFails("ServerNotServing", "/v1/health", shell.Run($"Update-ConsulPetSet consul @kube {Block(AllReads)}"));
        shell.Ok($"Update-ConsulPetSet consul @kube {Block(AllReads)} -Force");
        shell.Ok($"Update-ConsulPetSet consul @kube -ServerConfig @{{ log_level = 'info' }}");
        Assert.Matches("^Warning .*block_endpoints", Serving());

        string Serving() =>
            $"{shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Serving | ForEach-Object { $_.Result, $_.Detail -join ' ' }")}";
    }

    [Scenario(ClusterKind.Real, NeedsConsul = "1.15")]
    public void Reload_after_which_a_server_refuses_reads_is_taken_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "throttled");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        AssertTakenBack(Reload(0));
        AssertTakenBack($"{Reload(0)} -Canary");

        // Consul changes a limit that is already in use a second later.
        shell.Ok(Reload(100));
        AssertTakenBack(Reload(0));

        shell.Ok($"{Reload(0)} -Force");
        Wait.Until(() => Refusing(ns).Length == Servers.Length, "a server answers");
        shell.Ok($"{Update} -ServerConfig @{{ log_level = 'debug' }}");

        static string Reload(int rate) => $"{Update} -ServerConfig @{{ limits = @{{ {ReadRate(rate)} }} }}";

        void AssertTakenBack(string command)
        {
            (string before, string[] records) = (Untouched(ns), ReadChangeAnnotations(ns));
            AssertFails("ServerNotServing", "rate limit exceeded", shell.Run(command));
            Assert.Equal(before, Untouched(ns));
            AssertOneChanged(records, ReadChangeAnnotations(ns));
            Assert.Empty(Refusing(ns));
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Limit_for_new_connections_between_servers_stops_at_the_first_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "connections");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        bool reloads = ns.Cluster.HasConsul(1, 15);

        AssertFails(
            "ServerNotServing",
            "new connection",
            shell.Run($"{Update} -ServerConfig @{{ limits = @{{ rpc_max_conns_per_client = 1 }} }}")
        );

        int limited = Servers.Count(server =>
            ns.Api.GetConsul(server, "agent/self").At("DebugConfig.RPCMaxConnsPerClient").GetInt32() == 1
        );
        Assert.Equal(reloads ? 0 : 1, limited);
        shell.Ok($"{Update} -ServerConfig @{{ limits = @{{ rpc_max_conns_per_client = 20 }} }} -UnhealthyFirst");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Refused_resize_of_a_Helm_release_names_the_cure_in_Helm(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "release");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        const string Roll = "Update-ConsulPetSet consul-server @kube -UnhealthyFirst";
        Upgrade("100m");
        shell.Ok(Roll);
        Dictionary<string, string> uids = ns.Api.PodUids();

        Upgrade("900");
        ShellResult result = shell.Run(Roll);

        AssertFails("ChangeRejected", "didn't have enough", result);
        Assert.Contains(
            "Undo-ConsulRelease consul",
            Assert.Single(result.Errors).ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.Equal("100m", $"{pod.At("spec.containers")[0].At("resources.requests.cpu")}")
        );
        Upgrade("100m");
        shell.Ok(Roll);
        Assert.Empty(ns.ReplacedPods(uids));
        Assert.Empty(Annotation(ns.Api.Get("statefulsets", HelmRelease.Set), "operation"));

        void Upgrade(string cpu) =>
            new Helm(ns, Helm.Programs[0]).Run(
                $"upgrade consul {HelmRelease.Chart} --reuse-values --set "
                    + $"server.updatePartition=99,server.resources.requests.cpu={cpu}"
            );
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Update_at_its_prompt_does_not_revert_one_that_completes_meanwhile(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "prompt");
        using Shell shell = ns.OperatorShell();
        using Shell other = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        const string First = $"{Update} -ServerConfig @{{ node_meta = @{{ first = 'a' }} }}";
        shell.Host.OnQuestion = () => other.Ok($"{Update} -ServerConfig @{{ node_meta = @{{ second = 'b' }} }}");

        Assert.Equal("PetSetChanged", shell.Run($"{First} -Confirm").ErrorId);
        shell.Ok(First);

        JsonElement metadata = ns.Api.GetConsul("consul-0", "agent/self").At("Meta");
        Assert.Equal("a b", $"{metadata.At("first")} {metadata.At("second")}");
    }

    private static void AssertFails(string errorId, string quote, ShellResult result)
    {
        Assert.True(result.ErrorId == errorId, $"{result.ErrorId}: {string.Concat(result.Errors)}");
        Assert.Contains(quote, string.Concat(result.Errors), StringComparison.Ordinal);
    }

    private static void AssertOneChanged(string[] before, string[] after) =>
        Assert.Single(before.Zip(after), static pair => pair.First != pair.Second);

    private static string Block(string endpoints) =>
        $"-ServerConfig @{{ http_config = @{{ block_endpoints = @({endpoints}) }} }}";

    private static string ReadRate(int rate) => $"request_limits = @{{ mode = 'enforcing'; read_rate = {rate} }}";

    private static string[] Refusing(TestNamespace ns) =>
        [.. Servers.Where(server => ns.Api.ConsulStatus(server, "catalog/nodes?stale", string.Empty) != 200)];

    // The generation of a Pod counts the changes of its specification.
    private static string[] Generations(TestNamespace ns) =>
        [.. ns.Api.List("pods").Select(static pod => $"{pod.At("metadata.generation")}")];

    private static string[] ReadChangeAnnotations(TestNamespace ns) =>
        [.. ns.Api.List("pods").Select(static pod => Annotation(pod, "changed-in-place"))];

    // What must be the same after a change that was taken back.
    private static string Untouched(TestNamespace ns)
    {
        JsonElement set = ns.Api.Get("statefulsets", "consul");
        IEnumerable<string> pods =
            from pod in ns.Api.List("pods")
            let container = pod.At("status").TryGetProperty("containerStatuses", out JsonElement statuses)
                ? statuses[0]
                : pod
            let id = container.TryGetProperty("containerID", out JsonElement found) ? $"{found}" : null
            select $"{id} {pod.At("metadata.labels")} {pod.At("spec.containers")[0].At("resources")} "
                + $"{Annotation(pod, "settings")}";
        return string.Join('\n', [$"{set.At("spec.template")}", Annotation(set, "operation"), .. pods]);
    }

    private static string Annotation(JsonElement item, string name) =>
        item.At("metadata").TryGetProperty("annotations", out JsonElement all)
        && all.TryGetProperty($"consulpets.io/{name}", out JsonElement value)
            ? $"{value}"
            : string.Empty;
}
