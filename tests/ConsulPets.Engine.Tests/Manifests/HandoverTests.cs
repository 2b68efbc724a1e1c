using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class HandoverTests
{
    private const string Container = """ "k:{\"name\":\"consul\"}" """;
    private const string Ours =
        $$"""{ "f:nodeSelector": {}, "f:containers": { {{Container}}: { "f:image": {}, "f:args": {} } } }""";
    private const string OnlyContainer = $$"""{ "f:containers": { {{Container}}: { "f:args": {} } } }""";

    [Theory]
    [InlineData("kustomize-controller", Ours, "{}")]
    [InlineData("kustomize-controller", OnlyContainer, """{"spec":{"nodeSelector":null}}""")]
    [InlineData("argocd-controller", OnlyContainer, """{"spec":{"nodeSelector":null}}""")]
    [InlineData("kubectl", OnlyContainer, null)]
    public void Fields_that_the_controller_does_not_apply_are_deleted(string manager, string fields, string? expected)
    {
        JsonObject? patch = Handover.CreatePatch(Set(Entry(manager, "Apply", fields)));
        Assert.Equal(expected, patch?["spec"]!["template"]!.ToJsonString());
        Assert.DoesNotContain("consulpets", $"{patch}", StringComparison.Ordinal);
    }

    [Fact]
    public void Controller_that_has_only_changed_a_field_gets_nothing() =>
        Assert.Null(Handover.CreatePatch(Set(Entry("argocd-controller", "Update", OnlyContainer))));

    [Fact]
    public void After_an_apply_on_the_client_its_annotation_shows_what_Git_has()
    {
        const string Argo = """
            { "manager": "argocd-controller", "operation": "Update",
              "fieldsV1": { "f:metadata": { "f:annotations": { "f:kubectl.kubernetes.io/last-applied-configuration": {} } } } }
            """;
        const string Applied = """{"spec":{"template":{"spec":{"containers":[{"name":"consul","args":["agent"]}]}}}}""";
        Assert.Equal(
            """{"spec":{"nodeSelector":null}}""",
            Handover.CreatePatch(Set(Argo, Applied))!["spec"]!["template"]!.ToJsonString()
        );
    }

    private static string Entry(string manager, string operation, string fields) =>
        $$"""{ "manager": "{{manager}}", "operation": "{{operation}}", "fieldsV1": { "f:spec": { "f:template": { "f:spec": {{fields}} } } } }""";

    private static JsonElement Set(string other, string applied = "{}") =>
        JsonSerializer.Deserialize<JsonElement>(
            $$"""
            { "metadata": { "managedFields": [{{Entry("consulpets", "Apply", Ours)}}, {{other}}],
                "annotations": { "kubectl.kubernetes.io/last-applied-configuration": {{JsonSerializer.Serialize(
                applied
            )}} } },
              "spec": { "template": { "spec": { "nodeSelector": { "pool": "old" }, "containers": [{ "name": "consul", "image": "consul", "args": ["agent"] }] } } } }
            """
        );
}
