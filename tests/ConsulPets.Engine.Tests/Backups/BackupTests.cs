using System.Text.Json.Nodes;
using ConsulPets.Backups;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Operations;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Backups;

public class BackupTests : FakeClusterTest
{
    private const string CronJobs =
        """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true},{"name":"cronjobs/status","kind":"CronJob"}]}""";
    private static readonly BackupSettings Defaults = new(null, null, null, null);

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();

        // Kubernetes 1.20 serves Jobs as v1, and CronJobs as v1beta1.
        Lab.Server.On(
            "GET",
            "/apis/batch/v1",
            200,
            """{"resources":[{"name":"jobs","kind":"Job","namespaced":true}]}"""
        );
        Lab.Server.On("GET", "/apis/batch/v1beta1", 200, CronJobs);
    }

    private async Task<JsonObject> EnableAsync(BackupSettings? settings = null)
    {
        var scheduler = new BackupScheduler(Lab.Cluster, await Lab.WorkloadAsync());
        BackupPlan plan = await scheduler.PlanAsync(settings ?? Defaults, Token);
        await scheduler.EnableAsync(plan, Token);
        return Lab.Set.Cluster.Find("default", "cronjobs", "consul-backup")!;
    }

    [Fact]
    public async Task Volume_that_is_not_bound_cannot_be_resized()
    {
        await EnableAsync();
        JsonObject claim = Lab
            .Set.Cluster.Find("default", "persistentvolumeclaims", "consul-backup")!
            .DeepClone()
            .AsObject();
        claim["status"] = new JsonObject { ["phase"] = "Pending" };
        Lab.Set.Cluster.Put("persistentvolumeclaims", claim);
        await EnableAsync(Defaults with { StorageSize = "10Gi" });
        await FailsAsync(ErrorId.InvalidArgument, () => EnableAsync(Defaults with { StorageSize = "20Gi" }));
    }

    [Fact]
    public async Task Backups_are_refused_while_only_Vault_has_the_CA()
    {
        Lab.Set.Change(static set =>
        {
            set["spec"]!["template"]!["metadata"]!["annotations"] = new JsonObject
            {
                ["vault.hashicorp.com/agent-inject"] = "true",
            };
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["ports"]![0]!["containerPort"] = 8501;
        });
        await FailsAsync(ErrorId.BackupNotSupported, () => EnableAsync());
        Assert.Empty(Lab.Server.Writes);
        Lab.Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/ca-config-map"] = "copy" }
        );
        Assert.Contains("/credentials/ca.crt", (await EnableAsync()).ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backups_run_where_the_servers_run_and_refer_to_their_credentials()
    {
        Lab.Set.Change(static set =>
        {
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/token-secret"] = "consul-token" };
            set["spec"]!["template"]!["metadata"]!["labels"]!["sidecar.istio.io/inject"] = "false";
            JsonNode spec = set["spec"]!["template"]!["spec"]!;
            spec["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits":{"cpu":"2","memory":"100Mi"}}""");
            spec["nodeSelector"] = new JsonObject { ["disk"] = "ssd" };
            spec["securityContext"] = new JsonObject { ["fsGroup"] = 1000, ["runAsUser"] = 100 };
            spec["imagePullSecrets"] = new JsonArray(new JsonObject { ["name"] = "registry" });
        });
        JsonObject cronJob = await EnableAsync();
        JsonNode pod = cronJob["spec"]!["jobTemplate"]!["spec"]!["template"]!;
        foreach (string field in (string[])["nodeSelector", "securityContext", "imagePullSecrets"])
        {
            Assert.True(
                JsonNode.DeepEquals(Lab.Set.Workload["spec"]!["template"]!["spec"]![field], pod["spec"]![field])
            );
        }

        Assert.Equal("hashicorp/consul:1.21.4", (string?)pod["spec"]!["containers"]![0]!["image"]);
        Assert.Contains("\"name\":\"consul-token\"", pod["spec"]!["volumes"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.Contains(
            "http://consul.default.svc:8500",
            pod["spec"]!["containers"]![0]!["env"]!.ToJsonString(),
            StringComparison.Ordinal
        );

        // A quota can require limits. A request must not exceed them.
        Assert.Equal(
            """{"requests":{"cpu":"100m","memory":"100Mi"},"limits":{"cpu":"2","memory":"100Mi"}}""",
            pod["spec"]!["containers"]![0]!["resources"]!.ToJsonString()
        );
        Assert.Equal("false", (string?)pod["metadata"]!["labels"]!["sidecar.istio.io/inject"]);

        // Otherwise, Services would send requests to these Pods.
        JsonObject selector = Lab.Set.Workload["spec"]!["selector"]!["matchLabels"]!.AsObject();
        Assert.DoesNotContain(selector, label =>
            (string?)pod["metadata"]!["labels"]![label.Key] == (string?)label.Value
        );
    }

    [Fact]
    public async Task Omitted_settings_stay_as_they_are()
    {
        await EnableAsync(new BackupSettings("0 * * * *", 3, "2Gi", null));
        await new BackupStopper(Lab.Cluster, "default", "consul").RunAsync(purgesVolume: false, Token);
        JsonObject changed = await EnableAsync(new BackupSettings(null, 5, "4Gi", null));
        Assert.Equal(("0 * * * *", false), ((string?)changed["spec"]!["schedule"], (bool?)changed["spec"]!["suspend"]));
        ObservedBackups backups = Assert.Single(await new BackupReader(Lab.Api).ReadAsync("default", null, Token));
        Assert.Equal(("consul", 5), (backups.PetSet, backups.Schedule.Keep));
        Assert.Equal(
            "4Gi",
            (string?)
                Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "consul-backup")!["spec"]!["resources"]![
                    "requests"
                ]!["storage"]
        );
    }

    [Theory]
    [InlineData("cronjobs", "batch/v1beta1")]
    [InlineData("persistentvolumeclaims", "v1")]
    public async Task Objects_of_the_user_are_not_replaced_or_deleted(string plural, string version)
    {
        Lab.Set.Cluster.Put(
            plural,
            new JsonObject
            {
                ["apiVersion"] = version,
                ["metadata"] = new JsonObject { ["name"] = "consul-backup", ["namespace"] = "default" },
            }
        );
        ConsulPetsException refusal = await FailsAsync(ErrorId.BackupNotManaged, () => EnableAsync());
        Assert.Matches("Deleting the .* first", refusal.RecommendedAction);
        await FailsAsync(ErrorId.BackupNotEnabled, () =>
            new BackupStopper(Lab.Cluster, "default", "consul").PlanAsync(purgesVolume: true, Token)
        );
        await new BackupStopper(Lab.Cluster, "default", "consul").RunAsync(purgesVolume: true, Token);
        Assert.NotNull(Lab.Set.Cluster.Find("default", plural, "consul-backup"));
    }

    [Theory]
    [InlineData(false, "pause the CronJob", "")]
    [InlineData(true, "delete the CronJob, delete the volume", "cronjobs, persistentvolumeclaims")]
    public async Task Stored_backups_are_deleted_only_on_request_and_after_their_CronJob(
        bool purges,
        string plan,
        string deleted
    )
    {
        await EnableAsync();
        var stopper = new BackupStopper(Lab.Cluster, "default", "consul");

        Assert.Equal(
            plan,
            string.Join(", ", (await stopper.PlanAsync(purges, Token)).Steps.Select(static step => step.Action))
        );
        await stopper.RunAsync(purges, Token);

        IEnumerable<FakeRequest> deletions = Lab.Server.Writes.Where(static write => write.Method == "DELETE");
        Assert.Equal(deleted, string.Join(", ", deletions.Select(static write => write.Path.Split('/')[^2])));
    }

    [Fact]
    public async Task Backups_follow_the_image_of_an_update()
    {
        await EnableAsync();
        ObservedWorkload workload = await Lab.WorkloadAsync();
        var preparer = new TemplatePreparer(Lab.Cluster);
        Assert.Null((await preparer.PrepareUpdateAsync(workload, new TemplateChange(), Token)).BackupCronJob);

        PreparedTemplate template = await preparer.PrepareUpdateAsync(
            workload,
            new TemplateChange { Image = "hashicorp/consul:1.22.0" },
            Token
        );
        await new OperationWriter(Lab.Cluster, template).PrepareAsync(workload, Token);
        ObservedBackups backups = Assert.Single(await new BackupReader(Lab.Api).ReadAsync("default", "consul", Token));
        Assert.Equal("hashicorp/consul:1.22.0", backups.Image);
    }

    [Fact]
    public async Task Pod_that_reads_a_backup_is_deleted_with_the_CronJob()
    {
        JsonObject cronJob = await EnableAsync();
        using var killed = new CancellationTokenSource();
        var backup = new ConsulBackup
        {
            Name = "consul-20261218T030000Z.snap",
            PetSet = "consul",
            Namespace = "default",
            Time = default,
            Size = 1,
            IsTested = true,
        };
        var volume = new BackupVolume(
            Lab.Cluster with
            {
                OnWaiting = _ => killed.Cancel(),
            },
            backup.Namespace!,
            backup.PetSet
        );
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            volume.CopyToAsync(backup.Name, Stream.Null, killed.Token)
        );
        JsonNode pod = JsonNode.Parse(
            Lab.Server.Writes.Single(static write =>
                write is { Method: "POST" } && write.Path.EndsWith("/pods", StringComparison.Ordinal)
            ).Body
        )!;
        Assert.Equal((string?)cronJob["metadata"]!["uid"], (string?)pod["metadata"]!["ownerReferences"]![0]!["uid"]);
    }

    /// <summary>Without its service account, no Pod could list the backups. Helm's account remains.</summary>
    [Theory]
    [InlineData(PetSetLabels.Manager, null)]
    [InlineData("Helm", "consul")]
    public async Task Removed_set_keeps_its_backups_and_saves_no_more(string manager, string? account)
    {
        JsonNode labels = Lab.Set.Workload["metadata"]!["labels"]!.DeepClone();
        labels[PetSetLabels.ManagedBy] = manager;
        var metadata = new JsonObject
        {
            ["name"] = "consul",
            ["namespace"] = "default",
            ["labels"] = labels,
        };
        Lab.Set.Cluster.Put("serviceaccounts", new JsonObject { ["apiVersion"] = "v1", ["metadata"] = metadata });
        Lab.Set.Change(static set => set["spec"]!["template"]!["spec"]!["serviceAccountName"] = "consul");
        JsonNode before = (await EnableAsync())["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]!;
        Assert.Equal("consul", (string?)before["serviceAccountName"]);
        var remover = new PetSetRemover(Lab.Cluster);
        RemovalPlan plan = await remover.PlanAsync("default", "consul", keepPods: false, purgeVolumes: true, Token);
        Assert.Equal("pause the CronJob", plan.Steps[^1].Action);
        await remover.RemoveAsync(plan, waits: false, TimeSpan.FromSeconds(30), Token);
        JsonNode after = Lab.Set.Cluster.Find("default", "cronjobs", "consul-backup")!["spec"]!;
        Assert.True((bool?)after["suspend"]);
        Assert.Equal(account, (string?)after["jobTemplate"]!["spec"]!["template"]!["spec"]!["serviceAccountName"]);
        Assert.NotNull(Lab.Set.Cluster.Find("default", "persistentvolumeclaims", "consul-backup"));
    }
}
