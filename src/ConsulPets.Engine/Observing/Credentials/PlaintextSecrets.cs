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
    public static IEnumerable<FoundSecret> In(JsonObject item) =>
        (string?)item["kind"] == "Secret"
            ? []
            : Texts(item).Concat(ArgumentLists(item)).SelectMany(SecretPatterns.Find).Concat(Variables(item));

    /// <summary>
    /// Returns the name of the first secret that commands refuse: a gossip key, a token, or a password that has its own
    /// setting or variable.
    /// </summary>
    public static string? Refused(IEnumerable<FoundSecret> secrets) =>
        secrets
            .FirstOrDefault(static secret =>
                secret.IsVariable
                    ? RefusedVariable().IsMatch(secret.Name!)
                    : secret.Name == "encrypt" || (secret.IsAssigned && RefusedName().IsMatch(secret.Name!))
            )
            ?.Name;

    /// <summary>Returns whether a value in a manifest is or contains a secret.</summary>
    public static bool IsSecret(string path, JsonNode value) =>
        Texts(value)
            .Prepend($"{path[(path.LastIndexOfAny(['.', '\'']) + 1)..]}={value.ToJsonString()}")
            .SelectMany(SecretPatterns.Find)
            .Any();

    private static IEnumerable<string> Texts(JsonNode? node) =>
        node switch
        {
            JsonObject map => map.SelectMany(static entry => Texts(entry.Value)),
            JsonArray list => list.SelectMany(Texts),
            JsonValue value when value.GetValueKind() == JsonValueKind.String => [value.GetValue<string>()],
            _ => [],
        };

    private static IEnumerable<FoundSecret> Variables(JsonObject item) =>
        from variable in Containers(item).SelectMany(static container => container.ObjectsAt("env[]"))
        let secret = new FoundSecret($"{variable["name"]}", $"{variable["value"]}") { IsVariable = true }
        where
            RefusedVariable().IsMatch(secret.Name!)
            || (SecretPatterns.IsSecretName(secret.Name!) && !SecretPatterns.IsAmbiguous(secret.Name))
        where secret.Value is [not ('$' or '/'), ..] && !SecretPatterns.IsHarmless(secret.Value)
        select secret;

    // An option and its value can be two arguments.
    private static IEnumerable<string> ArgumentLists(JsonObject item) =>
        from container in Containers(item)
        from list in (string[])["command", "args"]
        let arguments = Texts(container[list]).ToArray()
        from pair in arguments.Zip(arguments.Skip(1))
        where pair.First.StartsWith('-')
        select $"{pair.First} {pair.Second}";

    private static IEnumerable<JsonObject> Containers(JsonObject item) =>
        item.ObjectsAt("spec.template.spec.containers[]").Concat(item.ObjectsAt("spec.template.spec.initContainers[]"));

    // Released scripts pass other secrets, such as the header of a watch, so these two lists cannot grow.
    [GeneratedRegex(
        "^(?i:encrypt|tokens?|password|secret_id|client_secret|secret_access_key|private_key|acl_((master|agent_master|agent|replication)_)?token)$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex RefusedName();

    [GeneratedRegex(
        "(TOKEN|PASSWORD|GOSSIP_KEY|ENCRYPTION_KEY|SECRET)$",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex RefusedVariable();
}
