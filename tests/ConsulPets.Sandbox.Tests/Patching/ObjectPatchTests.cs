using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Patching;

namespace ConsulPets.Sandbox.Tests.Patching;

public sealed class ObjectPatchTests
{
    [Theory]
    [InlineData("""{"a":"b"}""", """{"a":"c"}""", """{"a":"c"}""")]
    [InlineData("""{"a":"b","b":"c"}""", """{"a":null}""", """{"b":"c"}""")]
    [InlineData("""{"a":{"b":"c","d":"e"}}""", """{"a":{"b":null,"f":1}}""", """{"a":{"d":"e","f":1}}""")]
    [InlineData("""{"a":[{"b":"c"}]}""", """{"a":[1]}""", """{"a":[1]}""")]
    [InlineData("""{"a":"b"}""", """{"a":{"b":{"c":null}}}""", """{"a":{"b":{}}}""")]
    [InlineData(
        """{"env":[{"name":"A"}]}""",
        """{"env":[{"name":"B"}],"$patch":"replace"}""",
        """{"env":[{"name":"B"}],"$patch":"replace"}"""
    )]
    public void A_merge_patch_merges_objects_and_replaces_lists(string target, string patch, string expected) =>
        Check(target, patch, expected, isStrategic: false);

    [Theory]
    [InlineData(
        """{"env":[{"name":"A","value":"1"},{"name":"B"}]}""",
        """{"env":[{"name":"A","value":"2"}]}""",
        """{"env":[{"name":"A","value":"2"},{"name":"B"}]}"""
    )]
    [InlineData(
        """{"env":[{"name":"A"},{"name":"B"}]}""",
        """{"env":[{"name":"A","$patch":"delete"}]}""",
        """{"env":[{"name":"B"}]}"""
    )]
    [InlineData(
        """{"env":[{"name":"A"},{"name":"C"}]}""",
        """{"env":[{"name":"A"},{"name":"B"},{"name":"C"}]}""",
        """{"env":[{"name":"A"},{"name":"B"},{"name":"C"}]}"""
    )]
    [InlineData(
        """{"env":[{"name":"A"},{"name":"X"},{"name":"B"}]}""",
        """{"env":[{"name":"B"},{"name":"A"}]}""",
        """{"env":[{"name":"X"},{"name":"B"},{"name":"A"}]}"""
    )]
    [InlineData(
        """{"env":[{"name":"A"}]}""",
        """{"$setElementOrder/env":[{"name":"B"},{"name":"A"}],"env":[{"name":"B"}]}""",
        """{"env":[{"name":"B"},{"name":"A"}]}"""
    )]
    [InlineData(
        """{"ports":[{"port":1}]}""",
        """{"ports":[{"port":1,"protocol":"TCP"},{"port":1,"protocol":"UDP"}]}""",
        """{"ports":[{"port":1,"protocol":"TCP"},{"port":1,"protocol":"UDP"}]}"""
    )]
    [InlineData(
        """{"finalizers":["a","b"]}""",
        """{"$deleteFromPrimitiveList/finalizers":["a"],"finalizers":["c","b"]}""",
        """{"finalizers":["c","b"]}"""
    )]
    [InlineData(
        """{"x":{"type":"A","a":1}}""",
        """{"x":{"$retainKeys":["type"],"type":"B"}}""",
        """{"x":{"type":"B"}}"""
    )]
    [InlineData("""{"x":{"a":1}}""", """{"x":{"$patch":"replace","b":1}}""", """{"x":{"b":1}}""")]
    [InlineData("""{"args":["a","b"]}""", """{"args":["c"]}""", """{"args":["c"]}""")]
    public void A_strategic_merge_patch_also_merges_lists_with_keys(string target, string patch, string expected) =>
        Check(target, patch, expected, isStrategic: true);

    private static void Check(string target, string patch, string expected, bool isStrategic)
    {
        string result = ObjectPatch
            .Apply(JsonNode.Parse(target)!.AsObject(), JsonNode.Parse(patch)!.AsObject(), isStrategic)
            .ToJsonString();
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(result)), result);
    }
}
