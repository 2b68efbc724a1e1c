using System.Text.Json;
using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Test-ConsulService names the cause first, on one server with ACLs.</summary>
public sealed class ServiceScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void First_result_is_the_cause(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "service");
        mesh.Register("web-old", null);
        First(
            mesh,
            "web",
            "Registration: Failed: .*'web-old-web' still receives traffic, but its Pod .*/web-old is gone"
        );
        First(mesh, "webb", "Registration: Failed: .*Did you mean 'web'");
        First(
            mesh,
            "web",
            "Registration: Unknown: .*service:read",
            mesh.CreateToken("""node_prefix "" { policy = "read" }""")
        );

        Register(mesh, "db", status: "critical");
        First(mesh, "db", "Health: Failed: .*disk is full");
        Register(mesh, "db");
        First(mesh, "db", "Discovery: Warning: ACLs hide 'db'");
        AllowDns(mesh);
        First(mesh, "db", "Servers: Passed");
        First(mesh, "consul", "Servers: Passed");
        First(mesh, "db -From web", "Intention: Failed: .*the default denies");
        const string Rows = "[pscustomobject]@{ Name = 'db'; From = 'web' }, [pscustomobject]@{ Name = ''; From = '' }";
        ShellResult gate = mesh.Shell.Run($"{Rows} | Test-ConsulService @kube | Assert-ConsulPetSet");
        Assert.Matches(@"service db from web .*\(Intention", $"{Assert.Single(gate.Errors)}");

        Put(mesh, "agent/service/register", """{"Name":"cart","Port":8080}""");
        First(mesh, "cart", "Registration: Failed: .*has no address");
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.17")]
    public void Denials_and_Pods_are_explained(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "service-pods");
        JsonElement token = Put(mesh, "acl/token", """{"NodeIdentities":[{"NodeName":"node-1","Datacenter":"dc1"}]}""");
        const string Registration =
            "Invoke-ConsulApi agent/service/register consul @kube @acl -Method Put -Body @{ Name = 'orders' }";
        Assert.Equal("ConsulPermissionDenied", mesh.Run(Registration, token.At("SecretID").ToString()).ErrorId);
        Wait.Until(
            () => mesh.Api.Log("consul-0").Contains("orders", StringComparison.Ordinal),
            "the server does not log the denial"
        );
        First(mesh, "orders", "Login: Failed: .*belongs to the agent 'node-1'.*service identity 'orders'");
        mesh.Shell.Ok($"Invoke-ConsulApi acl/token/{token.At("AccessorID")} consul @kube -Method Delete");
        First(mesh, "orders", "Login: Failed: Consul denied 'service:write' on 'orders'");

        mesh.CreatePod("shop-1", "labels: { app: shop }");
        mesh.CreatePod("shop-2", "labels: { app: shop }");
        Wait.Until(
            () => mesh.Api.List("pods").All(static pod => pod.At("status.phase").ToString() == "Running"),
            "the Pods do not start"
        );
        Register(mesh, "store", address: mesh.Api.Get("pods", "shop-1").At("status.podIP").ToString());
        First(mesh, "-Pod shop-1", "Discovery: Warning: ACLs hide 'store'");
        Put(
            mesh,
            "catalog/register",
            $$"""
            { "Node": "k8s-sync", "Address": "127.0.0.1", "Service": { "Service": "synced", "Address": "192.0.2.9",
              "Meta": { "external-k8s-ns": "{{mesh.Namespace.Name}}", "external-k8s-ref-name": "shop-2" } } }
            """
        );
        First(mesh, "-Pod shop-2", "Discovery: Warning: ACLs hide 'synced'");
        Register(mesh, "shop", address: mesh.Api.Get("pods", "shop-1").At("status.podIP").ToString());
        First(mesh, "shop", "Registration: Failed: .*shop-2.*overwrite each other");

        var config = new
        {
            Host = "https://kubernetes.default.svc",
            CACert = mesh.Namespace.Cluster.CaCertificate,
            ServiceAccountJWT = "eyJhbGciOiJSUzI1NiJ9.e30.eA",
        };
        mesh.Put(
            "acl/auth-method",
            new
            {
                Name = "k8s",
                Type = "kubernetes",
                Config = config,
            }
        );
        Put(
            mesh,
            "acl/binding-rule",
            """{"AuthMethod":"k8s","BindType":"service","BindName":"${serviceaccount.name}","Selector":"serviceaccount.name!=default"}"""
        );
        mesh.CreatePod("lonely");

        // The Pod does not log in, so it needs no binding rule, and no result is a fault.
        First(mesh, "-Pod lonely", "Servers: Passed");
    }

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.17")]
    public void Routes_and_intentions_are_explained(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "service-routes");
        Register(mesh, "db", upstreams: "[]");
        Register(mesh, "web", upstreams: "[]");
        Put(mesh, "config", """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"web","Action":"deny"}]}""");
        First(mesh, "db -From web", @"Intention: Failed: The intention 'web => \*' denies");
        Put(
            mesh,
            "config",
            """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"*","Action":"allow"},{"Name":"web","Peer":"east","Action":"allow"}]}"""
        );
        First(mesh, "db -From web", "Upstream: Failed: .*no upstream for 'db'");
        Put(
            mesh,
            "config",
            """{"Kind":"proxy-defaults","Name":"global","Mode":"transparent","Config":{"protocol":"http"}}"""
        );
        First(mesh, "db -From web", "Servers: Passed");

        First(mesh, "db -From east/web", "Upstream: Failed: The peering 'east' does not exist");
        Register(
            mesh,
            "web",
            upstreams: """[{"DestinationName":"far","DestinationPeer":"east","LocalBindPort":1234}]"""
        );
        First(mesh, "far -From web", "Discovery: Failed: The peering 'east' does not exist");

        Put(mesh, "config", """{"Kind":"service-resolver","Name":"sql","Redirect":{"Service":"db"}}""");
        First(mesh, "sql -From web", "Intention: Failed: .*transparent proxy.*intentions of 'sql'");
        Put(
            mesh,
            "config",
            """{"Kind":"service-intentions","Name":"sql","Sources":[{"Name":"web","Action":"allow"}]}"""
        );
        First(mesh, "sql -From web", "Servers: Passed");

        Register(mesh, "legacy");
        First(mesh, "db -From legacy", "Upstream: Failed: .*no sidecar");
        Put(mesh, "config", """{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true}""");
        Put(
            mesh,
            "config",
            """{"Kind":"proxy-defaults","Name":"global","Mode":"transparent","MutualTLSMode":"permissive","Config":{"protocol":"http"}}"""
        );
        First(mesh, "db -From legacy", "Servers: Passed");
        Put(
            mesh,
            "config",
            """{"Kind":"service-router","Name":"front","Routes":[{"Match":{"HTTP":{"PathPrefix":"/"}},"Destination":{"Service":"db"}}]}"""
        );
        First(mesh, "front", "Servers: Passed");
        Put(
            mesh,
            "config",
            """{"Kind":"service-resolver","Name":"db","DefaultSubset":"v2","Subsets":{"v2":{"Filter":"Service.Meta.version == v2"}}}"""
        );
        First(mesh, "db", "Discovery: Failed: .*the subset 'v2' of 'db', which has no instance");
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Wildcards_and_DNS_names_find_services(ClusterKind cluster)
    {
        using var mesh = new MeshSet(TestCluster.Get(cluster), "service-names");
        AllowDns(mesh);
        Register(mesh, "web", upstreams: "[]");
        const string Database = """ "Node": "vm", "Address": "192.0.2.2" """;
        Put(
            mesh,
            "catalog/register",
            $$"""{ {{Database}}, "Service": { "Service": "db", "Port": 80, "Tags": ["v1.2"] } }"""
        );
        First(mesh, "*", "Health: Passed: .*none has a failing check");
        First(mesh, "* -Quiet", "True");
        mesh.Shell.Ok("Test-ConsulService * @kube | Assert-ConsulPetSet");
        First(mesh, "db.service.consul, V1.2.db.service.DC1.consul., _db._tcp.service.consul -Quiet", "True");
        First(mesh, "v2.db.service.consul", "Discovery: Failed: No instance of 'db' has the tag 'v2'");
        First(mesh, "db.service.dc2.consul", "Discovery: Unknown: .*'dc2'");
        Assert.Equal(["web"], ListServices("w*"));

        Put(mesh, "catalog/register", $$"""{ {{Database}}, "Check": { "Name": "disk", "Status": "critical" } }""");
        First(mesh, "*", "Health: Failed: .*of the node 'vm'");
        foreach (string rule in (string[])["service \"db\"", "node \"vm\""])
        {
            string token = mesh.CreateToken(
                $$"""node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } {{rule}} { policy = "deny" }"""
            );
            First(mesh, "*", "Health: Unknown: .*ACLs can hide", token);
            First(mesh, "* -Quiet", "False", token);
        }

        var proxyCheck = new
        {
            Name = "proxy",
            ServiceID = "web-sidecar-proxy",
            Status = "warning",
        };
        mesh.Put(
            "catalog/register",
            new
            {
                Node = "machine",
                Address = "192.0.2.1",
                Check = proxyCheck,
            }
        );
        Assert.Equal(["db", "web", "*"], ListServices("*"));
        Assert.Equal(["db", "web", "*"], ListServices("* @kube | Test-ConsulService"));
        ShellResult gate = mesh.Shell.Run("Test-ConsulService * @kube | Assert-ConsulPetSet");
        Assert.Matches(@"service db .*\(Health", $"{Assert.Single(gate.Errors)}");

        foreach (string name in (string[])["web.service.consul", "we[b]"])
        {
            Register(mesh, name, status: "critical");
            First(mesh, name, "Health: Failed: .*disk is full");
        }

        IEnumerable<string> ListServices(string arguments) =>
            mesh
                .Shell.Ok($"(Test-ConsulService {arguments} @kube | Where-Object Name -eq Health).Service")
                .Output.Select(static name => $"{name}");
    }

    private static JsonElement Put(MeshSet mesh, string path, string body) =>
        JsonSerializer.Deserialize<JsonElement>(
            mesh.Api.PutConsul("consul-0", path, body) is [_, ..] answer ? answer : "null"
        );

    private static void AllowDns(MeshSet mesh)
    {
        mesh.Put(
            "acl/policy",
            new { Name = "dns", Rules = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""" }
        );
        Put(mesh, "acl/token/00000000-0000-0000-0000-000000000002", """{"Policies":[{"Name":"dns"}]}""");
    }

    private static void Register(
        MeshSet mesh,
        string name,
        string status = "passing",
        string address = "192.0.2.1",
        string? upstreams = null
    )
    {
        JsonNode body = JsonNode.Parse(
            $$"""
            { "Node": "machine", "Address": "192.0.2.1", "Service": { "Service": "{{name}}", "Address": "{{address}}", "Port": 8080 },
              "Check": { "Name": "{{name}}", "ServiceID": "{{name}}", "Status": "{{status}}", "Output": "disk is full" } }
            """
        )!;
        mesh.Put("catalog/register", body);
        if (upstreams is not null)
        {
            body["Service"] = JsonNode.Parse(
                $$"""
                { "Kind": "connect-proxy", "Service": "{{name}}-sidecar-proxy", "Port": 20000,
                  "Proxy": { "DestinationServiceName": "{{name}}", "DestinationServiceID": "{{name}}", "Upstreams": {{upstreams}} } }
                """
            );
            mesh.Put("catalog/register", body);
        }
    }

    private void First(MeshSet mesh, string arguments, string expected, string? token = null)
    {
        ShellResult result = mesh.Run($"Test-ConsulService {arguments} @kube @acl", token);
        output.WriteLine($"> {arguments}\n{string.Join('\n', result.Output)}");
        Assert.Empty(result.Errors);
        Assert.Empty(result.Warnings);
        Assert.Matches($"^{expected}", $"{result.Output[0]}");
    }
}
