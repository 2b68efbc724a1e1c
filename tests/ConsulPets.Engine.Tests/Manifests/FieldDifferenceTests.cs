using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class FieldDifferenceTests
{
    // Live, desired, and each difference as "path: live -> desired".
    public static TheoryData<string, string, string[]> Cases =>
        new()
        {
            { """{"a":1}""", """{"a":1}""", [] },
            { """{"a":1}""", """{"a":2}""", ["a: 1 -> 2"] },
            { """{"a":1,"b":2}""", """{"a":1}""", ["b: 2 -> "] },
            { """{"a":1}""", """{"a":1,"b":{"c":2}}""", ["""b:  -> {"c":2}"""] },
            { """{"a":{"x.y/z":"1"}}""", """{"a":{"x.y/z":"2"}}""", ["a['x.y/z']: 1 -> 2"] },
            {
                """{"metadata":{"labels":{"a":"1","b":"2"}}}""",
                """{"metadata":{}}""",
                ["metadata.labels.a: 1 -> ", "metadata.labels.b: 2 -> "]
            },
            {
                """{"c":[{"name":"a","v":1},{"name":"b","v":2}]}""",
                """{"c":[{"name":"b","v":3},{"name":"a","v":1}]}""",
                ["c[b].v: 2 -> 3"]
            },
            { """{"c":[{"name":"a"},{"name":"b"}]}""", """{"c":[{"name":"a"}]}""", ["""c[b]: {"name":"b"} -> """] },
            { """{"c":[{"port":1},{"port":2}]}""", """{"c":[{"port":1},{"port":3}]}""", ["c[1].port: 2 -> 3"] },
            { """{"args":["agent","-ui","-server"]}""", """{"args":["agent","-server"]}""", ["""args: ["-ui"] -> """] },
            { """{"args":["a","b"]}""", """{"args":["b","a"]}""", ["""args: ["a","b"] -> ["b","a"]"""] },
            {
                """{"r":{"limits":{"cpu":"1","memory":"1Gi"}}}""",
                """{"r":{"limits":{"cpu":"1000m","memory":"1024Mi"}}}""",
                []
            },
            { """{"r":{"limits":{"cpu":"1"}}}""", """{"r":{"limits":{"cpu":"2"}}}""", ["r.limits.cpu: 1 -> 2"] },
            {
                """{"data":{"server.json":"{\"a\":1,\"b\":2}"}}""",
                """{"data":{"server.json":"{ \"b\": 2, \"a\": 3 }"}}""",
                ["data['server.json'].a: 1 -> 3"]
            },
            { """{"ports":[{"name":"http","nodePort":30000}]}""", """{"ports":[{"name":"http"}]}""", [] },
            {
                """{"ports":[{"name":"http","nodePort":30000}]}""",
                """{"ports":[{"name":"http","nodePort":30001}]}""",
                ["ports[http].nodePort: 30000 -> 30001"]
            },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void Differences_are_reported_by_field(string live, string desired, string[] differences) =>
        Assert.Equal(
            differences,
            FieldDifference
                .Between(JsonNode.Parse(live)!.AsObject(), JsonNode.Parse(desired)!.AsObject())
                .Select(static found => $"{found.Path}: {Shown(found.Live)} -> {Shown(found.Desired)}")
        );

    private static string? Shown(JsonNode? value) => value is JsonValue ? value.ToString() : value?.ToJsonString();

    [Theory]
    [InlineData("1", "1000m", true)]
    [InlineData("0.5", "500m", true)]
    [InlineData("1Gi", "1024Mi", true)]
    [InlineData("1G", "1000M", true)]
    [InlineData("1k", "1e3", true)]
    [InlineData("1E", "1000P", true)]
    [InlineData("1n", "0.001u", true)]
    [InlineData("1Gi", "1G", false)]
    [InlineData("1", "x", false)]
    [InlineData("1", null, false)]
    public void Quantities_are_compared_by_value(string? quantity, string? other, bool areEqual)
    {
        var live = new JsonObject { ["sizeLimit"] = quantity };
        var desired = new JsonObject { ["sizeLimit"] = other };
        Assert.Equal(areEqual, FieldDifference.Between(live, desired).Count == 0);
        Assert.Equal(areEqual, FieldDifference.Between(desired, live).Count == 0);
    }
}
