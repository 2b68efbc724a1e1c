using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>Ready parts of a release that keep logging an error. The lines are those of consul-k8s 2.1.</summary>
public sealed class ComponentErrorTests : FakeShellTest
{
    private const string Sync = "sync-catalog";
    private const string Injector = "connect-injector";
    private const string Client = "client";
    private const string Time = "2026-01-01T00:00:00.000Z";
    private const string Stack = "\nsigs.k8s.io/controller-runtime/pkg.Reconcile\n\t/go/pkg/controller.go:474";

    private const string Forbidden = """
        E0101 00:00:00.000000       7 reflector.go:227] "Failed to watch" err="failed to list *v1.EndpointSlice: endpointslices.discovery.k8s.io is forbidden: User \"system:serviceaccount:consul:consul-sync-catalog\" cannot list resource \"endpointslices\" in API group \"discovery.k8s.io\" at the cluster scope" logger="UnhandledError" reflector="k8s.io/client-go@v0.36.1/tools/cache/reflector.go:343" type="*v1.EndpointSlice"
        """;

    private static readonly int[] Steady = [185, 155, 125, 95, 65, 35, 5];

    private readonly TestClock clock = TestClock.Skipping();

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Host.Clock = clock;
        clock.Freeze(DateTimeOffset.UtcNow.AddHours(1) - clock.GetUtcNow(), isAsleep: false);
        Set.Change(static set =>
        {
            JsonNode labels = set["spec"]!["template"]!["metadata"]!["labels"]!;
            labels["app"] = "consul";
            labels["release"] = "consul";
            labels["chart"] = "consul-helm";
        });
        Server.On("GET", ".*/log", 200, string.Empty);
        Server.On("GET", ".*/(deployments|daemonsets)", 200, """{"items":[]}""");
    }

    [Fact]
    public void Error_is_quoted_with_how_often_and_since_when()
    {
        AddPod(Sync, Forbidden, Steady);

        Assert.Matches(
            "^Components: Warning: The Deployment default/sync-catalog is ready, but keeps failing. sync-catalog-0 "
                + "logged this 7 times between 3 minutes ago and 5 seconds ago: .*Failed to watch.*'endpointslices'",
            Check()
        );
    }

    [Fact]
    public void Error_of_catalog_sync_explains_a_missing_service()
    {
        AddPod(Sync, Forbidden, Steady);
        Server.On("GET", ".*/v1/health/.*", 200, "[]");
        Server.On("GET", ".*/v1/catalog/services", 200, "{}");

        ShellResult result = Shell.Ok("Test-ConsulService web -PetSet consul @kube");

        Assert.Matches("^Registration: Failed: .*keeps failing.*'endpointslices'", $"{result.Output[0]}");
    }

    [Theory]
    [InlineData(Sync, $"{Time} [WARN]  to-consul/sink: error querying services, will retry: err=\"a new kind\"")]
    [InlineData(Sync, $"{Time} [WARN]  sink: error registering service: service-name=a err=\"403 (ACL not found)\"")]
    [InlineData(Injector, $"{Time}\tERROR\tcache\terror fetching entries\t{{\"error\": \"a new kind\"}}{Stack}")]
    [InlineData(Injector, """{"level":"error","ts":1,"msg":"sync failed","name":"a","error":"Permission denied"}""")]
    [InlineData(Injector, "2026/01/01 00:00:00 http: TLS handshake error from a: remote error: tls: bad certificate")]
    [InlineData("webhook-cert-manager", $"{Time} [ERROR] Error updating webhook configuration: secret=a err=new")]
    [InlineData(Client, $"{Time} [ERROR] agent.anti_entropy: failed to sync remote state: error=\"ACL not found\"")]
    [InlineData(Client, $"{Time} [WARN]  agent: Coordinate update blocked by ACLs: accessorID=a")]
    [InlineData(Client, $"{Time} [ERROR] agent.future: failed to frob: error=\"a new kind\"")]
    public void Error_in_the_own_work_of_a_part_is_a_warning(string role, string line)
    {
        AddPod(role, line, Steady);

        Assert.Matches("^Components: Warning: .*keeps failing.* 7 times", Check());
    }

    [Theory]
    [InlineData(Sync, $"{Time} [WARN]  sink: error registering service: service-name=a err=\"Invalid name\"")]
    [InlineData(Injector, $"{Time}\tERROR\tReconciler error\t{{\"name\": \"web\", \"error\": \"no port\"}}{Stack}")]
    [InlineData(
        Injector,
        $"{Time}\tERROR\thandler.connect\tchecking unsupported cases\t{{\"error\": \"ports\"}}{Stack}"
    )]
    [InlineData(Injector, """{"level":"error","logger":"handler.connect","msg":"malformed upstream","error":"a"}""")]
    [InlineData(Injector, $"{Time}\tERROR\tcontroller.endpoints\tannotation unable to be applied\t{{}}{Stack}")]
    [InlineData(Injector, "2026/01/01 00:00:00 http: TLS handshake error from 10.0.0.1:4000: EOF")]
    [InlineData(Client, $"{Time} [ERROR] agent.client: RPC failed to server: method=KVS.Get error=\"ACL not found\"")]
    [InlineData(Client, $"{Time} [ERROR] agent.http: Request error: method=PUT url=/v1/kv/a error=\"too large\"")]
    [InlineData(Client, $"{Time} [WARN]  agent: Check socket connection failed: check=a error=\"connection refused\"")]
    public void Error_about_one_application_is_a_note(string role, string line)
    {
        AddPod(role, line, Steady);

        Assert.Matches("^Components: Passed: These work.* 7 times", Check());
    }

    [Theory]
    [InlineData("Passed", 400, 370, 340, 310, 280, 250)]
    [InlineData("Passed", 9, 8, 7, 6, 5, 4)]
    [InlineData("Skipped", 45, 35, 25, 15, 5)]
    [InlineData("Passed", 300, 299, 298, 3, 2, 1)]
    [InlineData("Passed", 590, 300, 270, 240, 210, 180)]
    [InlineData("Warning", 120, 118, 113, 103, 78, 51)]
    [InlineData("Warning", 85, 83, 78, 69, 55, 5)]
    [InlineData("Warning", 590, 110, 80, 50, 20)]
    [InlineData("Warning", 280, 275, 270, 260, 240, 200, 120)]
    public void Error_counts_only_if_it_has_lasted_and_goes_on(string result, params int[] secondsAgo)
    {
        AddPod(Sync, Forbidden, secondsAgo);

        Assert.StartsWith($"Components: {result}: ", Check(), StringComparison.Ordinal);
    }

    [Fact]
    public void Error_that_floods_the_log_is_a_warning()
    {
        string line = $"{Time}\tERROR\terror fetching entries\t{{\"error\": \"EOF\"}}{Stack}{Stack}{Stack}{Stack}";
        AddPod(Injector, line, [.. Enumerable.Repeat(1, 120)]);

        Assert.Matches("^Components: Warning: .*keeps failing", Check());
    }

    [Theory]
    [InlineData(40, "Skipped: .*check again.* 7 times")]
    [InlineData(130, "Warning: .* 7 times")]
    public void Error_is_no_warning_until_it_has_outlasted_the_return_of_a_server(int secondsAgo, string expected)
    {
        AddPod(Sync, Forbidden, Steady);
        Set.Cluster.Change("default", "pods", "consul-1", pod =>
        {
            JsonNode ready = pod["status"]!["conditions"]!
                .AsArray()
                .Single(static item => $"{item!["type"]}" == "Ready")!;
            ready["lastTransitionTime"] = clock.GetUtcNow().AddSeconds(-secondsAgo);
        });

        Assert.Matches($"^Components: {expected}", Check());
    }

    [Fact]
    public void Error_is_no_warning_while_a_server_is_down()
    {
        AddPod(Sync, Forbidden, Steady);
        Set.SetReady("consul-2", isReady: false);

        Assert.StartsWith("Components: Skipped: ", Check(), StringComparison.Ordinal);
    }

    [Fact]
    public void Large_DaemonSet_needs_three_bounded_reads()
    {
        for (int index = 0; index < 50; index++)
        {
            AddPod(Client, string.Empty, [], index);
        }

        Assert.Matches("^Components: Passed: .*Not checked: the logs of 47 Pods", Check());
        FakeRequest[] reads =
        [
            .. Server.Requests.Where(static read => read.Path.Contains("/pods/client-", StringComparison.Ordinal)),
        ];
        Assert.Equal(3, reads.Length);
        Assert.All(reads, static read => Assert.Matches("tailLines=1000&limitBytes=1000000", read.Query));
    }

    [Fact]
    public void Denied_log_is_named()
    {
        AddPod(Sync, Forbidden, Steady);
        Server.On("GET", ".*/log", static call => call.StatusAsync(403, "Forbidden", "it is forbidden"));

        Assert.Matches("^Components: Passed: .*Not checked: the logs of 1 Pod", Check());
    }

    [Theory]
    [InlineData("True", "", 600, "^Mesh: Passed: .*1 custom resource")]
    [InlineData("False", "ConsulAgentError", 600, "^Mesh: Warning: The ServiceIntentions shop/deny is not synced")]
    [InlineData("False", "ExternallyManagedConfigError", 600, "^Mesh: Warning: .*not synced.*were not compared")]
    [InlineData("False", "ConsulAgentError", 5, "^Mesh: Skipped: .*check again")]
    public void Plain_checks_read_whether_resources_are_synced(string status, string reason, int age, string expected)
    {
        AddResource(status, reason, age);

        Assert.Matches(expected, Check("Mesh"));
    }

    [Fact]
    public void Conflict_is_not_judged_if_another_datacenter_can_apply_the_resource()
    {
        const string Wan = """[{"Name":"a.dc2","Addr":"10.9.0.1","Status":1,"Tags":{"role":"consul","dc":"dc2"}}]""";
        AddResource("False", "ExternallyManagedConfigError", age: 600);
        Server.Interceptor = static call =>
            call.Request.Query.Contains("wan=1", StringComparison.Ordinal) ? call.AnswerAsync(200, Wan) : null;

        Assert.Matches("^Mesh: Passed: .*Not checked: .*another datacenter", Check("Mesh"));
    }

    [Theory]
    [InlineData(403)]
    [InlineData(500)]
    public void Resources_that_cannot_be_read_are_skipped(int status)
    {
        AddResource("False", "ConsulAgentError", age: 600);
        Server.On("GET", ".*/serviceintentions", call => call.StatusAsync(status, "Forbidden", "it is forbidden"));

        Assert.StartsWith("Mesh: Skipped: Cannot read the custom resources.", Check("Mesh"), StringComparison.Ordinal);
    }

    private void AddResource(string status, string reason, int age)
    {
        const string Kinds = """{"resources":[{"name":"serviceintentions","kind":"ServiceIntentions"}]}""";
        string resources = $$"""
            { "items": [{
              "metadata": { "name": "deny", "namespace": "shop",
                "creationTimestamp": "{{clock.GetUtcNow().AddSeconds(-age):O}}" },
              "spec": { "destination": { "name": "web" } },
              "status": { "conditions": [{ "type": "Synced", "status": "{{status}}", "reason": "{{reason}}" }] } }] }
            """;
        AddPod(Injector, string.Empty, []);
        Server.On("GET", "/apis/consul.hashicorp.com/v1alpha1", 200, Kinds);
        Server.On("GET", ".*/serviceintentions", 200, resources);
    }

    private void AddPod(string role, string line, int[] secondsAgo, int index = 0)
    {
        string name = FormattableString.Invariant($"{role}-{index}");
        JsonNode pod = JsonNode.Parse(
            $$"""
            { "metadata": { "name": "{{name}}", "namespace": "default", "creationTimestamp": "2020-01-01T00:00:00Z",
                "labels": { "app": "consul", "release": "consul", "component": "{{role}}", "pod-template-hash": "1" },
                "ownerReferences": [{ "kind": "ReplicaSet", "name": "{{role}}-1" }] },
              "spec": { "containers": [{ "name": "main" }] },
              "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }],
                "containerStatuses": [{ "name": "main", "ready": true, "state": { "running": {} } }] } }
            """
        )!;
        Set.Cluster.Put("pods", pod.AsObject());
        IEnumerable<string> lines =
            from seconds in secondsAgo
            from part in line.Split('\n')
            select $"{clock.GetUtcNow().AddSeconds(-seconds).UtcDateTime:O} {part}\n";
        Server.On("GET", $".*/pods/{name}/log", 200, string.Concat(lines));
    }

    private string Check(string name = "Components") =>
        $"{Shell.Ok($"Test-ConsulPetSet consul @kube | Where-Object Name -eq {name}").Output.Single()}";
}
