using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>Each test has a workload of three Pods with an agent and another container. Only one Pod works.</summary>
public sealed class SharedAgentTests : FakeShellTest
{
    private const string Warning = "Warning: .*1 of 3 Pods working";
    private const string Note = "Passed: .*Test-ConsulService -Pod";

    private const string Agent = """
        "name": "consul", "image": "hashicorp/consul:1.21.4", "command": ["consul", "agent", "-retry-join=consul"]
        """;

    private static readonly Dictionary<string, string> Containers = new()
    {
        ["agent"] = Agent,
        ["agent:8500"] = Agent + """, "ports": [{ "containerPort": 8500 }]""",
        ["agent:named"] = Agent + """, "ports": [{ "name": "api", "containerPort": 9500 }]""",
        ["agent:host"] = Agent + """, "ports": [{ "containerPort": 8500, "hostPort": 8500 }]""",
        ["agent:gossip"] = Agent + """, "ports": [{ "containerPort": 8301, "hostPort": 8301 }]""",
        ["agent:open"] = Agent + """, "args": ["-client=0.0.0.0"]""",
        ["agent:local"] = Agent + """, "args": ["-client=127.0.0.1"]""",
        ["plain"] = """ "name": "plain", "image": "busybox" """,
        ["metrics"] = """ "name": "metrics", "ports": [{ "name": "http-metrics", "containerPort": 9102 }] """,
        ["fluent-bit"] = """ "name": "logs", "image": "fluent/fluent-bit:3", "ports": [{ "containerPort": 2020 }] """,
        ["istio"] = """ "name": "istio-proxy", "ports": [{ "containerPort": 15090 }] """,
        ["web"] = """ "name": "web", "ports": [{ "containerPort": 8080 }] """,
        ["lookalike"] = """ "name": "web", "ports": [{ "name": "api", "containerPort": 8501 }] """,
        ["probed"] = """ "name": "probed", "readinessProbe": { "tcpSocket": { "port": 8080 } } """,
        ["worker"] = """ "name": "worker", "env": [{ "name": "REGISTRY", "value": "http://localhost:8500" }] """,
    };

    [Theory]
    [InlineData("agent plain")]
    [InlineData("agent metrics")]
    [InlineData("agent fluent-bit")]
    [InlineData("fluent-bit agent")]
    [InlineData("istio agent plain")]
    [InlineData("plain agent:8500")]
    [InlineData("plain agent:open")]
    [InlineData("web agent:host")]
    public void Crashing_agents_that_no_application_owns_are_a_warning(string containers) =>
        Assert.Matches(Warning, Check(containers));

    [Theory]
    [InlineData("plain agent")]
    [InlineData("plain agent:local")]
    [InlineData("web agent")]
    [InlineData("agent web")]
    [InlineData("agent:8500 web fluent-bit")]
    [InlineData("agent:gossip web")]
    [InlineData("agent probed")]
    [InlineData("agent:open worker")]
    public void Crashing_agents_of_an_application_are_a_note(string containers) =>
        Assert.Matches(Note, Check(containers));

    [Theory]
    [InlineData("agent web", """{ "port": 8500 }""", Warning)]
    [InlineData("web agent", """{ "port": 53, "targetPort": 8600 }""", Warning)]
    [InlineData("web agent:named", """{ "port": 80, "targetPort": "api" }""", Warning)]
    [InlineData("web agent:named", """{ "port": 9500 }""", Warning)]
    [InlineData("web agent:open", "", Warning)]
    [InlineData("web agent", "", Note)]
    [InlineData("agent lookalike", """{ "port": 8501 }""", Note)]
    [InlineData("lookalike agent:named", """{ "port": 80, "targetPort": "api" }""", Note)]
    [InlineData("agent:8500 web", """{ "port": 8500, "targetPort": 8080 }""", Note)]
    [InlineData("agent:gossip web", """{ "port": 8301 }""", Note)]
    public void Crashing_agents_are_a_warning_if_a_Service_leads_clients_to_them(
        string containers,
        string port,
        string expected
    )
    {
        AddService("1", port);
        Assert.Matches(expected, Check(containers));
    }

    [Fact]
    public void Rollout_of_an_application_with_an_agent_needs_no_further_request()
    {
        int CountRequestsForServices(string created)
        {
            int earlierCount = Server.Requests.Count;
            Check("web agent", pod => pod["metadata"]!["creationTimestamp"] = created);
            return Server
                .Requests.Skip(earlierCount)
                .Count(static request => request.Path.EndsWith("/services", StringComparison.Ordinal));
        }

        Assert.True(
            CountRequestsForServices("2999-01-01T00:00:00Z") < CountRequestsForServices("2020-01-01T00:00:00Z")
        );
    }

    [Fact]
    public void Service_for_other_Pods_says_nothing_about_the_agents()
    {
        AddService("2", """{ "port": 8500 }""");
        Assert.Matches(Note, Check("agent:8500 web"));
    }

    [Theory]
    [InlineData("agent:8500 web", Warning)]
    [InlineData("agent:local web", Note)]
    public void Crashing_agents_are_a_warning_if_they_serve_clients_on_the_network_of_their_node(
        string containers,
        string expected
    ) => Assert.Matches(expected, Check(containers, static pod => pod["spec"]!["hostNetwork"] = true));

    [Theory]
    [InlineData("web agent", "StatefulSet", "shop-with-consul-agent", Note)]
    [InlineData("agent:8500 web", "StatefulSet", "consul-client", Warning)]
    [InlineData("web agent", "DaemonSet", "pool", Warning)]
    public void Name_of_the_workload_counts_only_for_an_agent_that_comes_first(
        string containers,
        string kind,
        string name,
        string expected
    ) => Assert.Matches(expected, Check(containers, pod => SetOwner(pod, kind, name)));

    [Theory]
    [InlineData("agent plain", "plain", Note)]
    [InlineData("plain agent", "consul", Warning)]
    public void Default_container_counts_as_the_first(string containers, string name, string expected) =>
        Assert.Matches(
            expected,
            Check(containers, pod =>
                pod["metadata"]!["annotations"] = new JsonObject { ["kubectl.kubernetes.io/default-container"] = name }
            )
        );

    [Theory]
    [InlineData("agent plain", "pool", Note)]
    [InlineData("agent:8500 plain", "pool", Note)]
    [InlineData("agent:8500 plain", "consul-agents", Warning)]
    [InlineData("agent:host plain", "pool", Warning)]
    public void Fault_outside_the_agent_counts_only_if_the_agent_is_clearly_shared(
        string containers,
        string name,
        string expected
    )
    {
        const string FailedInit = """
            { "phase": "Pending",
              "initContainerStatuses": [{ "name": "migrate", "state": { "terminated": { "exitCode": 1 } } }] }
            """;
        Assert.Matches(expected, Check(containers, pod => SetOwner(pod, "StatefulSet", name), FailedInit));
    }

    [Theory]
    [InlineData("agent", false, Warning)]
    [InlineData("agent plain", false, Warning)]
    [InlineData("agent:8500 web", true, Warning)]
    [InlineData("agent:8500 web", false, "Passed")]
    public void Unready_sidecar_takes_a_shared_agent_out_of_its_Service(
        string containers,
        bool hasService,
        string expected
    )
    {
        const string UnreadySidecar = """
            { "phase": "Running", "conditions": [{ "type": "Ready", "status": "False", "reason": "Unready" }],
              "initContainerStatuses": [{ "name": "sidecar", "state": { "running": {} } }],
              "containerStatuses": [{ "name": "consul", "ready": true, "state": { "running": {} } }] }
            """;
        AddService(hasService ? "1" : "2", """{ "port": 8500 }""");
        Set.Consul.Members.Add(new FakeMember("pool-1", "10.9.0.8", "id1") { Role = "node" });
        Set.Consul.Members.Add(new FakeMember("pool-2", "10.9.0.9", "id2") { Role = "node" });

        Assert.Matches(expected, Check(containers, static pod => SetOwner(pod, "DaemonSet", "pool"), UnreadySidecar));
    }

    [Fact]
    public void Ready_agent_that_keeps_exiting_is_a_warning_with_the_log_of_its_previous_run()
    {
        const string BetweenCrashes = """
            { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }],
              "containerStatuses": [{ "name": "consul", "ready": true, "restartCount": 2,
                "state": { "running": { "startedAt": "2026-11-22T19:59:00Z" } },
                "lastState": { "terminated":
                  { "exitCode": 1, "startedAt": "2026-11-22T19:56:00Z", "finishedAt": "2026-11-22T19:59:00Z" } } }] }
            """;
        Set.Consul.Members.Add(new FakeMember("pool-1", "10.9.0.8", "id1") { Role = "node" });
        Set.Consul.Members.Add(new FakeMember("pool-2", "10.9.0.9", "id2") { Role = "node" });
        Server.On("GET", ".*/pods/pool-./log", static call =>
        {
            bool isPrevious = call.Request.Query.Contains("previous=true", StringComparison.Ordinal);
            return call.TextAsync(200, $"2026-11-22T19:59:00.0Z error in the {(isPrevious ? "last" : "new")} run\n");
        });

        Assert.Matches("Warning: .*keeps exiting.*error in the last run", Check("agent", brokenStatus: BetweenCrashes));
    }

    private static void SetOwner(JsonNode pod, string kind, string name) =>
        pod["metadata"]!["ownerReferences"] = new JsonArray(new JsonObject { ["kind"] = kind, ["name"] = name });

    private void AddService(string templateHash, string port)
    {
        JsonNode service = JsonNode.Parse(
            $$"""
            { "metadata": { "name": "pool", "namespace": "default" },
              "spec": { "selector": { "pod-template-hash": "{{templateHash}}" }, "ports": [{{port}}] } }
            """
        )!;
        Set.Cluster.Put("services", service.AsObject());
    }

    private string Check(string containers, Action<JsonNode>? change = null, string? brokenStatus = null)
    {
        const string Working = """
            { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }],
              "containerStatuses": [{ "name": "consul", "ready": true, "state": { "running": {} } }] }
            """;
        brokenStatus ??= """
            { "phase": "Running", "conditions": [{ "type": "Ready", "status": "False" }],
              "containerStatuses": [{ "name": "consul", "state": { "terminated": { "exitCode": 1 } } }] }
            """;
        string specs = string.Join(',', containers.Split(' ').Select(static name => $"{{{Containers[name]}}}"));
        foreach (int index in Enumerable.Range(0, 3))
        {
            JsonNode pod = JsonNode.Parse(
                $$"""
                { "metadata": { "name": "pool-{{index}}", "namespace": "default",
                    "creationTimestamp": "2020-01-01T00:00:00Z", "labels": { "pod-template-hash": "1" },
                    "ownerReferences": [{ "kind": "ReplicaSet", "name": "pool-1" }] },
                  "spec": { "containers": [{{specs}}] }, "status": {{(index == 0 ? Working : brokenStatus)}} }
                """
            )!;
            change?.Invoke(pod);
            Set.Cluster.Put("pods", pod.AsObject());
        }

        Set.Consul.Members.Add(new FakeMember("pool-0", "10.9.0.7", "id") { Role = "node" });
        Shell.Host.Clock = TestClock.Skipping();
        return $"{Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Components").Output.Single()}";
    }
}
