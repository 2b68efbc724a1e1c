using System.Text.Json;
using ConsulPets.Cluster.Tests.Storms;
using ConsulPets.Operations;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Settings and resources reach running servers. The tests ask what a server does, because it reports settings that it
/// has not applied.
/// </summary>
public sealed class CheapestWayScenario
{
    internal static readonly OperationStepKind[] Writes =
    [
        OperationStepKind.UpdateRunning,
        OperationStepKind.PrepareRestart,
    ];

    private const string Reload = "Update-ConsulPetSet consul -ServerConfig @{ node_meta = @{ round = 'a' } }";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Reload_and_resize_stop_no_server_and_survive_a_canary_a_kill_a_lost_Pod_and_an_undo(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "cheap");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string[] containers = Containers(ns);
        var data = new UserData(ns);

        Assert.Contains(
            "reload the settings of consul-2",
            shell.Show($"{Reload} @kube -WhatIf"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "ServerConfigInvalid",
            shell.Run("Update-ConsulPetSet consul @kube -ServerConfig @{ node_meta = @{ 'consul-x' = 'a' } }").ErrorId
        );
        shell.Ok($"{Reload} @kube -Canary");
        Assert.Equal("- - a", Rounds(ns));
        shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Equal("- - -", Rounds(ns));

        Assert.Contains(
            nameof(OperationStepKind.UpdateRunning),
            KilledProcess.RunToEnd(ns, Reload, "ReleaseOperation")
        );
        Assert.Equal("a a a", Rounds(ns));

        const string Resize =
            "Update-ConsulPetSet consul @kube -Resources @{ requests = @{ cpu = '110m'; memory = '160Mi' } }";
        using (
            Shell earlier = ns.NewShell(
                ns.KubeConfigOf("earlier", new ClusterRoleFile("tests", "released", "0.4", "operator.yaml"))
            )
        )
        {
            Assert.Matches(@"with a new Pod, because[\s\S]*resize", earlier.Show($"{Resize} -WhatIf"));
        }

        shell.Ok(Resize);
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.Equal("160Mi", $"{pod.At("status.containerStatuses")[0].At("resources.requests.memory")}")
        );
        Assert.Equal(containers, Containers(ns));
        Assert.Empty(shell.Ok("Compare-ConsulPetSet consul @kube").Output);

        // A Pod below the canary returns with the previous settings.
        string next = Reload.Replace("'a'", "'b'", StringComparison.Ordinal);
        shell.Ok($"{next} @kube -Canary");
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Delete("pods", "consul-0");
        Wait.Until(() => ns.ReplacedPods(uids).Contains("consul-0"), "the server does not stop");
        shell.WaitUntilStable();
        Assert.Equal("a a b", Rounds(ns));
        shell.Ok($"{next} @kube");
        Assert.Equal("b b b", Rounds(ns));
        Assert.False(ns.HasOperation());
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Undo_finds_a_resize_whose_record_was_lost(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unrecorded");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        string[] containers = Containers(ns);
        using (var relay = new ApiRelay(ns, "cut"))
        using (Shell cut = ns.NewShell(relay.KubeConfig))
        {
            bool isResized = false;
            relay.ChooseFailure = request =>
                isResized && request.IsWrite && request.Path.Contains("/pods/", StringComparison.Ordinal)
                    ? ApiFailure.Refused
                    : ApiFailure.None;
            relay.OnRequest = request =>
            {
                isResized |= request.IsWrite && request.Path.EndsWith("/resize", StringComparison.Ordinal);
                return null;
            };
            Assert.NotNull(
                cut.Run(
                    "Update-ConsulPetSet consul @kube -Resources @{ requests = @{ cpu = '110m'; "
                        + "memory = '160Mi' } } -TimeoutSeconds 10"
                ).ErrorId
            );
        }

        Assert.Equal(["128Mi", "128Mi", "160Mi"], Memory());
        shell.Ok("Undo-ConsulPetSet consul @kube");

        Assert.Equal(["128Mi", "128Mi", "128Mi"], Memory());
        Assert.Equal(containers, Containers(ns));

        string[] Memory() =>
            [
                .. ns
                    .Api.List("pods")
                    .Select(static pod => $"{pod.At("spec.containers")[0].At("resources.requests.memory")}")
                    .Order(),
            ];
    }

    [Scenario(ClusterKind.Real)]
    public void Setting_that_needs_a_restart_keeps_the_Pods(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "setting");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", InPlaceScenario.Settings);
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();
        string[] replaced = Version.Parse(ns.Cluster.ConsulVersion) < new Version(1, 15) ? [shell.Leader()] : [];

        const string Update = "Update-ConsulPetSet consul -ServerConfig @{ limits = @{ kv_max_value_size = 9000 } }";

        // The command is killed when the first Pod has the new file, and its server has not read it yet.
        IEnumerable<string> others = Enum.GetNames<OperationStepKind>()
            .Except([nameof(OperationStepKind.PrepareRestart)]);
        Assert.NotNull(KilledProcess.Run(ns, Update, others));
        shell.Ok($"{Update} @kube");

        Assert.Equal(replaced, ns.ReplacedPods(uids));
        string largeValue = new('x', 9001);
        Assert.All(uids.Keys, server =>
            Assert.Null(ns.Api.TrySendToConsul(HttpMethod.Put, server, "kv/large", Wait.Timeout, largeValue))
        );
        ns.Api.PutConsul("consul-0", "kv/small", "1");
        data.AssertOnEveryServer();
    }

    [SandboxFact]
    public void Servers_reload_without_a_leader()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "alone");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        ns.Api.DisconnectPods("consul-0", "consul-1", "consul-2");
        Wait.Until(() => shell.One("Get-ConsulPetSet consul @kube").Text("Leader").Length == 0, "a leader remains");

        shell.Ok($"{Reload} @kube");

        Assert.Equal("a a a", Rounds(ns));
    }

    [SandboxFact]
    public void Set_of_an_earlier_version_gets_a_new_Pod_one_last_time()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "earlier");
        using Shell shell = ns.OperatorShell();
        shell.Ok($"New-ConsulPetSet consul @kube -Image $image -Replicas 1 {ShortTimers} -Wait");
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();
        string arguments = JsonSerializer.Serialize(
            ns.Api.Get("pods", "consul-0").At("spec.containers")[0].At("args").EnumerateArray().SkipLast(1)
        );
        ns.Api.Patch(
            "statefulsets",
            "consul",
            $$"""
            { "spec": { "template": { "spec": {
                "volumes": [{ "name": "changes", "$patch": "delete" }],
                "containers": [{ "name": "consul", "args": {{arguments}}, "volumeMounts": [{ "mountPath": "/consul/changes", "$patch": "delete" }] }]
            } } } }
            """
        );
        Wait.Until(() => ns.ReplacedPods(uids).Any(), "the server does not stop");
        shell.WaitUntilStable();
        shell.None("Compare-ConsulPetSet consul @kube");
        uids = ns.Api.PodUids();

        shell.Ok($"{Reload} @kube");
        Assert.Single(ns.ReplacedPods(uids));
        uids = ns.Api.PodUids();
        shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'debug' }");

        Assert.Empty(ns.ReplacedPods(uids));
        data.AssertOnEveryServer();
        shell.None("Compare-ConsulPetSet consul @kube");
    }

    private static string[] Containers(TestNamespace ns) =>
        [.. ns.Api.List("pods").Select(static pod => $"{pod.At("status.containerStatuses")[0].At("containerID")}")];

    // The metadata comes from the state of the agent, and not from its files.
    private static string Rounds(TestNamespace ns) =>
        string.Join(
            ' ',
            from ordinal in Enumerable.Range(0, 3)
            select ns
                .Api.GetConsul($"consul-{ordinal}", "agent/self")
                .At("Meta")
                .TryGetProperty("round", out JsonElement round)
                ? $"{round}"
                : "-"
        );
}
