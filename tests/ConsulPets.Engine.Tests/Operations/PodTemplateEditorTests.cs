using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Tests.Operations;

public class PodTemplateEditorTests
{
    // A hand-written template with a sidecar and with fields that the module does not use.
    private const string Template = """
        {
          "metadata":{"labels":{"app":"consul"},"annotations":{"keep":"me"}},
          "spec":{
            "hostAliases":[{"ip":"10.0.0.1"}],
            "priorityClassName":"high",
            "priority":1000,
            "nodeSelector":{"disk":"ssd"},
            "volumes":[{"name":"config","configMap":{"name":"consul-server","defaultMode":420}},{"name":"other","configMap":{"name":"unrelated"}}],
            "containers":[
              {"name":"sidecar","image":"envoy:1"},
              {"name":"consul","image":"consul:1.8","command":["consul","agent","-server"],"resources":{"requests":{"cpu":"1"}},"volumeMounts":[{"name":"config","mountPath":"/consul/config"}]}
            ]
          }
        }
        """;

    [Theory]
    [InlineData(
        """{"Image":"consul:1.9"}""",
        """{"spec":{"containers":[{"name":"sidecar","image":"envoy:1"},{"name":"consul","image":"consul:1.9","""
    )]
    [InlineData("""{"Image":"consul:1.8"}""", "{}")]
    [InlineData("""{"Resources":{"limits":{"cpu":"2"}}}""", "\"resources\":{\"limits\":{\"cpu\":\"2\"}}")]
    [InlineData("""{"Resources":{}}""", "\"command\":[\"consul\",\"agent\",\"-server\"],\"volumeMounts\"")]
    [InlineData("""{"NodeSelector":{"zone":"a"}}""", """{"spec":{"nodeSelector":{"disk":null,"zone":"a"}}}""")]
    [InlineData("""{"NodeSelector":{}}""", """{"spec":{"nodeSelector":null}}""")]
    [InlineData("""{"Toleration":[]}""", "{}")]
    [InlineData("""{"Toleration":[{"key":"x"}]}""", """{"spec":{"tolerations":[{"key":"x"}]}}""")]
    [InlineData("""{"PriorityClass":"low"}""", """{"spec":{"priority":null,"priorityClassName":"low"}}""")]
    [InlineData("""{"PriorityClass":""}""", """{"spec":{"priorityClassName":null,"priority":null}}""")]
    [InlineData(
        """{"Annotation":{"keep":null,"new":"1","none":null}}""",
        """{"metadata":{"annotations":{"keep":null,"new":"1"}}}"""
    )]
    [InlineData("""{"Label":{"team":"x","app":"consul"}}""", """{"metadata":{"labels":{"team":"x"}}}""")]
    [InlineData("""{"ImagePullSecret":["a"]}""", """{"spec":{"imagePullSecrets":[{"name":"a"}]}}""")]
    [InlineData("{}", "{}")]
    public void Only_requested_fields_change(string parameters, string patch)
    {
        var template = JsonNode.Parse(Template)!.AsObject();
        JsonObject changed = PodTemplateEditor.Apply(template, GivenPods.Settings(parameters));
        Assert.Contains(patch, MergePatch.Between(template, changed).ToJsonString(), StringComparison.Ordinal);

        // A second change does nothing, which is how an interrupted update recognizes its template.
        Assert.True(JsonNode.DeepEquals(changed, PodTemplateEditor.Apply(changed, GivenPods.Settings(parameters))));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Template), template), "the original template was changed");
    }

    [Fact]
    public void The_ConfigMap_of_the_servers_is_replaced()
    {
        var template = JsonNode.Parse(Template)!.AsObject();
        Assert.Equal(["consul-server"], PodTemplateEditor.GetRequiredConfigMaps(template));
        JsonObject changed = PodTemplateEditor.Apply(
            template,
            new TemplateChange(),
            ("consul-server", "consul-server-12345678")
        );
        Assert.Equal(["consul-server-12345678"], PodTemplateEditor.GetRequiredConfigMaps(changed));
        Assert.Contains("unrelated", changed.ToJsonString(), StringComparison.Ordinal);
        Assert.Contains("defaultMode", changed.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_changed_configuration_gets_a_ConfigMap_named_after_its_content()
    {
        using JsonDocument current = JsonDocument.Parse(
            """{"metadata":{"name":"consul-server","labels":{"app.kubernetes.io/managed-by":"consulpets"}},"data":{"server.json":"{\"server\":true,\"log_level\":\"INFO\"}","more.json":"{}"}}"""
        );
        var workload = new ObservedWorkload
        {
            Name = "consul",
            Namespace = "default",
            Uid = "u",
            Kind = PetSetKind.StatefulSet,
            Replicas = 3,
            ControllerIsCurrent = true,
            Image = "consul",
            Selector = "app=consul",
            Created = default,
        };
        JsonObject changed = ServerConfigMaps.Change(current.RootElement, workload, """{"log_level":"DEBUG"}""");
        JsonObject same = ServerConfigMaps.Change(current.RootElement, workload, """{"log_level":"DEBUG"}""");
        JsonObject other = ServerConfigMaps.Change(current.RootElement, workload, """{"log_level":"WARN"}""");
        string name = (string)changed["metadata"]!["name"]!;
        Assert.True(ServerConfigMaps.IsFromUpdate(name, "consul"), name);
        Assert.False(ServerConfigMaps.IsFromUpdate(name, "consul-server"), name);
        Assert.False(ServerConfigMaps.IsFromUpdate("consul-server", "consul"));
        Assert.Equal(changed.ToJsonString(), same.ToJsonString());
        Assert.NotEqual(name, (string)other["metadata"]!["name"]!);
        Assert.Equal(
            """{"server":true,"log_level":"DEBUG"}""",
            JsonNode.Parse((string)changed["data"]!["server.json"]!)!.ToJsonString()
        );
        Assert.Equal("{}", (string?)changed["data"]!["more.json"]);
        Assert.Equal("consulpets", (string?)changed["metadata"]!["labels"]!["app.kubernetes.io/managed-by"]);
        Assert.Equal(
            "consul-server",
            (string?)
                ServerConfigMaps.Change(current.RootElement, workload, """{"log_level":"INFO"}""")["metadata"]!["name"]
        );
    }
}
