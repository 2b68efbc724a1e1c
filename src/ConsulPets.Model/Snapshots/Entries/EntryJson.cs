using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Snapshots;

/// <summary>
/// Config entries as JSON. A snapshot has every field of Go's structure and durations as nanoseconds, and Consul
/// accepts that form in a write. The HTTP API omits most empty fields, and returns some durations as text
/// (hashicorp/consul, agent/structs).
/// </summary>
internal static class EntryJson
{
    private const int MinSecretLength = 4;

    // Consul computes these.
    private static readonly string[] ComputedFields = ["CreateIndex", "ModifyIndex", "Hash", "Status"];

    // In these maps and pointers, an empty value differs from a missing one.
    private static readonly HashSet<string> KeepEmptyFields =
    [
        "Config",
        "Arguments",
        "Meta",
        "LegacyMeta",
        "Add",
        "Set",
        "BaseEjectionTime",
        "MaxEjectionPercent",
        "Consecutive5xx",
        "EnforcingConsecutive5xx",
        "ConsecutiveGatewayFailure",
        "EnforcingConsecutiveGatewayFailure",
    ];

    // The same applies to the direct members of these, unless they are null.
    private static readonly HashSet<string> KeepEmptyMemberFields = ["Subsets", "Failover", "Limits"];

    // Messages can show these. Any other text can be a secret.
    private static readonly HashSet<string> NonSecretFields =
    [
        "Kind",
        "Name",
        "Service",
        "ServiceSubset",
        "DefaultSubset",
        "Protocol",
        "protocol",
        "Action",
        "Type",
        "MutualTLSMode",
    ];

    public static string GetString(this JsonNode? node, string field) =>
        node?[field] is JsonValue value && value.TryGetValue(out string? text) ? text : string.Empty;

    /// <summary>Returns a copy without some fields.</summary>
    public static JsonObject Without(this JsonObject item, params string[] fields) =>
        new(
            item.Where(field => !fields.Contains(field.Key))
                .Select(static field => KeyValuePair.Create(field.Key, field.Value?.DeepClone()))
        );

    /// <summary>Returns the part of an entry that a user writes.</summary>
    public static JsonObject WithoutComputedFields(JsonObject entry) =>
        entry.Without(entry.GetString("Kind") == "proxy-defaults" ? [.. ComputedFields, "Protocol"] : ComputedFields);

    /// <summary>
    /// Returns a copy with sorted fields, and without those that have no effect. Each version of Consul adds such
    /// fields.
    /// </summary>
    public static JsonObject Compact(JsonObject item) => (JsonObject)Compact(item, string.Empty, keepEmpty: false)!;

    public static bool HasSameContent(JsonObject saved, JsonObject current) =>
        AreSame(Compact(saved), Compact(current));

    /// <summary>Returns a message of Consul without the values of an entry that it quotes.</summary>
    public static string Redact(string message, JsonObject entry)
    {
        IEnumerable<string> secrets = FindPossibleSecrets(entry, string.Empty)
            .SelectMany(static text => text.Split(['"', '\\', '\n', '\r', '\t']))
            .Where(static text => text.Length >= MinSecretLength)
            .OrderByDescending(static text => text.Length);
        foreach (string secret in secrets)
        {
            message = message.Replace(secret, "***", StringComparison.Ordinal);
        }

        return message;
    }

    private static JsonNode? Compact(JsonNode? node, string name, bool keepEmpty)
    {
        if (node is JsonArray list)
        {
            return new JsonArray([.. list.Select(item => Compact(item, string.Empty, keepEmpty))]);
        }

        if (node is not JsonObject map)
        {
            return node?.DeepClone();
        }

        var compact = new JsonObject();
        foreach ((string field, JsonNode? value) in map.OrderBy(static field => field.Key, StringComparer.Ordinal))
        {
            JsonNode? member = Compact(value, field, keepEmpty || KeepEmptyFields.Contains(field));
            bool countsIfEmpty =
                KeepEmptyMemberFields.Contains(name) || (member is JsonValue && KeepEmptyFields.Contains(field));
            if (keepEmpty || (member is not null && (countsIfEmpty || !IsEmpty(member))))
            {
                compact[field] = member;
            }
        }

        return compact;
    }

    private static bool IsEmpty(JsonNode node) =>
        node is JsonObject { Count: 0 } or JsonArray { Count: 0 }
        || (node is JsonValue && node.ToJsonString() is "0" or "false" or "\"\"");

    private static bool AreSame(JsonNode? saved, JsonNode? current)
    {
        if (saved is JsonObject savedMap && current is JsonObject currentMap)
        {
            return savedMap.Count == currentMap.Count
                && savedMap.All(field => AreSame(ToApiFormat(field.Key, field.Value), currentMap[field.Key]));
        }

        if (saved is JsonArray savedList && current is JsonArray currentList)
        {
            return savedList.Count == currentList.Count
                && savedList.Zip(currentList, AreSame).All(static isSame => isSame);
        }

        if (saved?.GetValueKind() is JsonValueKind.Number && current?.GetValueKind() is JsonValueKind.String)
        {
            long? nanoseconds = ConsulDuration.Parse((string)current!)?.Ticks * TimeSpan.NanosecondsPerTick;
            return saved.ToJsonString() == FormattableString.Invariant($"{nanoseconds}");
        }

        return saved?.ToJsonString() == current?.ToJsonString();
    }

    // The only binary field is written as text or numbers, and returned as Base64.
    private static JsonNode? ToApiFormat(string name, JsonNode? value) =>
        (name, value) switch
        {
            ("InlineBytes", JsonArray bytes) => Convert.ToBase64String([
                .. bytes.Select(static number => (byte)number!),
            ]),
            ("InlineBytes", JsonValue text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text.ToString())),
            _ => value,
        };

    private static IEnumerable<string> FindPossibleSecrets(JsonNode? node, string name) =>
        node switch
        {
            JsonObject map => map.SelectMany(static field => FindPossibleSecrets(field.Value, field.Key)),
            JsonArray list => list.SelectMany(item => FindPossibleSecrets(item, name)),
            JsonValue value when !NonSecretFields.Contains(name) && value.TryGetValue(out string? text) => [text],
            _ => [],
        };
}
