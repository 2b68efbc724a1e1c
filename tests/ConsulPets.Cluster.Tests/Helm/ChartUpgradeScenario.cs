using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// HashiCorp's own chart from version 2.0 to 2.1, with TLS, ACLs, and the injector. Consul 2.0 rejects a setting of the
/// newer chart, and Kubernetes refuses a definition of the older one.
/// </summary>
public sealed class ChartUpgradeScenario(ITestOutputHelper output)
{
    private const string Update = $"{TestRelease.Update} -Values $values";

    private static readonly string? OldChart = Environment.GetEnvironmentVariable("CONSULPETS_TEST_OLD_CHART");

    public static string? SkipReason =>
        string.IsNullOrEmpty(OldChart) || string.IsNullOrEmpty(ChartMesh.Chart)
            ? "needs chart 2.0: see CONSULPETS_TEST_OLD_CHART in tests/README.md"
            : null;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsOldChart = true, NeedsModernImages = true)]
    public void Data_and_locks_survive_the_upgrade_and_the_rollback(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "charts", Helm.Programs[^1], ChartMesh.Chart);
        using var chart = new ChartMesh(release.Namespace, output);
        (string oldImage, string newImage) = TestCluster.ModernImages!.Value;
        Install(release, servers: 3, "--set=server.updatePartition=99");
        var data = new UserData(release.Namespace, HelmRelease.Set);
        Array.ForEach(HelmRelease.Servers, server => release.Api.PutConsul(server, "session/create", "{}"));

        release.Shell.Ok(Update);
        release.AssertComplete(newImage);

        release.Shell.Ok("Undo-ConsulRelease consul");
        release.AssertComplete(oldImage);

        Assert.Equal(3, release.Api.GetConsul(HelmRelease.Servers[0], "session/list").GetArrayLength());
        data.AssertOnEveryServer(HelmRelease.Set);
        Assert.DoesNotContain("acl-init", new Kubectl(release.Namespace).Run("get jobs"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsOldChart = true, NeedsModernImages = true)]
    public void Only_server_starts_again_at_each_stage_of_a_killed_upgrade_and_rollback(ClusterKind cluster)
    {
        using var release = new TestRelease(cluster, "stages", Helm.Programs[0], ChartMesh.Chart);
        using var chart = new ChartMesh(release.Namespace, output);
        (string oldImage, string newImage) = TestCluster.ModernImages!.Value;
        string values = Install(release, servers: 1);
        var data = new UserData(release.Namespace, HelmRelease.Set);

        RunInStages($"{TestRelease.Update} -Values '{values}'", "WriteTemplate", "StartHelm");
        release.AssertComplete(newImage);

        RunInStages("Undo-ConsulRelease", "StartHelm");
        release.AssertComplete(oldImage);
        data.AssertOnEveryServer(HelmRelease.Set);

        void RunInStages(string command, params string[] stages)
        {
            foreach (string stage in stages)
            {
                Assert.StartsWith(stage, release.RunAndKill(command, Writes.Except([stage])), StringComparison.Ordinal);
                bool runsHelm = stage == "StartHelm";
                Wait.Until(() => !runsHelm || HasHelmWritten(), "Helm writes nothing");
                RestartServer(release);
            }

            release.Shell.Ok(command);
        }

        bool HasHelmWritten() =>
            release.Set.At("status.updateRevision").GetString()
            != release
                .Api.Get("pods", HelmRelease.Servers[0])
                .At("metadata.labels.controller-revision-hash")
                .GetString();
    }

    private static string[] Writes =>
        [
            .. "RecordChange FreezePartition WriteTemplate SetPartition LowerPartition AnnotateOperation".Split(' '),
            .. "PrepareRestart RestartInPlace LendCpu RestoreCpu ReleaseOperation Hold Delete StartHelm".Split(' '),
        ];

    // Restarts the container, which keeps its image, and then deletes the Pod.
    private static void RestartServer(TestRelease release)
    {
        string server = HelmRelease.Servers[0];
        int restarts = CountRestarts();
        release.Api.TrySendToConsul(HttpMethod.Put, server, "agent/leave", TimeSpan.FromSeconds(30));
        Wait.Until(() => CountRestarts() > restarts, "the container does not restart");
        release.Shell.Ok("Wait-ConsulPetSet consul-server -For Leader");
        new Kubectl(release.Namespace).Run($"delete pod {server}");
        release.Shell.Ok("Wait-ConsulPetSet consul-server -For Leader");

        int CountRestarts() =>
            release.Api.Get("pods", server).At("status.containerStatuses")[0].At("restartCount").GetInt32();
    }

    // The chart creates its ACL tokens only without a pause, so the options follow in an upgrade.
    private static string Install(TestRelease release, int servers, params string[] options)
    {
        string values = Path.Combine(release.Namespace.Folder, "values.yaml");
        File.WriteAllText(
            values,
            $$"""
            global:
              name: consul
              tls: { enabled: true }
              acls: { manageSystemACLs: true }
              gossipEncryption: { autoGenerate: true }
            server:
              replicas: {{servers}}
              extraConfig: '{"disable_update_check": true}'
              resources: { requests: { cpu: 100m, memory: 200Mi }, limits: { cpu: "1", memory: 400Mi } }
            connectInject:
              namespaceSelector: "matchLabels: { kubernetes.io/metadata.name: {{release.Namespace.Name}} }"
              resources: { requests: { cpu: 100m, memory: 200Mi }, limits: { cpu: 500m, memory: 300Mi } }
            """
        );
        release.Shell.Set("values", values);
        release.Helm.Run(["install", "consul", OldChart!, "--values", values, "--wait"]);
        if (options.Length > 0)
        {
            release.Helm.Run(["upgrade", "consul", OldChart!, "--reuse-values", "--no-hooks", .. options]);
        }

        release.Shell.Ok("Wait-ConsulPetSet consul-server");
        return values;
    }
}
