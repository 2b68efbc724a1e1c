using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public sealed class RolloutPreparerTests() : FakeClusterTest(TestClock.Skipping())
{
    private static readonly byte[] Newer = File.ReadAllBytes(
        Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap")
    );

    private int snapshots;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Lab.Server.On("GET", ".*/v1/snapshot", async call =>
        {
            snapshots++;
            await call.Context.Response.Body.WriteAsync(Newer);
        });
    }

    [Fact]
    public async Task Downgrade_is_refused_without_force()
    {
        await FailsAsync(ErrorId.ConsulDowngrade, () => CheckAsync(OperationKind.Update, "1.20.6"));
        Assert.NotNull(await CheckAsync(OperationKind.Update, "1.20.6", force: true));
    }

    [Theory]
    [InlineData("1.22.7", true)]
    [InlineData("custom", true)]
    [InlineData("1.20.6", false)]
    public async Task Snapshot_is_recorded_unless_the_new_version_is_known_to_be_older(string tag, bool isRecorded)
    {
        var saver = new UpgradeSaver(Lab.Cluster, Lab.Server.Folder);
        VersionChange change = VersionChange.Find(await Lab.ObserveAsync(), $"hashicorp/consul:{tag}")!;

        await saver.SaveAsync(change, Token);

        Assert.Equal(isRecorded, saver.Record is not null);
    }

    [Fact]
    public async Task Rollback_depends_on_the_records_of_the_newer_version()
    {
        Assert.NotNull(await CheckAsync(OperationKind.Undo, "1.20.6"));

        ConsulPetsException refusal = await FailsAsync(ErrorId.DataNotReadable, () =>
            CheckAsync(OperationKind.Undo, "1.8.7", force: true)
        );

        Assert.Contains("SystemMetadata", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Rollback_needs_force_if_the_data_cannot_be_read()
    {
        Lab.Server.On("GET", ".*/v1/snapshot", static call => call.AnswerAsync(403, "Permission denied"));

        await FailsAsync(ErrorId.DataNotChecked, () => CheckAsync(OperationKind.Undo, "1.20.6"));
        Assert.NotNull(await CheckAsync(OperationKind.Undo, "1.20.6", force: true));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(60, 2)]
    public async Task Snapshot_is_saved_again_if_the_first_server_changes_much_later(int seconds, int expected)
    {
        string file = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}.snap");
        var saver = new UpgradeSaver(Lab.Cluster, file);
        try
        {
            await saver.SaveAsync((await CheckAsync(OperationKind.Update, "1.22.7"))!, Token);
            foreach (string server in (string[])["consul-2", "consul-1"])
            {
                await Task.Delay(TimeSpan.FromSeconds(seconds), Lab.Cluster.Clock);
                await saver.RenewAsync(
                    new(OperationStepKind.RestartInPlace, server, "change"),
                    await Lab.ObserveAsync(),
                    Token
                );
            }
        }
        finally
        {
            File.Delete(file);
        }

        Assert.Equal(expected, snapshots);
    }

    private async Task<VersionChange?> CheckAsync(OperationKind kind, string version, bool force = false)
    {
        ObservedWorkload workload = await Lab.WorkloadAsync();
        var preparer = new RolloutPreparer(Lab.Cluster, force);
        var change = new TemplateChange { Image = $"hashicorp/consul:{version}" };
        JsonObject revision = JsonNode
            .Parse(
                $$$"""{"revision":1,"metadata":{"name":"old","namespace":"default","ownerReferences":[{"controller":true,"uid":"{{{workload.Uid}}}"}]}}"""
            )!
            .AsObject();
        revision["metadata"]!["labels"] = PetSetLabels.ToJson(workload.TemplateLabels);
        revision["data"] = new JsonObject
        {
            ["spec"] = new JsonObject
            {
                ["template"] = Engine.Manifests.PodTemplateEditor.Apply(
                    Lab.Set.Workload["spec"]!["template"]!.AsObject(),
                    change
                ),
            },
        };
        Lab.Set.Cluster.Put("controllerrevisions", revision);
        OperationRequest request = GivenOperation.Request(kind);
        return (
            await (
                kind == OperationKind.Undo
                    ? preparer.PrepareUndoAsync(workload, request, 1, Token)
                    : preparer.PrepareUpdateAsync(workload, request, change, Token)
            )
        )
            .Change
            .Version;
    }
}
