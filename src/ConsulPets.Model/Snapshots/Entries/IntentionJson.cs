using System.Text.Json.Nodes;

namespace ConsulPets.Snapshots;

/// <summary>
/// Intentions as JSON. Consul 1.8 has a record with an ID for each. From 1.9, they are the sources of one config entry
/// for each destination, which have IDs only as long as nobody writes that entry (hashicorp/consul,
/// agent/structs/config_entry_intentions.go).
/// </summary>
internal static class IntentionJson
{
    public const string Kind = "service-intentions";

    public static string FormatName(string peer, string source, string destination) =>
        $"{peer}/{source} -> {destination}".TrimStart('/');

    public static JsonObject[] GetSources(JsonObject? entry) =>
        [.. (entry?["Sources"] as JsonArray ?? []).OfType<JsonObject>()];

    public static string GetLegacyId(JsonObject source) => source.GetString("LegacyID");

    public static bool NeedsHttp(JsonObject source) => source["Permissions"] is JsonArray { Count: > 0 };

    public static JsonObject GetJwtRequirement(JsonObject entry) =>
        EntryJson.Compact(new JsonObject { ["JWT"] = entry["JWT"]?.DeepClone() });

    /// <summary>Returns a source without the fields that Consul computes.</summary>
    public static JsonObject WithoutComputedFields(JsonObject source) =>
        source.Without("Precedence", "LegacyID", "LegacyCreateTime", "LegacyUpdateTime");

    /// <summary>Returns the fields that identify a source within its entry.</summary>
    public static (string Name, string Peer, string Group, KeyScope Scope) GetIdentity(JsonObject source) =>
        (source.GetString("Name"), source.GetString("Peer"), source.GetString("SamenessGroup"), GetScope(source));

    public static KeyScope GetScope(JsonObject item) =>
        new(
            item.GetString("Partition") is [_, ..] partition ? partition : "default",
            item.GetString("Namespace") is [_, ..] namespaceName ? namespaceName : "default"
        );

    /// <summary>Whether a record of Consul 1.8 can express the source.</summary>
    public static bool FitsLegacyRecord(JsonObject source) =>
        !NeedsHttp(source) && GetIdentity(source) == (source.GetString("Name"), "", "", KeyScope.Default);

    /// <summary>Returns the records of Consul 1.8 as config entries.</summary>
    public static IEnumerable<JsonObject> ToEntries(IEnumerable<JsonObject> records)
    {
        var destinations = records.GroupBy(static record =>
            (Name: record.GetString("DestinationName"), Namespace: FindNamespace(record, "DestinationNS"))
        );
        foreach (var destination in destinations)
        {
            var entry = new JsonObject
            {
                ["Kind"] = Kind,
                ["Name"] = destination.Key.Name,
                ["Namespace"] = destination.Key.Namespace,
                ["Sources"] = new JsonArray([.. destination.Select(ToSource)]),
            };
            yield return EntryJson.Compact(entry);
        }
    }

    public static JsonObject ToRecord(JsonObject source, string destination) =>
        new()
        {
            ["SourceName"] = source.GetString("Name"),
            ["DestinationName"] = destination,
            ["SourceType"] = source.GetString("Type"),
            ["Action"] = source.GetString("Action"),
            ["Description"] = source.GetString("Description"),
            ["Meta"] = source["LegacyMeta"]?.DeepClone(),
        };

    /// <summary>Whether a record still has the content of the source that was read earlier.</summary>
    public static bool IsUnchanged(JsonObject record, JsonObject source, string destination) =>
        EntryJson.HasSameContent(
            ToRecord(source, destination),
            ToRecord(ToSource(record), record.GetString("DestinationName"))
        );

    private static JsonObject ToSource(JsonObject record) =>
        new()
        {
            ["Name"] = record.GetString("SourceName"),
            ["Namespace"] = FindNamespace(record, "SourceNS"),
            ["Type"] = record.GetString("SourceType"),
            ["Action"] = record.GetString("Action"),
            ["Description"] = record.GetString("Description"),
            ["LegacyID"] = record.GetString("ID"),
            ["LegacyMeta"] = record["Meta"]?.DeepClone(),
        };

    // Only Consul Enterprise accepts a namespace in a config entry.
    private static string? FindNamespace(JsonObject record, string field)
    {
        string namespaceName = record.GetString(field);
        return namespaceName is "" or "default" ? null : namespaceName;
    }
}
