using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

/// <summary>The command of docs/start-guard.md on a Helm release.</summary>
public sealed class HelmGuardScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Guard_survives_an_upgrade_and_keeps_the_data_of_the_chart(ClusterKind cluster) =>
        Parallel.ForEach(Helm.Programs, program => Guard(cluster, program, isSecured: program == Helm.Programs[0]));

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Update_that_replaces_all_Pods_adds_the_guard_unless_it_was_removed(ClusterKind cluster)
    {
        const string Update = $"Update-ConsulPetSet {HelmRelease.Set} @kube -ReplacePods";
        const string Note = "get the start guard";
        using var ns = new TestNamespace(cluster, "offered");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        Assert.Contains(Note, shell.Show($"{Update} -Label @{{ run = 'first' }} -WhatIf"), StringComparison.Ordinal);

        // The rollback of an incomplete update does not count as a removal.
        shell.Ok($"{Update} -Label @{{ run = 'canary' }} -Canary");
        shell.Ok($"Undo-ConsulPetSet {HelmRelease.Set} @kube");
        shell.Ok($"{Update} -Label @{{ run = 'first' }}");

        Assert.All(HelmRelease.Servers, server =>
            Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport(server), StringComparison.Ordinal)
        );
        shell.Ok($"{Update} -StartGuard:$false");
        string plan = shell.Show($"{Update} -Label @{{ run = 'second' }} -WhatIf");
        Assert.DoesNotContain(Note, plan, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Guard_that_was_removed_during_an_incomplete_update_stays_removed(ClusterKind cluster)
    {
        const string Update = $"Update-ConsulPetSet {HelmRelease.Set} @kube -ReplacePods";
        using var ns = new TestNamespace(cluster, "unwanted");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.Ok($"{Update} -Label @{{ run = 'first' }} -Canary");

        shell.Ok($"{Update} -Label @{{ run = 'first' }} -StartGuard:$false");

        string plan = shell.Show($"{Update} -Label @{{ run = 'second' }} -WhatIf");
        Assert.DoesNotContain("get the start guard", plan, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Helm_upgrade_that_replaces_all_Pods_adds_the_guard_and_its_rollback_keeps_it(ClusterKind cluster)
    {
        const string Update = $"{TestRelease.Update} -Set @{{ 'server.affinity' = $false }}";
        using var release = new TestRelease(cluster, "upgradeguard");
        release.Install("server.replicas=1");
        Assert.Contains("get the start guard", release.Shell.Show($"{Update} -WhatIf"), StringComparison.Ordinal);

        release.Shell.Ok(Update);
        AssertGuarded();

        release.Shell.Ok("Undo-ConsulRelease");
        AssertGuarded();

        void AssertGuarded()
        {
            release.AssertComplete(release.Namespace.Cluster.ConsulImage);
            string? report = release.Namespace.ReadStartGuardReport(HelmRelease.Servers[0]);
            Assert.StartsWith(StartGuardScenario.Guarded, report, StringComparison.Ordinal);
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Helm_upgrade_gives_an_only_server_with_a_mesh_the_guard(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "onlyguard");
        release.Install("server.replicas=1");
        var data = new UserData(release.Namespace, HelmRelease.Set);
        string image = release.Namespace.Cluster.OtherConsulImage;

        release.Shell.Ok($"{TestRelease.Update} -Set @{{ 'global.image' = '{image}' }}");

        release.AssertComplete(image);
        string? report = release.Namespace.ReadStartGuardReport(HelmRelease.Servers[0]);
        Assert.StartsWith(StartGuardScenario.Guarded, report, StringComparison.Ordinal);
        data.AssertOnEveryServer(HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Helm_rollback_gives_an_only_server_with_a_mesh_the_guard(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "undoguard");
        release.Install("server.replicas=1");
        string image = release.Namespace.Cluster.OtherConsulImage;
        release.Helm.Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set global.image={image} --wait");
        release.Shell.Ok($"Wait-ConsulPetSet {HelmRelease.Set} -For Stable");
        var data = new UserData(release.Namespace, HelmRelease.Set);

        release.Shell.Ok("Undo-ConsulRelease");

        string? report = release.Namespace.ReadStartGuardReport(HelmRelease.Servers[0]);
        Assert.StartsWith(StartGuardScenario.Guarded, report, StringComparison.Ordinal);
        data.AssertOnEveryServer(HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true, NeedsConsul = "1.22")]
    public void Rollout_of_a_paused_upgrade_that_replaces_all_Pods_adds_the_guard(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "pausedguard");
        release.Install("server.replicas=1");
        release.Helm.Run(
            $"upgrade consul {HelmRelease.Chart} --reuse-values --set server.updatePartition=99,server.affinity=false"
        );

        release.Shell.Ok($"Update-ConsulPetSet {HelmRelease.Set}");

        string? report = release.Namespace.ReadStartGuardReport(HelmRelease.Servers[0]);
        Assert.StartsWith(StartGuardScenario.Guarded, report, StringComparison.Ordinal);
    }

    private static void Guard(ClusterKind cluster, string program, bool isSecured)
    {
        using var ns = new TestNamespace(cluster, "chartguard");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        new HelmRelease(ns, isSecured, program).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);

        Assert.Empty(shell.Ok(Assert.Single(RunbookScenario.Blocks("../start-guard.md"))).Warnings);
        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul-server | Where-Object Name -eq Source").Text("Result")
        );

        ns.Api.Create(
            "apiVersion: v1\nkind: Secret\nmetadata: { name: slow }\n"
                + $"stringData: {{ slow.hcl: 'pid_file = \"{SlowStart.Folder}/pid\"' }}"
        );
        new Helm(ns, program).Run(
            $"upgrade consul {HelmRelease.Chart} --reuse-values --set "
                + "server.updatePartition=99,server.extraVolumes[0].name=slow"
        );
        shell.Ok("Update-ConsulPetSet consul-server");
        Assert.All(HelmRelease.Servers, server =>
            Assert.StartsWith(StartGuardScenario.Guarded, ns.ReadStartGuardReport(server), StringComparison.Ordinal)
        );
        data.AssertOnEveryServer(HelmRelease.Set);
        if (isSecured)
        {
            using var slow = new SlowStart(ns, HelmRelease.Set);
            GuardedCrashScenario.SurviveEachStart(ns, shell, HelmRelease.Set);
        }
    }
}
