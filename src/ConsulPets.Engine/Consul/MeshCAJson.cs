using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <summary>Reads the configuration of the mesh CA, from Consul's API or from a snapshot.</summary>
internal static class MeshCAJson
{
    /// <summary>Returns null if the configuration names no provider.</summary>
    public static MeshCASettings? ParseSettings(JsonElement configuration)
    {
        if (configuration.TextOrNull("Provider") is not { Length: > 0 } provider)
        {
            return null;
        }

        var hashes = new Dictionary<string, string>();
        foreach ((string name, string value) in GetFields(configuration.Find("Config") ?? default))
        {
            hashes[name] = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(value)));
        }

        return new MeshCASettings(provider, hashes);
    }

    // Consul keeps the names as they were written, for example AuthMethod or auth_method, and in any order.
    private static IEnumerable<(string Name, string Value)> GetFields(JsonElement map)
    {
        IEnumerable<JsonProperty> fields = map.ValueKind == JsonValueKind.Object ? map.EnumerateObject() : [];
        return from field in fields
            let name = field.Name.Replace("_", string.Empty, StringComparison.Ordinal).ToLowerInvariant()
            let value = Format(field.Value)
            where value.Length > 0
            orderby name
            select (name, value);
    }

    private static string Format(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => string.Concat(GetFields(value)),
            JsonValueKind.Array => string.Join(',', value.EnumerateArray().Select(Format)),
            JsonValueKind.False => string.Empty,
            _ => value.ToString(),
        };
}
