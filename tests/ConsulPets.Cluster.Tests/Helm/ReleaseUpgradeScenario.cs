using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>Upgrades and rollbacks with a real Helm, on the fixture chart.</summary>
public sealed class ReleaseUpgradeScenario
{
    private const string Update = TestRelease.Update;

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Runbook_upgrades_and_rolls_back_without_a_new_Pod_or_a_lost_lock(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "release");
        (TestNamespace ns, Shell shell) = (release.Namespace, release.Shell);
        new HelmRelease(ns, isSecured: true).Install(shell);
        shell.Ok($"{Update} -Set @{{ components = $true }}");
        var data = new UserData(ns, HelmRelease.Set);
        Array.ForEach(HelmRelease.Servers, server => ns.Api.PutConsul(server, "session/create", "{}"));
        Dictionary<string, string> uids = ns.Api.PodUids();
        shell.Set("values", release.WriteValues(ns.Cluster.OtherConsulImage, "secured: true\ncomponents: true"));
        shell.Set("version", "1.0.0");
        HashSet<string> keptServers = [.. HelmRelease.Servers];

        Restart("upgrade");

        release.AssertComplete(ns.Cluster.OtherConsulImage);
        Assert.DoesNotContain("policyVersion", release.Helm.Run("get values consul"), StringComparison.Ordinal);

        Restart("rollback");

        release.AssertComplete(ns.Cluster.ConsulImage);

        shell.Ok(RunbookScenario.Block("helm.md", "set"));

        Assert.Equal("debug", ReadLogLevel(release));
        Assert.All(keptServers, server => Assert.Equal(uids[server], ns.Api.PodUids()[server]));
        JsonElement sessions = ns.Api.GetConsul(HelmRelease.Servers[0], "session/list");
        Assert.Superset(keptServers, sessions.EnumerateArray().Select(static one => $"{one.At("Node")}").ToHashSet());
        data.AssertOnEveryServer(HelmRelease.Set);

        // Neither the Job of a rollback nor a field of the module is in the way of a plain upgrade.
        shell.Ok("Undo-ConsulRelease consul");
        string images = $"global.image={ns.Cluster.OtherConsulImage},global.imageK8S={ns.Cluster.OtherConsulImage}";
        release.Helm.Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {images}");

        void Restart(string block)
        {
            // A leader that cannot transfer leadership gets a new Pod.
            if (!ns.Cluster.TransfersLeadership)
            {
                keptServers.Remove(shell.One($"Get-ConsulPetSet {HelmRelease.Set}").Text("Leader"));
            }

            shell.Ok(RunbookScenario.Block("helm.md", block));
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Helm_3_ends_and_restores_a_pause_in_the_values_without_replacing_a_Pod(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "paused", Helm.Programs[^1]);
        (TestNamespace ns, Shell shell) = (release.Namespace, release.Shell);
        release.Install("server.updatePartition=99");
        Dictionary<string, string> uids = ns.Api.PodUids();
        string values = release.WriteValues(ns.Cluster.ConsulImage, "server: { logLevel: debug }");

        shell.Ok($"{Update} -Values $values", ("values", values));

        release.AssertComplete(ns.Cluster.ConsulImage);
        Assert.Equal("debug", ReadLogLevel(release));

        shell.Ok("Undo-ConsulRelease consul -ToRevision 1");

        Assert.Equal(99, release.Set.At("spec.updateStrategy.rollingUpdate.partition").GetInt32());
        Assert.Equal("info", ReadLogLevel(release));

        shell.Ok("Undo-ConsulRelease");

        release.AssertComplete(ns.Cluster.ConsulImage);
        Assert.Equal("debug", ReadLogLevel(release));
        Assert.Empty(ns.ReplacedPods(uids));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Hook_that_needs_the_new_servers_succeeds(ClusterKind cluster)
    {
        const string Hook =
            "for i in $(seq 120); do curl -s consul-server:8500/v1/agent/self | grep -q rack && exit; sleep 1; done; "
            + "exit 1";
        using var release = new TestRelease(cluster, "hook");
        release.Install("server.replicas=1");

        release.Shell.Ok(
            $"{Update} -TimeoutSeconds 90 -Set @{{ hook = $hook; 'server.settings.node_meta.rack' = 'a' }}",
            ("hook", Hook)
        );

        release.AssertComplete(release.Namespace.Cluster.ConsulImage);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Size_and_volumes_change_before_Helm_writes_them(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "grow");
        release.Install("server.replicas=1,server.storage=1Gi");
        var data = new UserData(release.Namespace, HelmRelease.Set);

        release.Shell.Ok($"{Update} -Set @{{ 'server.replicas' = 3; 'server.storage' = '2Gi' }}");

        release.AssertComplete(release.Namespace.Cluster.ConsulImage);
        Assert.Equal(
            ["2Gi", "2Gi", "2Gi"],
            release
                .Api.List("persistentvolumeclaims")
                .Select(static claim => $"{claim.At("spec.resources.requests.storage")}")
        );
        Assert.Contains(
            "The volumes have 2Gi",
            release.AssertRefused("ReleaseRejected", "Undo-ConsulRelease"),
            StringComparison.Ordinal
        );

        release.Shell.Ok($"{Update} -Set @{{ 'server.replicas' = 1 }}");

        Assert.Single(release.Servers);
        data.AssertOnEveryServer(HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Chart_that_is_a_dependency_is_upgraded_and_rolled_back(ClusterKind cluster)
    {
        DirectoryInfo parent = Directory.CreateTempSubdirectory("consulpets-");
        try
        {
            File.WriteAllText(
                Path.Combine(parent.FullName, "Chart.yaml"),
                "{ apiVersion: v2, name: shop, version: 1.0.0 }"
            );
            AdminProgram.Start("cp", ["--recursive", HelmRelease.Chart, parent.CreateSubdirectory("charts").FullName]);
            using var release = new TestRelease(cluster, "parent", Helm.Programs[^1], parent.FullName);
            release.Install("consul.server.replicas=1,consul.server.updatePartition=99");
            Dictionary<string, string> uids = release.Api.PodUids();

            release.Shell.Ok($"{Update} -Set @{{ 'consul.server' = @{{ logLevel = 'debug'; updatePartition = 0 }} }}");
            Assert.Equal("debug", ReadLogLevel(release));

            release.Shell.Ok("Undo-ConsulRelease");
            Assert.Equal("info", ReadLogLevel(release));
            Assert.Empty(release.Namespace.ReplacedPods(uids));
        }
        finally
        {
            parent.Delete(recursive: true);
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Rollback_of_a_plain_upgrade_skips_the_revisions_that_no_server_has_run(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "plain", Helm.Programs[^1]);
        release.Install("server.replicas=1");
        Dictionary<string, string> uids = release.Api.PodUids();
        foreach (string level in (string[])["debug", "trace"])
        {
            string values = $"server.updatePartition=99,server.logLevel={level}";
            release.Helm.Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");
        }

        release.Shell.Ok("Undo-ConsulRelease");

        release.AssertComplete(release.Namespace.Cluster.ConsulImage);
        Assert.Equal("info", ReadLogLevel(release));
        Assert.Empty(release.Namespace.ReplacedPods(uids));
    }

    // Consul 1.8 reports the level of its start also after a reload. All versions log requests only from "debug" on.
    internal static string ReadLogLevel(TestRelease release)
    {
        string marker = $"{Guid.NewGuid():n}";
        var kubectl = new Kubectl(release.Namespace);
        return Assert.Single(release.Servers.Select(ReadLevel).Distinct());

        string ReadLevel(string server)
        {
            release.Api.GetConsul(server, $"status/peers?marker={marker}");
            return kubectl.Run($"logs {server}").Contains(marker, StringComparison.Ordinal) ? "debug" : "info";
        }
    }
}
