using System.Text.Json.Nodes;
using ConsulPets.Engine.Helm;

namespace ConsulPets.Engine.Tests.Helm;

public sealed class ThreeWayMergeTests
{
    [Theory]
    [InlineData("{'a':1,'b':1}", "{'a':2}", "{'a':1,'b':1,'c':1}", "{'a':2,'c':1}")]
    [InlineData("{'a':1}", "{'a':1}", "{'a':5}", "{'a':1}")]
    [InlineData("{'args':['a']}", "{'args':['b']}", "{'args':['a','c']}", "{'args':['b']}")]
    [InlineData(
        "{'volumes':[{'name':'tmp'},{'name':'old'}]}",
        "{'volumes':[{'name':'tmp'},{'name':'new'}]}",
        "{'volumes':[{'name':'tmp','mode':1},{'name':'start-guard'},{'name':'old'}]}",
        "{'volumes':[{'name':'tmp','mode':1},{'name':'start-guard'},{'name':'new'}]}"
    )]
    [InlineData(
        "{}",
        "{'ports':[{'port':1,'name':'a'},{'port':1,'protocol':'UDP','name':'b'}]}",
        "{'ports':[{'port':1,'protocol':'TCP'},{'port':1,'protocol':'UDP'}]}",
        "{'ports':[{'port':1,'protocol':'TCP','name':'a'},{'port':1,'protocol':'UDP','name':'b'}]}"
    )]
    public void Helm_changes_only_what_one_of_its_manifests_has(
        string original,
        string target,
        string live,
        string result
    ) =>
        Assert.Equal(
            Parse(result).ToJsonString(),
            ThreeWayMerge.Apply(Parse(original), Parse(target), Parse(live)).ToJsonString()
        );

    private static JsonObject Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!.AsObject();
}
