using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public sealed class PendingUpgradeTests() : FakeClusterTest(TestClock.Skipping())
{
    [Theory]
    [InlineData(new[] { 1 }, 3, 0)]
    [InlineData(new[] { 70 }, 3, 0)]
    [InlineData(new[] { 70, 1 }, 3, 0)]
    [InlineData(new[] { 1 }, 4, 1)]
    public async Task Values_of_a_pending_revision_are_no_drift(int[] agesInMinutes, int replicas, int differenceCount)
    {
        Lab.Set.Change(static set =>
        {
            set["metadata"]!["labels"]!["app.kubernetes.io/managed-by"] = "Helm";
            set["metadata"]!["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = "consul" };
        });
        string deployed = CreateSecretList(replicas: 5, agesInMinutes: [1000]);
        string pending = CreateSecretList(replicas, agesInMinutes);
        Lab.Server.On("GET", ".*/secrets", call =>
            call.AnswerAsync(200, call.Request.Query.Contains("pending", StringComparison.Ordinal) ? pending : deployed)
        );
        var source = new SetSource(Lab.Cluster, await Lab.WorkloadAsync());

        SourceDifferences? differences = await source.CompareAsync(null, null, Token);

        Assert.Equal(differenceCount, differences!.Values.Count);
    }

    private string CreateSecretList(int replicas, int[] agesInMinutes)
    {
        JsonNode set = Lab.Set.Workload.DeepClone();
        set["spec"]!["replicas"] = replicas;
        string manifest = $"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {set["metadata"]!.ToJsonString()}
            spec: {set["spec"]!.ToJsonString()}
            """;
        using var release = new MemoryStream();
        using (var gzip = new GZipStream(release, CompressionLevel.Fastest))
        {
            JsonSerializer.Serialize(gzip, new { manifest });
        }

        var data = new { release = Encoding.ASCII.GetBytes(Convert.ToBase64String(release.ToArray())) };
        DateTimeOffset now = Lab.Cluster.Clock.GetUtcNow();
        var items = agesInMinutes.Select(age => new
        {
            metadata = new { creationTimestamp = now.AddMinutes(-age) },
            data,
        });
        return JsonSerializer.Serialize(new { items });
    }
}
