using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Admission;

public sealed class AdmissionTests
{
    private const string Set = """
        {"metadata":{"name":"db"},"spec":{"serviceName":"db","selector":{"matchLabels":{"a":"b"}},
        "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i:1"}]}},
        "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"1Gi"}}}}]}}
        """;

    private readonly ObjectRegistry registry = new(new ObjectStore(), TimeProvider.System);

    public AdmissionTests() => Create(ResourceKinds.Namespaces, """{"metadata":{"name":"one"}}""");

    [Theory]
    [InlineData("\"db\"}", "\"D_b\"}", "metadata.name: Invalid value")]
    [InlineData(
        "\"db\"}",
        "\"db\",\"labels\":{\"not a label\":\"x\"}}",
        "metadata.labels: Invalid value: \"not a label\""
    )]
    [InlineData("\"selector\":{\"matchLabels\":{\"a\":\"b\"}},", "", "spec.selector: Required value")]
    [InlineData(
        "{\"matchLabels\":{\"a\":\"b\"}}",
        "{\"matchLabels\":{\"a\":\"c\"}}",
        "`selector` does not match template `labels`"
    )]
    [InlineData("[{\"name\":\"c\",\"image\":\"i:1\"}]", "[]", "spec.template.spec.containers: Required value")]
    [InlineData(
        "\"image\":\"i:1\"",
        "\"image\":\"i:1\",\"resources\":{\"limits\":{\"memory\":\"lots\"}}",
        "resources.limits[memory]: Invalid value"
    )]
    public void An_invalid_set_is_refused(string part, string replacement, string problem)
    {
        ApiException refusal = Assert.Throws<ApiException>(() =>
            Create(ResourceKinds.StatefulSets, Set.Replace(part, replacement, StringComparison.Ordinal))
        );

        Assert.Equal((422, "Invalid"), (refusal.Code, refusal.Reason));
        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Volume_claim_templates_cannot_change()
    {
        Create(ResourceKinds.StatefulSets, Set);

        string larger = Set.Replace("1Gi", "2Gi", StringComparison.Ordinal);
        ApiException refusal = Assert.Throws<ApiException>(() => Replace(ResourceKinds.StatefulSets, "db", larger));
        Assert.Contains(
            "updates to statefulset spec for fields other than 'replicas'",
            refusal.Message,
            StringComparison.Ordinal
        );

        string scaled = Set.Replace("\"serviceName\"", "\"replicas\":2,\"serviceName\"", StringComparison.Ordinal);
        Assert.Equal(2, Replace(ResourceKinds.StatefulSets, "db", scaled).GetNumber("spec", "replicas"));
    }

    [Theory]
    [InlineData("consul", "Always")]
    [InlineData("registry:5000/consul", "Always")]
    [InlineData("consul:latest", "Always")]
    [InlineData("registry:5000/consul:1.8.7", "IfNotPresent")]
    [InlineData("consul@sha256:0123", "IfNotPresent")]
    public void A_floating_image_is_always_pulled(string image, string policy)
    {
        JsonObject pod = Pod($$"""{"containers":[{"name":"c","image":"{{image}}"}]}""");

        Assert.Equal(policy, pod.GetObjects("spec", "containers").Single().GetString("imagePullPolicy"));
    }

    [Theory]
    [InlineData("{}", true)]
    [InlineData("""{"automountServiceAccountToken":false}""", false)]
    [InlineData("""{"serviceAccountName":"silent"}""", false)]
    [InlineData("""{"serviceAccountName":"silent","automountServiceAccountToken":true}""", true)]
    public void A_pod_has_the_token_of_its_account_unless_it_is_turned_off(string spec, bool hasToken)
    {
        Create(
            ResourceKinds.ServiceAccounts,
            """{"metadata":{"name":"silent"},"automountServiceAccountToken":false}"""
        );

        Assert.Equal(
            hasToken,
            Pod(spec).GetObjects("spec", "volumes").Any(static volume => volume.GetObject("projected") is not null)
        );
    }

    [Fact]
    public void Services_that_are_created_at_the_same_time_have_different_addresses()
    {
        Parallel.For(0, 100, index =>
            Create(ResourceKinds.Services, $$$"""{"metadata":{"name":"s{{{index}}}"},"spec":{"ports":[{"port":80}]}}""")
        );

        Assert.Equal(
            100,
            registry
                .List(ResourceKinds.Services)
                .Select(static service => service.Json.GetString("spec", "clusterIP"))
                .Distinct()
                .Count()
        );
    }

    [Fact]
    public void A_service_keeps_its_address_when_it_is_replaced()
    {
        const string service = """{"metadata":{"name":"s"},"spec":{"ports":[{"port":80}]}}""";

        string? address = Create(ResourceKinds.Services, service).GetString("spec", "clusterIP");

        Assert.Equal(address, Replace(ResourceKinds.Services, "s", service).GetString("spec", "clusterIP"));
    }

    private JsonObject Pod(string spec)
    {
        JsonObject json = JsonNode.Parse(spec)!.AsObject();
        json["containers"] ??= JsonNode.Parse("""[{"name":"c","image":"i"}]""");
        return Create(
            ResourceKinds.Pods,
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "p" },
                ["spec"] = json,
            }.ToJsonString()
        );
    }

    private JsonObject Create(ResourceKind kind, string json) =>
        registry.Create(kind, "one", JsonNode.Parse(json)!.AsObject(), new WriteRequest()).Json;

    private JsonObject Replace(ResourceKind kind, string name, string json) =>
        registry.Update(kind, "one", name, _ => JsonNode.Parse(json)!.AsObject(), new WriteRequest()).Json;
}
