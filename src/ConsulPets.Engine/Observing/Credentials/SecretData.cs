using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>Decodes and encodes the entries of a Secret.</summary>
internal static class SecretData
{
    /// <summary>Returns the decoded value of an entry in a Secret; null if it is missing or empty.</summary>
    public static string? FindEntry(JsonElement secret, string entry) =>
        secret.Map("data").GetValueOrDefault(entry) is { Length: > 0 } data ? Decode(data) : null;

    public static string Decode(string data) => Encoding.UTF8.GetString(Convert.FromBase64String(data));

    /// <summary>Returns the secret part of the servers' configuration.</summary>
    public static JsonObject ParseConfiguration(JsonElement secret) =>
        FindEntry(secret, SecretNames.ConfigurationEntry) is { } text ? JsonNode.Parse(text)!.AsObject() : [];

    public static JsonObject Encode(IEnumerable<KeyValuePair<string, string?>> data) =>
        new(data.Select(static entry => KeyValuePair.Create(entry.Key, (JsonNode?)Encode(entry.Value))));

    private static string? Encode(string? value) =>
        value is null ? null : Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
}
