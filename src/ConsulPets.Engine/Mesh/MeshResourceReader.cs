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
        MeshResource[][] lists = await Task.WhenAll(kinds.Select(ListKindAsync));
        return [.. lists.SelectMany(static list => list)];

        async Task<MeshResource[]> ListKindAsync(ResourceKind kind)
        {
            KubernetesResource? resource = await api.FindResourceAsync(
                $"{ResourceKind.Group}/{ResourceKind.Version}",
                kind.Name,
                cancellationToken
            );
            if (resource is null)
            {
                return [];
            }

            IReadOnlyList<JsonElement> items = await api.ListAsync(resource, null, null, null, cancellationToken);
            return [.. items.Select(item => Read(kind, item))];
        }
    }

    public static MeshResource Read(ResourceKind kind, JsonElement item)
    {
        JsonElement syncCondition = item.Items("status", "conditions")
            .FirstOrDefault(static condition => condition.Text("type") == "Synced");
        string? entryName =
            kind == ResourceKind.Intentions
                ? item.Text("spec", "destination", "name")
                : item.TextOrNull("spec", "deployment", "gatewayName");
        string specJson = item.Find("spec")?.GetRawText() ?? "{}";
        JsonObject spec = JsonNode.Parse(specJson) as JsonObject ?? [];
        return new MeshResource(kind, item.Namespace(), item.Name(), entryName ?? item.Name(), spec)
        {
            Generation = item.Number("metadata", "generation") ?? 0,
            IsSynced =
                !item.IsDeleting() && bool.TryParse(syncCondition.Text("status"), out bool isSynced) ? isSynced : null,
            Reason = PlainText.Sanitize(syncCondition.Text("reason")),
        };
    }
}
