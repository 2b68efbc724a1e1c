using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public sealed class OwnershipConflictTests : FakeClusterTest
{
    private const string Owners = """
        [{ "manager": "kustomize-controller", "operation": "Apply" },
         { "manager": "consulpets", "operation": "Apply" },
         { "manager": "consulpets", "operation": "Update", "fieldsV1": { "f:spec": { "f:minReadySeconds": {} } } }]
        """;

    [Theory]
    [InlineData("statefulsets")]
    [InlineData("services")]
    public async Task Handover_fails_if_the_conflicts_continue(string plural)
    {
        var handover = new Handover(Lab.Cluster, await ShareSetAsync(plural, conflicts: 5));

        await FailsAsync(ErrorId.KubernetesConflict, () => handover.RunAsync(Token));
    }

    [Theory]
    [InlineData("statefulsets")]
    [InlineData("services")]
    public async Task Handover_retries_after_a_conflict(string plural)
    {
        var handover = new Handover(Lab.Cluster, await ShareSetAsync(plural, conflicts: 4));

        await handover.RunAsync(Token);

        Assert.All(Lab.Set.Cluster.All(plural), static item =>
            Assert.Equal(2, item["metadata"]!["managedFields"]!.AsArray().Count)
        );
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(5, 1)]
    public async Task Release_of_fields_warns_if_the_conflicts_continue(int conflicts, int warnings)
    {
        var source = new SetSource(Lab.Cluster, await ShareSetAsync("statefulsets", conflicts));

        bool isReleased = await source.ReleaseFieldsAsync(Token);

        Assert.Equal(warnings == 0, isReleased);
        Assert.Equal(warnings, Lab.Warnings.Count);
    }

    private Task<ObservedWorkload> ShareSetAsync(string plural, int conflicts)
    {
        Lab.Set.AddServices();
        Lab.Set.Change(Share);
        foreach (JsonObject service in Lab.Set.Cluster.All("services"))
        {
            Share(service);
            Lab.Set.Cluster.Put("services", service);
        }

        string status = KubernetesStatus.Create(409, "Conflict", "the object has been modified").ToJsonString();
        Lab.Server.FailNext(conflicts, "PATCH", $".*/{plural}/.*", 409, status);
        return Lab.WorkloadAsync();

        static void Share(JsonObject item) => item["metadata"]!["managedFields"] = JsonNode.Parse(Owners);
    }
}
