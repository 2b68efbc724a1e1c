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

    public static string NameOf(string peer, string source, string destination) =>
        $"{peer}/{source} -> {destination}".TrimStart('/');

    public static JsonObject[] Sources(JsonObject? entry) =>
        [.. (entry?["Sources"] as JsonArray ?? []).OfType<JsonObject>()];

    public static string IdOf(JsonObject source) => source.Text("LegacyID");

    public static bool NeedsHttp(JsonObject source) => source["Permissions"] is JsonArray { Count: > 0 };

    public static JsonObject JwtOf(JsonObject entry) =>
        EntryJson.Compact(new JsonObject { ["JWT"] = entry["JWT"]?.DeepClone() });

    /// <summary>Returns a source without the fields that Consul computes.</summary>
    public static JsonObject Writable(JsonObject source) =>
        source.Without("Precedence", "LegacyID", "LegacyCreateTime", "LegacyUpdateTime");

    /// <summary>Returns the fields that identify a source within its entry.</summary>
    public static (string Name, string Peer, string Group, KeyScope Scope) IdentityOf(JsonObject source) =>
        (source.Text("Name"), source.Text("Peer"), source.Text("SamenessGroup"), ScopeOf(source));

    public static KeyScope ScopeOf(JsonObject item) =>
        new(
            item.Text("Partition") is [_, ..] partition ? partition : "default",
            item.Text("Namespace") is [_, ..] namespaceName ? namespaceName : "default"
        );

    /// <summary>Whether a record of Consul 1.8 can express the source.</summary>
    public static bool FitsRecord(JsonObject source) =>
        !NeedsHttp(source) && IdentityOf(source) == (source.Text("Name"), "", "", KeyScope.Default);

    /// <summary>Returns the records of Consul 1.8 as config entries.</summary>
    public static IEnumerable<JsonObject> ToEntries(IEnumerable<JsonObject> records)
    {
        var destinations = records.GroupBy(static record =>
            (Name: record.Text("DestinationName"), Namespace: FindNamespace(record, "DestinationNS"))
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
            ["SourceName"] = source.Text("Name"),
            ["DestinationName"] = destination,
            ["SourceType"] = source.Text("Type"),
            ["Action"] = source.Text("Action"),
            ["Description"] = source.Text("Description"),
            ["Meta"] = source["LegacyMeta"]?.DeepClone(),
        };

    /// <summary>Whether a record still has the content of the source that was read earlier.</summary>
    public static bool IsUnchanged(JsonObject record, JsonObject source, string destination) =>
        EntryJson.HasSameContent(
            ToRecord(source, destination),
            ToRecord(ToSource(record), record.Text("DestinationName"))
        );

    private static JsonObject ToSource(JsonObject record) =>
        new()
        {
            ["Name"] = record.Text("SourceName"),
            ["Namespace"] = FindNamespace(record, "SourceNS"),
            ["Type"] = record.Text("SourceType"),
            ["Action"] = record.Text("Action"),
            ["Description"] = record.Text("Description"),
            ["LegacyID"] = record.Text("ID"),
            ["LegacyMeta"] = record["Meta"]?.DeepClone(),
        };

    // Only Consul Enterprise accepts a namespace in a config entry.
    private static string? FindNamespace(JsonObject record, string field)
    {
        string namespaceName = record.Text(field);
        return namespaceName is "" or "default" ? null : namespaceName;
    }
}
