using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <summary>Each test breaks a healthy service of the mesh.</summary>
public sealed partial class TestConsulServiceTests : FakeShellTest
{
    private const string Pod = """
        { "metadata": { "name": "web-1", "namespace": "shop", "labels": { "app": "web", "consul.hashicorp.com/connect-inject-status": "injected" },
                        "annotations": { "consul.hashicorp.com/connect-inject": "true" } },
          "spec": { "serviceAccountName": "web", "containers": [
            { "name": "consul-dataplane", "args": ["-addresses", "consul.default.svc", "-login-auth-method=k8s", "-login-meta=pod=shop/web-1"] },
            { "name": "web", "ports": [{ "containerPort": 8080 }] }] },
          "status": { "phase": "Running", "podIP": "10.9.0.1", "conditions": [{ "type": "Ready", "status": "True" }],
            "containerStatuses": [{ "name": "consul-dataplane", "ready": true, "state": { "running": { "startedAt": "2020-01-01T00:00:00Z" } } }] } }
        """;

    private const string Starting = """
        { "phase": "Pending", "initContainerStatuses": [{ "name": "init", "lastState": { "terminated": { "exitCode": 1, "reason": "Error" } } }] }
        """;

    private const string Instances = """
        [{ "Node": { "Node": "n-virtual" }, "Checks": [{ "Name": "ready", "ServiceID": "web-1-web", "Status": "passing" }],
           "Service": { "ID": "web-1-web", "Address": "10.9.0.1", "Port": 8080, "Proxy": { "DestinationServiceID": "web-1-web" },
                        "Meta": { "managed-by": "consul-k8s-endpoints-controller", "k8s-namespace": "shop", "pod-name": "web-1" } } }]
        """;

    private const string Tokens = """
        [{ "AccessorID": "a", "Description": "token created via login: {\"pod\":\"shop/web-1\"}", "Local": true, "CreateTime": "2020-01-01T00:00:01Z" }]
        """;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Cluster.Put("pods", JsonNode.Parse(Pod)!.AsObject());
        AddService("web");
        Answer("health/.*", "[]");
        Answer("(health/service|health/connect|catalog/service)/web", Instances);
        Answer("catalog/services", """{"web":[],"web-sidecar-proxy":[]}""");
        Answer("discovery-chain/.*|connect/intentions/match|config/.*|acl/token/a", "{}");
        Answer("agent/self", """{"DebugConfig":{"ACLsEnabled":true}}""");
        Answer("acl/auth-methods", """[{"Name":"k8s","Type":"kubernetes"}]""");
        Answer("acl/auth-method/k8s", """{"Name":"k8s"}""");
        Answer("acl/tokens", Tokens);
        Select("serviceaccount.name!=default");
        Server.On("GET", ".*/log", static call => call.TextAsync(200, "2020-01-01T00:00:00.000Z [ERROR] no way\n"));
    }

    [Fact]
    public void Service_that_the_followers_still_lack_is_found()
    {
        Server.On("GET", ".*:consul-[12]:.*/v1/health/.*", 200, "[]");

        Assert.DoesNotMatch("Failed|Unknown", Shell.Show("Test-ConsulService web @kube"));
    }

    [Fact]
    public void Healthy_service_has_a_short_table_and_nothing_is_written()
    {
        Assert.Matches(
            @"Service: web\s[\s\S]*(Passed .*\n){6}Skipped Traffic[\s\S]*consul-k8s",
            Shell.Show("Test-ConsulService web @kube")
        );
        Assert.All(Server.Requests, static request => Assert.Equal("GET", request.Method));
    }

    [Theory]
    [InlineData("'web', 'web'", true)]
    [InlineData("'db', 'web'", false)]
    [InlineData("@()", false)]
    [InlineData("[pscustomobject]@{ Name = 'web'; From = ''; PetSet = 'consul' }", true)]
    [InlineData("[pscustomobject]@{ Name = 'web'; From = 'web' }", false)]
    [InlineData("[pscustomobject]@{ Pod = 'shop/web-1' }", true)]
    [InlineData("[pscustomobject]@{ Pod = 'shop/web-2' }", false)]
    public void Quiet_returns_one_answer_for_all_input(string input, bool expected) =>
        Assert.Equal(expected, Assert.Single(Shell.Ok($"{input} | Test-ConsulService @kube -Quiet").Output).BaseObject);

    [Theory]
    [InlineData("''")]
    [InlineData("shop/web")]
    [InlineData("web -From $null")]
    [InlineData("-Pod a/b/c")]
    public void Invalid_name_is_refused(string arguments) =>
        Assert.Equal("InvalidArgument", Shell.Run($"Test-ConsulService {arguments} @kube").ErrorId);

    [Theory]
    [InlineData("acl/tokens", "[]", "Login: Failed: The token of shop/web-1 is gone")]
    [InlineData("acl/auth-methods", "[]", "Login: Failed: .*auth method 'k8s' is missing")]
    [InlineData("health/connect/web", "[]", "Registration: Failed: .*no sidecar proxy")]
    [InlineData("health/.*", "[]", "Registration: Failed: .*The injector has not registered")]
    public void Missing_entry_is_named(string path, string body, string expected)
    {
        Answer(path, body);
        First(expected);
    }

    [Theory]
    [InlineData("10.9.0.1", "10.9.0.2", "Registration: Failed: .*but shop/web-1 has 10.9.0.1")]
    [InlineData("8080", "80", "Registration: Warning: .*port 80, but shop/web-1 declares 8080")]
    [InlineData("passing", "critical", "Health: Failed: 0 of 1 instance")]
    public void Wrong_instance_is_named(string right, string wrong, string expected)
    {
        Answer("health/service/web", Instances.Replace(right, wrong, StringComparison.Ordinal));
        First(expected);
    }

    [Theory]
    [InlineData("default", "serviceaccount.name!=default", "Login: Failed: .*no binding rule")]
    [InlineData("other", "", "Login: Failed: .*for the service 'other', not for 'web'")]
    [InlineData(
        "web",
        "serviceaccount.name == web and not (serviceaccount.namespace matches `^sh` or x == y)",
        "Login: Failed: .*no binding rule"
    )]
    [InlineData("web", "we not in serviceaccount.name", "Login: Failed: .*no binding rule")]
    [InlineData(
        "web",
        "serviceaccount.name == web or serviceaccount.name == a and serviceaccount.name == b",
        "Pod: Failed: .*init container.*no way"
    )]
    [InlineData("web", "serviceaccount.uid is not empty", "Pod: Failed: .*init container")]
    public void Failing_init_container_follows_its_cause(string account, string selector, string expected)
    {
        StopInInit();
        ChangePod(pod => pod["spec"]!["serviceAccountName"] = account);
        Select(selector);
        First(expected);
    }

    [Fact]
    public void Pod_needs_a_sidecar_and_one_Service()
    {
        StopInInit();
        AddService("web-metrics");
        First("Pod: Failed: .*exactly one Kubernetes Service");
        Set.Cluster.Remove("shop", "services", "web");
        Set.Cluster.Remove("shop", "services", "web-metrics");
        First("Pod: Failed: .*no Kubernetes Service selects it");
        ChangePod(static pod => pod["metadata"]!["labels"] = new JsonObject { ["app"] = "web" });
        First("Pod: Failed: .*is not injected");
    }

    [Fact]
    public void Denied_login_of_a_Pod_without_a_sidecar_is_explained()
    {
        UseUnregisteredPod();
        LogOnServer($"{DeniedLogin} error=\"Permission denied\"");
        First("Login: Failed: .*no binding rule of 'k8s' matches its ServiceAccount 'default'");
    }

    [Fact]
    public void Pod_that_does_not_log_in_needs_no_binding_rule()
    {
        UseUnregisteredPod();
        Assert.DoesNotContain("binding rule", Results("-Pod shop/web-1"), StringComparison.Ordinal);
    }

    [Fact]
    public void Token_for_another_service_is_named()
    {
        IssueTokenForAnotherService();
        First("Login: Failed: .*for the service 'api', not for 'web'");
    }

    [Fact]
    public void Pod_that_is_not_ready_fails()
    {
        ChangePod(pod => pod["status"]!["conditions"]![0]!["status"] = "False");
        First("Pod: Failed: The Pod shop/web-1 is not ready");
    }

    [Fact]
    public void Rejected_name_does_not_blame_the_servers()
    {
        Server.On("GET", ".*/v1/health/.*", call => call.TextAsync(400, string.Empty));
        First("Registration: Failed: Consul rejects .*'web'");
        ChangePod(pod => pod["metadata"]!["annotations"]!["consul.hashicorp.com/connect-service"] = "we\u0007b");
        Assert.Matches(@"^Pod: Failed: .*U\+0007.*'connect-service'", Results("-Pod shop/web-1"));
    }

    [Fact]
    public void Servers_without_ACLs_and_mesh_get_no_request_that_they_log_as_an_error()
    {
        Answer("agent/self", """{"DebugConfig":{"ConnectEnabled":false}}""");
        Results("db");
        Assert.DoesNotMatch("/acl/|discovery-chain", string.Join(' ', Server.Requests));
    }

    [Fact]
    public void First_lines_of_the_output_of_a_check_are_joined()
    {
        ChangeInstances("service", "\"passing\"", """ "critical", "Output": "503 {\r\n  db: down\n}" """);
        First("Health: Failed: .*503 { db: down }");
    }

    [Fact]
    public void Missing_permission_is_not_a_missing_Pod()
    {
        Server.On("GET", ".*/shop/pods", static call =>
            call.StatusAsync(403, "Forbidden", "pods is forbidden: User \"u\" cannot list resource \"pods\"")
        );
        Assert.Matches(
            "^Servers: Passed.*Pod: Skipped: .*list.*pods.*Registration: Skipped: 1 instance",
            Results("web")
        );
        Assert.Matches("^Pod: Unknown: .*list.*pods", Results("-Pod shop/web-1"));
    }

    [Fact]
    public void Servers_that_do_not_respond_are_the_cause()
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        First("Servers: Failed: No server responds(?!.*No server responds)");
    }

    [Fact]
    public void Peer_needs_an_export()
    {
        Answer("peering/east", """{"State":"ACTIVE"}""");
        Answer(
            "connect/intentions/match",
            """{"web":[{"SourceName":"*","SourcePeer":"east","DestinationName":"web","Action":"allow"}]}"""
        );
        Assert.Matches("^Upstream: Failed: 'web' is not exported", Results("web -From east/api"));
        Answer("config/.*", """{"Services":[{"Name":"*","Consumers":[{"Peer":"east"}]}]}""");
        Assert.Matches("^Servers: Passed", Results("web -From east/api"));
    }

    [Theory]
    [InlineData("w", "web")]
    [InlineData("-Pod sh", "shop/web-1")]
    public void Names_are_completed(string typed, string expected) =>
        Assert.Equal([expected], Shell.Complete($"Test-ConsulService -KubeConfig '{Server.KubeConfig}' {typed}"));

    [Fact]
    public void Gateway_needs_an_intention_for_the_target_of_a_redirect()
    {
        Answer("health/service/edge", """[{"Service":{"ID":"edge","Kind":"api-gateway"}}]""");
        Answer(
            "discovery-chain/front",
            """{"Chain":{"StartNode":"r","Nodes":{"r":{"Resolver":{"Target":"a"}}},"Targets":{"a":{"Service":"web"}}}}"""
        );
        Assert.Matches("^Intention: Failed: .*the default denies", Results("front -From edge"));
    }

    [Fact]
    public void Intention_for_all_services_does_not_apply_outside_the_mesh()
    {
        Answer(
            "(health|catalog)/service/(db|api)",
            """[{"Node":{"Node":"vm"},"Service":{"ID":"one","Address":"vm.example","Port":80}}]"""
        );
        Answer("connect/intentions/match", """{"db":[{"SourceName":"*","DestinationName":"*","Action":"deny"}]}""");
        Assert.Matches("Intention: Skipped", Results("db -From api"));
    }

    [Theory]
    [InlineData("/", "Intention: Failed: .*allows no HTTP request")]
    [InlineData("/admin", "Intention: Passed")]
    public void First_matching_HTTP_rule_decides(string denied, string expected)
    {
        string rules =
            $$"""[{"Action":"deny","HTTP":{"PathPrefix":"{{denied}}"} },{"Action":"allow","HTTP":{"PathPrefix":"/api"} }]""";
        Answer(
            "connect/intentions/match",
            $$"""{"web":[{"SourceName":"web","DestinationName":"web","Permissions":{{rules}} }]}"""
        );
        Assert.Matches(expected, Results("web -From web"));
    }

    [Fact]
    public void Failover_needs_its_own_intention()
    {
        const string Chain = """
            { "Chain": { "StartNode": "r", "Nodes": { "r": { "Resolver": { "Target": "a", "Failover": { "Targets": ["b"] } } } },
                         "Targets": { "a": { "Service": "db" }, "b": { "Service": "web" } } } }
            """;
        Answer("discovery-chain/front", Chain);
        Answer("connect/intentions/match", """{"db":[{"SourceName":"web","DestinationName":"db","Action":"allow"}]}""");
        Assert.Matches("Intention: Failed: .*intentions of 'web'", Results("front -From web"));
    }

    [Fact]
    public void Name_in_another_case_finds_the_same_intention()
    {
        Answer(
            "health/(service|connect)/Web",
            Instances.Replace("\"Port\"", "\"Service\": \"web\", \"Port\"", StringComparison.Ordinal)
        );
        Answer(
            "connect/intentions/match",
            """{"web":[{"SourceName":"web","DestinationName":"web","Action":"deny"}]}"""
        );
        Assert.Matches("Intention: Failed: The intention 'web => web' denies", Results("web -From Web"));
    }

    [Fact]
    public void Name_that_the_token_cannot_read_is_not_missing()
    {
        Server.On("GET", ".*/v1/(health/connect|discovery-chain)/front", static call =>
            call.TextAsync(403, "Permission denied")
        );
        Assert.Matches("^Registration: Unknown: .*service:read", Results("front"));
    }

    [Fact]
    public void Name_of_an_injected_Pod_is_not_guessed_without_its_Services()
    {
        const string Message = "services is forbidden: User \"u\" cannot list resource \"services\"";
        Server.On("GET", ".*/shop/services", static call => call.StatusAsync(403, "Forbidden", Message));
        ChangePod(static pod => pod["metadata"]!["labels"]!["app.kubernetes.io/name"] = "store");
        Assert.Matches("^Pod: Unknown: .*list.*services", Results("-Pod shop/web-1"));
    }

    [Fact]
    public void One_more_Pod_that_cannot_start_fails_only_the_question_about_that_Pod()
    {
        JsonObject surge = JsonNode.Parse(Pod.Replace("web-1", "web-2", StringComparison.Ordinal))!.AsObject();
        surge["status"] = JsonNode.Parse(
            """{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","message":"no room"}]}"""
        );
        Set.Cluster.Put("pods", surge);
        Assert.Matches("^Pod: Warning: .*no room", Results("web"));
        Assert.Matches("^Pod: Failed: .*no room", Results("-Pod shop/web-2"));
    }

    [Fact]
    public void Service_that_the_injector_ignores_does_not_count()
    {
        StopInInit();
        ChangePod(static pod => pod["metadata"]!["annotations"]!["consul.hashicorp.com/kubernetes-service"] = "web");
        AddService("web-metrics");
        First("Pod: Failed: .*init container");
    }

    [Theory]
    [InlineData("config/service-defaults/db", """{"Destination":{"Addresses":["db.example"],"Port":5432}}""")]
    [InlineData(
        "discovery-chain/db",
        """
            { "Chain": { "StartNode": "r", "Nodes": { "r": { "Resolver": { "Target": "a", "Failover": { "Targets": ["b"] } } } },
                         "Targets": { "a": { "Service": "db" }, "b": { "Service": "web" } } } }
            """
    )]
    public void Name_whose_requests_go_elsewhere_needs_no_instance(string path, string body)
    {
        Answer(path, body);
        Assert.Matches("^Servers: Passed.*Registration: Skipped", Results("db"));
    }

    [Theory]
    [InlineData("strict", "Upstream: Failed: .*no sidecar")]
    [InlineData("permissive", "^Servers: Passed.*Upstream: Passed: .*permissive")]
    public void Source_without_a_sidecar_needs_permissive_mutual_TLS(string mode, string expected)
    {
        Answer("health/service/api", """[{"Service":{"ID":"api"}}]""");
        Answer("config/service-defaults/web", $$"""{"MutualTLSMode":"{{mode}}"}""");
        Assert.Matches(expected, Results("web -From api"));
    }

    [Theory]
    [InlineData("", "Upstream: Passed")]
    [InlineData("strict", "Upstream: Failed")]
    public void Mutual_TLS_of_a_service_overrides_the_proxy_defaults(string mode, string expected)
    {
        Answer("config/proxy-defaults/global", """{"MutualTLSMode":"permissive"}""");
        Source_without_a_sidecar_needs_permissive_mutual_TLS(mode, expected);
    }

    [Theory]
    [InlineData("other", "Intention: Failed: .*intentions of 'sql'")]
    [InlineData("sql", "Intention: Passed")]
    public void Dialed_name_needs_an_intention_unless_its_upstream_is_explicit(string upstream, string expected)
    {
        Answer("discovery-chain/sql", RedirectToDb);
        Answer("connect/intentions/match", """{"db":[{"SourceName":"web","Action":"allow"}]}""");
        Answer(
            "health/connect/web",
            $$"""[{"Service":{"Proxy":{"Mode":"transparent","Upstreams":[{"DestinationName":"{{upstream}}"}]} } }]"""
        );
        Assert.Matches(expected, Results("sql -From web"));
    }

    [Fact]
    public void Servers_without_a_mesh_have_no_intentions()
    {
        Answer("agent/self", """{"DebugConfig":{"ConnectEnabled":false}}""");
        Server.On("GET", ".*/intentions/match", static call =>
            call.TextAsync(500, "Connect must be enabled in order to use this endpoint")
        );
        Assert.Matches("Intention: Skipped: The service mesh is off", Results("web -From web"));
    }

    [Fact]
    public void Intention_that_needs_a_JWT_says_so()
    {
        Answer(
            "connect/intentions/match",
            """{"web":[{"SourceName":"web","DestinationName":"web","Action":"allow","JWT":{"Providers":[{"Name":"okta"}]}}]}"""
        );
        Assert.Matches("Intention: Passed: [^:]*JWT from okta", Results("web -From web"));
    }

    [Fact]
    public void Target_has_no_control_characters()
    {
        Answer("health/service/web", Instances.Replace("web-1-web", @"web\u001b[2J", StringComparison.Ordinal));
        Assert.DoesNotContain('\e', $"{Shell.Ok("(Test-ConsulService web @kube)[0].Target[0]").Output[0]}");
    }

    // hashicorp/consul#9276
    [Fact]
    public void Service_without_a_port_fails_only_as_a_destination()
    {
        ChangePod(static pod => pod["spec"]!["containers"]![1]!["ports"] = new JsonArray());
        Answer("health/service/web", Instances.Replace("8080", "0", StringComparison.Ordinal));
        Assert.Matches("^Servers: Passed", Results("web"));
        Assert.Matches("^Registration: Failed: .*has no port", Results("web -From web"));
    }

    // hashicorp/consul-helm#245
    [Fact]
    public void Host_name_of_a_Pod_is_no_address()
    {
        Answer(
            "health/service/web",
            """[{"Node":{"Node":"n"},"Service":{"ID":"web-1-web","Address":"web-1","Port":8080}}]"""
        );
        First("Registration: Failed: .*host name of shop/web-1");
    }

    // hashicorp/consul-helm#851
    [Theory]
    [InlineData("2019", "probably down")]
    [InlineData("2021", "was running.*namespaceSelector")]
    public void Age_of_a_Pod_shows_why_it_is_not_injected(string year, string expected)
    {
        AddInjector();
        ChangePod(static pod => pod["metadata"]!["labels"] = new JsonObject { ["app"] = "web" });
        ChangePod(pod => pod["metadata"]!["creationTimestamp"] = $"{year}-01-01T00:00:00Z");
        First($"Pod: Failed: .*{expected}");
    }

    // The server holds all responses until it has all requests.
    [Fact]
    public async Task Repeated_command_needs_one_round_trip()
    {
        string results = Results("web -From web");
        string[] first =
        [
            .. Server
                .Requests.Select(static request => $"{request}")
                .Where(static request => !request.Contains("status/leader", StringComparison.Ordinal)),
        ];
        var gate = new TaskCompletionSource();
        Server.Delay("GET", ".*", gate.Task);
        Task<string> repeated = Task.Run(() => Results("web -From web"));
        await Task.WhenAll(
            first
                .CountBy(static request => request)
                .Select(same => Server.WaitForRequestsAsync(request => $"{request}" == same.Key, 2 * same.Value))
        );
        gate.SetResult();
        Assert.Equal(results, await repeated);
    }

    private void First(string expected) =>
        Assert.All(["web", "-Pod shop/web-1"], arguments => Assert.Matches($"^{expected}", Results(arguments)));

    private string Results(string arguments) =>
        string.Join(' ', Shell.Ok($"Test-ConsulService {arguments} @kube").Output);

    private void Answer(string path, string body) => Server.On("GET", $".*/v1/({path})", 200, body);

    private void Select(string selector) =>
        Answer(
            "acl/binding-rules",
            $$"""[{"AuthMethod":"k8s","BindType":"service","BindName":"${serviceaccount.name}","Selector":"{{selector}}"}]"""
        );

    private void AddService(string name) =>
        Set.Cluster.Put(
            "services",
            JsonNode
                .Parse($$"""{"metadata":{"name":"{{name}}","namespace":"shop"},"spec":{"selector":{"app":"web"} } }""")!
                .AsObject()
        );

    private void ChangePod(Action<JsonObject> change) => Set.Cluster.Change("shop", "pods", "web-1", change);

    private void ChangeInstances(string endpoint, string oldText, string newText) =>
        Answer($"health/{endpoint}/web", Instances.Replace(oldText, newText, StringComparison.Ordinal));

    private void AddInjector()
    {
        JsonObject injector = JsonNode.Parse(Pod)!.AsObject();
        injector["metadata"] = JsonNode.Parse(
            """{"name":"injector","namespace":"default","labels":{"component":"connect-injector"}}"""
        );
        Set.Cluster.Put("pods", injector);
    }

    private void StopInInit()
    {
        Answer("health/.*|acl/tokens", "[]");
        ChangePod(static pod => pod["status"] = JsonNode.Parse(Starting));
    }
}
