using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds what <see cref="SecretPatterns"/> recognizes outside Secrets: in ConfigMaps, commands, arguments, and
/// environment variables.
/// </summary>
internal static partial class PlaintextSecrets
{
    public static IEnumerable<FoundSecret> Find(JsonObject item) =>
        (string?)item["kind"] == "Secret"
            ? []
            : GetStrings(item)
                .Concat(GetOptionsWithValues(item))
                .SelectMany(SecretPatterns.Find)
                .Concat(FindInVariables(item));

    /// <summary>
    /// Returns the name of the first secret that commands refuse: a gossip key, a token, or a password that has its own
    /// setting or variable.
    /// </summary>
    public static string? FindRefusedName(IEnumerable<FoundSecret> secrets) => secrets.FirstOrDefault(IsRefused)?.Name;

    /// <summary>Returns whether a value in a manifest is or contains a secret.</summary>
    public static bool IsSecret(string path, JsonNode value)
    {
        string fieldName = path[(path.LastIndexOfAny(['.', '\'']) + 1)..];
        string assignment = $"{fieldName}={value.ToJsonString()}";
        return GetStrings(value).Prepend(assignment).SelectMany(SecretPatterns.Find).Any();
    }

    private static bool IsRefused(FoundSecret secret)
    {
        if (secret.IsVariable)
        {
            return RefusedVariableRegex().IsMatch(secret.Name!);
        }

        return secret.Name == "encrypt" || (secret.IsAssigned && RefusedNameRegex().IsMatch(secret.Name!));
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
            bool hasSecretName =
                RefusedVariableRegex().IsMatch(name)
                || (SecretPatterns.IsSecretName(name) && !SecretPatterns.IsAmbiguous(name));
            bool isLiteral = value.Length > 0 && value[0] is not ('$' or '/');
            if (hasSecretName && isLiteral && !SecretPatterns.IsHarmless(value))
            {
                yield return new FoundSecret(name, value) { IsVariable = true };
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

    // Released scripts pass other secrets, such as the header of a watch, so these two lists cannot grow.
    [GeneratedRegex(
        "^(?i:encrypt|tokens?|password|secret_id|client_secret|secret_access_key|private_key"
            + "|acl_((master|agent_master|agent|replication)_)?token)$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex RefusedNameRegex();

    [GeneratedRegex(
        "(TOKEN|PASSWORD|GOSSIP_KEY|ENCRYPTION_KEY|SECRET)$",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex RefusedVariableRegex();
}
