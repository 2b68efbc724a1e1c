using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Patching;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Patching;

public sealed class ServerSideApplyTests
{
    private const string Service = """
        {"apiVersion":"v1","kind":"Service","metadata":{"name":"web","labels":{"app":"web"}},"spec":{"selector":{"app":"web"},
        "ports":[{"name":"http","port":8500,"targetPort":8500}]}}
        """;

    private const string TargetPort = """.spec.ports[port=8500,protocol="TCP"].targetPort""";

    private readonly ObjectRegistry registry = new(new ObjectStore(), TimeProvider.System);

    public ServerSideApplyTests() =>
        registry.Create(
            ResourceKinds.Namespaces,
            "",
            new JsonObject { ["metadata"] = new JsonObject { ["name"] = "one" } },
            new WriteRequest()
        );

    [Fact]
    public void The_record_has_the_format_that_kubectl_reads()
    {
        JsonObject entry = Apply("gitops", Service).GetObjects("metadata", "managedFields").Single();

        Assert.Equal(
            ("gitops", "Apply", "v1"),
            (entry.GetString("manager"), entry.GetString("operation"), entry.GetString("apiVersion"))
        );
        AssertSame(
            """
            {"f:metadata":{"f:labels":{"f:app":{}}},
            "f:spec":{"f:ports":{"k:{\"port\":8500,\"protocol\":\"TCP\"}":{"f:name":{},"f:port":{},"f:targetPort":{}}},"f:selector":{"f:app":{}}}}
            """,
            entry["fieldsV1"]
        );
    }

    [Fact]
    public void Applying_the_same_fields_again_changes_nothing()
    {
        JsonObject first = Apply("gitops", Service);

        Assert.Equal(
            first.GetString("metadata", "resourceVersion"),
            Apply("gitops", Service).GetString("metadata", "resourceVersion")
        );
    }

    [Fact]
    public void Managers_share_a_field_that_has_the_same_value()
    {
        Apply("gitops", Service);

        Assert.Equal(["gitops", "other"], Owners(Apply("other", Service), "f:targetPort"));
    }

    [Theory]
    [InlineData(false, """Apply failed with 1 conflict: conflict with "gitops": """ + TargetPort)]
    [InlineData(true, """Apply failed with 1 conflict: conflict with "human" using v1: """ + TargetPort)]
    public void Another_value_conflicts_with_the_owner(bool isUpdated, string message)
    {
        Apply("gitops", Service);
        if (isUpdated)
        {
            Update("human", static json => json["spec"]!["ports"]![0]!["targetPort"] = 7777);
        }

        ApiException refusal = Assert.Throws<ApiException>(() => Apply("third", Changed("9999")));

        Assert.Equal((409, message), (refusal.Code, refusal.Message));
        Assert.Equal(TargetPort, refusal.Details.GetObjects("causes").Single().GetString("field"));
    }

    [Fact]
    public void Force_takes_over_a_field()
    {
        Apply("gitops", Service);

        JsonObject live = Apply("third", Changed("9999"), isForced: true);

        Assert.Equal(9999, live.GetObjects("spec", "ports").Single().GetNumber("targetPort"));
        Assert.Equal(["third"], Owners(live, "f:targetPort"));
        Assert.Equal(["gitops", "third"], Owners(live, "f:app"));
    }

    [Fact]
    public void Kubectl_takes_over_what_it_applied_on_the_client_side()
    {
        Apply("gitops", Service);
        Update("kubectl-client-side-apply", static json => json["spec"]!["ports"]![0]!["targetPort"] = 7777);

        Assert.Equal(["kubectl"], Owners(Apply("kubectl", Changed("9999")), "f:targetPort"));
    }

    [Fact]
    public void A_field_that_is_no_longer_applied_is_removed_unless_another_manager_owns_it()
    {
        const string labels =
            """{"apiVersion":"v1","kind":"Service","metadata":{"name":"web","labels":{"a":"1"},"finalizers":["a/b"]}}""";
        Apply("gitops", Service);
        Apply(
            "other",
            labels.Replace("\"a\":\"1\"", "\"a\":\"1\",\"b\":\"1\",\"app\":\"web\"", StringComparison.Ordinal)
        );

        JsonObject live = Apply(
            "other",
            labels.Replace(",\"finalizers\":[\"a/b\"]", string.Empty, StringComparison.Ordinal)
        );

        AssertSame("""{"app":"web","a":"1"}""", live.GetNode("metadata", "labels"));
        Assert.Null(live.GetNode("metadata", "finalizers"));
    }

    [Fact]
    public void The_defaults_of_an_item_are_removed_with_it()
    {
        const string set = """
            {"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db"},"spec":{"selector":{"matchLabels":{"a":"b"}},
            "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"main","image":"x"REST]}}}}
            """;
        Apply(
            "gitops",
            set.Replace(
                "REST",
                ""","readinessProbe":{"httpGet":{"port":80}}},{"name":"side","image":"x"}""",
                StringComparison.Ordinal
            )
        );

        JsonObject live = Apply("gitops", set.Replace("REST", "}", StringComparison.Ordinal));

        JsonObject container = live.GetObjects("spec", "template", "spec", "containers").Single();
        Assert.Equal(("main", null), (container.GetString("name"), container["readinessProbe"]));
    }

    [Fact]
    public void An_update_owns_only_what_it_changes()
    {
        Apply("gitops", Service);

        JsonObject live = Update("human", static json => json["metadata"]!["labels"]!["app"] = "db");

        JsonObject entry = live.GetObjects("metadata", "managedFields")
            .Single(static entry => entry.GetString("manager") == "human");
        AssertSame("""{"f:metadata":{"f:labels":{"f:app":{}}}}""", entry["fieldsV1"]);
        Assert.Equal(["human"], Owners(live, "f:labels"));
    }

    [Fact]
    public void A_client_can_edit_the_record()
    {
        Apply("gitops", Service);
        Apply("other", Service);

        JsonObject live = Update("human", static json => json["metadata"]!["managedFields"]!.AsArray().RemoveAt(0));

        Assert.Equal(["other"], Owners(live, "f:labels"));
    }

    [Fact]
    public void An_allocated_address_has_no_owner()
    {
        JsonObject service = JsonNode.Parse(Service)!.AsObject();

        JsonObject live = registry.Create(ResourceKinds.Services, "one", service, new WriteRequest("kubectl")).Json;

        Assert.NotNull(live.GetString("spec", "clusterIP"));
        Assert.Empty(Owners(live, "f:clusterIP"));
        Assert.Equal(["kubectl"], Owners(live, "f:ports"));
    }

    private static string Changed(string port) =>
        Service.Replace("\"targetPort\":8500", $"\"targetPort\":{port}", StringComparison.Ordinal);

    private static IEnumerable<string?> Owners(JsonObject live, string field) =>
        live.GetObjects("metadata", "managedFields")
            .Where(entry => entry["fieldsV1"]!.ToJsonString().Contains($"\"{field}\"", StringComparison.Ordinal))
            .Select(static entry => entry.GetString("manager"))
            .Order();

    private static void AssertSame(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), actual?.ToJsonString());

    private JsonObject Apply(string manager, string wanted, bool isForced = false)
    {
        JsonObject json = JsonNode.Parse(wanted)!.AsObject();
        ResourceKind kind = ResourceKinds.FindByKind(json.GetString("apiVersion"), json.GetString("kind"))!;
        string name = json.GetString("metadata", "name")!;
        var write = new FieldWrite(manager, kind.ApiVersion(), null, DateTimeOffset.UtcNow);
        var request = new WriteRequest(manager, SetsManagedFields: true);
        return registry.Find(kind, "one", name) is null
            ? registry.Create(kind, "one", ServerSideApply.Apply(null, json, write, isForced), request).Json
            : registry
                .Update(kind, "one", name, live => ServerSideApply.Apply(live, json, write, isForced), request)
                .Json;
    }

    private JsonObject Update(string manager, Action<JsonObject> change) =>
        registry
            .Update(
                ResourceKinds.Services,
                "one",
                "web",
                live =>
                {
                    change(live);
                    return live;
                },
                new WriteRequest(manager)
            )
            .Json;
}
