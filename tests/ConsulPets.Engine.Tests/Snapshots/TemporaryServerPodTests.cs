using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class TemporaryServerPodTests : FakeClusterTest
{
    [Fact]
    public async Task Temporary_server_runs_where_the_servers_run_and_only_its_Pod_can_connect()
    {
        Lab.Set.Cluster.Change(Lab.Set.Namespace, "statefulsets", Lab.Set.Name, static set =>
        {
            JsonObject template = set["spec"]!["template"]!["spec"]!.AsObject();
            template["hostNetwork"] = true;
            template["nodeSelector"] = new JsonObject { ["disk"] = "ssd" };
            template["securityContext"] = new JsonObject { ["runAsNonRoot"] = true };
            template["affinity"] = new JsonObject
            {
                ["podAntiAffinity"] = new JsonObject(),
                ["nodeAffinity"] = new JsonObject(),
            };
            JsonObject server = template["containers"]![0]!.AsObject();
            server["securityContext"] = new JsonObject { ["readOnlyRootFilesystem"] = true };
            server["env"] = new JsonArray(
                new JsonObject { ["name"] = "CONSUL_LICENSE_PATH", ["value"] = "/consul/license/key" }
            );
            server["volumeMounts"] = new JsonArray(
                new JsonObject { ["name"] = "license", ["mountPath"] = "/consul/license" }
            );
            template["volumes"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = "license",
                    ["secret"] = new JsonObject { ["secretName"] = "license" },
                }
            );
        });
        ObservedWorkload workload = await Lab.WorkloadAsync();
        JsonElement set = JsonSerializer.SerializeToElement(Lab.Set.Cluster.Find("default", "statefulsets", "consul"));
        JsonObject pod = TemporaryServerPod.Build("test", workload, set);
        JsonObject spec = pod["spec"]!.AsObject();
        JsonNode container = spec["containers"]![0]!;
        Assert.Equal("ssd", (string?)spec["nodeSelector"]!["disk"]);
        Assert.Equal(["nodeAffinity"], spec["affinity"]!.AsObject().Select(static rule => rule.Key));
        Assert.True((bool)spec["securityContext"]!["runAsNonRoot"]!);
        Assert.True((bool)container["securityContext"]!["readOnlyRootFilesystem"]!);
        Assert.Equal(workload.Image, (string?)container["image"]);
        Assert.Null(spec["hostNetwork"]);
        Assert.Contains("/consul/license/key", container["env"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.Contains("/consul/license", container["volumeMounts"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.Contains("license", spec["volumes"]!.ToJsonString(), StringComparison.Ordinal);
        string[] command = [.. container["command"]!.AsArray().Select(static word => (string)word!)];
        Assert.Superset(new HashSet<string> { "-bind=127.0.0.1", "-client=127.0.0.1" }, command.ToHashSet());

        // Otherwise, clients of the set could reach it, and the set's controller could adopt it.
        Assert.Empty(
            pod["metadata"]!["labels"]!
                .AsObject()
                .Select(static label => label.Key)
                .Intersect(workload.TemplateLabels.Keys)
        );
    }
}
