using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>What the page of Get-ConsulDiagnostic spends its words and its requests on.</summary>
public sealed class PageFactTests : FakeShellTest
{
    private const string AnonymousToken = ".*/v1/acl/token/00000000-0000-0000-0000-000000000002";

    [Fact]
    public void Values_that_equal_the_defaults_of_the_chart_are_left_out()
    {
        AddRelease(
            "deployed",
            """{ "global": { "domain": "consul", "recursors": ["192.0.2.1"] }, "server": { "storageClass": "a" } }""",
            """{ "global": { "domain": "consul", "recursors": ["192.0.2.1"] }, "server": { "storageClass": null } }"""
        );

        Assert.Contains("defaults\n\n    server.storageClass=a\n", ReadPage(), StringComparison.Ordinal);
    }

    [Fact]
    public void Page_shows_the_ports_of_the_servers_and_those_that_a_component_calls()
    {
        Set.Consul.Settings["GRPCPort"] = 8502;
        Set.Consul.Settings["GRPCTLSPort"] = 8503;
        JsonNode pod = JsonNode.Parse(
            """
            { "metadata": { "name": "injector", "namespace": "default" },
              "spec": { "containers": [{ "name": "main", "command": ["consul-k8s-control-plane"], "env": [
                { "name": "CONSUL_ADDRESSES", "value": "consul.default.svc" },
                { "name": "CONSUL_GRPC_PORT", "value": "8502" }, { "name": "DOOR_PORT", "value": "sesame" }] }] } }
            """
        )!;
        Set.Cluster.Put("pods", pod.AsObject());

        string page = ReadPage();

        Assert.Contains("Ports: grpc=8502 grpc_tls=8503\n", page, StringComparison.Ordinal);
        Assert.Contains("main calls: CONSUL_GRPC_PORT=8502\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Page_shows_the_certificate_of_a_server_whose_API_does_not_respond()
    {
        _ = new FakePortForward(Server, Server.Address);
        Set.DeadPods.Add("consul-0");
        Set.Cluster.Change("default", "pods", "consul-0", static pod =>
            pod["spec"]!["containers"]![0]!["ports"]!
                .AsArray()
                .Add(new JsonObject { ["name"] = "https", ["containerPort"] = 8501 })
        );

        Assert.Matches(
            @"Certificates: consul-0\n +chain: 'fake-apiserver' from 'fake-ca'\n +names: localhost 127.0.0.1\n",
            ReadPage()
        );
    }

    [Fact]
    public void Page_shows_the_policies_of_the_anonymous_token()
    {
        Set.Consul.Settings["ACLsEnabled"] = true;
        Server.On("GET", AnonymousToken, 200, """{ "SecretID": "sesame", "Policies": [{ "ID": "1" }] }""");
        Server.On(
            "GET",
            ".*/v1/acl/policy/1",
            200,
            """{ "Name": "dns", "Rules": "node_prefix \"\" { policy = \"read\" } # sesame" }"""
        );

        string page = ReadPage();

        Assert.Matches("## Anonymous token\n\n +policy dns: node_prefix \"\":read\n", page);
        Assert.DoesNotContain("sesame", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Anonymous_token_that_cannot_be_read_is_listed_as_not_read()
    {
        Set.Consul.Settings["ACLsEnabled"] = true;
        Server.On(
            "GET",
            AnonymousToken,
            403,
            "Permission denied: token with AccessorID 'a' lacks permission 'acl:read'"
        );

        Assert.Matches("## Not read\n(.*\n)*.*Anonymous token: .*acl:read", ReadPage());
    }

    [Fact]
    public void Anonymous_token_is_not_requested_without_ACLs()
    {
        Set.Consul.Settings["ACLsEnabled"] = false;

        Assert.DoesNotContain("Anonymous", ReadPage(), StringComparison.Ordinal);
        Assert.DoesNotContain(Server.Requests, static request =>
            request.Path.EndsWith("0002", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Errors_of_the_own_requests_are_left_out_and_the_same_error_of_an_application_stays()
    {
        string[] requests =
        [
            "url=/v1/operator/autopilot/health from=192.0.2.1:4001",
            "url=/v1/agent/metrics from=192.0.2.1:4002",
            "url=/v1/agent/self from=192.0.2.1:4002",
            "url=/v1/agent/self from=10.1.0.99:4003",
            "url=/v1/kv/consulpets-serving/trial from=127.0.0.1:4004",
        ];
        IEnumerable<string> lines = requests.Select(static request =>
            "2026-01-01T00:00:00.0Z 2026-01-01T00:00:00.000Z [ERROR] agent.http: Request error: "
            + $"method=GET {request} error=\"Permission denied\"\n"
        );
        Server.On("GET", ".*/pods/consul-0/log", call => call.TextAsync(200, string.Concat(lines)));

        string errors = ReadPage().Split("## Distinct errors in logs")[1].Split("##")[0];

        Assert.Contains("url=/v1/agent/self from=10.1.0.99", errors, StringComparison.Ordinal);
        Assert.DoesNotMatch("192.0.2.1|x2|trial", errors);
    }

    [Theory]
    [InlineData("deployed")]
    [InlineData("pending-upgrade")]
    public void Page_repeats_no_request_of_its_checks_or_of_itself(string status)
    {
        AddRelease(status, "{}", "{}");
        Set.AddServices();
        ReadPage();

        ILookup<string, string> ofChecks = RecordRequests("Test-ConsulPetSet");
        ILookup<string, string> ofPage = RecordRequests("Get-ConsulDiagnostic");

        IEnumerable<string> repeatedRequests = ofPage
            .Where(requests => requests.Count() > Math.Max(1, ofChecks[requests.Key].Count()))
            .Select(static requests => requests.Key);
        Assert.Equal(string.Empty, string.Join('\n', repeatedRequests));
    }

    private ILookup<string, string> RecordRequests(string command)
    {
        int start = Server.Requests.Count;
        Shell.Ok($"{command} consul @kube");
        return Server.Requests.Skip(start).Select(static request => $"{request}").ToLookup(static request => request);
    }

    private string ReadPage()
    {
        Shell.Host.Clock = TestClock.Skipping();
        return $"{Shell.Ok("Get-ConsulDiagnostic consul @kube").Output.Single()}";
    }

    private void AddRelease(string status, string values, string defaults)
    {
        var release = new
        {
            version = 1,
            info = new { status },
            chart = new { values = JsonNode.Parse(defaults) },
            config = JsonNode.Parse(values),
            manifest = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: { name: consul }",
        };
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress))
        {
            JsonSerializer.Serialize(gzip, release);
        }

        const string Name = "sh.helm.release.v1.consul.v1";
        Set.PutSecret(Name, "release", Convert.ToBase64String(bytes.ToArray()));
        Set.Cluster.Change("default", "secrets", Name, secret =>
        {
            secret["metadata"]!["creationTimestamp"] = "2026-01-01T00:00:00Z";
            secret["metadata"]!["labels"] = JsonNode.Parse(
                $$"""{ "owner": "helm", "name": "consul", "version": "1", "status": "{{status}}" }"""
            );
        });
        Set.Change(static set =>
        {
            set["metadata"]!["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = "consul" };
            set["spec"]!["template"]!["metadata"]!["labels"]!["app"] = "consul";
            set["spec"]!["template"]!["metadata"]!["labels"]!["release"] = "consul";
        });
    }
}
