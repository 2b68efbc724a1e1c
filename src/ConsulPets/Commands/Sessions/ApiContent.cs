using System.Collections.Specialized;
using System.Management.Automation;
using System.Net;
using System.Security;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ConsulPets.Formatting;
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
            _ => Encoding.UTF8.GetBytes(JsonValues.ToJson(body, "Body")),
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

        if (isRaw)
        {
            return Encoding.UTF8.GetString(body);
        }

        if (body.Length == 0)
        {
            return null;
        }

        try
        {
            return FromJson(JsonSerializer.Deserialize<JsonElement>(body));
        }
        catch (JsonException)
        {
            return Encoding.UTF8.GetString(body);
        }
    }

    /// <summary>
    /// Returns a result with its exact values. If it has text that a terminal or a CI runner would interpret, it gets a
    /// view that neutralizes this text. An instance of a service gets a table.
    /// </summary>
    public static object WithSafeView(object item)
    {
        if (InstanceText.IsInstance(item))
        {
            // The first type name stays, because exports and Get-Member show it.
            PSObject.AsPSObject(item).TypeNames.Add("ConsulPets.ConsulApiResponse#Instance");
        }

        if (item is PSObject token && token.Properties[TableCell.TokenSecret] is not null)
        {
            IEnumerable<string> names = token.Properties.Select(static property => property.Name);
            var shownNames = new PSPropertySet("DefaultDisplayPropertySet", names.Except([TableCell.TokenSecret]));
            token.Members.Add(new PSMemberSet("PSStandardMembers", [shownNames]));
        }

        if (!HasUnsafeText(item))
        {
            return item;
        }

        var wrapper = PSObject.AsPSObject(item);
        wrapper.TypeNames.Insert(0, "ConsulPets.ConsulApiResponse#Content");
        return wrapper;
    }

    private static bool HasUnsafeText(object? value) =>
        value switch
        {
            string text => PlainText.HasControlSequences(text),
            object[] items => items.Any(HasUnsafeText),
            PSObject item => item.Properties.Any(static property =>
                HasUnsafeText(property.Name) || HasUnsafeText(property.Value)
            ),
            OrderedDictionary table => table.Keys.Cast<object>().Concat(table.Values.Cast<object>()).Any(HasUnsafeText),
            _ => false,
        };

    private static object? FromJson(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => FromJsonObject(json),
            JsonValueKind.Array => json.EnumerateArray().Select(FromJson).ToArray(),
            JsonValueKind.String => json.GetString(),
            JsonValueKind.Number when json.TryGetInt64(out long number) => number,
            JsonValueKind.Number when json.TryGetUInt64(out ulong number) => number,
            JsonValueKind.Number => json.GetDouble(),
            JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
            _ => null,
        };

    // Names that cannot be properties, such as the services "web" and "Web", need a dictionary.
    private static object FromJsonObject(JsonElement json)
    {
        List<JsonProperty> fields = [.. json.EnumerateObject()];
        var names = new HashSet<string>(ReservedNames, StringComparer.OrdinalIgnoreCase);
        bool canUseProperties = fields.TrueForAll(field => names.Add(field.Name));
        if (canUseProperties)
        {
            var item = new PSObject();
            foreach (JsonProperty field in fields)
            {
                item.Properties.Add(new PSNoteProperty(field.Name, FromJson(field.Value)));
            }

            return item;
        }

        var table = new OrderedDictionary(StringComparer.Ordinal);
        foreach (JsonProperty field in fields)
        {
            table[field.Name] = FromJson(field.Value);
        }

        return table;
    }
}
