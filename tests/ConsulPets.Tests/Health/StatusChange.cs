using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Tests.Health;

/// <summary>A change of one field of a status, whether or not the module reads that field.</summary>
/// <param name="Path">The names of properties, and of the items of lists.</param>
/// <param name="Value">Null to remove the item from its list.</param>
internal sealed partial record StatusChange(string[] Path, string Description, JsonNode? Value)
{
    private const string UnknownWord = "Future";
    private const int UnknownCode = 9;

    private static readonly string[] NameProperties = ["type", "name", "CheckID", "Name", "Node", "ID"];

    /// <summary>Returns each change of a node and of everything in it.</summary>
    public static IEnumerable<StatusChange> Generate(JsonNode? node, params string[] path)
    {
        string name = path.LastOrDefault() ?? string.Empty;
        return node switch
        {
            JsonObject condition when path is [.., "conditions", _] => ChangeCondition(condition, path),
            JsonObject when name == "state" => [new(path, "is an unknown word", CreateWaitingState())],
            JsonObject fields => fields.SelectMany(field => Generate(field.Value, [.. path, field.Key])),
            JsonArray { Count: > 0 } items =>
            [
                new(path, "is empty", new JsonArray()),
                .. items.OfType<JsonObject>().SelectMany(item => Generate(item, [.. path, GetName(item)])),
            ],
            JsonValue value => ChangeValue(value, name, path),
            _ => [],
        };
    }

    /// <summary>Returns a changed copy. A node without the field stays as it is.</summary>
    public JsonNode ApplyTo(JsonNode original)
    {
        if (Path.Length == 0)
        {
            return Value!.DeepClone();
        }

        JsonNode copy = original.DeepClone();
        JsonNode? target = Path.Aggregate((JsonNode?)copy, FindChild);
        if (Value is null)
        {
            target?.Parent!.AsArray().Remove(target);
        }
        else
        {
            target?.ReplaceWith(Value.DeepClone());
        }

        return copy;
    }

    public override string ToString() => $"{string.Join('.', Path)} {Description}".TrimStart();

    private static IEnumerable<StatusChange> ChangeCondition(JsonObject condition, string[] path)
    {
        string opposite = $"{condition["status"]}" == "True" ? "False" : "True";
        yield return new([.. path, "status"], $"is {opposite}", opposite);
        yield return new([.. path, "status"], "is Unknown", "Unknown");
        yield return new(path, "is missing", null);
    }

    private static IEnumerable<StatusChange> ChangeValue(JsonValue value, string name, string[] path) =>
        value.GetValueKind() switch
        {
            JsonValueKind.True => [new(path, "is false", false)],
            JsonValueKind.False => [new(path, "is true", true)],
            JsonValueKind.Number when StatusPattern().IsMatch(name) => [new(path, "is an unknown code", UnknownCode)],
            JsonValueKind.Number when CountPattern().IsMatch(name) && (long)value > 0 =>
            [
                new(path, "is too low", (long)value - 1),
            ],
            JsonValueKind.String when StatusPattern().IsMatch(name) => [new(path, "is an unknown word", UnknownWord)],
            JsonValueKind.String when LastTimePattern().IsMatch(name) =>
            [
                new(path, "is a week ago", DateTimeOffset.Parse($"{value}", CultureInfo.InvariantCulture).AddDays(-7)),
            ],
            _ => [],
        };

    private static JsonObject CreateWaitingState() =>
        new() { ["waiting"] = new JsonObject { ["reason"] = UnknownWord } };

    private static JsonNode? FindChild(JsonNode? parent, string name) =>
        parent is JsonArray items
            ? items.OfType<JsonObject>().FirstOrDefault(item => GetName(item) == name)
            : parent?[name];

    private static string GetName(JsonObject item) =>
        NameProperties.Select(property => item[property]).OfType<JsonValue>().FirstOrDefault()?.ToString()
        ?? $"{item.GetElementIndex()}";

    [GeneratedRegex("(phase|status|state)$", RegexOptions.IgnoreCase)]
    private static partial Regex StatusPattern();

    [GeneratedRegex("replicas|number|healthy|allowed|expected|tolerance|generation", RegexOptions.IgnoreCase)]
    private static partial Regex CountPattern();

    [GeneratedRegex("^last(success|schedule|heartbeat|synced)", RegexOptions.IgnoreCase)]
    private static partial Regex LastTimePattern();
}
