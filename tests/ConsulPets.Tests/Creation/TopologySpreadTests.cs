using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

public sealed class TopologySpreadTests : FakeShellTest
{
    [Theory]
    [InlineData("node", "kubernetes.io/hostname 1 DoNotSchedule 3 Honor")]
    [InlineData("'Node, Zone '", "topology.kubernetes.io/zone 1 DoNotSchedule 3 Honor")]
    [InlineData("Zone -Replicas 5", "topology.kubernetes.io/zone 2 DoNotSchedule 5 Honor")]
    [InlineData("Zone -Replicas 7", "topology.kubernetes.io/zone 3 DoNotSchedule 7 Honor")]
    [InlineData("@{ topologyKey = 'rack'; maxSkew = 1 } -Replicas 5", "rack 1 DoNotSchedule 3 Honor")]
    [InlineData("@{ TopologyKey = 'rack'; WhenUnsatisfiable = 'ScheduleAnyway' }", "rack 1 ScheduleAnyway")]
    [InlineData("Node, Zone", "topology.kubernetes.io/zone 1 DoNotSchedule 3 Honor")]
    [InlineData("@{ topologyKey = 'Node'; minDomains = 5 }", "kubernetes.io/hostname 1 DoNotSchedule 5 Honor")]
    [InlineData(
        "@{ topologyKey = 'rack'; maxSkew = 2; whenUnsatisfiable = 'ScheduleAnyway' }",
        "rack 2 ScheduleAnyway"
    )]
    public void Constraint_gets_defaults_and_the_selector_of_its_set(string argument, string expected)
    {
        Shell.Ok($"New-ConsulPetSet other @kube -TopologySpread {argument} -WhatIf");

        string body = Server
            .Requests.Select(static request => $"{request.Body}")
            .First(static text => text.Contains("volumeClaimTemplates", StringComparison.Ordinal));
        JsonNode spec = JsonNode.Parse(body)!["spec"]!;
        JsonNode constraint = spec["template"]!["spec"]!["topologySpreadConstraints"]!.AsArray()[^1]!;
        string[] fields = ["topologyKey", "maxSkew", "whenUnsatisfiable", "minDomains", "nodeTaintsPolicy"];
        Assert.Equal(expected, string.Join(' ', fields.Select(field => constraint[field])).TrimEnd());
        Assert.True(JsonNode.DeepEquals(spec["selector"]!["matchLabels"], constraint["labelSelector"]!["matchLabels"]));
    }

    [Theory]
    [InlineData("Nodes")]
    [InlineData("3")]
    [InlineData("@{ maxSkew = 1 }")]
    public void Value_without_a_topology_key_is_refused(string argument) =>
        Assert.Equal(
            "InvalidArgument",
            Shell.Run($"New-ConsulPetSet other @kube -TopologySpread {argument} -WhatIf").ErrorId
        );
}
