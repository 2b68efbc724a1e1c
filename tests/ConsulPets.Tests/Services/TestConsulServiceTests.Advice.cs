using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <content>Advice needs evidence that it applies.</content>
public sealed partial class TestConsulServiceTests
{
    private const string Login = """{"name":"web","command":["consul","login","-method=jwt"]}""";
    private const string DeniedLogin = "url=/v1/acl/login from=10.9.0.1:4711";

    [Fact]
    public void Pod_outside_the_mesh_is_not_told_to_join_it()
    {
        RemoveSidecar();

        First("Registration: Failed: The catalog has no service 'web'.*no annotation.*connect-inject");
        Assert.DoesNotContain("Set the annotation", Results("web"), StringComparison.Ordinal);
        Assert.Matches("^Get-ConsulDiagnostic consul -Pod shop/web-1", FirstFix("web"));
    }

    [Fact]
    public void Pod_with_a_name_for_the_mesh_needs_the_annotation()
    {
        NameUninjectedPod();

        First("Pod: Failed: .*Set the annotation");
    }

    [Fact]
    public void Login_names_the_denials_that_Consul_does_not_log()
    {
        UseUnregisteredPod();

        Assert.Matches("Login: Skipped: .*hide keys", Results("-Pod shop/web-1"));
    }

    [Theory]
    [InlineData("True", false)]
    [InlineData("False", true)]
    public void Login_command_needs_a_binding_rule_only_if_the_Pod_does_not_work(string ready, bool needsRule)
    {
        UseUnregisteredPod(Login);
        ChangePod(pod => pod["status"]!["conditions"]![0]!["status"] = ready);

        Assert.Equal(needsRule, Results("web").Contains("binding rule", StringComparison.Ordinal));
    }

    [Fact]
    public void Login_to_a_missing_auth_method_needs_no_binding_rule()
    {
        UseUnregisteredPod(Login);
        ChangePod(static pod => pod["status"]!["conditions"]![0]!["status"] = "False");
        LogOnServer($"""{DeniedLogin} error="ACL not found: auth method \"jwt\" not found" """);

        First("Login: Failed: .*auth method that does not exist");
        Assert.DoesNotContain("binding rule", Results("web"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("True", "Registration: Failed")]
    [InlineData("False", "Login: Failed: .*'key:read'")]
    public void Old_denial_of_a_read_explains_only_a_Pod_that_does_not_work(string ready, string expected)
    {
        UseUnregisteredPod();
        ChangePod(pod => pod["status"]!["conditions"]![0]!["status"] = ready);
        LogOnServer("url=/v1/kv/a from=10.9.0.1:4711 error=\"Permission denied: lacks permission 'key:read'\"");

        First(expected);
    }

    [Fact]
    public void Service_identity_is_not_the_cure_for_a_denied_node()
    {
        UseUnregisteredPod();
        LogOnServer(
            "url=/v1/catalog/register from=10.9.0.1:4711 error=\"Permission denied: lacks permission 'node:write'\""
        );

        First("Login: Failed: .*'node:write'.*whose policy allows");
    }

    [Fact]
    public void Denial_of_another_sender_does_not_explain_a_Pod()
    {
        UseUnregisteredPod();
        LogOnServer("url=/v1/agent/service/register from=10.9.0.99:4711 error=\"ACL not found\"");

        Assert.DoesNotContain("10.9.0.99", Results("web"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ttl", "TTL expired", true)]
    [InlineData("ttl", "the database is down", false)]
    [InlineData("http", "Get http://web: dial tcp 10.9.0.1:80: connect: connection refused", true)]
    [InlineData("http", "HTTP GET http://web: 503 Service Unavailable", false)]
    public void Output_of_a_check_decides_whether_the_agent_is_named(string type, string output, bool namesAgent)
    {
        ChangeInstances("service", "\"passing\"", $""" "critical", "Type": "{type}", "Output": "{output}" """);

        Assert.Equal(namesAgent, Results("web").Contains("agent 'n-virtual'", StringComparison.Ordinal));
    }

    [Fact]
    public void DNS_that_has_answered_needs_no_token()
    {
        LeaveMesh();
        Answer("catalog/service/web", "[]");
        AddCaller("Connected");

        Assert.Matches("^Discovery: Warning: ACLs hide", Results("web"));
        Assert.Matches("Discovery: Passed", Results("web -FromPod shop/caller"));
    }

    [Fact]
    public void DNS_that_has_a_token_needs_no_other()
    {
        LeaveMesh();
        Answer("catalog/service/web", "[]");
        Set.PutSecret("consul-token", "token", "8f3a4c5e-0000-4000-8000-000000000001");
        Set.PutSecret("consul-server-secrets", "secrets.json", """{"acl":{"tokens":{"dns":"sesame"}}}""");
        Set.Cluster.Change("default", "statefulsets", "consul", static set =>
            set["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/token-secret"] = "consul-token" }
        );

        Assert.Matches("Discovery: Passed: .*token for DNS", Results("web"));
    }

    private void NameUninjectedPod()
    {
        RemoveSidecar();
        ChangePod(static pod => pod["metadata"]!["annotations"]!["consul.hashicorp.com/connect-service"] = "web");
    }

    private string FirstFix(string arguments) =>
        $"{Shell.Ok($"(Test-ConsulService {arguments} @kube)[0].Fix").Output[0]}";

    private void LogOnServer(string fields) =>
        Server.On("GET", ".*/consul-0/log", call =>
            call.TextAsync(200, $"2020-01-01T00:00:00.000Z [ERROR] Request error: {fields}")
        );

    private void UseUnregisteredPod(string container = """{"name":"web"}""")
    {
        Answer("health/.*", "[]");
        ChangePod(pod =>
        {
            pod["metadata"]!["labels"] = new JsonObject { ["app"] = "web" };
            pod["metadata"]!["annotations"] = new JsonObject();
            pod["spec"] = JsonNode.Parse($$"""{"containers":[{{container}}]}""");
        });
    }
}
