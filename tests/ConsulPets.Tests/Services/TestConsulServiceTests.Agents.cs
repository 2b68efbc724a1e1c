using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <content>Pods with a client agent, in the link Pod and in the check Components.</content>
public sealed partial class TestConsulServiceTests
{
    private const string AgentPod = """
        { "metadata": { "name": "agent", "namespace": "default" },
          "spec": { "containers": [
            { "name": "consul", "image": "hashicorp/consul:1.21.4", "command": ["consul", "agent", "-retry-join=consul"] }] },
          "status": { "phase": "Running", "podIP": "10.9.0.7", "hostIP": "172.18.0.9",
            "conditions": [{ "type": "Ready", "status": "True" }],
            "containerStatuses": [{ "name": "consul", "ready": true, "state": { "running": {} } }] } }
        """;

    [Theory]
    [InlineData("""{"conditions":[{"type":"PodScheduled","status":"False"}]}""", "Passed: .*no node")]
    [InlineData(Starting, "Passed: .*init container")]
    [InlineData("""{"containerStatuses":[{"name":"consul","state":{"running":{}}}]}""", "Warning: .*not a member")]
    [InlineData(
        """
            { "containerStatuses": [{ "name": "app", "state": { "terminated": { "exitCode": 1 } } },
                                    { "name": "consul", "state": { "terminated": { "exitCode": 1 } } }] }
            """,
        "Warning: .*'consul' fails"
    )]
    public void Application_is_an_outage_only_if_its_agent_fails(string status, string expected)
    {
        AddAgent(pod =>
        {
            pod["metadata"]!["creationTimestamp"] = "2020-01-01T00:00:00Z";
            pod["spec"]!["containers"]!.AsArray().Add(new JsonObject { ["name"] = "app" });
            pod["status"] = JsonNode.Parse(status);
        });
        Assert.Matches(expected, CheckComponents());
    }

    [Fact]
    public void Requested_agent_must_be_a_member()
    {
        AddAgent(static _ => { });
        Assert.Matches("^Pod: Failed: .*not a member.*no way", Results("-Pod agent"));
        Set.Consul.Members.Add(new FakeMember("agent", "10.9.0.7", "id") { Role = "node" });
        Assert.Matches("Pod: Passed", Results("-Pod agent"));
    }

    [Theory]
    [InlineData("node", 0, "not a member")]
    [InlineData("consul", 8301, "not a member")]
    [InlineData("node", 8301, "These work")]
    public void Address_of_the_node_identifies_only_a_client_with_a_host_port(string role, int port, string expected)
    {
        AddAgent(pod =>
            pod["spec"]!["containers"]![0]!["ports"] = new JsonArray(
                new JsonObject { ["containerPort"] = 8301, ["hostPort"] = port }
            )
        );
        Set.Consul.Members.Add(new FakeMember("worker", "172.18.0.9", "id") { Role = role });
        Assert.Matches(expected, CheckComponents());
    }

    private void AddAgent(Action<JsonObject> change)
    {
        Set.Cluster.Put("pods", JsonNode.Parse(AgentPod)!.AsObject());
        Set.Cluster.Change("default", "pods", "agent", change);
    }

    private string CheckComponents()
    {
        Shell.Host.Clock = clock;
        return string.Join(' ', Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Components").Output);
    }
}
