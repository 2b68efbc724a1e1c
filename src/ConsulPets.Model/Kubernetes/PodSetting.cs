using System.Text.Json.Nodes;

namespace ConsulPets.Kubernetes;

/// <summary>The form of a parameter's value.</summary>
internal enum PodValueKind
{
    Text,

    /// <summary>Anything that the Kubernetes API accepts in the field.</summary>
    Json,

    /// <summary>Names with text, which replace those in the field.</summary>
    Map,

    /// <summary>Names with text, which are added to those in the field. A null value removes one.</summary>
    Entries,

    /// <summary>Names of objects. The field has a reference to each.</summary>
    Names,
}

/// <summary>
/// A field of the Pod template that a parameter of New-ConsulPetSet and Update-ConsulPetSet sets. A new one needs a row
/// here, and the two parameters.
/// </summary>
/// <param name="Owner"><c>metadata</c>, <c>spec</c>, or <see cref="Container"/>.</param>
/// <param name="HelmValue">The value of HashiCorp's chart that sets the field.</param>
/// <param name="Noun">The name in a description of a change.</param>
internal sealed record PodSetting(
    string Parameter,
    string Owner,
    string Field,
    PodValueKind Form,
    string HelmValue,
    string Noun
)
{
    /// <summary>Stands for the Consul container.</summary>
    public const string Container = "container";

    public static readonly PodSetting Image = new(
        "Image",
        Container,
        "image",
        PodValueKind.Text,
        "global.image",
        "image"
    );
    public static readonly PodSetting Resources = new(
        "Resources",
        Container,
        "resources",
        PodValueKind.Json,
        "server.resources",
        "resources"
    );
    public static readonly PodSetting Label = new(
        "Label",
        "metadata",
        "labels",
        PodValueKind.Entries,
        "server.extraLabels",
        "label"
    );
    public static readonly PodSetting Annotation = new(
        "Annotation",
        "metadata",
        "annotations",
        PodValueKind.Entries,
        "server.annotations",
        "annotation"
    );
    public static readonly PodSetting TopologySpread = new(
        "TopologySpread",
        "spec",
        "topologySpreadConstraints",
        PodValueKind.Json,
        "server.topologySpreadConstraints",
        "topology spread"
    );

    public static readonly IReadOnlyList<PodSetting> All =
    [
        Image,
        Resources,
        new("NodeSelector", "spec", "nodeSelector", PodValueKind.Map, "server.nodeSelector", "node selector"),
        new("Toleration", "spec", "tolerations", PodValueKind.Json, "server.tolerations", "tolerations"),
        TopologySpread,
        Label,
        Annotation,
        new(
            "PriorityClass",
            "spec",
            "priorityClassName",
            PodValueKind.Text,
            "server.priorityClassName",
            "priority class"
        ),
        new(
            "ImagePullSecret",
            "spec",
            "imagePullSecrets",
            PodValueKind.Names,
            "global.imagePullSecrets",
            "pull secrets"
        ),
    ];

    /// <summary>Returns whether a value removes the field.</summary>
    public static bool IsEmpty(JsonNode value) =>
        value is JsonObject { Count: 0 } or JsonArray { Count: 0 } || (value is JsonValue && $"{value}".Length == 0);

    /// <summary>Returns the path in a Pod template, as differences name it.</summary>
    public string GetPath(string container) =>
        Owner == Container ? $"spec.containers[{container}].{Field}" : $"{Owner}.{Field}";

    /// <summary>Returns the content of the field for a value of the parameter.</summary>
    public JsonNode ToField(JsonNode value) =>
        Form == PodValueKind.Names
            ? new JsonArray([.. value.AsArray().Select(static name => new JsonObject { ["name"] = name!.DeepClone() })])
            : value.DeepClone();

    /// <summary>Returns the value of the parameter for the content of the field.</summary>
    public JsonNode ToValue(JsonNode field) =>
        Form == PodValueKind.Names
            ? new JsonArray([.. field.AsArray().Select(static item => item?["name"]?.DeepClone())])
            : field.DeepClone();
}
