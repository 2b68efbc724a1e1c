using System.Collections.Specialized;
using System.Management.Automation;
using System.Net;
using System.Security;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Converts between PowerShell values and the bodies of Consul's HTTP API.</summary>
internal static class ApiContent
{
    private static readonly string[] ReservedNames =
    [
        string.Empty,
        "PSObject",
        "PSBase",
        "PSAdapted",
        "PSExtended",
        "PSTypeNames",
    ];

    public static byte[] Encode(object body) =>
        PSObject.AsPSObject(body).BaseObject switch
        {
            byte[] bytes => bytes,

            // Get-Content -AsByteStream returns this without -Raw.
            object[] { Length: > 0 } items
                when items.All(static item => item is byte or PSObject { BaseObject: byte }) =>
                LanguagePrimitives.ConvertTo<byte[]>(items),
            SecureString secret => Encoding.UTF8.GetBytes(new NetworkCredential(string.Empty, secret).Password),
            _ => Encoding.UTF8.GetBytes(JsonValues.Text(body, "Body")),
        };

    /// <summary>
    /// Returns objects for JSON, else text, else bytes. Consul does not declare the content type of all JSON.
    /// </summary>
    public static object? Decode(byte[] body, bool isRaw)
    {
        if (!Utf8.IsValid(body))
        {
            return body;
        }

        try
        {
            return isRaw ? Encoding.UTF8.GetString(body)
                : body.Length == 0 ? null
                : Value(JsonSerializer.Deserialize<JsonElement>(body));
        }
        catch (JsonException)
        {
            return Encoding.UTF8.GetString(body);
        }
    }

    /// <summary>
    /// Returns a result with its exact values. If it has text that can act, it gets a view that neutralizes this text.
    /// </summary>
    public static object ForOutput(object item)
    {
        if (!CanAct(item))
        {
            return item;
        }

        var marked = PSObject.AsPSObject(item);
        marked.TypeNames.Insert(0, "ConsulPets.ConsulApiResponse#Content");
        return marked;
    }

    private static bool CanAct(object? value) =>
        value switch
        {
            string text => PlainText.CanAct(text),
            object[] items => items.Any(CanAct),
            PSObject item => item.Properties.Any(static property => CanAct(property.Name) || CanAct(property.Value)),
            OrderedDictionary table => table.Keys.Cast<object>().Concat(table.Values.Cast<object>()).Any(CanAct),
            _ => false,
        };

    private static object? Value(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => Fields(json),
            JsonValueKind.Array => json.EnumerateArray().Select(Value).ToArray(),
            JsonValueKind.String => json.GetString(),
            JsonValueKind.Number when json.TryGetInt64(out long number) => number,
            JsonValueKind.Number when json.TryGetUInt64(out ulong number) => number,
            JsonValueKind.Number => json.GetDouble(),
            JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
            _ => null,
        };

    // Names that cannot be properties, such as the services "web" and "Web", need a dictionary.
    private static object Fields(JsonElement json)
    {
        List<JsonProperty> fields = [.. json.EnumerateObject()];
        var names = new HashSet<string>(ReservedNames, StringComparer.OrdinalIgnoreCase);
        if (fields.TrueForAll(field => names.Add(field.Name)))
        {
            var item = new PSObject();
            fields.ForEach(field => item.Properties.Add(new PSNoteProperty(field.Name, Value(field.Value))));
            return item;
        }

        var table = new OrderedDictionary(StringComparer.Ordinal);
        fields.ForEach(field => table[field.Name] = Value(field.Value));
        return table;
    }
}
