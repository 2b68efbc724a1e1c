using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The runbook for users who run Helm themselves: Helm writes, and the module rolls out.</summary>
public sealed class HelmUpgradeScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Helm_and_the_module_take_turns_without_a_conflict(ClusterKind cluster) =>
        Parallel.ForEach(Tier.IsAll ? Helm.Programs : Helm.Programs[..1], program => TakeTurns(cluster, program));

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Rollback_is_refused_only_if_the_settings_of_the_chart_have_changed(ClusterKind cluster)
    {
        const string Undo = "Undo-ConsulPetSet consul-server @kube -WhatIf";
        using var ns = new TestNamespace(cluster, "undochart");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);

        RollOut($"global.image={ns.Cluster.OtherConsulImage}");
        shell.Ok(Undo);
        RollOut("server.logLevel=debug");
        Assert.Equal("RollbackNeedsHelm", shell.Run(Undo).ErrorId);

        void RollOut(string value)
        {
            string values = $"server.updatePartition=99,{value}";
            new Helm(ns, Helm.Programs[0]).Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");
            shell.Ok("Update-ConsulPetSet consul-server @kube");
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Set_has_the_values_of_an_upgrade_that_still_runs_its_hooks_or_has_failed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pending");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false, Helm.Programs[0]).Install(shell);
        string values = $"server.updatePartition=99,global.image={ns.Cluster.OtherConsulImage}";
        new Helm(ns, Helm.Programs[0]).Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");
        SetStatus("v1", "deployed");

        SetStatus("v2", "pending-upgrade");
        Assert.Matches("^The set has the values of the Helm release 'consul'", Source(shell));

        SetStatus("v2", "failed");
        Assert.Matches("^The set has the values of the Helm release 'consul'", Source(shell));

        void SetStatus(string revision, string status) =>
            ns.Api.Patch(
                "secrets",
                $"sh.helm.release.v1.consul.{revision}",
                $$"""{ "metadata": { "labels": { "status": "{{status}}" } } }"""
            );
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Topology_spread_differs_from_the_release_only_if_the_command_changes_it(ClusterKind cluster)
    {
        const string Patch = """
            { "spec": {
              "updateStrategy": { "rollingUpdate": { "partition": 99 } },
              "template": { "spec": { "topologySpreadConstraints": [
                { "topologyKey": "rack", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway" }
              ] } }
            } }
            """;
        using var ns = new TestNamespace(cluster, "policy");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false, Helm.Programs[0]).Install(shell);
        ns.Api.Patch("statefulsets", HelmRelease.Set, Patch);

        Assert.Matches("^The set has the values of the Helm release 'consul'", Source(shell));
        string plan = shell.Show("Update-ConsulPetSet consul-server @kube -TopologySpread Node -Force -WhatIf");
        Assert.Contains("server.topologySpreadConstraints", plan, StringComparison.Ordinal);
    }

    private static void TakeTurns(ClusterKind cluster, string program)
    {
        using var ns = new TestNamespace(cluster, "turns");
        using Shell shell = ns.OperatorShell();
        var helm = new Helm(ns, program);
        new HelmRelease(ns, isSecured: false, program).Install(shell);
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Ok(
            "function global:helm { $run.Invoke($args -join ' ') }",
            ("run", (Func<string, string>)(command => helm.Run(command))),
            ("chart", HelmRelease.Chart),
            ("image", ns.Cluster.OtherConsulImage)
        );
        string ownStep = RunbookScenario.Block("helm.md", "own step");

        Assert.Contains(
            "'consul-server'",
            $"{shell.Run("Get-ConsulPetSet consul").Errors.Single()}",
            StringComparison.Ordinal
        );
        Assert.Equal(
            "PodRejected",
            shell
                .Run(
                    $"Resize-ConsulPetSet consul-server 5 -WhatIf -KubeConfig '{ns.Cluster.AdminKubeConfig}' "
                        + $"-Namespace {ns.Name}"
                )
                .ErrorId
        );
        Assert.Contains(
            "server.replicas=0",
            shell.Show("Suspend-ConsulPetSet consul-server -WhatIf"),
            StringComparison.Ordinal
        );

        using var writer = new SteadyWriter(ns, HelmRelease.Servers);
        using var pods = new PodWatch(ns, HelmRelease.Servers);
        Follow(ownStep);

        Dictionary<string, string> uids = ns.Api.PodUids();
        Upgrade("server.extraSetting=raft_trailing_log");
        ShellResult refused = shell.Run("Restart-ConsulPetSet consul-server");
        Assert.Equal("ServerConfigInvalid", refused.ErrorId);
        Assert.Contains("raft_trailing_log", $"{refused.Errors[0]}", StringComparison.Ordinal);
        Upgrade("server.logLevel=error");
        Assert.Equal("ServerConfigInvalid", shell.Run("Update-ConsulPetSet consul-server").ErrorId);
        Assert.Empty(ns.ReplacedPods(uids));

        Upgrade($"server.logLevel=trace,server.extraSetting=,global.imageK8S={ns.Cluster.OtherConsulImage}");
        Assert.Matches(
            @"reload the settings of[\s\S]*log_level \w+ -> (trace|TRACE)",
            shell.Show("Update-ConsulPetSet consul-server -WhatIf")
        );
        Follow("Update-ConsulPetSet consul-server");
        Assert.Empty(ns.ReplacedPods(uids));

        // Helm can correct a rollout that is not complete.
        Upgrade("server.logLevel=debug,server.affinity=false");
        Wait.Until(
            () => shell.Run("Restart-ConsulPetSet consul-server -WhatIf").ErrorId == "PetSetIsUpdating",
            "a restart is accepted during the pause"
        );
        Assert.Equal("WaitTimedOut", shell.Run("Update-ConsulPetSet consul-server -TimeoutSeconds 1").ErrorId);
        Upgrade("server.logLevel=warn");

        Follow("Update-ConsulPetSet consul-server");
        shell.Set("image", ns.Cluster.ConsulImage);
        Follow(ownStep);
        Follow("helm rollback consul; Update-ConsulPetSet consul-server");
        Assert.All(shell.Servers(HelmRelease.Set).Values, server =>
            Assert.Equal(ns.Cluster.OtherConsulImage, server.Text("Image"))
        );
        shell.Ok("Update-ConsulPetSet consul-server -StorageSize 20Gi");
        Upgrade("server.storage=20Gi");
        Follow("Update-ConsulPetSet consul-server");

        Assert.Contains(shell.Ok("Resize-ConsulPetSet consul-server 5").Warnings, static warning =>
            warning.Contains("server.replicas=5", StringComparison.Ordinal)
        );
        using Shell reader = ns.ReaderShell();
        Assert.All([shell, reader], static account =>
            Assert.Contains("server.replicas=5", Source(account), StringComparison.Ordinal)
        );
        if (!helm.Run("version --short").StartsWith("v3", StringComparison.Ordinal))
        {
            Assert.Contains(
                ".spec.replicas",
                Assert.Throws<InvalidOperationException>(() => Upgrade("server.replicas=3")).Message,
                StringComparison.Ordinal
            );
        }

        Upgrade("server.replicas=5");
        Follow("Update-ConsulPetSet consul-server");
        shell.Ok(RunbookScenario.Block("helm.md", "end the pause"));
        Assert.DoesNotContain(
            "99",
            ns.Api.Get("statefulsets", HelmRelease.Set).At("spec.updateStrategy").GetRawText(),
            StringComparison.Ordinal
        );
        pods.AssertNeverTwoDown();
        writer.AssertNothingLost();

        void Upgrade(string values) => helm.Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");

        void Follow(string commands)
        {
            shell.Ok(commands);
            Assert.Matches("^The set has the values of the Helm release 'consul'", Source(shell));
            Assert.Equal(
                99,
                ns.Api.Get("statefulsets", HelmRelease.Set).At("spec.updateStrategy.rollingUpdate.partition").GetInt32()
            );
        }
    }

    private static string Source(Shell shell) =>
        shell.One("Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Source").Text("Detail");
}
