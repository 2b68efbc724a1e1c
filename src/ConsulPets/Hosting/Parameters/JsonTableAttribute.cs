using System.Collections;
using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Hosting;

/// <summary>
/// Accepts the text of a JSON object for a hashtable, for example the property Resources of a pet set.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class JsonTableAttribute : ArgumentTransformationAttribute
{
    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        object? value = inputData is PSObject wrapper ? wrapper.BaseObject : inputData;
        if (value is not string text)
        {
            return inputData;
        }

        try
        {
            using var document = JsonDocument.Parse(text, ServerConfigText.LenientOptions);
            return FromJson(document.RootElement) as Hashtable ?? inputData;
        }
        catch (JsonException exception)
        {
            string position = ServerConfigText.DescribePosition(exception);
            throw new ArgumentTransformationMetadataException(
                $"The text is not valid JSON at {position}. Specify a hashtable or a JSON object.",
                exception
            );
        }
    }

    private static object? FromJson(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var table = new Hashtable();
                foreach (JsonProperty entry in value.EnumerateObject())
                {
                    table[entry.Name] = FromJson(entry.Value);
                }

                return table;
            case JsonValueKind.Array:
                return value.EnumerateArray().Select(FromJson).ToArray();
            case JsonValueKind.Null:
                return null;
            default:
                return value.ToString();
        }
    }
}
