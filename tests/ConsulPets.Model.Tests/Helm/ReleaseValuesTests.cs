using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Helm;

namespace ConsulPets.Model.Tests.Helm;

public sealed class ReleaseValuesTests
{
    [Theory]
    [InlineData("""{"server.logLevel":"debug"}""", """{"server":{"logLevel":"debug"}}""")]
    [InlineData(
        """{"server.replicas":3,"server":{"storage":"2Gi"}}""",
        """{"server":{"storage":"2Gi","replicas":3}}"""
    )]
    [InlineData("""{"labels.example\\.com/tier":"a,b=c"}""", """{"labels":{"example.com/tier":"a,b=c"}}""")]
    [InlineData("""{"global.image":null}""", """{"global":{"image":null}}""")]
    public void Names_with_dots_become_levels(string settings, string values) =>
        Assert.Equal(values, ReleaseValues.Nest(JsonNode.Parse(settings)!.AsObject()).ToJsonString());

    [Theory]
    [InlineData("""{"server.extraVolumes[0].name":"a"}""")]
    [InlineData("""{"server..replicas":3}""")]
    [InlineData("""{"server":{"replicas":1},"server.replicas":3}""")]
    [InlineData("""{"server":1,"server.replicas":3}""")]
    [InlineData("""{"token=hunter2":1}""")]
    public void Ambiguous_name_is_refused_without_its_value(string settings)
    {
        var error = Assert.Throws<ConsulPetsException>(() => ReleaseValues.Nest(JsonNode.Parse(settings)!.AsObject()));

        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Lost_values_are_those_that_only_the_present_revision_has() =>
        Assert.Equal(
            ["global.tls.enabled"],
            ReleaseValues.FindLost(
                Parse("""{"global":{"tls":{"enabled":true},"name":"a"},"ui":null}"""),
                Parse("""{"global":{"name":"b"},"ui":{"enabled":true}}""")
            )
        );

    [Theory]
    [InlineData("""{"global":{"image":"consul:2.0.4"}}""", 1)]
    [InlineData("""{"server":{"image":"consul:2.0.4"}}""", 1)]
    [InlineData("""{"global":{"image":"consul:2.1.1"}}""", 0)]
    [InlineData("""{"global":{"imagePullPolicy":"Always"}}""", 0)]
    public void Kept_image_is_named_if_the_new_chart_has_another_one(string values, int count) =>
        Assert.Equal(
            count,
            ReleaseValues
                .DescribePinnedImages(
                    (Parse(values), Parse("""{"global":{"image":"consul:2.0.4"}}""")),
                    (Parse(values), Parse("""{"global":{"image":"consul:2.1.1"}}"""))
                )
                .Count()
        );

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);
}
