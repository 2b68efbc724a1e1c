using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>The objects that a list or watch asks for by name, labels, and fields.</summary>
internal sealed class Selection
{
    private readonly string name;
    private readonly ObjectSelector labels;
    private readonly (string[] Path, bool IsEqual, string Value)[] fields;

    public Selection(ApiCall call)
    {
        name = call.Request.Name;
        try
        {
            labels = ObjectSelector.Parse(call.Query.Text("labelSelector"));
        }
        catch (FormatException exception)
        {
            throw ApiException.BadRequest(exception.Message);
        }

        fields =
        [
            .. (call.Query.Text("fieldSelector") ?? string.Empty)
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(Field),
        ];
    }

    public bool Matches(JsonObject json) =>
        (name.Length == 0 || json.Text("metadata", "name") == name)
        && labels.Matches(json)
        && fields.All(field => Value(json.At(field.Path)) == field.Value == field.IsEqual);

    private static (string[] Path, bool IsEqual, string Value) Field(string term)
    {
        string[] sides = term.Split('=', 2);
        return sides is [{ Length: > 0 } path, var value]
            ? (path.TrimEnd('!').Split('.'), !path.EndsWith('!'), value.TrimStart('='))
            : throw ApiException.BadRequest($"invalid field selector: \"{term}\"");
    }

    private static string Value(JsonNode? value) => value.Text() ?? value?.ToJsonString() ?? string.Empty;
}
