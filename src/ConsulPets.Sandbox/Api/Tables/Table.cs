using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Tables;

/// <summary>The table that "kubectl get" prints: the API server chooses the columns.</summary>
internal static class Table
{
    public static JsonObject Create(ResourceKind kind, IEnumerable<StoredObject> items, long revision)
    {
        TableColumn[] columns =
        [
            new("Name", static json => json.GetString("metadata", "name")),
            .. TableColumns.GetColumns(kind),
        ];
        return new JsonObject
        {
            ["kind"] = "Table",
            ["apiVersion"] = "meta.k8s.io/v1",
            ["metadata"] = new JsonObject { ["resourceVersion"] = revision.ToString(CultureInfo.InvariantCulture) },
            ["columnDefinitions"] = new JsonArray([.. columns.Select(CreateColumnDefinition)]),
            ["rows"] = new JsonArray([.. items.Select(item => CreateRow(item, columns))]),
        };
    }

    private static JsonObject CreateRow(StoredObject item, TableColumn[] columns) =>
        new()
        {
            ["cells"] = new JsonArray([.. columns.Select(column => column.ReadCell(item.Json))]),
            ["object"] = new JsonObject
            {
                ["kind"] = "PartialObjectMetadata",
                ["apiVersion"] = "meta.k8s.io/v1",
                ["metadata"] = item.Json["metadata"]?.DeepClone(),
            },
        };

    private static JsonObject CreateColumnDefinition(TableColumn column) =>
        new()
        {
            ["name"] = column.Name,
            ["type"] = "string",

            // kubectl finds the object's name by this format.
            ["format"] = column.Name == "Name" ? "name" : string.Empty,
            ["priority"] = column.IsWide ? 1 : 0,
        };
}

/// <summary>A column and how its cells are read from an object. A wide column is shown only with "-o wide".</summary>
internal sealed record TableColumn(string Name, Func<JsonObject, JsonNode?> ReadCell, bool IsWide = false);
