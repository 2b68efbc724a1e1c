namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A webhook that is younger than a set changes the Pod template at the next write to the StatefulSet.
/// </summary>
public sealed class WorkloadWebhookScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Webhook_without_dry_runs_blocks_no_rescue(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "no-dry-run");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        string survivor = shell.Bootstrap("consul", ShortTimersWithoutLeaving).Text("Leader");
        var data = new UserData(ns);
        using var webhook = new AdmissionWebhook(ns, "statefulsets", "UPDATE", static _ => [])
        {
            RejectsDryRuns = true,
        };
        ns.LoseVolumes([.. shell.Servers().Keys.Except([survivor])]);
        shell.WaitUntilRepairIsSuggested();

        shell.Ok($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'");
        shell.Ok($"Restart-ConsulPet {shell.LastFollower()} @kube -Wait");

        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Commands_refuse_before_they_write_and_the_suggested_update_rolls_the_change_out(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "policy");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        string[] containers = ns.ServerContainers();
        using var mirror = new RegistryMirror(ns, "statefulsets");
        string[] commands =
        [
            "Restart-ConsulPetSet consul",
            "Restart-ConsulPet consul-0",
            "Resize-ConsulPetSet consul -Replicas 5",
            "Suspend-ConsulPetSet consul",
            "Protect-ConsulPetSet consul -Gossip",
            "Update-ConsulPetSet consul -StorageSize 2Gi",
        ];

        foreach (string command in commands)
        {
            ShellResult result = shell.Run($"{command} @kube");
            Assert.Equal((command, "AdmissionWouldRestart"), (command, result.ErrorId));
            Assert.Contains(
                "run: Update-ConsulPetSet consul",
                result.Errors[0].ErrorDetails.RecommendedAction,
                StringComparison.Ordinal
            );
        }

        shell.Ok("Update-ConsulPetSet consul @kube -Image $image");
        Assert.Equal(1, ns.Api.Get("statefulsets", "consul").At("metadata.generation").GetInt32());
        Assert.Equal(containers, ns.ServerContainers());

        Assert.Contains(
            mirror.MirroredImage,
            shell.Show("Update-ConsulPetSet consul @kube -WhatIf"),
            StringComparison.Ordinal
        );
        shell.Ok("Update-ConsulPetSet consul @kube -WarningAction Stop");
        AssertRolledOut(ns, mirror);
        shell.Ok("Restart-ConsulPetSet consul @kube -WhatIf");
        Assert.Equal("ChangeRejected", shell.Run("Undo-ConsulPetSet consul @kube").ErrorId);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Update_takes_the_change_along_and_the_creation_can_be_repeated(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "along");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        using var mirror = new RegistryMirror(ns, "statefulsets");

        Assert.Equal("AdmissionWouldRestart", shell.Run("Restart-ConsulPetSet consul @kube").ErrorId);
        shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'debug' }");

        AssertRolledOut(ns, mirror);
        shell.Bootstrap("consul", "-Replicas 1");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Suspended_set_resumes_with_the_image_that_its_plan_names(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "resume");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        shell.Ok("Suspend-ConsulPetSet consul @kube");
        using var mirror = new RegistryMirror(ns, "statefulsets");

        string plan = shell.Show("Resume-ConsulPetSet consul @kube -WhatIf");
        shell.Ok("Resume-ConsulPetSet consul @kube");

        Assert.Contains(mirror.MirroredImage, plan, StringComparison.Ordinal);
        AssertRolledOut(ns, mirror);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Repair_pauses_the_rollout_instead_of_refusing(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "rescue");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimersWithoutLeaving);
        var data = new UserData(ns);
        ns.LoseVolumes("consul-0", "consul-1");
        shell.WaitUntilRepairIsSuggested();
        using var mirror = new RegistryMirror(ns, "statefulsets");
        using var folder = new SavedData();

        string plan = shell.Show("Repair-ConsulQuorum consul @kube -WhatIf");
        shell.Ok($"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'");

        Assert.Contains(mirror.MirroredImage, plan, StringComparison.Ordinal);
        Assert.All(shell.Servers().Values, server => Assert.Equal(ns.Cluster.ConsulImage, server.Text("Image")));
        shell.Ok("Update-ConsulPetSet consul @kube");
        AssertRolledOut(ns, mirror);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restore_names_the_change_and_stops_no_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "restore");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        shell.Ok($"Save-ConsulSnapshot consul @kube -Path '{ns.Folder}/data.snap'");
        string[] containers = ns.ServerContainers();
        using var mirror = new RegistryMirror(ns, "statefulsets");
        string restore =
            $"Restore-ConsulSnapshot '{ns.Folder}/data.snap' consul @kube -PreviousPath '{ns.Folder}' -SkipTest";

        string plan = shell.Show($"{restore} -WhatIf");
        shell.Ok(restore);

        Assert.Contains(mirror.MirroredImage, plan, StringComparison.Ordinal);
        Assert.Equal(1, Partition(ns));
        Assert.Equal(containers, ns.ServerContainers());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Rollout_that_the_dry_run_did_not_show_is_paused(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "paused");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        using var mirror = new RegistryMirror(ns, "statefulsets")
        {
            AppliesTo = static request => !(bool)request["dryRun"]!,
        };

        ShellResult result = shell.Run("Restart-ConsulPetSet consul @kube");

        Assert.Equal("AdmissionCausedRestart", result.ErrorId);
        Assert.Equal(3, Partition(ns));
        shell.Ok("Update-ConsulPetSet consul @kube");
        AssertRolledOut(ns, mirror);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Update_restores_the_strategy_of_a_paused_DaemonSet(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "daemons");
        using Shell shell = ns.OperatorShell();
        shell.Ok(
            $"New-ConsulPetSet consul @kube -Kind DaemonSet -Image $image {ShortTimers} -Wait -TimeoutSeconds 300"
        );
        ns.Api.Patch("daemonsets", "consul", """{ "spec": { "updateStrategy": { "type": "RollingUpdate" } } }""");
        shell.Ok($"Save-ConsulSnapshot consul @kube -Path '{ns.Folder}/data.snap'");
        using var mirror = new RegistryMirror(ns, "daemonsets");

        shell.Ok($"Restore-ConsulSnapshot '{ns.Folder}/data.snap' consul @kube -PreviousPath '{ns.Folder}' -SkipTest");
        Assert.Equal("OnDelete", Strategy());
        shell.Ok("Update-ConsulPetSet consul @kube");

        Assert.Equal("RollingUpdate", Strategy());
        Assert.All(shell.Servers().Values, server => Assert.Equal(mirror.MirroredImage, server.Text("Image")));

        string Strategy() => $"{ns.Api.Get("daemonsets", "consul").At("spec.updateStrategy.type")}";
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Rollback_still_returns_after_a_pause_in_the_middle_of_an_update(ClusterKind cluster)
    {
        const string Update = "Update-ConsulPetSet consul @kube -ServerConfig @{ node_meta = @{ round = 'new' } }";
        using var ns = new TestNamespace(cluster, "middle");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        shell.Ok($"{Update} -Canary");
        using var mirror = new RegistryMirror(ns, "statefulsets")
        {
            AppliesTo = static request => !(bool)request["dryRun"]!,
        };

        Assert.Equal("AdmissionCausedRestart", shell.Run(Update).ErrorId);
        Assert.Equal("OnDelete", $"{ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.type")}");
        mirror.AppliesTo = static _ => true;
        shell.Ok("Undo-ConsulPetSet consul @kube");

        AssertRolledOut(ns, mirror);
        Assert.All(shell.Servers().Keys, server =>
            Assert.False(ns.Api.GetConsul(server, "agent/self").At("Meta").TryGetProperty("round", out _))
        );
    }

    private static int Partition(TestNamespace ns) =>
        ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.rollingUpdate.partition").GetInt32();

    private static void AssertRolledOut(TestNamespace ns, RegistryMirror mirror)
    {
        Assert.All(ns.ServerContainers(), container =>
            Assert.EndsWith(mirror.MirroredImage, container, StringComparison.Ordinal)
        );
        Assert.False(ns.HasOperation());
        Assert.Equal(0, Partition(ns));
    }
}
