using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>Servers with 2 GB of data and 500 writes a second.</summary>
public sealed class CapacityTests : Operations.RevisionsTest
{
    private const string Risk = "A restarted server may never catch up.";

    private const string Gauges = """
        "Gauges": [{ "Name": "consul.consul-0.runtime.alloc_bytes", "Value": 2e9 }, { "Name": "consul.consul-0.runtime.sys_bytes", "Value": 3100000000 }]
        """;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        AddGossipKey();
        Server.On(
            "GET",
            ".*/agent/metrics",
            200,
            $$"""
            { {{Gauges}}, "Counters": [{ "Name": "consul.raft.apply", "Count": 5000, "Sum": 5000 }],
              "Samples": [{ "Name": "consul.raft.commitTime", "Count": 1, "Sum": 3 }] }
            """
        );
    }

    [Theory]
    [InlineData("Restart-ConsulPetSet consul")]
    [InlineData("Restart-ConsulPet consul-2 -PetSet consul")]
    [InlineData("Reset-ConsulPet consul-2 -PetSet consul")]
    [InlineData("Update-ConsulPetSet consul -PriorityClass high")]
    public void Rollout_warns_if_a_server_cannot_catch_up(string command)
    {
        ShellResult result = Shell.Ok($"{command} @kube -WhatIf");
        Assert.Contains(Risk, Shell.Host.Screen + string.Concat(result.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void CatchUp_is_skipped_without_Raft_metrics()
    {
        Assert.Equal("Warning", Check("CatchUp", "Result"));
        Server.On("GET", ".*/agent/metrics", 200, $"{{ {Gauges} }}");
        Assert.Equal(("Skipped", "Passed"), (Check("CatchUp", "Result"), Check("Memory", "Result")));
    }

    [Theory]
    [InlineData("CatchUp")]
    [InlineData("Writes")]
    public void Error_of_a_follower_does_not_explain_missing_metrics_of_the_leader(string name)
    {
        Server.On("GET", ".*:consul-1:.*/agent/metrics", 500, "json: unsupported value: NaN");
        Assert.NotEqual("Skipped", Check(name, "Result"));

        Server.On("GET", ".*:consul-0:.*/agent/metrics", 200, $"{{ {Gauges} }}");
        Assert.Matches("leader consul-0.*after an election", Check(name, "Detail"));

        Server.On("GET", ".*:consul-0:.*/agent/metrics", 500, "json: unsupported value: NaN");
        Assert.Matches("leader consul-0.*NaN.*after an election", Check(name, "Detail"));
    }

    [Fact]
    public void Memory_is_compared_with_the_limit_of_the_template()
    {
        Set.Change(static set =>
            set["spec"]!["template"]!["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse(
                """{"limits":{"cpu":"2","memory":"3Gi"}}"""
            )
        );
        Assert.StartsWith(
            "Update-ConsulPetSet consul -Resources @{ limits = @{ cpu = '2'; memory = '6Gi' } }",
            Check("Memory", "Fix"),
            StringComparison.Ordinal
        );
    }

    private string Check(string name, string property) =>
        Shell
            .Ok($"(Test-ConsulPetSet consul @kube | Where-Object Name -eq {name}).{property}")
            .Output.Single()
            .ToString();
}
