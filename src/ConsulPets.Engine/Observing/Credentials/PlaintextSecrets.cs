using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds what <see cref="SecretPatterns"/> recognizes outside Secrets: in ConfigMaps, commands, arguments, and
/// environment variables.
/// </summary>
internal static class PlaintextSecrets
{
    public static IEnumerable<FoundSecret> Find(JsonObject item) =>
        (string?)item["kind"] == "Secret"
            ? []
            : GetStrings(item)
                .Concat(GetOptionsWithValues(item))
                .SelectMany(SecretPatterns.Find)
                .Concat(FindInVariables(item));

    /// <summary>Returns whether a value in a manifest is or contains a secret.</summary>
    public static bool IsSecret(string path, JsonNode value)
    {
        string fieldName = path[(path.LastIndexOfAny(['.', '\'']) + 1)..];
        string assignment = $"{fieldName}={value.ToJsonString()}";
        return GetStrings(value).Prepend(assignment).SelectMany(SecretPatterns.Find).Any();
    }

    private static IEnumerable<string> GetStrings(JsonNode? node) =>
        node switch
        {
            JsonObject map => map.SelectMany(static entry => GetStrings(entry.Value)),
            JsonArray list => list.SelectMany(GetStrings),
            JsonValue value when value.GetValueKind() == JsonValueKind.String => [value.GetValue<string>()],
            _ => [],
        };

    private static IEnumerable<FoundSecret> FindInVariables(JsonObject item)
    {
        foreach (
            JsonObject variable in GetContainers(item).SelectMany(static container => container.ObjectsAt("env[]"))
        )
        {
            string name = $"{variable["name"]}";
            string value = $"{variable["value"]}";

            // As the name of a variable, SECRET is not ambiguous: a variable names a Secret with valueFrom.
            bool hasSecretName =
                name.EndsWith("SECRET", StringComparison.OrdinalIgnoreCase)
                || (SecretPatterns.IsSecretName(name) && !SecretPatterns.IsAmbiguous(name));
            bool isLiteral = !value.StartsWith('/') && !SecretPatterns.IsReference(value);
            if (hasSecretName && isLiteral && !SecretPatterns.IsHarmless(value))
            {
                yield return new FoundSecret(name, value);
            }
        }
    }

    // An option and its value can be two arguments.
    private static IEnumerable<string> GetOptionsWithValues(JsonObject item) =>
        from container in GetContainers(item)
        from list in (string[])["command", "args"]
        let arguments = GetStrings(container[list]).ToArray()
        from pair in arguments.Zip(arguments.Skip(1))
        where pair.First.StartsWith('-')
        select $"{pair.First} {pair.Second}";

    private static IEnumerable<JsonObject> GetContainers(JsonObject item) =>
        item.ObjectsAt("spec.template.spec.containers[]").Concat(item.ObjectsAt("spec.template.spec.initContainers[]"));
}
