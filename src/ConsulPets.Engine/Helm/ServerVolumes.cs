using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Helm;

/// <summary>Compares the data volumes of a StatefulSet with those of its new manifest.</summary>
internal static class ServerVolumes
{
    /// <summary>Returns the size in the manifest if that is larger than the present one. Otherwise, null.</summary>
    public static string? FindLargerSize(JsonElement live, JsonObject manifest)
    {
        string? size = FindSize(manifest);
        return Quantity.Parse(size) > Quantity.Parse(FindSize(JsonObject.Create(live)!)) ? size : null;
    }

    /// <summary>Gives the manifest the present size.</summary>
    public static void KeepSize(JsonElement live, JsonObject manifest) =>
        FindRequests(manifest)!["storage"] = FindSize(JsonObject.Create(live)!);

    /// <summary>Returns the size and the StorageClass, as a message shows them.</summary>
    public static string Describe(JsonObject set)
    {
        JsonNode? storageClass = set.ObjectsAt("spec.volumeClaimTemplates[].spec") is [var claim, ..]
            ? claim["storageClassName"]
            : null;
        return storageClass is null ? $"{FindSize(set)}" : $"{FindSize(set)} of the StorageClass '{storageClass}'";
    }

    public static string? FindSize(JsonObject set) => FindRequests(set)?["storage"]?.ToString();

    private static JsonObject? FindRequests(JsonObject set) =>
        set.ObjectsAt("spec.volumeClaimTemplates[].spec.resources.requests") is [var requests, ..] ? requests : null;
}
