using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>The objects that a list or watch asks for by name, labels, and fields.</summary>
internal sealed class Selection
{
    private readonly string name;
    private readonly ObjectSelector labelSelector;
    private readonly (string[] Path, bool IsEqual, string Value)[] fieldSelectors;

    public Selection(ApiCall call)
    {
        name = call.Request.Name;
        try
        {
            labelSelector = ObjectSelector.Parse(call.Query.GetString("labelSelector"));
        }
        catch (FormatException exception)
        {
            throw ApiException.BadRequest(exception.Message);
        }

        fieldSelectors =
        [
            .. (call.Query.GetString("fieldSelector") ?? string.Empty)
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(ParseFieldSelector),
        ];
    }

    public bool Matches(JsonObject json)
    {
        if (name.Length > 0 && json.GetString("metadata", "name") != name)
        {
            return false;
        }

        return labelSelector.Matches(json) && fieldSelectors.All(field => MatchesField(json, field));
    }

    private static bool MatchesField(JsonObject json, (string[] Path, bool IsEqual, string Value) field)
    {
        string actualValue = FormatValue(json.GetNode(field.Path));
        return field.IsEqual ? actualValue == field.Value : actualValue != field.Value;
    }

    private static (string[] Path, bool IsEqual, string Value) ParseFieldSelector(string term)
    {
        string[] sides = term.Split('=', 2);
        if (sides.Length != 2 || sides[0].Length == 0)
        {
            throw ApiException.BadRequest($"invalid field selector: \"{term}\"");
        }

        string[] path = sides[0].TrimEnd('!').Split('.');
        bool isEqual = !sides[0].EndsWith('!');
        return (path, isEqual, sides[1].TrimStart('='));
    }

    private static string FormatValue(JsonNode? value) => value.GetString() ?? value?.ToJsonString() ?? string.Empty;
}
