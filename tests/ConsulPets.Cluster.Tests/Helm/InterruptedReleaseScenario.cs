using System.Diagnostics;
using System.Text.Json;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Changes of a release that fail, or whose command or Helm is killed.</summary>
public sealed class InterruptedReleaseScenario(ITestOutputHelper output)
{
    private const string Update = TestRelease.Update;
    private const int MaxRuns = 40;

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Upgrade_and_rollback_continue_after_a_kill_at_each_kind_of_write(ClusterKind cluster) =>
        Parallel.ForEach(Helm.Programs, program =>
        {
            using var release = new TestRelease(cluster, "killed", program);
            TestNamespace ns = release.Namespace;
            release.Install("server.updatePartition=99,components=true");
            var data = new UserData(ns, HelmRelease.Set);
            Dictionary<string, string> uids = ns.Api.PodUids();
            string values = release.WriteValues(ns.Cluster.OtherConsulImage, "components: true");

            Assert.Contains("StartHelm", RunToEnd(release, $"{Update} -Values '{values}'"));
            release.AssertComplete(ns.Cluster.OtherConsulImage);

            Assert.Contains("StartHelm", RunToEnd(release, "Undo-ConsulRelease -ToRevision 2"));
            release.AssertComplete(ns.Cluster.ConsulImage);
            Assert.All(HelmRelease.Servers, server => Assert.Equal(uids[server], ns.Api.PodUids()[server]));
            data.AssertOnEveryServer(HelmRelease.Set);
        });

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Revision_of_a_killed_Helm_is_completed_only_if_the_command_has_started_it(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "pending");
        release.Install("server.replicas=1");
        const string Command = $"{Update} -Set @{{ 'server.logLevel' = 'debug'; hook = 'sleep 600' }}";
        release.RunAndKill(Command, ["RecordChange", "Hold"]);
        Wait.Until(
            () =>
                release.Api.Names("pods").Any(static name => name.StartsWith("consul-hook", StringComparison.Ordinal)),
            "no hook runs"
        );
        release.AssertRefused("ReleaseIsPending", $"{Update} -TimeoutSeconds 1");
        string change = release
            .Set.At("metadata")
            .GetProperty("annotations")
            .GetProperty("consulpets.io/release-change")
            .GetString()!;
        using (var helm = Process.GetProcessById(JsonDocument.Parse(change).RootElement.At("helm.id").GetInt32()))
        {
            helm.Kill();
        }

        Assert.Contains(
            "holds the servers",
            release.Shell.One("Test-ConsulPetSet | Where-Object Name -eq Release").Text("Detail"),
            StringComparison.Ordinal
        );

        release.Shell.Ok($"{Update} -Set @{{ 'server.logLevel' = 'debug'; hook = 'true' }}");

        Assert.Equal(["superseded", "failed", "deployed"], release.Statuses);
        Assert.Equal("debug", ReleaseUpgradeScenario.ReadLogLevel(release));
        release.AssertComplete(release.Namespace.Cluster.ConsulImage);

        release.Api.Patch(
            "secrets",
            "sh.helm.release.v1.consul.v3",
            """{"metadata":{"labels":{"status":"pending-upgrade"}}}"""
        );
        release.AssertRefused("ReleaseIsPending", "Undo-ConsulRelease");
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Harmful_change_stops_at_the_first_server_and_the_suggested_rollback_repairs_it(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "harmful");
        release.Install();
        var data = new UserData(release.Namespace, HelmRelease.Set);

        // 'consul validate' opens no file, so only a server that starts notices this.
        ShellResult result = release.Shell.Run(
            $"{Update} -Set @{{ 'server.settings.log_file' = '/missing/consul.log' }} -TimeoutSeconds 60"
        );

        output.WriteLine($"{Assert.Single(result.Errors)}");
        Assert.Contains(
            "run: Undo-ConsulRelease consul",
            result.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Equal("OnDelete", release.Strategy);
        Assert.Equal(
            2,
            release.Servers.Count(server =>
                release.Api.Get("pods", server).At("status.containerStatuses")[0].At("restartCount").GetInt32() == 0
            )
        );

        release.Shell.Ok("Undo-ConsulRelease consul");

        release.AssertComplete(release.Namespace.Cluster.ConsulImage);
        data.AssertOnEveryServer(HelmRelease.Set);

        // The revision whose rollout has failed is no way back.
        Assert.Contains(
            "to revision 1",
            release.Shell.Show("Undo-ConsulRelease consul -WhatIf"),
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Failed_hook_leaves_no_hold_and_Helm_3_rolls_back_objects_that_it_has_not_deleted(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "failed", Helm.Programs[^1]);
        release.Install("server.replicas=1,components=true");
        new Kubectl(release.Namespace).Run(
            "annotate deployment consul-webhook-cert-manager helm.sh/resource-policy=keep"
        );

        ShellResult result = release.Shell.Run(
            $"{Update} -Set @{{ 'server.logLevel' = 'debug'; 'server.settings.node_meta.rack' = 'a'; components = $false; hook = 'false' }}"
        );

        Assert.Equal("HelmFailed", result.ErrorId);

        // Helm compares with revision 1, so it would not remove the file that only the failed revision has.
        Assert.Contains(
            "consul-server-config",
            release.AssertRefused("ReleaseDiffers", Update),
            StringComparison.Ordinal
        );
        Assert.Equal("RollingUpdate", release.Strategy);

        release.Shell.Ok("Undo-ConsulRelease");

        release.AssertComplete(release.Namespace.Cluster.ConsulImage);
        Assert.Equal("info", ReleaseUpgradeScenario.ReadLogLevel(release));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Second_attempt_does_not_excuse_a_component_that_the_first_one_has_broken(ClusterKind cluster)
    {
        const string Command = $"{Update} -Set @{{ components = 'exit 1' }} -TimeoutSeconds 15";
        using var release = new TestRelease(cluster, "component");
        release.Install("server.replicas=1");

        Assert.Equal("WaitTimedOut", release.Shell.Run(Command).ErrorId);
        Assert.Equal("WaitTimedOut", release.Shell.Run(Command).ErrorId);

        release.Shell.Ok("Undo-ConsulRelease");
        Assert.Empty(new Kubectl(release.Namespace).Run("get deployments --output name").Trim());
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Plan_is_refused_if_the_servers_were_resized_during_the_prompt(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "prompt");
        release.Install("server.replicas=1");
        using Shell colleague = release.Namespace.OperatorShell();
        release.Shell.Host.OnQuestion = () => colleague.Ok("Resize-ConsulPetSet consul-server 3 @kube");

        Assert.Equal("PetSetChanged", release.Shell.Run($"{Update} -Confirm").ErrorId);

        Assert.Equal(3, release.Servers.Length);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void First_installation_with_too_many_servers_is_corrected(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "first");
        string image = release.Namespace.Cluster.ConsulImage;
        release.Helm.Run(
            $"install consul {HelmRelease.Chart} --set global.image={image},global.imageK8S={image},server.replicas=5"
        );
        Wait.Until(
            () => release.Api.List("pods").Count(static pod => $"{pod.At("status.phase")}" == "Running") == 3,
            "the servers do not start"
        );

        release.Shell.Ok($"{Update} -Set @{{ 'server.replicas' = 3 }}");

        release.AssertComplete(image);
        Assert.Equal(3, release.Shell.Ok("Get-ConsulRaftPeer").Output.Count);
    }

    private List<string> RunToEnd(TestRelease release, string command)
    {
        var kinds = new List<string>();
        while (kinds.Count < MaxRuns && !kinds.Contains("EndHold") && release.RunAndKill(command, kinds) is { } write)
        {
            kinds.Add(write.Split(' ')[0]);
        }

        output.WriteLine($"killed after {string.Join(", ", kinds)}");
        return kinds;
    }
}
