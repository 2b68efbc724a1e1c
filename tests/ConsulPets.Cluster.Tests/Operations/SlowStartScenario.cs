using System.Globalization;
using ConsulPets.Operations;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// From 1.22 on, Consul drops the intentions and proxies that it applies while it starts. These servers have no start
/// guard, or a guard that has failed, so the commands must protect them.
/// </summary>
public sealed class SlowStartScenario(ITestOutputHelper output)
{
    private const string Slow = $"-ServerConfig @{{ {SlowStart.Setting} }}";

    private static readonly int Updates = int.Parse(
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_UPDATES") ?? "2",
        CultureInfo.InvariantCulture
    );

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Restart_in_place_cures_each_server_that_drops_intentions(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "cure");
        using Shell shell = ns.OperatorShell();
        ns.BootstrapWithoutGuard(shell, Slow);
        using var slow = new SlowStart(ns);
        using SteadyWriter writer = SteadyWriter.WithIntentions(ns, "consul-0", "consul-1", "consul-2");

        Assert.InRange(shell.Ok("Restart-ConsulPetSet consul @kube -InPlace -Verbose").CountWrites("Rejoin"), 1, 3);

        writer.AssertNothingLost();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Restart_of_one_server_ends_only_when_it_has_its_data_also_without_Wait(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "nowait");
        using Shell shell = ns.OperatorShell();
        string settings = ShortTimersWithoutLeaving.Replace("leave_on", $"{SlowStart.Setting}; leave_on");
        shell.Bootstrap("consul", $"{settings} {BrokenStartGuardParameter}");
        using var slow = new SlowStart(ns);
        var data = new UserData(ns);

        string server = shell.LastFollower();

        string screen = shell.Show($"Restart-ConsulPet {server} @kube");

        Assert.Contains($"Restarted {server}", screen, StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Updates_restart_each_server_once_while_a_client_writes_intentions(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "slow");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {BrokenStartGuardParameter}");
        using var slow = new SlowStart(ns);
        for (int update = 0; update < Updates; update++)
        {
            string change = update == 0 ? Slow : $"-Image {(int.IsOddInteger(update) ? "$other" : "$image")}";
            using SteadyWriter writer = SteadyWriter.WithIntentions(ns, "consul-0", "consul-1", "consul-2");
            ShellResult result = shell.Ok($"Update-ConsulPetSet consul @kube {change} -Verbose");
            output.WriteLine($"update {update + 1}: {writer.AssertNothingLost()} writes");
            Assert.Equal((0, 0), (result.CountWrites("RestartInPlace"), result.CountWrites("Rejoin")));
            Assert.Empty(result.Warnings);
        }
    }
}

/// <summary>
/// No other server can show what these servers drop, so only the snapshot before their stop protects them.
/// </summary>
public sealed class SlowColdStartScenario
{
    private const string Slow = $"-ServerConfig @{{ {SlowStart.Setting} }}";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Only_server_keeps_its_data_in_each_kind_of_restart(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "slowone");
        using Shell shell = ns.Shell();
        ns.BootstrapWithoutGuard(shell, "-Replicas 1");
        using var slow = new SlowStart(ns);
        foreach (
            string command in (string[])
                [
                    $"Update-ConsulPetSet consul {Slow} -StartGuard:$false",
                    "Restart-ConsulPetSet consul",
                    "Update-ConsulPetSet consul -Image $other -ReplacePods -StartGuard:$false",
                ]
        )
        {
            var data = new UserData(ns);
            shell.Ok($"{command} @kube");
            ns.AssertNoGuard();
            data.AssertOnEveryServer();
        }
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Update_of_an_only_server_adds_the_guard_and_brings_dropped_writes_back(ClusterKind cluster) =>
        AssertDroppedWritesReturn(cluster, "Update-ConsulPetSet consul @kube -Image $other -SkipSnapshot");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Restart_of_a_set_of_one_adds_the_guard_and_brings_dropped_writes_back(ClusterKind cluster) =>
        AssertDroppedWritesReturn(cluster, "Restart-ConsulPetSet consul @kube -InPlace");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Restart_of_an_only_server_adds_the_guard_and_brings_dropped_writes_back(ClusterKind cluster) =>
        AssertDroppedWritesReturn(cluster, "Restart-ConsulPet consul-0 @kube");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Suspend_of_an_only_server_adds_the_guard_and_brings_dropped_writes_back(ClusterKind cluster) =>
        AssertDroppedWritesReturn(cluster, "Suspend-ConsulPetSet consul @kube", "Resume-ConsulPetSet consul @kube");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Rollback_of_an_only_server_adds_the_guard_and_brings_dropped_writes_back(ClusterKind cluster) =>
        AssertDroppedWritesReturn(cluster, "Undo-ConsulPetSet consul @kube");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Killed_suspend_that_adds_the_guard_continues(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killsuspend");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        var data = new UserData(ns);

        KilledProcess.RunToEnd(ns, "Suspend-ConsulPetSet consul", nameof(OperationStepKind.SetReplicas));

        shell.Ok("Resume-ConsulPetSet consul @kube");
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Killed_rollback_that_adds_the_guard_continues(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killundo");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        ChangeWithoutGuard(shell);
        _ = new UserData(ns);
        string revision = shell.One("(Get-ConsulRevision consul @kube)[0]").Text("Revision");

        const string LastWrite = nameof(OperationStepKind.ReleaseOperation);
        string undo = $"Undo-ConsulPetSet consul -ToRevision {revision}";
        Assert.Contains(LastWrite, KilledProcess.RunToEnd(ns, undo, LastWrite));

        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Repeated_rollback_that_has_added_the_guard_changes_nothing(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "undotwice");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        ChangeWithoutGuard(shell);
        _ = new UserData(ns);
        string revision = shell.One("(Get-ConsulRevision consul @kube)[0]").Text("Revision");
        shell.Ok($"Undo-ConsulPetSet consul @kube -ToRevision {revision}");
        Dictionary<string, string> uids = ns.Api.PodUids();

        shell.Ok($"Undo-ConsulPetSet consul @kube -ToRevision {revision}");

        Assert.Empty(ns.ReplacedPods(uids));
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Killed_restart_that_adds_the_guard_continues(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killguard");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        var data = new UserData(ns);

        const string LastWrite = nameof(OperationStepKind.ReleaseOperation);
        Assert.Contains(LastWrite, KilledProcess.RunToEnd(ns, "Restart-ConsulPet consul-0", LastWrite));

        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Restart_continues_without_the_guard_if_no_Pod_can_try_it(ClusterKind cluster) =>
        AssertContinuesWithoutGuard(cluster, "Restart-ConsulPet consul-0 @kube");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Suspend_continues_without_the_guard_if_no_Pod_can_try_it(ClusterKind cluster) =>
        AssertContinuesWithoutGuard(cluster, "Suspend-ConsulPetSet consul @kube; Resume-ConsulPetSet consul @kube");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Only_server_that_has_lost_data_stops_the_next_run_too(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lostone");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 -Acl {Slow} {BrokenStartGuardParameter}");
        shell.Set(
            "token",
            new System.Net.NetworkCredential(
                null,
                ns.CreateAclToken("without-snapshots", DocumentedPolicy("operator"))
            ).SecurePassword
        );
        using var slow = new SlowStart(ns);
        _ = new UserData(ns);
        const string Restart = "Restart-ConsulPetSet consul @kube -InPlace -Token $token";

        Assert.Equal("ServerDataDiffers", shell.Run(Restart).ErrorId);
        Assert.Equal("ServerDataDiffers", shell.Run(Restart).ErrorId);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Servers_that_resume_together_keep_their_data(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "slowall");
        using Shell shell = ns.Shell();
        ns.BootstrapWithoutGuard(shell, ShortTimersWithoutLeaving);
        using var slow = new SlowStart(ns);
        shell.Ok($"Update-ConsulPetSet consul @kube {Slow} -StartGuard:$false");
        var data = new UserData(ns);
        shell.Ok("Suspend-ConsulPetSet consul @kube; Resume-ConsulPetSet consul @kube");
        ns.AssertNoGuard();
        data.AssertOnEveryServer();
    }

    private static void AssertContinuesWithoutGuard(ClusterKind cluster, string command)
    {
        using var ns = new TestNamespace(cluster, "notrial");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, "-Replicas 1");
        var data = new UserData(ns);
        Dictionary<string, string> uids = ns.Api.PodUids();
        ns.Api.Create("apiVersion: v1\nkind: ResourceQuota\nmetadata: { name: one }\nspec: { hard: { pods: '1' } }");
        Wait.Until(
            () => ns.Api.Get("resourcequotas", "one").At("status").TryGetProperty("used", out _),
            "the quota is not counted"
        );

        shell.Ok(command);

        Assert.Equal(["consul-0"], ns.ReplacedPods(uids));
        ns.AssertNoGuard();
        data.AssertOnEveryServer();
    }

    private static void AssertDroppedWritesReturn(ClusterKind cluster, params string[] commands)
    {
        using var ns = new TestNamespace(cluster, "firstguard");
        using Shell shell = ns.Shell();
        BootstrapNeverGuarded(ns, shell, $"-Replicas 1 {Slow}");
        ChangeWithoutGuard(shell);
        using var slow = new SlowStart(ns);
        var data = new UserData(ns);
        ns.Api.KillPods("consul-0");
        shell.WaitUntilStable();
        Assert.Empty(ns.Api.GetConsul("consul-0", "config/service-intentions").EnumerateArray());
        ns.Api.PutConsul("consul-0", "config", """{"Kind":"service-defaults","Name":"later"}""");
        Assert.Contains("get the start guard", shell.Show($"{commands[0]} -WhatIf"), StringComparison.Ordinal);

        Array.ForEach(commands, command => shell.Ok(command));

        data.AssertOnEveryServer();
        Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport("consul-0"), StringComparison.Ordinal);
    }

    private static void ChangeWithoutGuard(Shell shell) =>
        shell.Ok("Update-ConsulPetSet consul @kube -Label @{ team = 'a' } -StartGuard:$false");

    // Without the record and the earlier revisions, nothing shows that the user has removed the guard.
    internal static void BootstrapNeverGuarded(TestNamespace ns, Shell shell, string parameters)
    {
        ns.BootstrapWithoutGuard(shell, parameters);
        ns.Api.Patch("statefulsets", "consul", """{"metadata":{"annotations":{"consulpets.io/guard-removed":null}}}""");
        string current = ns.Api.Get("statefulsets", "consul").At("status.updateRevision").GetString()!;
        Array.ForEach([.. ns.Api.Names("controllerrevisions").Except([current])], revision =>
            ns.Api.Delete("controllerrevisions", revision)
        );
    }
}
