using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Removes secrets from files that leave the cluster. It first learns from all objects, because a log can repeat a
/// secret without its name. An ACL token looks like any other UUID, so only the IDs of objects and servers stay. Each
/// other UUID gets a number.
/// </summary>
internal sealed partial class SecretFilter
{
    // Shorter values also occur as ordinary words. They are hidden only beside their names.
    private const int ShortestSecret = 8;

    // Replaces the name of a field whose value can be anything.
    private const string Unknown = "\0";

    private readonly HashSet<string> secrets = [];
    private readonly HashSet<string> unknown = [];
    private readonly HashSet<string> names = [];
    private readonly HashSet<string> identifiers = [];
    private readonly Dictionary<string, int> numbers = [];

    /// <summary>Adds a token, or an entry of a Secret, which can be a whole configuration file.</summary>
    public void AddSecret(string entry)
    {
        Add(entry.Trim());
        SecretPatterns.Hide(entry, Add);

        // In a log, a time separates the lines of a value. Those with spaces or quotation marks are settings.
        foreach (
            string line in entry
                .Split('\n', StringSplitOptions.TrimEntries)
                .Where(static line => !line.AsSpan().ContainsAny(' ', '"'))
        )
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

            if (name is "name" or "namespace" or "nodeName" or "podIP" or "hostIP" or "image" or "Datacenter")
            {
                names.Add(value);
            }

            if (IsSecret(name, value))
            {
                Add(value.Trim());
            }
            else if (name == Unknown && value.Trim().Length >= ShortestSecret)
            {
                unknown.Add(HideByForm(value.Trim()));
            }

            return SecretPatterns.Hide(value, Add);
        });

    public JsonNode? Clean(JsonNode? node) =>
        Map(node, string.Empty, (name, value) =>
            IsSecret(name, value) || (name == Unknown && value is not ("" or "true" or "false"))
                ? SecretPatterns.Hidden
                : Clean(value)
        );

    // Unknown values come last, because one can be the word that shows a secret, such as "password".
    public string Clean(string text)
    {
        text = Hide(HideByForm(Hide(text, secrets)), unknown.Except(names).Except(identifiers));
        return Uuid().Replace(text, match => identifiers.Contains(match.Value) ? match.Value : Number(match.Value));
    }

    private static string Hide(string text, IEnumerable<string> values) =>
        values
            .Where(text.Contains)
            .OrderByDescending(static value => value.Length)
            .Aggregate(text, static (rest, value) =>
                rest.Replace(value, SecretPatterns.Hidden, StringComparison.Ordinal)
            );

    private static string HideByForm(string text) =>
        Structure().Replace(SecretPatterns.Hide(text), $"${{keep}}{SecretPatterns.Hidden}");

    // The name of a variable or header is in the field beside its value.
    private static string NameOf(string parent, JsonObject map, string field)
    {
        string name = field == "value" ? $"{map["name"]}" : field;
        bool isFreeText =
            parent is "annotations" or "data" or "Header" or "header"
            || (parent, field) is ("env" or "httpHeaders" or "AddHeaders", "value" or "Value");
        return isFreeText && !KnownName().IsMatch($"{parent}:{name}") && !IsSecret(name, $"{map[field]}")
            ? Unknown
            : name;
    }

    // The module's own annotations contain only the names of Secrets.
    private static bool IsSecret(string name, string value) =>
        SecretPatterns.IsSecretName(name)
        && !SecretPatterns.IsHarmless(value)
        && !name.StartsWith("consulpets.io/", StringComparison.Ordinal);

    // Copies an object, and changes each string. An option precedes its argument.
    private static JsonNode? Map(JsonNode? node, string name, Func<string, string, string> change) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.Where(field => !IsOmitted(name, field.Key, field.Value))
                    .Select(field =>
                        KeyValuePair.Create(field.Key, Map(field.Value, NameOf(name, map, field.Key), change))
                    )
            ),
            JsonArray list => new JsonArray([
                .. list.Select(
                    (item, index) =>
                        Map(item, index > 0 && IsOption(list[index - 1]) ? $"{list[index - 1]}" : name, change)
                ),
            ]),
            JsonValue value when value.TryGetValue(out string? text) => change(name, text),
            _ => node?.DeepClone(),
        };

    private static bool IsOption(JsonNode? item) =>
        item is JsonValue && item.ToString() is ['-', ..] text && !text.Contains('=', StringComparison.Ordinal);

    // kubectl and other tools keep a copy of the applied manifest in an annotation. It can contain secrets that the
    // object no longer has.
    private static bool IsOmitted(string parent, string field, JsonNode? value) =>
        field is "managedFields" or "binaryData"
        || (parent == "annotations" && ManifestCopy().IsMatch($"{field} {value}"));

    private void Add(string secret)
    {
        if (secret.Length >= ShortestSecret)
        {
            secrets.UnionWith([
                secret,
                Uri.EscapeDataString(secret),
                Convert.ToBase64String(Encoding.UTF8.GetBytes(secret)),
            ]);
        }
    }

    private string Number(string uuid)
    {
        numbers.TryAdd(uuid, numbers.Count + 1);
        return FormattableString.Invariant($"[uuid-{numbers[uuid]}]");
    }

    [GeneratedRegex("last-applied|\"(?:apiVersion|containers)\"")]
    private static partial Regex ManifestCopy();

    // The annotations, variables, and files that describe only the set. Their values are still searched for secrets.
    [GeneratedRegex(
        @"^annotations:(consulpets\.io/|(meta\.)?helm\.sh/|(pv|volume|volume\.beta)\.kubernetes\.io/|kubectl\.kubernetes\.io/restartedAt$)"
            + @"|^env:(CONSUL_(BIND_INTERFACE|CACERT|HTTP_ADDR|LOCAL_CONFIG|TLS_SERVER_NAME)|GOMAXPROCS|GOMEMLIMIT)$|^data:.*\.(hcl|json|sh)$"
    )]
    private static partial Regex KnownName();

    // Any part of these can be a secret: HTTP headers in JSON or HCL, the rest of a URL (except paths of Consul's API),
    // and a connection string.
    [GeneratedRegex(
        """(?<keep>\b(?:add_headers|header)\\*"?[\s=:]{0,20})(?:\[(?>"[^"]*"|[^\]])*\]?|\{(?>"[^"]*"|[^}])*\}?)"""
            + """|(?<keep>https?://(?>[^\s/?"'\\]+)(?>/v1/(?:acl|agent|catalog|health|operator|snapshot|status)\b[\w/.-]*|)[/?])[^\s"'\\]+"""
            + @"|(?<![^\s;])(?<keep>(?>[^\s;=/]*)=)(?>[^\s;]*); ?(?>[A-Za-z][A-Za-z ]*)=[^\n]*|(?<keep>;(?>[A-Za-z]+)=)[^\n]+"
    )]
    private static partial Regex Structure();

    [GeneratedRegex("[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")]
    private static partial Regex Uuid();
}
