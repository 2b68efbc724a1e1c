using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <content>Pods with a client agent, in the checks 'Pod' and 'Components'.</content>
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
    [InlineData("""{"conditions":[{"type":"PodScheduled","status":"False"}]}""", "Passed: .*Test-ConsulService -Pod")]
    [InlineData(Starting, "Passed: .*Test-ConsulService -Pod")]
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

    [Fact]
    public void Healthy_component_costs_one_log_and_no_Events()
    {
        AddSync(isReady: true);
        Assert.Matches("These work: sync", CheckComponents());
        Assert.Single(Server.Requests, static read => read.Path.EndsWith("sync-1/log", StringComparison.Ordinal));
        Assert.DoesNotMatch("involvedObject.uid", string.Join(' ', Server.Requests));
    }

    [Fact]
    public void Log_of_a_broken_sync_explains_the_set_its_Pod_and_a_missing_service()
    {
        AddSync(isReady: false);
        Assert.Matches("Warning: .*sync-1 is not ready.*connection refused", CheckComponents());
        Assert.Matches("^Pod: Failed: .*connection refused.*Registration: Skipped", Results("-Pod sync-1"));
        Assert.Matches("^Registration: Failed: .*sync-1.*connection refused", Results("orders"));
    }

    [Fact]
    public void Injector_is_tried_in_a_namespace_with_injected_Pods()
    {
        AddWorkingInjector();
        Server.On("POST", ".*/default/pods", ForbidAsync);
        Server.On("POST", ".*/shop/pods", 201, """{"metadata":{"name":"without-sidecar"}}""");
        Assert.Matches("Failed: .*'shop' gets no sidecar", CheckComponents("-Deep"));
    }

    [Fact]
    public void Stopped_injector_is_explained_once()
    {
        StopInjector();

        string results = Results("web");

        Assert.Matches("^Pod: Failed: .*0 of 1 Pod working", results);
        Assert.Matches("Registration: Failed: The catalog has no service 'web'.", results);
    }

    [Fact]
    public void Other_fault_of_the_Pod_does_not_hide_a_stopped_injector()
    {
        StopInjector();
        Set.Cluster.Remove("shop", "services", "web");

        Assert.Matches("no Kubernetes Service selects it.*Registration: Failed: .*0 of 1 Pod working", Results("web"));
    }

    [Fact]
    public void Injector_that_denies_each_Pod_fails()
    {
        const string Denial = "admission webhook \"injector.consul.hashicorp.com\" denied the request: ACL not found";
        AddWorkingInjector();
        Server.On("POST", ".*/pods", static call => call.StatusAsync(400, "BadRequest", Denial));
        Assert.Matches("Failed: .*rejects a new Pod.*ACL not found", CheckComponents("-Deep"));
    }

    [Fact]
    public void Injector_that_creates_namespaces_is_tried_only_where_the_mesh_is()
    {
        AddWorkingInjector("-allow-k8s-namespace=\"*\" -enable-namespaces=true");
        Server.On("POST", ".*/default/pods", ForbidAsync);
        Server.On("POST", ".*/shop/pods", 201, """{"metadata":{"name":"without-sidecar"}}""");
        CheckComponents("-Deep");
        Assert.Equal(
            ["/api/v1/namespaces/shop/pods"],
            from request in Server.Requests
            where request.Method == "POST" && $"{request.Body}".Contains("consulpets-dry-run", StringComparison.Ordinal)
            select request.Path
        );
    }

    [Fact]
    public void Container_that_runs_between_two_kills_names_its_limit()
    {
        AddSync(isReady: false);
        Set.Cluster.Change("default", "pods", "sync-1", static pod =>
        {
            pod["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits":{"memory":"14Mi"}}""");
            pod["status"]!["containerStatuses"] = JsonNode.Parse(
                $$"""
                [{ "name": "sync", "state": { "running": {} }, "lastState": {
                   "terminated": { "exitCode": 137, "reason": "OOMKilled", "finishedAt": "{{DateTime.UtcNow:O}}" } } }]
                """
            );
        });
        Assert.Matches("Warning: .*limit of 14Mi.*'syncCatalog.resources.limits.memory'[^\"]*$", CheckComponents());
    }

    [Fact]
    public void Long_log_is_read_again_for_its_end()
    {
        AddSync(isReady: false);
        string start = string.Concat(Enumerable.Repeat($"2020-01-01T00:00:01.000Z {new string('x', 2000)}\n", 490));
        Server.On("GET", ".*/sync-1/log", call =>
            call.TextAsync(
                200,
                call.Request.Query.Contains("tailLines=1000", StringComparison.Ordinal)
                    ? start
                    : "2020-01-01T00:00:02.000Z fatal: no license\n"
            )
        );
        Assert.Matches("fatal: no license", CheckComponents());
    }

    [Theory]
    [InlineData("2020", "2019", "Warning: .*exceeded quota")]
    [InlineData("2020", "2021", "Skipped")]
    [InlineData("2099", "2019", "Skipped")]
    public void DaemonSet_is_rejected_until_it_creates_a_Pod(string rejected, string created, string expected)
    {
        AddSync(isReady: true);
        const string DaemonSets = """
            { "items": [{ "metadata": { "name": "agents", "namespace": "default",
                "labels": { "app": "consul", "release": "consul", "component": "client" } },
              "spec": { "template": {} }, "status": { "desiredNumberScheduled": 1 } }] }
            """;
        Server.Interceptor = call =>
            call.Request.Path.EndsWith("/daemonsets", StringComparison.Ordinal)
            && call.Request.Query.Contains("release", StringComparison.Ordinal)
                ? call.TextAsync(200, DaemonSets)
                : null;
        Server.On(
            "GET",
            ".*/events",
            200,
            $$"""
            { "items": [
              { "type": "Warning", "reason": "FailedCreate", "message": "exceeded quota",
                "firstTimestamp": "{{rejected}}-01-01T00:00:00Z", "lastTimestamp": "{{rejected}}-01-01T00:00:00Z" },
              { "type": "Normal", "reason": "SuccessfulCreate", "lastTimestamp": "{{created}}-01-01T00:00:00Z" }] }
            """
        );
        Assert.Matches(expected, CheckComponents());
    }

    private void StopInjector()
    {
        Answer("health/.*", "[]");
        AddSync(isReady: false);
        Set.Cluster.Change("default", "pods", "sync-1", static pod =>
        {
            pod["metadata"]!["labels"]!["component"] = "connect-injector";
            pod["spec"] = JsonNode.Parse(Pod)!["spec"]!.DeepClone();
        });
    }

    private void AddWorkingInjector(string arguments = "")
    {
        AddSync(isReady: true);
        Set.Cluster.Change("default", "pods", "sync-1", pod =>
        {
            pod["metadata"]!["labels"]!["component"] = "connect-injector";
            pod["spec"]!["containers"]![0]!["args"] = new JsonArray(arguments);
        });
    }

    private void AddSync(bool isReady)
    {
        string pod = $$"""
            { "metadata": { "name": "sync-1", "namespace": "default", "creationTimestamp": "2020-01-01T00:00:00Z",
                "labels": { "app": "consul", "release": "consul", "component": "sync-catalog" },
                "ownerReferences": [{ "kind": "ReplicaSet", "name": "sync" }] },
              "spec": { "containers": [{ "name": "sync" }] },
              "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "{{isReady}}" }] } }
            """;
        Set.Cluster.Put("pods", JsonNode.Parse(pod)!.AsObject());
        Set.Cluster.Change("default", "statefulsets", "consul", static set =>
        {
            JsonNode labels = set["spec"]!["template"]!["metadata"]!["labels"]!;
            labels["app"] = "consul";
            labels["release"] = "consul";
        });
        Server.On("GET", ".*/sync-1/log", static call =>
            call.TextAsync(200, "2020-01-01T00:00:01.000Z [WARN] dial tcp 127.0.0.1:8500: connection refused\n")
        );
    }

    private void AddAgent(Action<JsonObject> change)
    {
        Set.Cluster.Put("pods", JsonNode.Parse(AgentPod)!.AsObject());
        Set.Cluster.Change("default", "pods", "agent", change);
    }

    private string CheckComponents(string options = "")
    {
        Shell.Host.Clock = clock;
        return string.Join(
            ' ',
            Shell.Ok($"Test-ConsulPetSet consul @kube {options} | Where-Object Name -eq Components").Output
        );
    }
}
