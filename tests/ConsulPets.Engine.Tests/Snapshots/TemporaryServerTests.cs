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

    [Theory]
    [InlineData("consul-enterprise:1.21.4-ent", "/vault/secrets/license.txt", "OTHER", true)]
    [InlineData("consul-enterprise:1.21.4-ent", "/vault/secrets/license.txt", "CONSUL_LICENSE", false)]
    [InlineData("consul-enterprise:1.21.4-ent", "/in/the/image", "OTHER", false)]
    [InlineData("consul-enterprise:1.9.17-ent", "/vault/secrets/license.txt", "OTHER", false)]
    [InlineData("consul:1.21.4", "/vault/secrets/license.txt", "OTHER", false)]
    public async Task Server_is_refused_only_if_it_needs_a_license_from_Vault(
        string image,
        string path,
        string otherVariable,
        bool isRefused
    )
    {
        Lab.Set.Change(set =>
        {
            JsonNode template = set["spec"]!["template"]!;
            template["metadata"]!["annotations"] = new JsonObject { ["vault.hashicorp.com/agent-inject"] = "true" };
            template["spec"]!["containers"]![0]!["env"] = JsonNode.Parse(
                $$"""[{"name":"CONSUL_LICENSE_PATH","value":"{{path}}"},{"name":"{{otherVariable}}","value":"a"}]"""
            );
        });
        Lab.Server.On("POST", ".*/pods", static call => call.StatusAsync(422, "Invalid", "the Pod was requested"));
        var server = new TemporaryServer(Lab.Cluster, await Lab.WorkloadAsync()) { Image = image };

        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() =>
            server.UseAsync(static _ => Task.FromResult(true), Token)
        );

        Assert.Matches(isRefused ? "license from Vault" : "the Pod was requested", error.Message);
    }

    private async Task<string> ReadExitReasonAsync()
    {
        Lab.Set.Cluster.Put("pods", JsonNode.Parse(KilledPod)!.AsObject());
        var server = new TemporaryServer(Lab.Cluster, await Lab.WorkloadAsync());
        var failure = new ConsulPetsException(ErrorId.SnapshotTestFailed, "No response.", "Retry.", server.Name);
        return await server.ReadExitReasonAsync(failure, Token);
    }
}
