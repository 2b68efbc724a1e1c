using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public class ChangeReaderTests : FakeClusterTest
{
    private const string UpgradeTime = "2026-11-02T00:00:00Z";
    private const string NewValue = "value logLevel changes";

    [Theory]
    [InlineData("2.1.1", new[] { "chart consul-2.0.4 -> consul-2.1.1", NewValue })]
    [InlineData("2.0.4", new[] { NewValue })]
    public async Task Changed_chart_is_named_before_the_values(string newVersion, string[] expected)
    {
        Lab.Set.Change(static set =>
            set["metadata"]!["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = "consul" }
        );
        PutRevision(1, "2026-11-01T00:00:00Z", "2.0.4", "info");
        PutRevision(2, UpgradeTime, newVersion, "debug");
        JsonElement configMap = JsonSerializer.Deserialize<JsonElement>(
            $$$"""
            {"metadata":{"name":"settings",
              "managedFields":[{"manager":"helm","time":"{{{UpgradeTime}}}","fieldsV1":{"f:data":{} }}]}}
            """
        );
        JsonElement workload = JsonSerializer.SerializeToElement(Lab.Set.Workload);
        var sources = new TemplateSources(workload, [("ConfigMap", configMap)], []);
        var store = new EvidenceStore(Lab.Cluster, defaultTimeout: null, Token);
        var reader = new ChangeReader(store, await Lab.ObserveAsync(), sources);

        ObservedChange change = Assert.Single(await reader.ReadAsync());

        Assert.Equal(expected, change.Differences);
    }

    private void PutRevision(int number, string time, string chartVersion, string logLevel)
    {
        var release = new
        {
            version = number,
            chart = new { metadata = new { name = "consul", version = chartVersion } },
            config = new { logLevel },
        };
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress))
        {
            JsonSerializer.Serialize(gzip, release);
        }

        string name = $"sh.helm.release.v1.consul.v{number}";
        Lab.Set.PutSecret(name, "release", Convert.ToBase64String(bytes.ToArray()));
        Lab.Set.Cluster.Change("default", "secrets", name, secret =>
        {
            secret["metadata"]!["creationTimestamp"] = time;
            secret["metadata"]!["labels"] = new JsonObject { ["owner"] = "helm", ["name"] = "consul" };
        });
    }
}
