using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Converts YAML to JSON by the rules of kubectl: the booleans and octal numbers of YAML 1.1, and merged mappings
/// (sigs.k8s.io/yaml, go-yaml 2).
/// </summary>
internal sealed partial class ManifestJson(ManifestErrors errors)
{
    public static JsonElement ToElement(ManifestNode node, ManifestErrors errors) =>
        JsonWriting.CreateElement(writer => new ManifestJson(errors).Write(node, writer));

    private void Write(ManifestNode node, Utf8JsonWriter writer)
    {
        switch (node.Value)
        {
            case ManifestMap map:
                writer.WriteStartObject();
                IEnumerable<ManifestEntry> entries = GetEntries(map);
                if (map.GetMergedMaps().Any())
                {
                    entries = entries.DistinctBy(static entry => entry.Key.Text);
                }

                foreach (ManifestEntry entry in entries)
                {
                    writer.WritePropertyName(entry.Key.Text);
                    Write(entry.Content, writer);
                }

                writer.WriteEndObject();
                break;
            case ManifestList list:
                writer.WriteStartArray();
                list.Items.ForEach(item => Write(item, writer));
                writer.WriteEndArray();
                break;
            case ManifestScalar scalar when ConvertScalar(scalar) is { } value:
                Write(value, writer);
                break;
            default:
                writer.WriteNullValue();
                break;
        }
    }

    private static void Write(JsonNode value, Utf8JsonWriter writer)
    {
        if (value.AsValue().TryGetValue(out string? text))
        {
            writer.WriteText(text);
        }
        else
        {
            value.WriteTo(writer);
        }
    }

    // The mapping's own keys take precedence over merged ones, and earlier mappings over later ones.
    private IEnumerable<ManifestEntry> GetEntries(ManifestMap map)
    {
        ManifestEntry? mergeEntry = map.FindEntry(ManifestMap.MergeKey) is { Key.IsPlain: true } candidate
            ? candidate
            : null;
        if (mergeEntry is { Content.Value: not (ManifestMap or ManifestList) })
        {
            throw errors.CreateInvalidError(mergeEntry.Content, "'<<' can only merge a mapping or a list of mappings");
        }

        return map.Entries.Where(entry => entry != mergeEntry).Concat(map.GetMergedMaps().SelectMany(GetEntries));
    }

    private JsonNode? ConvertScalar(ManifestScalar scalar)
    {
        if (scalar.Tag == "str" || (!scalar.IsPlain && scalar.Tag is null))
        {
            return JsonValue.Create(scalar.Text);
        }

        JsonNode? value = InferValue(scalar);
        bool matchesTag = scalar.Tag switch
        {
            "bool" => value is JsonValue flag && flag.TryGetValue<bool>(out _),
            "int" => value is JsonValue integer && integer.TryGetValue<long>(out _),
            "float" => value is JsonValue number
                && (number.TryGetValue<double>(out _) || number.TryGetValue<long>(out _)),
            "null" => value is null,
            _ => true,
        };
        return matchesTag
            ? value
            : throw errors.CreateInvalidError(scalar, $"the value does not match its tag '!!{scalar.Tag}'");
    }

    private JsonValue? InferValue(ManifestScalar scalar)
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
                throw errors.CreateInvalidError(scalar, $"Kubernetes does not support the number '{text}'");
        }

        string digits = text.Replace("_", string.Empty, StringComparison.Ordinal);
        if (ParseInteger(digits) is { } integer)
        {
            return JsonValue.Create(integer);
        }

        if (!FloatPattern().IsMatch(digits))
        {
            return JsonValue.Create(text);
        }

        bool isNumber = double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out double number);
        return isNumber && double.IsFinite(number) ? JsonValue.Create(number) : JsonValue.Create(text);
    }

    private static long? ParseInteger(string digits)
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
        "^(?<sign>[-+]?)((?<base>0x)(?<digits>[0-9a-fA-F]+)|(?<base>0b)(?<digits>[01]+)"
            + "|(?<base>0o?)(?<digits>[0-7]+)|(?<digits>0|[1-9][0-9]*))$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex IntegerPattern();

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$", RegexOptions.CultureInvariant)]
    private static partial Regex FloatPattern();
}
