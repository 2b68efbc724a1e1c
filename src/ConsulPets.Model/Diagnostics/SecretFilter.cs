using System.Text;
using System.Text.Json;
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
    private const int MinSecretLength = 8;

    // Replaces the name of a field whose value can be anything.
    private const string FreeTextField = "\0";

    private readonly HashSet<string> secrets = [];
    private readonly HashSet<string> freeTextValues = [];
    private readonly HashSet<string> names = [];
    private readonly HashSet<string> identifiers = [];
    private readonly Dictionary<string, int> uuidNumbers = [];

    /// <summary>Adds a token, or an entry of a Secret, which can be a whole configuration file.</summary>
    public void AddSecret(string entry)
    {
        AddWithEncodings(entry.Trim());
        SecretPatterns.Hide(entry, AddWithEncodings);

        // In a log, a time separates the lines of a value. Those with spaces or quotation marks are settings.
        foreach (string line in entry.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (!line.AsSpan().ContainsAny(' ', '"'))
            {
                AddWithEncodings(line);
            }
        }
    }

    /// <summary>Remembers the secrets and the IDs in an object.</summary>
    public void Learn(JsonNode? node) => Map(node, string.Empty, LearnField);

    /// <summary>Remembers the values that are not visible.</summary>
    public void Learn(IEnumerable<Setting> settings)
    {
        foreach (Setting setting in settings.Where(static setting => !setting.IsVisible))
        {
            LearnField(FreeTextField, setting.Value!);
        }
    }

    /// <summary>Returns the value of an annotation, or the placeholder if it can be a secret.</summary>
    public static string HideAnnotation(string name, string value) =>
        value is "true" or "false" || KnownNamePattern().IsMatch($"annotations:{name}") ? value : SecretPatterns.Hidden;

    private string LearnField(string name, string value)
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
            AddWithEncodings(value.Trim());
        }
        else if (name == FreeTextField && CanBeSecretAnywhere(value.Trim()))
        {
            freeTextValues.Add(HideByPattern(value.Trim()));
        }

        return SecretPatterns.Hide(value, AddWithEncodings);
    }

    // A log needs its addresses and paths, also if a variable has the same text.
    private static bool CanBeSecretAnywhere(string value) =>
        value.Length >= MinSecretLength && !Setting.IsQuantity(value) && !SecretPatterns.IsHarmless(value);

    public JsonNode? Clean(JsonNode? node) => Map(node, string.Empty, CleanField);

    private string CleanField(string name, string value)
    {
        bool canBeSecret = name == FreeTextField && value is not ("" or "true" or "false");
        return IsSecret(name, value) || canBeSecret ? SecretPatterns.Hidden : Clean(value);
    }

    // Free-text values come last, because one can be the word that shows a secret, such as "password".
    public string Clean(string text)
    {
        text = Hide(text, secrets);
        text = HideByPattern(text);
        text = Hide(text, freeTextValues.Except(names).Except(identifiers));
        return UuidPattern()
            .Replace(text, match => identifiers.Contains(match.Value) ? match.Value : GetUuidPlaceholder(match.Value));
    }

    private static string Hide(string text, IEnumerable<string> values)
    {
        string[] longestValuesFirst = [.. values.Where(text.Contains).OrderByDescending(static value => value.Length)];
        foreach (string value in longestValuesFirst)
        {
            text = text.Replace(value, SecretPatterns.Hidden, StringComparison.Ordinal);
        }

        return text;
    }

    private static string HideByPattern(string text) =>
        SensitiveSyntaxPattern().Replace(SecretPatterns.Hide(text), $"${{keep}}{SecretPatterns.Hidden}");

    // The name of a variable or header is in the field beside its value.
    private static string GetFieldName(string parent, JsonObject map, string field)
    {
        string name = field == "value" ? $"{map["name"]}" : field;
        bool isFreeText =
            parent is "annotations" or "data" or "Header" or "header"
            || (parent, field) is ("env" or "httpHeaders" or "AddHeaders", "value" or "Value");
        return isFreeText && !KnownNamePattern().IsMatch($"{parent}:{name}") && !IsSecret(name, $"{map[field]}")
            ? FreeTextField
            : name;
    }

    // The module's own annotations contain only the names of Secrets.
    private static bool IsSecret(string name, string value) =>
        SecretPatterns.IsSecretName(name)
        && !SecretPatterns.IsHarmless(value)
        && !name.StartsWith("consulpets.io/", StringComparison.Ordinal);

    // Copies a JSON value, and transforms each string and number in it. The transformation also gets its name.
    private static JsonNode? Map(JsonNode? node, string name, Func<string, string, string> transform) =>
        node switch
        {
            JsonObject map => MapObject(map, name, transform),
            JsonArray list => MapArray(list, name, transform),
            JsonValue value when value.TryGetValue(out string? text) => transform(name, text),
            JsonValue number when number.GetValueKind() == JsonValueKind.Number => MapNumber(number, name, transform),
            _ => node?.DeepClone(),
        };

    // A number stays a number, unless it is hidden.
    private static JsonNode MapNumber(JsonValue number, string name, Func<string, string, string> transform)
    {
        string text = number.ToJsonString();
        return transform(name, text) == SecretPatterns.Hidden ? SecretPatterns.Hidden : number.DeepClone();
    }

    private static JsonObject MapObject(JsonObject map, string name, Func<string, string, string> transform)
    {
        var copy = new JsonObject();
        foreach ((string key, JsonNode? value) in map)
        {
            if (!IsOmitted(name, key, value))
            {
                copy.Add(key, Map(value, GetFieldName(name, map, key), transform));
            }
        }

        return copy;
    }

    private static JsonArray MapArray(JsonArray list, string name, Func<string, string, string> transform)
    {
        var copy = new JsonArray();
        JsonNode? previousItem = null;
        foreach (JsonNode? item in list)
        {
            // In a command line, an option is the name of the argument after it.
            string itemName = IsOption(previousItem) ? $"{previousItem}" : name;
            copy.Add(Map(item, itemName, transform));
            previousItem = item;
        }

        return copy;
    }

    private static bool IsOption(JsonNode? item) =>
        item is JsonValue && item.ToString() is ['-', ..] text && !text.Contains('=', StringComparison.Ordinal);

    // kubectl and other tools keep a copy of the applied manifest in an annotation. It can contain secrets that the
    // object no longer has. The message of a terminated container can be the end of its log.
    private static bool IsOmitted(string parent, string field, JsonNode? value) =>
        field is "managedFields" or "binaryData"
        || (parent, field) is ("terminated", "message")
        || (parent == "annotations" && ManifestCopyPattern().IsMatch($"{field} {value}"));

    private void AddWithEncodings(string secret)
    {
        if (secret.Length >= MinSecretLength)
        {
            secrets.UnionWith([
                secret,
                Uri.EscapeDataString(secret),
                Convert.ToBase64String(Encoding.UTF8.GetBytes(secret)),
            ]);
        }
    }

    private string GetUuidPlaceholder(string uuid)
    {
        uuidNumbers.TryAdd(uuid, uuidNumbers.Count + 1);
        return FormattableString.Invariant($"[uuid-{uuidNumbers[uuid]}]");
    }

    [GeneratedRegex("last-applied|\"(?:apiVersion|containers)\"")]
    private static partial Regex ManifestCopyPattern();

    // The annotations, variables, and files that describe only the set. Their values are still searched for secrets.
    [GeneratedRegex(
        @"^annotations:(consulpets\.io/|(meta\.)?helm\.sh/|(pv|volume|volume\.beta)\.kubernetes\.io/"
            + @"|consul\.hashicorp\.com/(connect-inject(-status)?|connect-service(-port|-upstreams)?"
            + "|(connect|consul)-k8s-version|gateway-(kind|consul-service-name)|kubernetes-service"
            + "|transparent-proxy-(status|exclude-(inbound-ports|outbound-ports|outbound-cidrs|uids)))$"
            + @"|kubectl\.kubernetes\.io/restartedAt$)"
            + "|^env:(CONSUL_(BIND_INTERFACE|CACERT(_FILE)?|HTTP_ADDR|LOCAL_CONFIG|TLS_SERVER_NAME|ADDRESSES|FULLNAME"
            + "|(LOGIN_)?DATACENTER|LOGIN_AUTH_METHOD|(GRPC|HTTP)_PORT)|GOMAXPROCS|GOMEMLIMIT)$"
            + @"|^data:.*\.(hcl|json|sh)$"
    )]
    private static partial Regex KnownNamePattern();

    // Any part of these can be a secret: HTTP headers in JSON or HCL, the rest of a URL, and a connection string. The
    // part of a URL that names an endpoint of Consul or a resource of Kubernetes stays.
    [GeneratedRegex(
        """(?<keep>\b(?:add_headers|header)\\*"?[\s=:]{0,20})"""
            + """(?:\[(?>"[^"]*"|[^\]])*\]?|\{(?>"[^"]*"|[^}])*\}?)"""
            + """|(?<keep>https?://(?>[^\s/?"'\\]+)"""
            + """(?>/v1/(?:acl|agent|catalog|health|operator|snapshot|status)\b[\w/.-]*|"""
            + @"(?:/v1/(?:kv|txn|session|config|connect|peering|query)"
            + @"|/api/v1/namespaces/[a-z0-9-]+/[a-z]+|/apis/[a-z.]+\.k8s\.io/v\d/[a-z]+)"
            + """(?![^\s/?"'\\:])|)[/?])[^\s"'\\]+"""
            + @"|(?<![^\s;])(?<keep>(?>[^\s;=/]*)=)(?>[^\s;]*); ?(?>[A-Za-z][A-Za-z ]*)=[^\n]*"
            + @"|(?<keep>;(?>[A-Za-z]+)=)[^\n]+"
    )]
    private static partial Regex SensitiveSyntaxPattern();

    [GeneratedRegex("[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")]
    private static partial Regex UuidPattern();
}
