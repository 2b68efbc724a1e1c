using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public class InPlaceReaderTests
{
    private const string Template = """
        {"metadata":{},"spec":{"hostPID":false,"shareProcessNamespace":false,"volumes":[{"name":"data","emptyDir":{}}],
         "containers":[{"name":"consul","image":"consul:1","args":["agent"],"volumeMounts":[{"name":"data","mountPath":"/consul/data"}]}]}}
        """;

    [Theory]
    [InlineData("hostPID\":false", "hostPID\":true", "its container shares its processes")]
    [InlineData("Namespace\":false", "Namespace\":true", "its container shares its processes")]
    [InlineData("/consul/data", "/other", "its data is not on a volume")]
    [InlineData("consul:1", "mirror/consul:1", "its image differs from its template")]
    public void Pod_can_prevent_a_restart_in_place(string text, string other, string obstacle) =>
        Assert.Equal(obstacle, Obstacle(Template.Replace(text, other, StringComparison.Ordinal), Template));

    [Theory]
    [InlineData("consul:1", "consul:2", null)]
    [InlineData("\"metadata\":{", "\"metadata\":{\"creationTimestamp\":null", null)]
    [InlineData("\"agent\"", "\"agent\",\"-ui\"", "more than the image changes")]
    public void Only_the_image_can_change_in_place(string text, string other, string? obstacle) =>
        Assert.Equal(obstacle, Obstacle(Template, Template.Replace(text, other, StringComparison.Ordinal)));

    private static string? Obstacle(string pod, string next) =>
        InPlaceReader.Obstacle(JsonElement.Parse(pod), (JsonNode.Parse(Template)!.AsObject(), JsonElement.Parse(next)));
}
