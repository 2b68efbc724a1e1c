using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class ManifestWriterTests
{
    private static readonly ManifestErrors Fault = new("test");

    [Fact]
    public void The_YAML_is_readable()
    {
        var item = new JsonObject
        {
            ["kind"] = "ConfigMap",
            ["args"] = new JsonArray("agent", "-bind=$(POD_IP)", "0.0.0.0", "no", "1.21", "", "a: b", "#c"),
            ["count"] = 3,
            ["none"] = new JsonObject(),
            ["data"] = new JsonObject { ["server.json"] = "{\n  \"server\": true\n}" },
        };
        Assert.Equal(
            """
            kind: ConfigMap
            args:
              - agent
              - -bind=$(POD_IP)
              - "0.0.0.0"
              - "no"
              - "1.21"
              - ""
              - 'a: b'
              - '#c'
            count: 3
            none: {}
            data:
              server.json: |-
                {
                  "server": true
                }

            """,
            ManifestWriter.Write(item)
        );
    }

    [Theory]
    [InlineData("0o17")]
    [InlineData("_1")]
    [InlineData("-_1")]
    [InlineData("._5")]
    public void String_that_resembles_a_number_is_quoted(string text) =>
        Assert.Equal($"a: \"{text}\"\n", ManifestWriter.Write(new JsonObject { ["a"] = text }));

    [Fact]
    public void Written_values_are_read_unchanged()
    {
        var random = new Random(5);
        string[] parts =
        [
            "a",
            " ",
            "\n",
            "\n\n",
            ":",
            ": ",
            "#",
            " #",
            "-",
            "- ",
            "'",
            "\"",
            "\\",
            "\t",
            "\r\n",
            "{{",
            "}",
            "[",
            ",",
            "&x",
            "*y",
            "!z",
            "|",
            ">",
            "%",
            "@",
            "`",
            "0x1F",
            "##vso[",
            "::error",
            "\e",
            "\u202e",
            "1_000",
            "12:30",
            "2026-12-17",
            "~",
            "null",
            "Yes",
            ".inf",
            "=",
            "<<",
            "é",
            "𝒳",
            "\u0085",
            "\uFEFF",
        ];
        for (int round = 0; round < Tier.Cases(20_000); round++)
        {
            string Text() =>
                string.Concat(Enumerable.Range(0, random.Next(5)).Select(_ => parts[random.Next(parts.Length)]));
            var item = new JsonObject
            {
                ["a" + Text()] = Text(),
                ["list"] = new JsonArray(Text(), new JsonObject { ["b"] = Text() }, new JsonArray(Text())),
            };
            string written = ManifestWriter.Write(item);
            try
            {
                JsonObject read = JsonObject.Create(
                    ManifestJson.ToElement(ManifestReader.Read(written, Fault).Single(), Fault)
                )!;
                Assert.True(
                    JsonNode.DeepEquals(item, read),
                    $"{item.ToJsonString()}\nwas read as\n{read.ToJsonString()}\nof\n{written}"
                );
            }
            catch (ConsulPetsException exception)
            {
                Assert.Fail($"{item.ToJsonString()}\nwas written as\n{written}\n{exception.Message}");
            }
        }
    }
}
