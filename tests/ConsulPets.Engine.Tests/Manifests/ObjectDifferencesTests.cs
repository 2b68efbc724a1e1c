using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Manifests;

public class ObjectDifferencesTests
{
    private const string Set =
        """{"kind":"StatefulSet","metadata":{"name":"consul"},"spec":{"template":{"spec":{"containers":[{"name":"consul","image":"IMAGE"}]}}}}""";

    [Theory]
    [InlineData("app.kubernetes.io/managed-by", "Helm")]
    [InlineData("app.kubernetes.io/managed-by", "consulpets")]
    [InlineData("app.kubernetes.io/instance", "consul")]
    [InlineData("argocd.argoproj.io/instance", "infra")]
    [InlineData("consulpets.io/token-secret", "consul-token")]
    public void Labels_of_tools_are_not_differences(string label, string value) =>
        Assert.Empty(Paths(live => live["metadata"]!["labels"] = new JsonObject { [label] = value }));

    [Theory]
    [InlineData("team", "a", "metadata.labels.team")]
    [InlineData("app.kubernetes.io/instance", "other", "metadata.labels['app.kubernetes.io/instance']")]
    public void Other_labels_are_differences(string label, string value, string path) =>
        Assert.Equal([path], Paths(live => live["metadata"]!["labels"] = new JsonObject { [label] = value }));

    // The default depends on the image's tag.
    [Theory]
    [InlineData("consul:1.21.4", "IfNotPresent", "consul", "IfNotPresent", false)]
    [InlineData("consul:1.21.4", "IfNotPresent", "consul", null, true)]
    [InlineData("consul", "Always", "consul", null, false)]
    [InlineData("consul:1.21.4", "IfNotPresent", "consul:1.8.7", null, false)]
    public void Pull_policies_are_compared_with_their_defaults(
        string liveImage,
        string livePolicy,
        string image,
        string? policy,
        bool differs
    )
    {
        IEnumerable<string> paths = Paths(
            live => Container(live, liveImage, livePolicy),
            desired => Container(desired, image, policy)
        );
        Assert.Equal(differs, paths.Contains("spec.template.spec.containers[consul].imagePullPolicy"));
    }

    [Fact]
    public void The_values_of_a_Secret_are_hidden()
    {
        KubernetesResource secrets = KubernetesResource.Secrets;
        JsonObject Secret(string value) =>
            new()
            {
                ["metadata"] = new JsonObject { ["name"] = "x" },
                ["data"] = new JsonObject { ["token"] = value },
            };
        ConsulPetSetDifference found = ObjectDifferences
            .Between(("default", "consul"), secrets, JsonSerializer.SerializeToElement(Secret("b2xk")), Secret("bmV3"))
            .Single();
        Assert.Equal(("data.token", "(secret)", "(secret)"), (found.Path, found.Live, found.Desired));
    }

    [Fact]
    public void A_secret_value_in_a_ConfigMap_is_hidden()
    {
        JsonElement Map(string key) =>
            JsonSerializer.SerializeToElement(
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["name"] = "x" },
                    ["data"] = new JsonObject { ["server.json"] = $$"""{"encrypt":"{{key}}"}""" },
                }
            );
        ConsulPetSetDifference found = ObjectDifferences
            .Between(("default", "consul"), KubernetesResource.ConfigMaps, Map("b2xk"), JsonObject.Create(Map("bmV3"))!)
            .Single();
        Assert.Equal(("data['server.json'].encrypt", "(secret)", "(secret)"), (found.Path, found.Live, found.Desired));
    }

    // Other fields can be defaults of the API server.
    [Fact]
    public void Only_fields_in_the_manifest_are_compared_for_unknown_kinds()
    {
        var deployments = new KubernetesResource("apps", "v1", "deployments", "Deployment");
        JsonObject Deployment(string spec) =>
            new()
            {
                ["metadata"] = new JsonObject { ["name"] = "x" },
                ["spec"] = JsonNode.Parse(spec),
            };
        JsonElement live = JsonSerializer.SerializeToElement(
            Deployment("""{"replicas":2,"progressDeadlineSeconds":600}""")
        );
        Assert.Empty(
            ObjectDifferences.Between(("default", "consul"), deployments, live, Deployment("""{"replicas":2}"""))
        );
        Assert.Equal(
            ["spec.replicas"],
            ObjectDifferences
                .Between(("default", "consul"), deployments, live, Deployment("""{"replicas":3}"""))
                .Select(static found => found.Path)
        );
    }

    [Theory]
    [InlineData(
        """{"containers":[{"name":"c","readinessProbe":{"httpGet":{"port":1,"path":"/","scheme":"HTTP"}}}]}""",
        """{"containers":[{"name":"c","readinessProbe":{"httpGet":{"port":1}}}]}"""
    )]
    [InlineData(
        """{"volumes":[{"name":"v","emptyDir":{"sizeLimit":"1Gi"}}]}""",
        """{"volumes":[{"name":"v","emptyDir":{"sizeLimit":"1024Mi"}}]}"""
    )]
    [InlineData(
        """{"hostNetwork":true,"containers":[{"name":"c","ports":[{"containerPort":1,"hostPort":1}]}]}""",
        """{"hostNetwork":true,"containers":[{"name":"c","ports":[{"containerPort":1}]}]}"""
    )]
    public void Equivalent_fields_are_not_differences(string live, string desired) =>
        Assert.Empty(
            Paths(
                set => set["spec"]!["template"]!["spec"] = JsonNode.Parse(live),
                set => set["spec"]!["template"]!["spec"] = JsonNode.Parse(desired)
            )
        );

    [Fact]
    public void A_missing_object_is_one_difference()
    {
        ConsulPetSetDifference found = ObjectDifferences
            .Between(("default", "consul"), KubernetesResource.StatefulSets, null, JsonNode.Parse(Set)!.AsObject())
            .Single();
        Assert.Equal((string.Empty, null, "exists"), (found.Path, found.Live, found.Desired));
    }

    private static void Container(JsonObject set, string image, string? policy)
    {
        JsonNode container = set["spec"]!["template"]!["spec"]!["containers"]![0]!;
        container["image"] = image;
        container["imagePullPolicy"] = policy;
    }

    private static IEnumerable<string> Paths(Action<JsonObject> changeLive, Action<JsonObject>? changeDesired = null)
    {
        JsonObject live = JsonNode.Parse(Set)!.AsObject();
        JsonObject desired = JsonNode.Parse(Set)!.AsObject();
        changeLive(live);
        changeDesired?.Invoke(desired);
        return ObjectDifferences
            .Between(
                ("default", "consul"),
                KubernetesResource.StatefulSets,
                JsonSerializer.SerializeToElement(live),
                desired
            )
            .Select(static found => found.Path);
    }
}
