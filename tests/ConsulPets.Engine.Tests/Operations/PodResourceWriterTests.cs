using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public sealed class PodResourceWriterTests : FakeClusterTest
{
    [Theory]
    [InlineData("PodResizePending", "Deferred", ErrorId.PodCommandFailed)]
    [InlineData("PodResizePending", "Infeasible", ErrorId.ChangeRejected)]
    [InlineData("PodResizeInProgress", "Error", ErrorId.ChangeRejected)]
    public async Task Reason_of_the_kubelet_decides_about_a_new_Pod(string type, string reason, ErrorId expectedError)
    {
        string conditions = $$"""[{"type":"{{type}}","reason":"{{reason}}","message":"words of a future kubelet"}]""";
        PetSetObservation set = await Lab.ObserveAsync();
        Lab.Set.Cluster.Change("default", "pods", set.Pods[0].Name, pod =>
            pod["status"]!["conditions"] = JsonNode.Parse(conditions)
        );
        var writer = new PodResourceWriter(Lab.Cluster, set.Workload, set.Pods[0]);

        ConsulPetsException? refusal = await writer.WaitAsync(static _ => Task.CompletedTask, Token);

        Assert.Equal(expectedError, refusal?.ErrorId);
    }
}
