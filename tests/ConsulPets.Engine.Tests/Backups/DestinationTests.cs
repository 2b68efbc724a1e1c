using System.Text.Json.Nodes;
using ConsulPets.Backups;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Operations;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Backups;

public class DestinationTests : FakeClusterTest
{
    private static readonly DestinationArguments Given = new(
        "safe:consul",
        "backups",
        "uploader",
        "registry/rclone:1",
        5
    );

    private JsonObject CronJob => Lab.Set.Cluster.Find("default", "cronjobs", "consul-backup")!;

    private JsonNode Template => CronJob["spec"]!["jobTemplate"]!["spec"]!["template"]!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Lab.Server.On(
            "GET",
            "/apis/batch/v1",
            200,
            """{"resources":[{"name":"cronjobs","kind":"CronJob","namespaced":true}]}"""
        );
        Put(
            "secrets",
            """{"apiVersion":"v1","metadata":{"name":"backups","namespace":"default"},"data":{"RCLONE_CONFIG_SAFE_TYPE":"Y3J5cHQ="}}"""
        );
    }

    [Theory]
    [InlineData("safe:consul", "missing", "does not exist")]
    [InlineData("s3:consul", "backups", "has no entry RCLONE_CONFIG_S3_TYPE")]
    public async Task Secret_must_define_the_remote(string path, string secret, string reason)
    {
        ConsulPetsException error = await FailsAsync(ErrorId.DestinationNotUsable, () =>
            EnableAsync(new(path, secret))
        );
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Each_container_gets_only_its_own_credentials()
    {
        Lab.Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/token-secret"] = "consul-token" }
        );
        Assert.True(await EnableAsync(Given) is { ChecksDestination: true, Schedule.Destination.IsEncrypted: true });
        (JsonNode backup, JsonNode upload) = (
            Template["spec"]!["initContainers"]![0]!,
            Template["spec"]!["containers"]![0]!
        );
        Assert.Null(backup["envFrom"]);
        Assert.Equal("backups", (string?)upload["envFrom"]![0]!["secretRef"]!["name"]);
        Assert.Contains(backup["volumeMounts"]!.AsArray(), static mount => (string?)mount!["name"] == "credentials");
        Assert.Equal(
            ["backups", "tmp", "manifest"],
            upload["volumeMounts"]!.AsArray().Select(static mount => (string?)mount!["name"])
        );
        Assert.Equal(
            ("uploader", "uploader"),
            ((string?)Template["spec"]!["serviceAccountName"], (string?)Template["spec"]!["serviceAccount"])
        );
    }

    [Theory]
    [InlineData("-encrypt=s3cret")]
    [InlineData("-x=http://bob:s3cret@host/")]
    public async Task Encrypted_manifest_keeps_a_secret_that_the_set_has_in_plain_text(string argument)
    {
        Lab.Set.Change(set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"] = new JsonArray("agent", "-server", argument)
        );

        await EnableAsync(Given);

        JsonObject? map = Lab.Set.Cluster.Find("default", "configmaps", StoredManifest.GetName("consul"));
        Assert.Contains(argument, $"{map?["data"]!["manifest.yaml"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secret_in_plain_text_reaches_no_unencrypted_upload()
    {
        Lab.Set.Cluster.Change("default", "secrets", "backups", static secret =>
            secret["data"]!["RCLONE_CONFIG_S3_TYPE"] = "czM="
        );
        await EnableAsync(new("s3:consul", "backups"));
        Lab.Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"] = new JsonArray("agent", "-encrypt=s3cret")
        );

        await new StoredManifest(Lab.Cluster, await Lab.WorkloadAsync()).RefreshAsync(Token);
        Assert.DoesNotContain("s3cret", $"{FindManifest()!}", StringComparison.Ordinal);

        await EnableAsync(new("s3:consul", "backups"));
        Assert.Null(FindManifest());

        JsonObject? FindManifest() => Lab.Set.Cluster.Find("default", "configmaps", StoredManifest.GetName("consul"));
    }

    [Fact]
    public async Task Destination_stays_after_an_update_and_after_other_settings()
    {
        BackupDestination? destination = (await EnableAsync(Given)).Schedule.Destination;
        Assert.False((await EnableAsync(new())).ChecksDestination);
        ObservedWorkload workload = await Lab.WorkloadAsync();
        PreparedTemplate template = await new TemplatePreparer(Lab.Cluster).PrepareUpdateAsync(
            workload,
            new TemplateChange { Image = "hashicorp/consul:1.22.0" },
            Token
        );
        await new OperationWriter(Lab.Cluster, template).PrepareAsync(workload, Token);
        ObservedBackups backups = await ReadAsync();
        Assert.Equal(("hashicorp/consul:1.22.0", destination), (backups.Image, backups.Schedule.Destination));
    }

    [Fact]
    public async Task Empty_destination_restores_the_CronJob_without_uploads()
    {
        BackupPlan before = await EnableAsync(new());
        await EnableAsync(Given);
        BackupPlan after = await EnableAsync(new(string.Empty));
        Assert.Equal("stop the uploads to", after.Steps[^1].Action);
        Assert.Equal(before.CronJob.Json.ToJsonString(), after.CronJob.Json.ToJsonString());
    }

    [Theory]
    [InlineData("safe:consul", "consul")]
    [InlineData("safe:other", null)]
    public async Task Reading_uses_the_account_of_the_uploads_while_it_exists(string path, string? expected)
    {
        Lab.Set.Change(static set => set["spec"]!["template"]!["spec"]!["serviceAccountName"] = "consul");
        await EnableAsync(new("safe:consul", "backups"));
        var remote = new RemoteBackups(Lab.Cluster, "default", new(path, "backups"));
        Assert.Null((await remote.ReadTemplateAsync(Token)).TextOrNull("spec", "serviceAccountName"));
        Put("serviceaccounts", """{"apiVersion":"v1","metadata":{"name":"consul","namespace":"default"}}""");
        Assert.Equal(expected, (await remote.ReadTemplateAsync(Token)).TextOrNull("spec", "serviceAccountName"));
    }

    // An upload without a result leaves the report of the previous run, which lists one backup.
    [Theory]
    [InlineData("""{"terminated":{"message":"done\n"}}""", null, 2)]
    [InlineData("""{"terminated":{"message":"failed: Cannot write\n"}}""", "Cannot write", 2)]
    [InlineData("""{"terminated":{"message":"failed: https://a:hunter22@s3"}}""", "https://a:[hidden]@s3", 2)]
    [InlineData("""{"terminated":{"reason":"OOMKilled"}}""", "The upload was interrupted (OOMKilled)", 2)]
    [InlineData(
        """{"terminated":{"reason":"Error","message":"sh: No space left\n"}}""",
        "The upload was interrupted (Error): sh: No space left",
        2
    )]
    [InlineData("""{"waiting":{"message":"secret not found"}}""", "The upload does not start: secret not found", 2)]
    [InlineData("""{"waiting":{"reason":"PodInitializing"}}""", null, 1)]
    [InlineData("""{"running":{}}""", null, 1)]
    public async Task Result_of_the_upload_is_reported_with_the_backups_on_the_volume(
        string state,
        string? problem,
        int count
    )
    {
        await EnableAsync(Given);
        AddRun(1, """{"terminated":{"message":"done"}}""");
        AddRun(2, state);
        BackupReport report = (await ReadAsync()).Report!;
        Assert.Equal((problem, count), (report.Problem, report.Backups.Count));
    }

    [Theory]
    [InlineData("safe:consul", "s3:consul", true)]
    [InlineData("s3:consul", "safe:consul", false)]
    [InlineData("s3:consul", "s3:other", true)]
    [InlineData("s3:consul", "s3:consul", false)]
    [InlineData("safe:consul", "", false)]
    public async Task Plan_knows_when_unencrypted_uploads_start(string before, string after, bool starts)
    {
        Lab.Set.Cluster.Change("default", "secrets", "backups", static secret =>
            secret["data"]!["RCLONE_CONFIG_S3_TYPE"] = "czM="
        );
        await EnableAsync(new(before, "backups"));
        Assert.Equal(starts, (await EnableAsync(new(after))).StartsPlainUploads);
    }

    private void AddRun(int day, string upload)
    {
        string list = string.Concat(
            Enumerable.Range(1, day).Select(static number => $"2026010{number}T030000Z.snap 9\\n")
        );
        Put(
            "pods",
            $$"""
            { "apiVersion": "v1", "metadata": { "name": "run-{{day}}", "namespace": "default", "labels": {{Template[
                "metadata"
            ]!["labels"]}} },
              "status": {
                "initContainerStatuses": [{ "name": "backup",
                  "state": { "terminated": { "message": "{{list}}done", "finishedAt": "2026-01-0{{day}}T03:01:00Z" } } }],
                "containerStatuses": [{ "name": "upload", "state": {{upload}} }] } }
            """
        );
    }

    private void Put(string plural, string json) => Lab.Set.Cluster.Put(plural, JsonNode.Parse(json)!.AsObject());

    private async Task<ObservedBackups> ReadAsync() =>
        Assert.Single(await new BackupReader(Lab.Api).ReadAsync("default", "consul", Token));

    // The fake runs no Pod that could check the destination.
    private async Task<BackupPlan> EnableAsync(DestinationArguments given)
    {
        var scheduler = new BackupScheduler(Lab.Cluster, await Lab.WorkloadAsync());
        BackupPlan plan = await scheduler.PlanAsync(
            new BackupSettings(null, null, null, null) { Destination = given },
            Token
        );
        await scheduler.EnableAsync(plan with { ChecksDestination = false }, Token);
        return plan;
    }
}
