using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Sandbox.Store;

/// <summary>
/// Reads and writes fields of JSON objects by path. A field that is missing or has another type reads as null.
/// </summary>
internal static class JsonText
{
    /// <summary>Writes compact JSON and escapes only what JSON requires, as the API server does.</summary>
    public static JsonSerializerOptions Options { get; } =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonNode? GetNode(this JsonNode? json, params ReadOnlySpan<string> path)
    {
        foreach (string name in path)
        {
            json = (json as JsonObject)?[name];
        }

        return json;
    }

    public static JsonObject? GetObject(this JsonNode? json, params ReadOnlySpan<string> path) =>
        json.GetNode(path) as JsonObject;

    /// <summary>Returns the objects in the list at a path.</summary>
    public static IEnumerable<JsonObject> GetObjects(this JsonNode? json, params ReadOnlySpan<string> path) =>
        (json.GetNode(path) as JsonArray ?? []).OfType<JsonObject>();

    /// <summary>Returns the strings in the list at a path.</summary>
    public static IEnumerable<string> GetStrings(this JsonNode? json, params ReadOnlySpan<string> path) =>
        (json.GetNode(path) as JsonArray ?? []).Select(static item => item.GetString()).OfType<string>();

    public static string? GetString(this JsonNode? json, params ReadOnlySpan<string> path) =>
        json.GetNode(path) is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    public static long? GetNumber(this JsonNode? json, params ReadOnlySpan<string> path)
    {
        if (json.GetNode(path) is not JsonValue value)
        {
            return null;
        }

        if (value.TryGetValue(out long longValue))
        {
            return longValue;
        }

        return value.TryGetValue(out int intValue) ? intValue : null;
    }

    public static bool? GetBoolean(this JsonNode? json, params ReadOnlySpan<string> path) =>
        json.GetNode(path) is JsonValue value && value.TryGetValue(out bool boolean) ? boolean : null;

    /// <summary>Returns the labels, or another map of strings, at a path. A missing map is empty.</summary>
    public static IReadOnlyDictionary<string, string> GetStringMap(
        this JsonNode? json,
        params ReadOnlySpan<string> path
    ) =>
        (json.GetObject(path) ?? [])
            .Where(static pair => pair.Value.GetString() is not null)
            .ToDictionary(static pair => pair.Key, static pair => pair.Value.GetString()!, StringComparer.Ordinal);

    /// <summary>Returns the object at a path, and creates it if it is missing.</summary>
    public static JsonObject GetOrAddObject(this JsonObject json, params ReadOnlySpan<string> path)
    {
        foreach (string name in path)
        {
            if (json[name] is not JsonObject child)
            {
                child = [];
                json[name] = child;
            }

            json = child;
        }

        return json;
    }

    /// <summary>Sets a field to a copy of a value. Null removes the field.</summary>
    internal static void SetOrRemove(this JsonObject json, string name, JsonNode? value)
    {
        if (value is null)
        {
            json.Remove(name);
        }
        else if (!ReferenceEquals(value, json[name]))
        {
            json[name] = value.DeepClone();
        }
    }

    /// <summary>Removes all fields that are null. To the API server, null is the same as a missing field.</summary>
    internal static void DropNulls(this JsonNode? json)
    {
        if (json is JsonObject fields)
        {
            foreach ((string name, JsonNode? value) in fields.ToArray())
            {
                if (value is null)
                {
                    fields.Remove(name);
                }

                value.DropNulls();
            }
        }

        foreach (JsonNode? item in json as JsonArray ?? [])
        {
            item.DropNulls();
        }
    }

    /// <summary>Formats a time as most fields have it: <c>2026-01-31T12:00:00Z</c>.</summary>
    public static string FormatTimestamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
