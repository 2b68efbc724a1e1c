using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>A number of Pods or a percentage of them: <c>1</c> or <c>"25%"</c>.</summary>
internal static class IntOrPercent
{
    /// <summary>Returns the number, rounded up, or null if the value is missing or invalid.</summary>
    public static long? Resolve(JsonNode? value, long total)
    {
        if (value.GetNumber() is { } number)
        {
            return number;
        }

        string text = value.GetString() ?? string.Empty;
        if (!long.TryParse(text.TrimEnd('%'), NumberStyles.None, CultureInfo.InvariantCulture, out long amount))
        {
            return null;
        }

        return text.EndsWith('%') ? ((amount * total) + 99) / 100 : amount;
    }
}
