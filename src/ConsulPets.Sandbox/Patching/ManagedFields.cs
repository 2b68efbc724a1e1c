using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Patching;

/// <summary>Describes a write for <c>metadata.managedFields</c>.</summary>
/// <param name="ApiVersion">The version that the manager uses.</param>
/// <param name="Subresource"><c>status</c>, <c>scale</c>, or null for the object itself.</param>
internal sealed record FieldWrite(string Manager, string ApiVersion, string? Subresource, DateTimeOffset Time);

/// <summary>An entry of <c>metadata.managedFields</c>.</summary>
internal sealed record FieldOwner(
    string Manager,
    string Operation,
    string ApiVersion,
    string? Subresource,
    string? Time,
    HashSet<string> Fields
)
{
    public const string Apply = "Apply";
    public const string Update = "Update";

    public FieldOwner(FieldWrite write, string operation, IEnumerable<string> fields)
        : this(
            write.Manager,
            operation,
            write.ApiVersion,
            write.Subresource,
            JsonText.FormatTimestamp(write.Time),
            [.. fields]
        ) { }

    /// <summary>The name in messages: <c>"kubectl" with subresource "scale" using apps/v1</c>.</summary>
    public string Title
    {
        get
        {
            string subresource = Subresource is null ? string.Empty : $" with subresource \"{Subresource}\"";
            string version = Operation == Apply ? string.Empty : $" using {ApiVersion}";
            return $"\"{Manager}\"{subresource}{version}";
        }
    }

    /// <summary>
    /// Returns whether an entry has the same manager, operation, and subresource. The API version must match too,
    /// except for server-side apply.
    /// </summary>
    public bool IsSameManager(FieldOwner other) =>
        (Manager, Operation, Subresource) == (other.Manager, other.Operation, other.Subresource)
        && (Operation == Apply || ApiVersion == other.ApiVersion);

    public static FieldOwner Read(JsonObject entry) =>
        new(
            entry.GetString("manager") ?? string.Empty,
            entry.GetString("operation") ?? Update,
            entry.GetString("apiVersion") ?? string.Empty,
            entry.GetString("subresource"),
            entry.GetString("time"),
            [.. FieldPath.Read(entry.GetObject("fieldsV1") ?? [])]
        );

    public JsonObject Write()
    {
        var entry = new JsonObject
        {
            ["manager"] = Manager,
            ["operation"] = Operation,
            ["apiVersion"] = ApiVersion,
            ["time"] = Time,
            ["fieldsType"] = "FieldsV1",
            ["fieldsV1"] = FieldPath.Write(Fields),
        };
        if (Subresource is not null)
        {
            entry["subresource"] = Subresource;
        }

        return entry;
    }
}

/// <summary>Keeps <c>metadata.managedFields</c>, the record of which manager set which field.</summary>
internal static class ManagedFields
{
    public static List<FieldOwner> Read(JsonObject? json) =>
        [
            .. json.GetObjects("metadata", "managedFields")
                .Where(static entry => entry.Count > 0)
                .Select(FieldOwner.Read),
        ];

    public static void Write(JsonObject json, IEnumerable<FieldOwner> owners)
    {
        JsonNode[] entries =
        [
            .. owners.Where(static owner => owner.Fields.Count > 0).Select(static owner => owner.Write()),
        ];
        json.GetOrAddObject("metadata")
            .SetOrRemove("managedFields", entries.Length == 0 ? null : new JsonArray(entries));
    }

    /// <summary>Makes the writer the only owner of the fields that it changed.</summary>
    /// <param name="before">The object before the write. Null for a new object.</param>
    /// <param name="after">
    /// The object after the write. Its record is updated. A client can also edit the record itself.
    /// </param>
    public static void RecordUpdate(JsonObject? before, JsonObject after, FieldWrite write)
    {
        Dictionary<string, JsonNode?> oldFields = FieldPath.GetOwnableFields(before, write.Subresource);
        Dictionary<string, JsonNode?> newFields = FieldPath.GetOwnableFields(after, write.Subresource);
        string[] changedPaths = [.. FieldPath.FindChanges(oldFields, newFields)];
        string[] removedPaths = [.. oldFields.Keys.Except(newFields.Keys)];
        if (changedPaths.Length + removedPaths.Length == 0)
        {
            return;
        }

        var writer = new FieldOwner(write, FieldOwner.Update, changedPaths);
        List<FieldOwner> owners = Read(after);
        foreach (FieldOwner owner in owners)
        {
            owner.Fields.ExceptWith(changedPaths);
            owner.Fields.ExceptWith(removedPaths);
        }

        if (changedPaths.Length > 0)
        {
            writer.Fields.UnionWith(owners.Where(writer.IsSameManager).SelectMany(static owner => owner.Fields));
            owners.RemoveAll(writer.IsSameManager);
            owners.Add(writer);
        }

        Write(after, owners);
    }
}
