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
        return [.. (await Task.WhenAll(kinds.Select(OfKindAsync))).SelectMany(static list => list)];

        async Task<MeshResource[]> OfKindAsync(ResourceKind kind) =>
            await api.ServedAsync($"{ResourceKind.Group}/{ResourceKind.Version}", kind.Name, cancellationToken)
                is { } served
                ?
                [
                    .. (await api.ListAsync(served, null, null, null, cancellationToken)).Select(item =>
                        Read(kind, item)
                    ),
                ]
                : [];
    }

    public static MeshResource Read(ResourceKind kind, JsonElement item)
    {
        JsonElement synced = item.Items("status", "conditions")
            .FirstOrDefault(static condition => condition.Text("type") == "Synced");
        string? entry =
            kind == ResourceKind.Intentions
                ? item.Text("spec", "destination", "name")
                : item.TextOrNull("spec", "deployment", "gatewayName");
        return new(
            kind,
            item.Namespace(),
            item.Name(),
            entry ?? item.Name(),
            JsonNode.Parse(item.Find("spec")?.GetRawText() ?? "{}") as JsonObject ?? []
        )
        {
            Generation = item.Number("metadata", "generation") ?? 0,
            IsSynced = !item.IsDeleting() && bool.TryParse(synced.Text("status"), out bool isSynced) ? isSynced : null,
            Reason = PlainText.Of(synced.Text("reason")),
        };
    }
}
