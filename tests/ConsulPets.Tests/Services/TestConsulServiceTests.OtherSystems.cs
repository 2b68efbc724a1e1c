using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Services;

/// <content>Other clusters, machines, catalog sync, and the namespaces of Consul Enterprise.</content>
public sealed partial class TestConsulServiceTests
{
    [Theory]
    [InlineData("worker-2", "^Registration: Failed: .*shop/web-2 is gone")]
    [InlineData("elsewhere", "^Registration: Warning: .*another Kubernetes cluster")]
    public void Pod_is_only_gone_if_its_node_is_in_this_cluster(string node, string expected)
    {
        AddInstanceWithoutPod(node);
        Assert.Matches(expected, Results("web"));

        ChangePod(pod => pod["spec"]!["nodeName"] = "worker-2");
        Server.On("GET", "/api/v1/nodes", ForbidAsync);
        Assert.Matches(expected, Results("web"));
    }

    [Theory]
    [InlineData("10.244.7.7", "Registration: Passed")]
    [InlineData("10.244.1.10", "Registration: Warning: .*no Pod has its address")]
    public void Machine_in_the_network_of_the_Pods_is_not_a_lost_Pod(string nodeAddress, string expected)
    {
        Answer(
            "health/service/db",
            $$"""[{"Node":{"Node":"n","Address":"{{nodeAddress}}"},"Service":{"ID":"db","Address":"10.244.7.7"} }]"""
        );
        Assert.Matches(expected, Results("db"));
    }

    // The instance of a load balancer names no Pod.
    [Theory]
    [InlineData("web-1")]
    [InlineData("")]
    public void Synced_Pod_needs_no_sidecar(string podName)
    {
        string instances = $$"""
            [{ "Node": { "Node": "k8s-sync" }, "Service": { "ID": "w", "Address": "10.244.0.2", "Port": 30080,
               "Meta": { "external-k8s-ns": "shop", "external-k8s-ref-name": "{{podName}}" } } }]
            """;
        IssueTokenForAnotherService();
        Answer(
            "(health|catalog)/service/web-shop",
            instances.Replace("10.244.0.2", "10.9.0.1", StringComparison.Ordinal)
        );
        Assert.DoesNotContain("Failed", Results("web-shop"), StringComparison.Ordinal);

        RemoveSidecar();
        Answer("(health|catalog)/service/web-shop", instances);
        Server.On("GET", ".*/catalog/services", call =>
            call.AnswerAsync(200, call.Parameter("filter") is null ? """{"web-shop":[]}""" : "{}")
        );

        Assert.Matches("^Servers: Passed.*Pod: Passed.*Registration: Passed", Results("-Pod shop/web-1"));
        Assert.Matches("^Servers: Passed.*Pod: Passed.*Registration: Passed", Results("web-shop"));
        Assert.Matches("^Registration: Failed: [^:]*'web-shop'[^:]*(Fix: [^:]*)?Servers: Passed", Results("web"));
    }

    [Theory]
    [InlineData("web -From api", "Login: Unknown.*Registration: Unknown.*Intention: Unknown.*Upstream: Unknown")]
    [InlineData("-Pod shop/web-1", "Login: Unknown.*Registration: Unknown")]
    [InlineData("db -From api", "Intention: Unknown.*Upstream: Unknown")]
    [InlineData("front", "Discovery: Unknown")]
    public void Other_namespace_of_Consul_Enterprise_is_unknown(string arguments, string expected)
    {
        UseEnterprise();
        Answer("health/.*|acl/tokens", "[]");
        Answer("health/(service|connect)/db", """[{"Service":{"ID":"db","Address":"vm.example"}}]""");
        Answer(
            "discovery-chain/front",
            RedirectToDb.Replace("\"db\"", "\"web\",\"Namespace\":\"shop\"", StringComparison.Ordinal)
        );
        Assert.Matches($"^{expected}: .*Consul Enterprise", Results(arguments));
    }

    [Fact]
    public void Namesake_in_another_namespace_of_Consul_Enterprise_is_another_service()
    {
        UseEnterprise();
        JsonObject pod = JsonNode.Parse(Pod.Replace("web-1", "web-2", StringComparison.Ordinal))!.AsObject();
        pod["metadata"]!["annotations"]!["consul.hashicorp.com/consul-namespace"] = "shop";
        Set.Cluster.Put("pods", pod);
        Answer("connect/intentions/match", """{"web":[{"SourceNS":"shop","SourceName":"web","Action":"allow"}]}""");

        Assert.Matches("^Servers: Passed", Results("web"));
        Assert.Matches("^Login: Unknown.*Registration: Unknown", Results("-Pod shop/web-2"));
        Assert.Matches("^Intention: Failed", Results("web -From web"));
    }

    private void UseEnterprise() => Set.Consul.Members[0] = Set.Consul.Members[0] with { Build = "1.21.4+ent:abc" };

    private void AddInstanceWithoutPod(string node)
    {
        JsonArray instances = JsonNode.Parse(Instances.Replace("web-1", "web-2", StringComparison.Ordinal))!.AsArray();
        instances[0]!["Node"]!["Node"] = $"{node}-virtual";
        instances.Add(JsonNode.Parse(Instances)![0]!.DeepClone());
        Answer("health/service/web", instances.ToJsonString());
    }

    private void RemoveSidecar()
    {
        AddInjector();
        Answer("health/.*", "[]");
        ChangePod(pod =>
        {
            pod["metadata"]!["labels"] = new JsonObject { ["app"] = "web" };
            pod["metadata"]!["annotations"] = new JsonObject();
            pod["spec"] = JsonNode.Parse("""{"containers":[{"name":"web","ports":[{"containerPort":8080}]}]}""");
        });
    }
}
