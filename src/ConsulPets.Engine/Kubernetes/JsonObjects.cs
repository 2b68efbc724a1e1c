using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

internal static class JsonObjects
{
    private const int MaxDepth = 1000;

    /// <summary>Writes quotation marks, angle brackets, and non-ASCII letters without escape sequences.</summary>
    public static readonly JsonSerializerOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxDepth,
    };

    /// <summary>Accepts all levels that a manifest can have.</summary>
    /// <remarks>
    /// As a field, it would make the first command create <see cref="Readable"/> and its encoder too.
    /// </remarks>
    public static JsonDocumentOptions Deep => new() { MaxDepth = MaxDepth };

    /// <summary>
    /// Returns the objects at a path such as <c>spec.containers[].ports[]</c>, where <c>[]</c> stands for each item of
    /// an array.
    /// </summary>
    public static IReadOnlyList<JsonObject> ObjectsAt(this JsonObject item, string path)
    {
        IEnumerable<JsonObject> objects = [item];
        foreach (string key in path.Split('.'))
        {
            objects = key.EndsWith("[]", StringComparison.Ordinal)
                ? objects.SelectMany(parent => (parent[key[..^2]] as JsonArray ?? []).OfType<JsonObject>())
                : objects.Select(parent => parent[key]).OfType<JsonObject>();
        }

        return [.. objects];
    }

    /// <summary>Returns a new object with those of the fields that exist.</summary>
    public static JsonObject Copy(this JsonElement item, params ReadOnlySpan<string> fields)
    {
        var copy = new JsonObject();
        foreach (string field in fields)
        {
            if (item.Find(field) is { } value)
            {
                copy[field] = JsonNode.Parse(value.GetRawText());
            }
        }

        return copy;
    }
}
