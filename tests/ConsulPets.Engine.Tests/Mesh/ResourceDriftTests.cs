using System.Text.Json.Nodes;
using ConsulPets.Mesh;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Mesh;

/// <summary>Config entries that differ from their custom resources, and the advice for them.</summary>
public class ResourceDriftTests : RecordedMeshTest
{
    [Theory]
    [InlineData("service-router", """{"routes":[{"match":{"http":{"pathPrefix":"/VALUE"}}}]}""", false)]
    [InlineData("service-router", """{"routes":[{"match":{"http":{"methods":["VALUE"]}}}]}""", true)]
    [InlineData("service-defaults", """{"protocol":"VALUE"}""", true)]
    [InlineData("service-defaults", """{"upstreamConfig":{"overrides":[{"protocol":"VALUE"}]}}""", true)]
    [InlineData("proxy-defaults", """{"config":{"protocol":"VALUE"}}""", false)]
    public void Case_matters_unless_Consul_changes_it(string entryKind, string spec, bool matches)
    {
        ResourceKind kind = ResourceKind.FindByEntryKind(entryKind)!;
        var resource = new MeshResource(kind, "shop", "db", "db", JsonNode.Parse(spec)!.AsObject());
        string entry = spec.Replace("VALUE", "value", StringComparison.Ordinal);
        Assert.Equal(matches, resource.Matches(new MeshEntry(kind, JsonNode.Parse(entry)!.AsObject())));
    }

    [Theory]
    [InlineData("""{"Sources":[{"Name":"edge","Action":"allow"}]}""", "intentions from edge.*first.*Then delete")]
    [InlineData("""{"Sources":[{"Name":"web","Action":"deny"}]}""", "intentions from web")]
    [InlineData("""{"Sources":[{"Name":"web","Peer":"west","Action":"allow"}]}""", "intentions from west/web")]
    [InlineData("""{"JWT":{"Providers":[{"Name":"sesame"}]}}""", "^(?!.*sesame).*values of 'jwt'")]
    [InlineData("""{"Sources":[{"Name":"web","Action":"allow"}]}""", "has all rules.*delete the entry")]
    [InlineData("""{"Meta":{"consul.hashicorp.com/source-datacenter":"dc2"}}""", "^(?!.*delete).*'dc2' manages")]
    [InlineData("""{"Sources":[{"Name":"web","Namespace":"a","Action":"allow"}]}""", "not compared")]
    [InlineData("""{"Config":{"local_request_timeout_ms":0}}""", "not compared")]
    [InlineData(null, "not compared.*first.*Then delete")]
    public void Advice_to_delete_an_entry_names_what_its_resource_lacks(string? entry, string expected)
    {
        var spec = JsonNode.Parse("""{"destination":{"name":"db"},"sources":[{"name":"web","action":"allow"}]}""");
        var resource = new MeshResource(ResourceKind.Intentions, "shop", "db", "db", spec!.AsObject())
        {
            IsSynced = false,
            Reason = "ExternallyManagedConfigError",
        };
        JsonObject json = JsonNode.Parse(entry ?? "{}")!.AsObject();
        json["Name"] = "db";
        var view = new MeshView(default, "dc1")
        {
            Resources = [resource],
            Entries = entry is null ? null : [new(ResourceKind.Intentions, json)],
        };
        Assert.Matches(expected, string.Join(' ', MeshFaults.Evaluate(view).GetNotes()));
    }

    [Fact]
    public async Task Advice_for_an_entry_without_a_resource_names_the_loss()
    {
        Resources.RemoveAt(0);
        Assert.Matches("To keep their rules.*Deleting an entry ends", (await CheckAsync()).Detail);
    }

    [Fact]
    public async Task Deleted_resource_needs_its_original_namespace()
    {
        var entry = new MeshEntry(ResourceKind.Intentions, new JsonObject { ["Name"] = "db" });
        string notes = string.Join(' ', OwnedEntries.GetNotes(entry, [], await Lab.WorkloadAsync()));
        Assert.Matches(@"original namespace.*kubectl create .*--namespace \(\$resourceNamespace", notes);
    }

    [Theory]
    [InlineData(200, true, 60, "Restart the injector")]
    [InlineData(200, true, 0, "has just begun")]
    [InlineData(200, true, 600, "Check again after that time")]
    [InlineData(200, false, 60, "Check again after that time")]
    [InlineData(403, true, 60, "^(?!.*Not checked).*If the fault remains.*restart the injector")]
    public async Task Advice_for_a_new_injector_follows_its_Lease(
        int status,
        bool isHolder,
        int heldSeconds,
        string advice
    )
    {
        JsonNode injector = Pods["injector"];
        DateTimeOffset now = (await FindFaultsAsync()).View.Injectors.Single().Started!.Value.AddMinutes(2);
        Entry("service-intentions", "db")["Sources"]![0]!["Name"] = "old";
        var lease = new JsonObject
        {
            ["holderIdentity"] = isHolder ? $"{injector["metadata"]!["name"]}_1f" : "previous_1f",
            ["acquireTime"] = now.AddSeconds(-heldSeconds),
        };
        Answer(".*/namespaces/chart/leases/consul-controller-lock", status, $$"""{"spec":{{lease}}}""");
        Assert.Matches(advice, (await CheckAsync(minutes: 2)).Detail);
    }
}
