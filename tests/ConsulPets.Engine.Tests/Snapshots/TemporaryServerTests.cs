using System.Text.Json.Nodes;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class TemporaryServerTests : FakeClusterTest
{
    private const string KilledPod = """
        { "metadata": { "name": "consul-snapshot-test", "namespace": "default" },
          "spec": { "containers": [{ "name": "consul", "resources": { "limits": { "memory": "256Mi" } } }] },
          "status": { "containerStatuses": [
            { "name": "consul", "state": { "terminated": { "reason": "OOMKilled", "exitCode": 137 } } }] } }
        """;

    [Fact]
    public Task Limit_is_the_cause_of_an_OOM_kill_if_the_servers_have_none() =>
        FailsAsync(ErrorId.TemporaryServerFailed, ReadExitReasonAsync);

    [Fact]
    public async Task Snapshot_is_the_cause_of_an_OOM_kill_if_a_server_has_the_same_default_limit()
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-0", static pod =>
            pod["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits":{"memory":"256Mi"}}""")
        );

        Assert.Equal("it ended with code 137", await ReadExitReasonAsync());
    }

    private async Task<string> ReadExitReasonAsync()
    {
        Lab.Set.Cluster.Put("pods", JsonNode.Parse(KilledPod)!.AsObject());
        var server = new TemporaryServer(Lab.Cluster, await Lab.WorkloadAsync());
        var failure = new ConsulPetsException(ErrorId.SnapshotTestFailed, "No response.", "Retry.", server.Name);
        return await server.ReadExitReasonAsync(failure, Token);
    }
}
