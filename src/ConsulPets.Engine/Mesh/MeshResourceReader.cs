using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

/// <summary>Reads the custom resources of consul-k8s.</summary>
internal static class MeshResourceReader
{
    /// <summary>Returns the resources of all namespaces. A kind that the cluster does not serve has none.</summary>
    public static async Task<IReadOnlyList<MeshResource>> ListAsync(
        KubernetesApi api,
        IEnumerable<ResourceKind> kinds,
        CancellationToken cancellationToken
    )
    {
        KubernetesResource[] served = await api.ListResourcesAsync(
            $"{ResourceKind.Group}/{ResourceKind.Version}",
            cancellationToken
        );
        MeshResource[][] lists = await Task.WhenAll(kinds.Select(ListKindAsync));
        return [.. lists.SelectMany(static list => list)];

        async Task<MeshResource[]> ListKindAsync(ResourceKind kind)
        {
            if (served.FirstOrDefault(item => item.Kind == kind.Name) is not { } resource)
            {
                return [];
            }

            IReadOnlyList<JsonElement> items = await api.ListAsync(resource, null, null, null, cancellationToken);
            return [.. items.Where(static item => !IsReleased(item)).Select(item => Read(kind, item))];
        }
    }

    public static MeshResource Read(ResourceKind kind, JsonElement item)
    {
        JsonElement syncCondition = item.Condition("Synced");
        string? entryName =
            kind == ResourceKind.Intentions
                ? item.Text("spec", "destination", "name")
                : item.TextOrNull("spec", "deployment", "gatewayName");
        string specJson = item.Find("spec")?.GetRawText() ?? "{}";
        JsonObject spec = JsonNode.Parse(specJson) as JsonObject ?? [];
        string status = syncCondition.Text("status");
        string reason = status == "True" ? string.Empty : PlainText.Sanitize(syncCondition.Text("reason"));

        // After a failed update, the injector reports the status Unknown with a reason.
        bool? isSynced = status switch
        {
            _ when item.IsDeleting() => null,
            "True" => true,
            "False" => false,
            _ => reason.Length > 0 ? false : null,
        };
        return new MeshResource(kind, item.Namespace(), item.Name(), entryName ?? item.Name(), spec)
        {
            Generation = item.Number("metadata", "generation") ?? 0,
            IsSynced = isSynced,
            Since = item.Time("metadata", "deletionTimestamp") ?? item.Created() ?? default,
            IsDeleting = item.IsDeleting(),
            Reason = reason,
        };
    }

    // The injector has deleted the entry, and only the finalizer of another controller keeps the resource.
    private static bool IsReleased(JsonElement item) =>
        item.IsDeleting() && !item.Texts("metadata", "finalizers").Contains($"finalizers.{ResourceKind.Group}");
}
