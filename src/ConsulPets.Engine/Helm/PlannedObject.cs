using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Helm;

/// <summary>An object that Helm will create, change, or delete.</summary>
/// <param name="Namespace">Null for a cluster-wide kind.</param>
internal sealed record PlannedObject(KubernetesResource Resource, string? Namespace, string Name)
{
    public const string DefinitionKind = "CustomResourceDefinition";

    /// <summary>The object in the revision with which Helm compares. Null if that has none.</summary>
    public JsonObject? Original { get; init; }

    /// <summary>The object in the new revision. Null if that has none.</summary>
    public JsonObject? Target { get; init; }

    /// <summary>The object in <see cref="ReleaseTarget.Failed"/>. Null if there is none.</summary>
    public JsonObject? Failed { get; init; }

    /// <summary>Null for an ordinary object.</summary>
    public HelmHook? Hook { get; init; }

    /// <summary>Null if the object does not exist.</summary>
    public JsonElement? Live { get; init; }

    /// <summary>The object as the API server would store it. Null if it is deleted or refused.</summary>
    public JsonElement? Result { get; init; }

    /// <summary>Why the API server refuses the write. Null if it accepts it.</summary>
    public ConsulPetsException? Refusal { get; init; }

    public string Kind => Resource.Kind;

    public bool IsCreated => Target is not null && Live is null;

    public bool IsDeleted =>
        Target is null
        && Original is not null
        && Live is { } live
        && live.Annotations().GetValueOrDefault("helm.sh/resource-policy") != "keep";

    /// <summary>
    /// Whether it is from HashiCorp's chart, and not from a chart that includes it. As a dependency, that chart can
    /// have another name.
    /// </summary>
    public bool IsFromChart =>
        Target?["metadata"]?["labels"] is JsonObject labels
        && labels.ContainsKey("component")
        && $"{labels["chart"]}".EndsWith("-helm", StringComparison.Ordinal);

    public bool ChangesTemplate => HasChanged("spec", "template");

    public bool ChangesData => HasChanged("data") || HasChanged("binaryData");

    public bool Is(ObservedWorkload? workload) =>
        workload is not null && (Kind, Namespace, Name) == ($"{workload.Kind}", workload.Namespace, workload.Name);

    /// <summary>
    /// Returns whether Helm would leave an object, or a field of it, that only a failed revision has.
    /// </summary>
    public bool KeepsLeftover(bool isAppliedByServer)
    {
        if (Failed is null || Live is not { } live || Kind == KubernetesResource.Jobs.Kind)
        {
            return false;
        }

        if (Target is null || isAppliedByServer)
        {
            return Target is null && Original is null;
        }

        JsonObject result = ThreeWayMerge.Apply(Original, Target, JsonObject.Create(live)!);
        return !JsonNode.DeepEquals(result, ThreeWayMerge.Apply(Failed, Target, result));
    }

    public override string ToString() => $"{Kind} '{Name}'";

    private bool HasChanged(params string[] path) =>
        Result is { } result && !JsonNode.DeepEquals(ToNode(result.Find(path)), ToNode(Live?.Find(path)));

    private static JsonObject? ToNode(JsonElement? element) => element is { } json ? JsonObject.Create(json) : null;
}
