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
    private readonly ILookup<bool, JsonElement> entries = item.Items("metadata", "managedFields")
        .ToLookup(static entry =>
            entry.Text("manager") == KubernetesApi.FieldManager && entry.Text("operation") == "Update"
        );

    public static string[] Replicas { get; } = ["f:spec", "f:replicas"];

    public static string[] Image(string container) =>
        ["f:spec", "f:template", "f:spec", "f:containers", $$"""k:{"name":"{{container}}"}""", "f:image"];

    /// <summary>
    /// Returns whether this module has written a field, and no tool has applied the same value since.
    /// </summary>
    public bool IsOnlyOurs(string[] field) => Owns(true, field) && !Owns(false, field);

    /// <summary>
    /// Returns the patch that gives up all fields of the specification or the data. Null if there are none.
    /// </summary>
    /// <param name="kept">The fields whose conflict must protect the set.</param>
    public JsonObject? GiveBack(IEnumerable<string[]> kept)
    {
        JsonObject fields = [];
        foreach (string[] field in kept.Where(field => Owns(true, field)))
        {
            _ = field.Aggregate((JsonNode)fields, static (parent, name) => parent[name] ??= new JsonObject());
        }

        JsonObject[] ours = [.. entries[true].Select(static entry => JsonObject.Create(entry)!)];
        if (
            !Owns(true, ["f:data"])
            && ours.All(entry => JsonNode.DeepEquals(entry["fieldsV1"]?["f:spec"], fields["f:spec"]))
        )
        {
            return null;
        }

        // A pause without an owner would stay when the tool no longer asks for it.
        JsonObject[] others = [.. entries[false].Select(static entry => JsonObject.Create(entry)!)];
        if (
            item.Count("spec", "updateStrategy", "rollingUpdate", "partition") > 0
            && others
                .Select(static entry => entry["fieldsV1"]?["f:spec"])
                .FirstOrDefault(static spec => spec?["f:selector"] is not null)
                is { } tool
        )
        {
            ServerConfiguration.Merge(
                tool.AsObject(),
                new JsonObject { [Strategy] = JsonNode.Parse("""{"f:rollingUpdate":{"f:partition":{}},"f:type":{}}""") }
            );
        }

        ours[0]["fieldsV1"] = fields;
        return Patch(fields.Count == 0 ? others : [.. others, ours[0]]);
    }

    /// <summary>Returns the patch that replaces all entries.</summary>
    public JsonObject Patch(IEnumerable<JsonNode?> owners) =>
        new()
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = item.ResourceVersion(),
                ["managedFields"] = new JsonArray([.. owners.Select(static entry => entry!.DeepClone())]),
            },
        };

    private bool Owns(bool isOurs, string[] field) =>
        entries[isOurs].Any(entry => entry.Find(["fieldsV1", .. field]) is not null);
}
