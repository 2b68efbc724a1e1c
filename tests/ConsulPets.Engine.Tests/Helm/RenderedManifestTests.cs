using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Helm;

public sealed class RenderedManifestTests
{
    [Fact]
    public void Last_of_two_equal_keys_counts_as_in_Helm()
    {
        const string Document = """
            kind: ConfigMap
            metadata: { name: first, name: second }
            data:
              alert: value {{ $labels.pod }}
            """;

        JsonObject map = Assert.Single(HelmRevision.ParseDocument(Document));

        Assert.Equal("second", (string?)map["metadata"]!["name"]);
        Assert.Equal("value {{ $labels.pod }}", (string?)map["data"]!["alert"]);
    }
}
