using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests;

public sealed class MutationsTests
{
    private const string Pod = """
        {
          "metadata": { "name": "consul-0", "labels": { "team": "blue" } },
          "spec": {
            "initContainers": [
              { "name": "setup", "image": "setup:1" },
              { "name": "proxy", "image": "proxy:1", "restartPolicy": "Always" }
            ],
            "containers": [{ "name": "consul", "image": "consul:1" }, { "name": "logs", "image": "logs:1" }],
            "activeDeadlineSeconds": 900
          }
        }
        """;

    [Theory]
    [InlineData("consul:1", "mirror/consul:1", "image consul:1 -> mirror/consul:1")]
    [InlineData("logs:1", "logs:1@sha256:0", "image logs:1 -> logs:1@sha256:0")]
    [InlineData("proxy:1", "proxy:2", "image proxy:1 -> proxy:2")]
    [InlineData("900", "60", "spec.activeDeadlineSeconds")]
    [InlineData("setup:1", "setup:2", null)]
    [InlineData("blue", "red", null)]
    public void Addition_to_a_Pod_counts_only_if_it_stops_a_container(string before, string after, string? expected)
    {
        PodMutation? mutation = Engine.Changing.Mutations.FindInPod(Parse(Pod), [], Parse(PodWith(before, after)));

        Assert.Equal(expected, mutation?.Changes);
    }

    [Theory]
    [InlineData("consul:2", null)]
    [InlineData("mirror/consul:2", "image consul:2 -> mirror/consul:2")]
    public void Image_of_a_patch_is_intended(string result, string? expected)
    {
        JsonNode patch = JsonNode.Parse(
            """{ "spec": { "containers": [{ "name": "consul", "image": "consul:2" }] } }"""
        )!;

        PodMutation? mutation = Engine.Changing.Mutations.FindInPod(
            Parse(Pod),
            patch.AsObject(),
            Parse(PodWith("consul:1", result))
        );

        Assert.Equal(expected, mutation?.Changes);
    }

    [Theory]
    [InlineData(3, "RollingUpdate", 0, true)]
    [InlineData(3, "RollingUpdate", 2, true)]
    [InlineData(3, "RollingUpdate", 3, false)]
    [InlineData(0, "RollingUpdate", 0, false)]
    [InlineData(3, "OnDelete", 0, false)]
    [InlineData(null, "RollingUpdate", 0, true)]
    public void Any_change_of_a_template_starts_a_rollout_unless_that_is_paused(
        int? replicas,
        string type,
        int partition,
        bool expected
    )
    {
        TemplateMutation mutation = Engine.Changing.Mutations.FindInTemplate(
            Workload(Pod),
            Workload(PodWith("blue", "red"))
        )!;

        Assert.Equal("metadata.labels.team", mutation.Changes);
        Assert.Equal(expected, mutation.StartsRollout);

        JsonElement Workload(string pod)
        {
            var updateStrategy = new { type, rollingUpdate = new { partition } };
            return JsonSerializer.SerializeToElement(
                new
                {
                    spec = new
                    {
                        replicas,
                        updateStrategy,
                        template = Parse(pod),
                    },
                }
            );
        }
    }

    private static string PodWith(string before, string after) => Pod.Replace(before, after, StringComparison.Ordinal);

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);
}
