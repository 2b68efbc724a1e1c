using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Creation;

public class ImportChangesTests
{
    [Theory]
    [InlineData(
        """{"labels":{"app.kubernetes.io/managed-by":"Helm"},"annotations":{"meta.helm.sh/release-name":"infra"}}""",
        "the Helm release 'infra'"
    )]
    [InlineData("""{"labels":{"heritage":"Tiller","release":"old"}}""", "the Helm release 'old'")]
    [InlineData("""{"labels":{"app.kubernetes.io/managed-by":"Helm","helm.toolkit.fluxcd.io/name":"x"}}""", "Flux")]
    [InlineData("""{"annotations":{"argocd.argoproj.io/tracking-id":"x"}}""", "Argo CD")]
    [InlineData("""{"labels":{"app.kubernetes.io/managed-by":"consulpets"}}""", null)]
    [InlineData("""{"labels":{"release":"x"}}""", null)]
    public void The_managing_tool_is_recognized_by_metadata(string metadata, string? keeper) =>
        Assert.Equal(keeper, ManagingTool.Identify(Json($$"""{"metadata":{{metadata}}}"""))?.Name);

    [Fact]
    public void A_hand_written_set_is_taken_over_except_shared_objects()
    {
        ImportChanges adoption = ImportChanges.Plan(Set("{}", """{"type":"RollingUpdate"}"""), null);
        Assert.Equal(["Service", "StatefulSet"], adoption.Objects.Select(static item => item.Live.Resource.Kind));
        Assert.All(adoption.Objects, static item => Assert.NotNull(item.Desired));
        Assert.NotNull(adoption.Budget);
        Assert.Contains(adoption.Steps, static step =>
            step.Action == "leave unchanged:" && step.Target == "ConfigMap consul-config"
        );
    }

    [Fact]
    public void A_Helm_release_gets_only_missing_fields()
    {
        const string Helm = """{"app.kubernetes.io/managed-by":"Helm"}""";
        ImportedObject only = Assert.Single(
            ImportChanges.Plan(Set(Helm, """{"type":"RollingUpdate"}"""), "consul-token").Objects
        );
        Assert.Null(only.Desired);
        Assert.Equal(
            """{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}}},"metadata":{"annotations":{"consulpets.io/token-secret":"consul-token"}}}""",
            only.Patch!.ToJsonString()
        );
        Assert.Empty(
            ImportChanges.Plan(Set(Helm, """{"type":"RollingUpdate","rollingUpdate":{"partition":0}}"""), null).Objects
        );
    }

    [Fact]
    public void An_unfinished_update_stays_paused()
    {
        const string Paused = """{"type":"RollingUpdate","rollingUpdate":{"partition":3}}""";
        OperationState update = GivenOperation.State(OperationKind.Update, "new", partition: 3) with
        {
            TemplateHash = "new",
        };
        var annotations = new JsonObject { [OperationAnnotation.Name] = OperationAnnotation.Write(update) };
        ImportChanges adoption = ImportChanges.Plan(Set("{}", Paused, annotations.ToJsonString()), null);
        Assert.Equal(Paused, adoption.Objects[^1].Desired!["spec"]!["updateStrategy"]!.ToJsonString());
    }

    private static PetSetObjects Set(string labels, string strategy, string annotations = "{}") =>
        new(
            [
                new LiveObject(
                    KubernetesResource.ConfigMaps,
                    Json($$$"""{"metadata":{"name":"consul-config","labels":{{{labels}}}}}""")
                ),
                new LiveObject(
                    KubernetesResource.Services,
                    Json($$$"""{"metadata":{"name":"consul","labels":{{{labels}}}},"spec":{}}""")
                ),
                new LiveObject(
                    KubernetesResource.StatefulSets,
                    Json(
                        $$$"""{"metadata":{"name":"consul","labels":{{{labels}}},"annotations":{{{annotations}}}},"spec":{"selector":{"matchLabels":{"a":"b"}},"updateStrategy":{{{strategy}}},"template":{"spec":{} } } }"""
                    )
                ),
            ],
            []
        );

    private static JsonElement Json(string text) => JsonDocument.Parse(text).RootElement;
}
