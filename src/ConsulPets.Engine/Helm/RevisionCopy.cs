using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Helm;

/// <summary>The manifest of a revision, corrected so that Helm's comparison with it does no harm.</summary>
internal sealed record RevisionCopy(string Manifest, string Reason)
{
    /// <summary>Returns the copy that Helm needs. Null if it needs none.</summary>
    /// <param name="held">The servers, if the command holds them with an update strategy of its own.</param>
    public static RevisionCopy? Find(ReleaseTarget target, IEnumerable<PlannedObject> objects, ObservedWorkload? held)
    {
        List<string> documents = [.. target.Base.Manifest.Split(HelmRevision.Separator)];
        var reasons = new List<string>();

        // Helm removes a field that only the previous manifest has, and with the pause it would remove the hold.
        if (
            objects.FirstOrDefault(item => item.Is(held))?.Original is { } servers
            && servers["spec"]!["updateStrategy"] is not null
        )
        {
            int index = documents.FindIndex(document =>
                document.Contains("updateStrategy", StringComparison.Ordinal)
                && HelmRevision.ParseDocument(document).Any(item => JsonNode.DeepEquals(item, servers))
            );
            JsonObject[] items = HelmRevision.ParseDocument(documents[index]);
            Array.Find(items, item => JsonNode.DeepEquals(item, servers))!["spec"]!.AsObject().Remove("updateStrategy");
            documents[index] = string.Join(HelmRevision.Separator, items.Select(Write));
            reasons.Add("without its pause, which Helm would remove together with the hold");
        }

        // A failed upgrade has not deleted what it no longer has, and older versions of Helm then fail to roll back.
        PlannedObject[] unknownObjects =
        [
            .. objects.Where(static item => item is { Hook: null, Original: null, Target: not null, Live: not null }),
        ];
        if (target.RollbackTo is not null && unknownObjects.Length > 0)
        {
            documents.AddRange(unknownObjects.Select(static item => Write(item.Target!)));
            reasons.Add($"with {Phrases.Count(unknownObjects.Length, "object")} that Helm has not deleted");
        }

        return reasons.Count == 0
            ? null
            : new RevisionCopy(string.Join(HelmRevision.Separator, documents), string.Join(", and ", reasons));
    }

    private static string Write(JsonObject item) => ManifestWriter.Write(item).TrimEnd('\n') + "\n";
}
