using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Services;

/// <content>Applications that register themselves.</content>
public sealed partial class TestConsulServiceTests
{
    [Theory]
    [InlineData("dead", "service:dead", true, true)]
    [InlineData("dead", "service:dead", false, false)]
    [InlineData("dead", "_service_maintenance:dead", true, false)]
    [InlineData("../../leave", "service:dead", true, false)]
    public void Only_a_dead_instance_of_a_service_in_Pods_is_deregistered(
        string id,
        string check,
        bool hasPod,
        bool isDeregistered
    )
    {
        string server = Shell.Ok("(Get-ConsulPet consul-0 @kube).PodIP").Output[0].ToString();
        string dead = $$"""
            { "Node": { "Node": "consul-0" },
              "Checks": [{ "CheckID": "{{check}}", "ServiceID": "x", "Status": "critical" }],
              "Service": { "ID": "{{id}}", "Address": "{{server[..server.LastIndexOf('.')]}}.254", "Port": 8080 } }
            """;
        const string Live =
            """{ "Node": { "Node": "n" }, "Service": { "ID": "live", "Address": "10.9.0.1", "Port": 8080 } }""";
        LeaveMesh();
        Answer("health/service/web", hasPod ? $"[{Live},{dead}]" : $"[{dead}]");
        if (!hasPod)
        {
            Set.Cluster.Remove("shop", "pods", "web-1");
        }

        var finding = Shell.Ok("Test-ConsulService web @kube | Where-Object Name -eq Registration").Output.Single();

        Assert.Matches("Warning: .*[Nn]o Pod has", $"{finding}");
        Assert.Equal(
            isDeregistered,
            $"{finding.Properties["Fix"].Value}".Contains("deregister", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("web", "10.9.0.2", true, "overwrite each other")]
    [InlineData("web", "10.9.0.2", false, @"no instance for shop/web-1\. (?!Pods that|Check that)")]
    [InlineData("web", "192.0.2.1", true, @"no instance for shop/web-1[^.]*\. The cause is not known")]
    [InlineData("consul", "192.0.2.1", true, "Only the servers of 'consul' register")]
    public void Shared_ID_is_blamed_only_if_two_running_Pods_can_have_used_it(
        string service,
        string address,
        bool isReady,
        string expected
    )
    {
        LeaveMesh();
        Set.Cluster.Remove("shop", "services", "web");
        AddService(service);
        JsonObject otherPod = Set.Cluster.Find("shop", "pods", "web-1")!;
        otherPod["metadata"]!["name"] = "web-2";
        otherPod["metadata"]!["uid"] = "other";
        otherPod["status"]!["podIP"] = "10.9.0.2";
        Set.Cluster.Put("pods", otherPod);
        ChangePod(pod => pod["status"]!["conditions"]![0]!["status"] = $"{isReady}");
        Answer("(health|catalog)/service/.*", "[]");
        Answer("catalog/services", $$"""{"{{service}}":[]}""");
        Answer(
            $"health/service/{service}",
            $$"""[{"Node":{"Node":"n"},"Service":{"ID":"{{service}}","Address":"{{address}}","Port":8080} }]"""
        );

        Assert.Matches(expected, Results("-Pod shop/web-1"));
    }

    [Fact]
    public void Misspelled_name_is_not_blamed_on_a_component()
    {
        AddSync(isReady: false);
        Assert.Matches("^Registration: Failed: The catalog has no service 'wbe'. Did you mean", Results("wbe"));
    }

    [Fact]
    public void Agent_on_the_node_of_the_Pod_is_explained()
    {
        LeaveMesh();
        Answer("health/.*|catalog/services", "[]");
        ChangePod(static pod => pod["spec"]!["nodeName"] = "second");
        AddTwoLostAgentsOfThree();
        Assert.Matches("^Registration: Failed: .*1 of 3 Pods.*agent-second runs, but", Results("web"));
    }

    [Theory]
    [InlineData(403, "Warning")]
    [InlineData(500, "Skipped: .*agent-first")]
    public void Lost_agent_counts_unless_its_node_does_not_return_its_log(int status, string expected)
    {
        AddTwoLostAgentsOfThree();
        Set.Cluster.Change("default", "pods", "consul-0", static pod =>
            pod["status"]!["containerStatuses"]![0]!["state"] = JsonNode.Parse(
                """{"running":{"startedAt":"2020-01-01T00:00:00Z"}}"""
            )
        );
        Server.On("GET", ".*/agent-.*/log", call =>
            status == 403 ? DenyAsync(call, "get", "pods/log") : call.StatusAsync(status, "InternalError", "no route")
        );
        Assert.Matches($"^Components: {expected}", CheckComponents());
    }

    [Fact]
    public void Denial_of_another_application_does_not_hide_a_stopped_component()
    {
        const string Line =
            "2020-01-01T00:00:00.000Z [ERROR] Request error: url=/v1/agent/service/register from=10.9.0.77:4711 "
            + "error=\"Permission denied\"";
        Server.On("GET", ".*/consul-0/log", static call => call.TextAsync(200, Line));
        AddSync(isReady: false);
        Assert.Matches("Registration: Failed: .*sync-1 is not ready", Results("orders"));
    }

    [Fact]
    public void Later_denial_of_another_application_does_not_hide_that_of_the_Pod()
    {
        const string Line =
            "2020-01-01T00:00:00.000Z [ERROR] Request error: url=/v1/agent/service/register from=SENDER:4711 "
            + "error=\"Permission denied\"\n";
        string log =
            Line.Replace("SENDER", "10.9.0.1") + Line.Replace("SENDER", "10.9.0.77").Replace(":00.000Z", ":09.000Z");
        Server.On("GET", ".*/consul-0/log", call => call.TextAsync(200, log));
        LeaveMesh();
        Answer("health/.*|catalog/services", "[]");
        AddSync(isReady: false);
        Assert.Matches("^Login: Failed: Consul denied .* from shop/web-1 ", Results("web"));
        Assert.DoesNotMatch("10.9.0.77|sync-1", Results("web"));
    }

    private void AddTwoLostAgentsOfThree()
    {
        foreach (string node in (string[])["first", "second", "third"])
        {
            JsonNode agent = JsonNode.Parse(AgentPod)!;
            agent["metadata"]!["name"] = $"agent-{node}";
            agent["metadata"]!["ownerReferences"] = JsonNode.Parse("""[{"kind":"DaemonSet","name":"agents"}]""");
            agent["metadata"]!["creationTimestamp"] = "2020-01-01T00:00:00Z";
            agent["spec"]!["nodeName"] = node;
            Set.Cluster.Put("pods", agent.AsObject());
        }

        Set.Consul.Members.Add(new Fakes.FakeMember("agent-third", "10.9.0.9", "id") { Role = "node" });
    }
}
