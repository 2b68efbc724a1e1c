using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>An object to apply.</summary>
/// <param name="OptionalFields">The paths of fields to omit if the cluster's schema does not contain them.</param>
internal sealed record ManifestObject(
    KubernetesResource Resource,
    JsonObject Json,
    IReadOnlyList<string> OptionalFields
);
