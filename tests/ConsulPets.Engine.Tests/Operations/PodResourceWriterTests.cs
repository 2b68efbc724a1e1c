using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public sealed class PodResourceWriterTests : FakeClusterTest
{
    [Theory]
    [InlineData("8Gi", ErrorId.PodCommandFailed)]
    [InlineData("9Gi", ErrorId.ChangeRejected)]
    public async Task Resize_is_rejected_if_no_other_node_is_large_enough(string memory, ErrorId expectedError)
    {
        const string Nodes = """{"items":[{"metadata":{"name":"other"},"status":{"allocatable":{"memory":"8Gi"}}}]}""";
        const string Conditions = """[{"type":"PodResizePending","message":"Node didn't have enough capacity"}]""";
        PetSetObservation set = await Lab.ObserveAsync();
        Lab.Server.On("GET", "/api/v1/nodes", 200, Nodes);
        Lab.Set.Cluster.Change("default", "pods", set.Pods[0].Name, static pod =>
            pod["status"]!["conditions"] = JsonNode.Parse(Conditions)
        );
        var requests = new JsonObject { ["memory"] = memory };
        var container = new JsonObject { ["resources"] = new JsonObject { ["requests"] = requests } };
        var writer = new PodResourceWriter(Lab.Cluster, set.Workload, set.Pods[0]);

        ConsulPetsException? refusal = await writer.WaitAsync(container, static _ => Task.CompletedTask, Token);

        Assert.Equal(expectedError, refusal?.ErrorId);
    }
}
