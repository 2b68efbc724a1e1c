using System.Text.Json;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public class PodComparisonTests
{
    private const string Template = """
        {"metadata":{},"spec":{"hostPID":false,"shareProcessNamespace":false,"volumes":[{"name":"data","emptyDir":{}}],
         "initContainers":[{"name":"init","image":"plane:1"},{"name":"proxy","image":"envoy:1","restartPolicy":"Always"}],
         "containers":[{"name":"consul","image":"consul:1","args":["agent"],"resources":{"limits":{"memory":"1Gi"}},
                        "volumeMounts":[{"name":"data","mountPath":"/consul/data"}]}]}}
        """;

    [Theory]
    [InlineData("hostPID\":false", "hostPID\":true", "its Pod sets 'hostPID' or 'shareProcessNamespace'")]
    [InlineData("Namespace\":false", "Namespace\":true", "its Pod sets 'hostPID' or 'shareProcessNamespace'")]
    [InlineData("/consul/data", "/other", "its data is not on a volume")]
    public void Pod_can_prevent_a_restart_in_place(string text, string other, string obstacle) =>
        Assert.Equal(obstacle, PodComparison.FindRestartObstacle(JsonElement.Parse(Changed(text, other))));

    [Theory]
    [InlineData("consul:1", "consul:2", "Restart")]
    [InlineData("plane:1", "plane:2", "Nothing")]
    [InlineData("envoy:1", "envoy:2", "NewPod")]
    [InlineData("1Gi", "2Gi", "Resources")]
    [InlineData("\"metadata\":{", "\"metadata\":{\"creationTimestamp\":null", "Nothing")]
    [InlineData(
        "\"metadata\":{",
        "\"metadata\":{\"annotations\":{\"consul.hashicorp.com/config-checksum\":\"a\"}",
        "Nothing"
    )]
    [InlineData("\"metadata\":{", "\"metadata\":{\"annotations\":{\"team\":\"a\"}", "NewPod")]
    [InlineData("\"agent\"", "\"agent\",\"-ui\"", "NewPod")]
    [InlineData("\"emptyDir\"", "\"ephemeral\"", "NewPod")]
    public void Template_decides_the_way(string text, string other, string way) =>
        Assert.Equal(way, $"{Compare(Template, Changed(text, other), null).Update.Method}");

    [Theory]
    [InlineData("2Gi", false)]
    [InlineData("512Mi", true)]
    public void Lower_memory_limit_can_end_the_server(string limit, bool limitsMemory) =>
        Assert.Equal(limitsMemory, Compare(Template, Changed("1Gi", limit), null).Update.LimitsMemory);

    [Fact]
    public void Webhook_that_rewrites_registries_needs_no_new_Pod()
    {
        PodChange change = Compare(
            Changed("consul:1", "mirror/consul:1"),
            Changed("consul:1", "consul:2"),
            Changed("consul:1", "mirror/consul:2")
        );

        Assert.Equal((UpdateMethod.Restart, "mirror/consul:2"), (change.Update.Method, change.Image));
    }

    [Fact]
    public void Rewritten_image_needs_a_new_Pod_without_a_dry_run() =>
        Assert.Equal(
            "its image differs from its template",
            Compare(Changed("consul:1", "mirror/consul:1"), Changed("consul:1", "consul:2"), null).Update.Reason
        );

    [Fact]
    public void Webhook_that_would_add_a_container_needs_a_new_Pod() =>
        Assert.Equal(
            "a new Pod would get the container agent",
            Compare(
                Template,
                Template,
                Changed("\"containers\":[", "\"containers\":[{\"name\":\"agent\"},")
            ).Update.Reason
        );

    private static string Changed(string text, string other) => Template.Replace(text, other, StringComparison.Ordinal);

    private static PodChange Compare(string pod, string next, string? admitted) =>
        new PodComparison(
            JsonElement.Parse(pod),
            JsonElement.Parse(Template),
            JsonElement.Parse(next),
            admitted is null ? null : JsonElement.Parse(admitted)
        ).Compare();
}
