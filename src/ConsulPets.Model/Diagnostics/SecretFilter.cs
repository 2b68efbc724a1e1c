using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Removes secrets from files that leave the cluster. It first learns from all objects, because a log can repeat a secret without its name. An ACL token
/// looks like any other UUID, so only the IDs of objects and servers stay. Each other UUID gets a number.
/// </summary>
internal sealed partial class SecretFilter
{
    // Shorter values also occur as ordinary words. They are hidden only beside their names.
    private const int ShortestSecret = 8;

    private readonly HashSet<string> secrets = [];
    private readonly HashSet<string> identifiers = [];
    private readonly Dictionary<string, int> numbers = [];

    /// <summary>Adds a token, or an entry of a Secret, which can be a whole configuration file.</summary>
    public void AddSecret(string entry)
    {
        Add(entry.Trim());
        SecretPatterns.Hide(entry, Add);

        // In a log, a time separates the lines of a value. Those with spaces or quotation marks are settings.
        foreach (string line in entry.Split('\n', StringSplitOptions.TrimEntries).Where(static line => !line.AsSpan().ContainsAny(' ', '"')))
        {
            Add(line);
        }
    }

    /// <summary>Remembers the secrets and the IDs in an object.</summary>
    public void Learn(JsonNode? node) => Map(node, string.Empty, (name, value) =>
        {
            if (name is "uid" or "ID" or "id" or "NodeID")
            {
                identifiers.Add(value);
            }

            if (IsSecret(name, value))
            {
                Add(value.Trim());
            }

            return SecretPatterns.Hide(value, Add);
        });

    public JsonNode? Clean(JsonNode? node) => Map(node, string.Empty, (name, value) => IsSecret(name, value) ? SecretPatterns.Hidden : Clean(value));

    public string Clean(string text)
    {
        string[] found = [.. secrets.Where(text.Contains).OrderByDescending(static secret => secret.Length)];
        text = found.Aggregate(text, static (rest, secret) => rest.Replace(secret, SecretPatterns.Hidden, StringComparison.Ordinal));
        return Uuid().Replace(SecretPatterns.Hide(text), match => identifiers.Contains(match.Value) ? match.Value : Number(match.Value));
    }

    // The module's own annotations contain only the names of Secrets.
    private static bool IsSecret(string name, string value) =>
        SecretPatterns.IsSecretName(name) && !SecretPatterns.IsHarmless(value) && !name.StartsWith("consulpets.io/", StringComparison.Ordinal);

    // Copies an object, and changes each string. The name of a variable or header is in the field beside its value, and an option precedes its argument.
    private static JsonNode? Map(JsonNode? node, string name, Func<string, string, string> change) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.Where(field => !IsOmitted(name, field.Key, field.Value))
                    .Select(field => KeyValuePair.Create(field.Key, Map(field.Value, field.Key == "value" ? $"{map["name"]}" : field.Key, change)))
            ),
            JsonArray list => new JsonArray([
                .. list.Select((item, index) => Map(item, index > 0 && IsOption(list[index - 1]) ? $"{list[index - 1]}" : name, change)),
            ]),
            JsonValue value when value.TryGetValue(out string? text) => change(name, text),
            _ => node?.DeepClone(),
        };

    private static bool IsOption(JsonNode? item) => item is JsonValue && item.ToString() is ['-', ..] text && !text.Contains('=', StringComparison.Ordinal);

    // kubectl and other tools keep a copy of the applied manifest in an annotation. It can contain secrets that the object no longer has.
    private static bool IsOmitted(string parent, string field, JsonNode? value) =>
        field is "managedFields" or "binaryData" || (parent == "annotations" && ManifestCopy().IsMatch($"{field} {value}"));

    private void Add(string secret)
    {
        if (secret.Length >= ShortestSecret)
        {
            secrets.UnionWith([secret, Uri.EscapeDataString(secret), Convert.ToBase64String(Encoding.UTF8.GetBytes(secret))]);
        }
    }

    private string Number(string uuid)
    {
        numbers.TryAdd(uuid, numbers.Count + 1);
        return FormattableString.Invariant($"[uuid-{numbers[uuid]}]");
    }

    [GeneratedRegex("last-applied|\"(?:apiVersion|containers)\"")]
    private static partial Regex ManifestCopy();

    [GeneratedRegex("[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")]
    private static partial Regex Uuid();
}
