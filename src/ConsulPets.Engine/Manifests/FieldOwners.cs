using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// The <c>managedFields</c> of an object that another tool applies. Its server-side apply cannot change a field that
/// this module owns.
/// </summary>
internal sealed class FieldOwners(JsonElement item)
{
    private const string Strategy = "f:updateStrategy";
    private readonly JsonElement[] moduleEntries = [.. item.Items("metadata", "managedFields").Where(IsModuleUpdate)];
    private readonly JsonElement[] otherEntries =
    [
        .. item.Items("metadata", "managedFields").Where(static entry => !IsModuleUpdate(entry)),
    ];

    public static string[] ReplicasPath { get; } = ["f:spec", "f:replicas"];

    /// <summary>Copies of all entries, except those of this module's patches.</summary>
    public IEnumerable<JsonObject> OtherOwners => otherEntries.Select(static entry => JsonObject.Create(entry)!);

    public static string[] GetImagePath(string container) =>
        ["f:spec", "f:template", "f:spec", "f:containers", $$"""k:{"name":"{{container}}"}""", "f:image"];

    /// <summary>
    /// Returns whether this module has written a field, and no tool has applied the same value since.
    /// </summary>
    public bool IsOwnedOnlyByModule(string[] field) => HasField(moduleEntries, field) && !HasField(otherEntries, field);

    /// <summary>
    /// Returns the patch that releases this module's ownership of the fields in <c>spec</c> and <c>data</c>. Null if
    /// there is nothing to release.
    /// </summary>
    /// <param name="keptFields">
    /// The fields that this module keeps, so that a conflict stops the tool from reverting them.
    /// </param>
    public JsonObject? CreateReleasePatch(IEnumerable<string[]> keptFields)
    {
        JsonObject remainingFields = [];
        foreach (string[] field in keptFields.Where(field => HasField(moduleEntries, field)))
        {
            AddField(remainingFields, field);
        }

        JsonObject[] moduleOwners = [.. moduleEntries.Select(static entry => JsonObject.Create(entry)!)];
        bool isSpecReleased = moduleOwners.All(entry =>
            JsonNode.DeepEquals(entry["fieldsV1"]?["f:spec"], remainingFields["f:spec"])
        );
        if (isSpecReleased && !HasField(moduleEntries, ["f:data"]))
        {
            return null;
        }

        // A partition without an owner would stay when the tool no longer sets it.
        JsonObject[] otherOwners = [.. OtherOwners];
        if (item.Count("spec", "updateStrategy", "rollingUpdate", "partition") > 0)
        {
            AssignPartitionToTool(otherOwners);
        }

        moduleOwners[0]["fieldsV1"] = remainingFields;
        return CreatePatch(remainingFields.Count == 0 ? otherOwners : [.. otherOwners, moduleOwners[0]]);
    }

    /// <summary>Returns the patch that replaces all entries.</summary>
    public JsonObject CreatePatch(IEnumerable<JsonNode?> owners) =>
        new()
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = item.ResourceVersion(),
                ["managedFields"] = new JsonArray([.. owners.Select(static entry => entry!.DeepClone())]),
            },
        };

    // The tool that applies the workload is the owner of its selector.
    private static void AssignPartitionToTool(JsonObject[] owners)
    {
        JsonNode? toolFields = owners
            .Select(static entry => entry["fieldsV1"]?["f:spec"])
            .FirstOrDefault(static spec => spec?["f:selector"] is not null);
        if (toolFields is not null)
        {
            JsonNode? strategyFields = JsonNode.Parse("""{"f:rollingUpdate":{"f:partition":{}},"f:type":{}}""");
            ServerConfiguration.Merge(toolFields.AsObject(), new JsonObject { [Strategy] = strategyFields });
        }
    }

    private static void AddField(JsonObject fields, string[] path)
    {
        JsonNode parent = fields;
        foreach (string name in path)
        {
            parent[name] ??= new JsonObject();
            parent = parent[name]!;
        }
    }

    private static bool IsModuleUpdate(JsonElement entry) =>
        entry.Text("manager") == KubernetesApi.FieldManager && entry.Text("operation") == "Update";

    private static bool HasField(JsonElement[] entries, string[] field) =>
        entries.Any(entry => entry.Find(["fieldsV1", .. field]) is not null);
}
