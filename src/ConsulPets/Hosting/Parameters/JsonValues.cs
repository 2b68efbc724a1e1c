using System.Collections;
using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Hosting;

/// <summary>Converts PowerShell values (hashtables, arrays, objects) to JSON.</summary>
internal static class JsonValues
{
    private static readonly JsonSerializerOptions SerializerOptions = new()
    {
        MaxDepth = JsonObjects.Readable.MaxDepth,
    };

    /// <summary>Returns a value as JSON. A string or a number literal stays as it is.</summary>
    public static string ToJson(object value, string parameter) =>
        Unwrap(value) as string
        ?? NumberLiteral.Find(value)?.Text
        ?? JsonSerializer.Serialize(ToElement(value, parameter), SerializerOptions);

    public static JsonElement ToElement(object value, string parameter) =>
        JsonWriting.CreateElement(writer => Write(writer, value, parameter, 0));

    /// <summary>Returns labels, sorted by name.</summary>
    public static IReadOnlyDictionary<string, string> ToLabels(Hashtable table)
    {
        var map = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry entry in table)
        {
            map[LanguagePrimitives.ConvertTo<string>(entry.Key)] = ToLabelValue(entry.Value);
        }

        return map;
    }

    /// <summary>Returns changes to labels, sorted by name. Null removes a label.</summary>
    public static IReadOnlyDictionary<string, string?> ToLabelChanges(Hashtable table)
    {
        var changes = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (DictionaryEntry entry in table)
        {
            string name = LanguagePrimitives.ConvertTo<string>(entry.Key);
            changes[name] = Unwrap(entry.Value) is null ? null : ToLabelValue(entry.Value);
        }

        return changes;
    }

    private static string ToLabelValue(object? value) =>
        Unwrap(value) switch
        {
            true => "true",
            false => "false",
            _ => LanguagePrimitives.ConvertTo<string>(value),
        };

    private static void Write(Utf8JsonWriter writer, object? value, string parameter, int depth)
    {
        if (depth > LimitedParser.MaxDepth)
        {
            throw ErrorRecords.InvalidArgument(
                $"-{parameter} is nested too deeply.",
                "Specify fewer levels.",
                parameter
            );
        }

        // Kubernetes has no durations in these objects: tolerationSeconds = 30s means 30.
        if (NumberLiteral.Find(value) is { } literal)
        {
            value = parameter is "Toleration" or "Resources" ? literal.Value : literal.ToJsonValue();
        }

        switch (Unwrap(value))
        {
            case string text:
                writer.WriteText(text);
                break;
            case null or bool or int or long or short or byte or uint or ulong or double or decimal or byte[]:
                JsonSerializer.Serialize(writer, Unwrap(value), SerializerOptions);
                break;
            case IDictionary or PSCustomObject:
                writer.WriteStartObject();
                IEnumerable<(string Name, object? Value)> entries = GetEntries(value!)
                    .OrderBy(static entry => entry.Name, StringComparer.Ordinal);
                foreach ((string name, object? item) in entries)
                {
                    writer.WritePropertyName(name);
                    Write(writer, item, parameter, depth + 1);
                }

                writer.WriteEndObject();
                break;
            case IEnumerable list:
                writer.WriteStartArray();
                foreach (object? item in list)
                {
                    Write(writer, item, parameter, depth + 1);
                }

                writer.WriteEndArray();
                break;
            case var unsupportedValue:
                throw ErrorRecords.InvalidArgument(
                    $"-{parameter} contains a {unsupportedValue.GetType().Name}, which cannot be converted to JSON.",
                    "Specify strings, numbers, Booleans, arrays, and hashtables.",
                    parameter
                );
        }
    }

    private static IEnumerable<(string Name, object? Value)> GetEntries(object value) =>
        Unwrap(value) is IDictionary table
            ? table.Keys.Cast<object>().Select(key => (LanguagePrimitives.ConvertTo<string>(key), table[key]))
            : PSObject.AsPSObject(value).Properties.Select(static property => (property.Name, (object?)property.Value));

    private static object? Unwrap(object? value) => value is PSObject wrapper ? wrapper.BaseObject : value;
}
