using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Converts YAML to JSON by the rules of kubectl: the booleans and octal numbers of YAML 1.1, and merged mappings (sigs.k8s.io/yaml, go-yaml 2).
/// </summary>
internal sealed partial class ManifestJson
{
    // A few lines with nested aliases can expand to more values than fit into memory.
    private const int MaxAliasValues = 100_000;

    private readonly ManifestErrors errors;
    private int ofAliases;

    private ManifestJson(ManifestErrors errors) => this.errors = errors;

    public static JsonObject Of(ManifestMap map, ManifestErrors errors) => new ManifestJson(errors).Map(map, null);

    /// <summary>Returns the values of aliases, with one limit for all.</summary>
    public static IEnumerable<JsonNode?> Of(IEnumerable<ManifestAlias> aliases, ManifestErrors errors)
    {
        var json = new ManifestJson(errors);
        return aliases.Select(alias => json.Node(alias, null));
    }

    // The alias is the position for an error about too many values.
    private JsonNode? Node(ManifestNode node, ManifestAlias? alias)
    {
        alias ??= node as ManifestAlias;
        Count(alias, 1);
        return node.Value switch
        {
            ManifestMap map => Map(map, alias),
            ManifestList list => new JsonArray([.. list.Items.Select(item => Node(item, alias))]),
            ManifestScalar scalar => Scalar(scalar),
            _ => null,
        };
    }

    private void Count(ManifestAlias? alias, int values)
    {
        if (alias is not null && (ofAliases += values) > MaxAliasValues)
        {
            throw errors.Invalid(alias, FormattableString.Invariant($"the aliases expand to more than {MaxAliasValues} values"));
        }
    }

    private JsonObject Map(ManifestMap map, ManifestAlias? alias)
    {
        Count(alias, map.Entries.Count);
        var json = new JsonObject();
        foreach (ManifestEntry entry in map.Entries)
        {
            if (entry.Key is not { Text: ManifestMap.MergeKey, IsPlain: true })
            {
                json[entry.Key.Text] = Node(entry.Content, alias);
            }
            else if (entry.Content.Value is not (ManifestMap or ManifestList))
            {
                throw errors.Invalid(entry.Content, "'<<' can only merge a mapping or a list of mappings");
            }
        }

        // The mapping's own keys take precedence over merged ones, and earlier mappings over later ones.
        foreach ((ManifestMap Map, ManifestAlias? Alias) merged in map.Merged())
        {
            foreach ((string key, JsonNode? value) in Map(merged.Map, alias ?? merged.Alias).ToArray())
            {
                if (!json.ContainsKey(key))
                {
                    json[key] = value?.DeepClone();
                }
            }
        }

        return json;
    }

    private JsonNode? Scalar(ManifestScalar scalar)
    {
        if (scalar.Tag == "str" || (!scalar.IsPlain && scalar.Tag is null))
        {
            return JsonValue.Create(scalar.Text);
        }

        JsonNode? value = Resolve(scalar);
        bool matchesTag = scalar.Tag switch
        {
            "bool" => value is JsonValue flag && flag.TryGetValue<bool>(out _),
            "int" => value is JsonValue whole && whole.TryGetValue<long>(out _),
            "float" => value is JsonValue number && (number.TryGetValue<double>(out _) || number.TryGetValue<long>(out _)),
            "null" => value is null,
            _ => true,
        };
        return matchesTag ? value : throw errors.Invalid(scalar, $"the value does not match its tag '!!{scalar.Tag}'");
    }

    private JsonValue? Resolve(ManifestScalar scalar)
    {
        string text = scalar.Text;
        switch (text)
        {
            case "" or "~" or "null" or "Null" or "NULL":
                return null;
            case "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON":
                return JsonValue.Create(true);
            case "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF":
                return JsonValue.Create(false);
            case ".inf" or ".Inf" or ".INF" or "+.inf" or "-.inf" or "-.Inf" or "-.INF" or ".nan" or ".NaN" or ".NAN":
                throw errors.Invalid(scalar, $"Kubernetes does not support the number '{text}'");
        }

        string digits = text.Replace("_", string.Empty, StringComparison.Ordinal);
        if (Integer(digits) is { } integer)
        {
            return JsonValue.Create(integer);
        }

        bool isNumber = FloatingPoint().IsMatch(digits);
        return isNumber && double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && double.IsFinite(number)
            ? JsonValue.Create(number)
            : JsonValue.Create(text);
    }

    private static long? Integer(string digits)
    {
        Match match = IntegerPattern().Match(digits);
        if (!match.Success)
        {
            return null;
        }

        try
        {
            string value = match.Groups["digits"].Value;
            long number = match.Groups["base"].Value switch
            {
                "0x" => Convert.ToInt64(value, 16),
                "0b" => Convert.ToInt64(value, 2),
                "0" or "0o" => Convert.ToInt64(value, 8),
                _ => long.Parse(value, CultureInfo.InvariantCulture),
            };
            return match.Groups["sign"].Value == "-" ? -number : number;
        }
        catch (OverflowException)
        {
            return null;
        }
    }

    [GeneratedRegex(
        "^(?<sign>[-+]?)((?<base>0x)(?<digits>[0-9a-fA-F]+)|(?<base>0b)(?<digits>[01]+)|(?<base>0o?)(?<digits>[0-7]+)|(?<digits>0|[1-9][0-9]*))$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex IntegerPattern();

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$", RegexOptions.CultureInvariant)]
    private static partial Regex FloatingPoint();
}
