using System.Management.Automation;

namespace ConsulPets.Tests.Quorum;

/// <summary>Test-ConsulQuorum. ConsulPets.Model.Tests tests the calculation.</summary>
public sealed class TestConsulQuorumTests : FakeShellTest
{
    [Theory]
    [InlineData("", true)]
    [InlineData("-Without consul-2", true)]
    [InlineData("-Without consul-2, consul-2", true)]
    [InlineData("-Without consul-1, consul-2", false)]
    [InlineData("-Without consul-1, consul-2 -Graceful", true)]
    [InlineData("-Without consul-0, consul-1, consul-2 -Graceful", false)]
    [InlineData("-Without none-such", false)]
    [InlineData("-Node worker-1", false)] // All servers of the fake are there.
    [InlineData("-Node WORKER-1, worker-2", false)]
    [InlineData("-Node worker-2", true)]
    public void Quorum_is_tested_without_the_specified_servers(string parameters, bool expected)
    {
        Assert.Equal(
            expected,
            Assert.Single(Shell.Ok($"Test-ConsulQuorum consul {parameters} @kube").Output).BaseObject
        );
        Assert.Equal(
            expected,
            Assert.Single(Shell.Ok($"Get-ConsulPetSet consul @kube | Test-ConsulQuorum {parameters}").Output).BaseObject
        );
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Zone_fails_with_all_its_nodes()
    {
        foreach ((int number, string zone) in ((int, string)[])[(1, "a"), (2, "a"), (3, "b")])
        {
            Set.Cluster.Change(string.Empty, "nodes", $"worker-{number}", node =>
                node["metadata"]!["labels"]!["topology.kubernetes.io/zone"] = zone
            );
            Set.Cluster.Change("default", "pods", $"consul-{number - 1}", pod =>
                pod["spec"]!["nodeName"] = $"worker-{number}"
            );
        }

        Assert.Equal(
            [false, true],
            Shell
                .Ok("'a', 'b' | ForEach-Object { Test-ConsulQuorum consul -Zone $_ @kube }")
                .Output.Select(static item => (bool)item.BaseObject)
        );
        Assert.Equal("NodeNotFound", Shell.Run("Test-ConsulQuorum consul -Zone c @kube").ErrorId);
        dynamic spread = Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Spread")[0];
        Assert.Matches("^Passed .* The zone a has 2 of 3 servers", $"{spread.Result} {spread.Detail}");
    }

    // The roles of the module can only list nodes.
    [Theory]
    [InlineData("/api/v1/nodes/.+")]
    [InlineData("/api/v1/nodes")]
    public void Mistyped_node_is_an_error(string forbidden)
    {
        Forbid(forbidden);
        Assert.Equal("NodeNotFound", Shell.Run("Test-ConsulQuorum consul -Node worker-l @kube").ErrorId);
        Assert.Empty(Shell.Ok("Test-ConsulQuorum consul -Node worker-2 @kube").Warnings);
    }

    [Fact]
    public void Node_that_the_account_cannot_read_is_accepted_if_any_node_can_fail()
    {
        Forbid("/api/v1/nodes.*");
        foreach (int ordinal in (int[])[0, 1, 2])
        {
            Set.Cluster.Change("default", "pods", $"consul-{ordinal}", pod =>
                pod["spec"]!["nodeName"] = $"worker-{ordinal}"
            );
        }

        Assert.Equal(true, Assert.Single(Shell.Ok("Test-ConsulQuorum consul -Node other @kube").Output).BaseObject);
        Assert.Equal("KubernetesForbidden", Shell.Run("Test-ConsulQuorum consul -Node worker-1, other @kube").ErrorId);
        Assert.Equal("KubernetesForbidden", Shell.Run("Test-ConsulQuorum consul -Node one, other @kube").ErrorId);
    }

    [Fact]
    public void Node_that_the_account_cannot_read_is_accepted_if_a_Pod_of_the_namespace_runs_on_it()
    {
        const string Pod = """
            { "metadata": { "name": "web", "namespace": "default" }, "spec": { "nodeName": "worker-2" } }
            """;
        Forbid("/api/v1/nodes.*");
        Set.Cluster.Put("pods", System.Text.Json.Nodes.JsonNode.Parse(Pod)!.AsObject());

        Assert.Equal(true, Assert.Single(Shell.Ok("Test-ConsulQuorum consul -Node worker-2 @kube").Output).BaseObject);
    }

    [Fact]
    public void Node_that_the_account_cannot_read_is_an_error_if_a_mistyped_name_can_hide_a_loss_of_quorum()
    {
        Forbid("/api/v1/nodes.*");

        ShellResult result = Shell.Run("Test-ConsulQuorum consul -Node worker-l @kube");

        Assert.Equal("KubernetesForbidden", result.ErrorId);
        Assert.Empty(result.Output);
        Assert.Single(Shell.Ok("Test-ConsulQuorum consul -Node worker-1 @kube").Output);
    }

    [Fact]
    public void Unknown_quorum_returns_false()
    {
        Set.Consul.Fail(1, 2);
        Assert.Equal(
            false,
            Assert.Single(Shell.Ok("Test-ConsulQuorum consul -Without consul-1 @kube").Output).BaseObject
        );
        PSObject test = Assert.Single(Shell.Ok("Test-ConsulQuorum consul -Without consul-1 -Detailed @kube").Output);
        Assert.Equal("Unknown", test.Properties["Answer"].Value.ToString());
        Assert.Contains(
            "no leader",
            Shell.Show("Test-ConsulQuorum consul -Without consul-1 -Detailed @kube"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Reasons_are_shown_with_Detailed_and_Verbose()
    {
        string screen = Shell.Show("Test-ConsulQuorum consul -Without consul-1, consul-2 -Detailed @kube");
        Assert.Contains("After that, 1 of 3 voters are healthy, and 2 are required.", screen, StringComparison.Ordinal);
        Assert.Contains(Shell.Ok("Test-ConsulQuorum consul -Without consul-1 @kube -Verbose").Verbose, static text =>
            text == "consul-1 is a healthy voter."
        );
    }

    private void Forbid(string path) =>
        Server.On("GET", path, static call =>
            call.StatusAsync(403, "Forbidden", "nodes is forbidden: User \"fake-user\" cannot read them")
        );
}
