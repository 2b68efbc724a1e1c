using System.Text.Json;
using ConsulPets.Engine.Agents;

namespace ConsulPets.Engine.Tests.Agents;

public sealed class AgentReaderTests : FakeClusterTest
{
    [Fact]
    public async Task Catalog_is_asked_only_for_agents_that_have_not_registered()
    {
        var addresses = new Dictionary<string, object?> { ["early"] = new { lan = "10.0.0.1" }, ["late"] = null };
        List<string?> filters = [];
        Lab.Server.On("GET", ".*/v1/catalog/nodes", call =>
        {
            filters.Add(call.Parameter("filter"));
            var nodes = addresses.Select(static node => new { Node = node.Key, TaggedAddresses = node.Value });
            return call.AnswerAsync(200, JsonSerializer.Serialize(nodes));
        });
        var reader = new AgentReader(Lab.Cluster);
        PetSetObservation set = await Lab.ObserveAsync();

        Assert.False(await reader.AreRegisteredAsync(set, ["early", "late"], Token));
        addresses["late"] = new { lan = "10.0.0.2" };
        Assert.True(await reader.AreRegisteredAsync(set, ["early", "late"], Token));

        Assert.Equal(["Node == `early` or Node == `late`", "Node == `late`"], filters);
    }
}
