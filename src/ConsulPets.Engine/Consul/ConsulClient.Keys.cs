using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    /// <returns>The value and the index of its last change; null if the key does not exist.</returns>
    public async Task<(string Value, long Index)?> FindKeyAsync(string key, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Get,
            $"v1/kv/{key}?consistent",
            null,
            cancellationToken
        );
        if (response.Status == 404)
        {
            return null;
        }

        JsonElement entry = ParseJson(EnsureSuccess(response, "key:read"))[0];
        return (
            Encoding.UTF8.GetString(entry.GetProperty("Value").GetBytesFromBase64()),
            entry.Number("ModifyIndex")!.Value
        );
    }

    public Task PutKeyAsync(string key, string value, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, $"v1/kv/{key}", "key:write", cancellationToken, value);

    /// <returns>False if the key was changed or deleted since its index was read.</returns>
    public async Task<bool> ReplaceKeyAsync(string key, string value, long index, CancellationToken cancellationToken)
    {
        string path = FormattableString.Invariant($"v1/kv/{key}?cas={index}");
        ConsulResponse response = await SendAsync(HttpMethod.Put, path, "key:write", cancellationToken, value);
        return ParseJson(response).ValueKind == JsonValueKind.True;
    }

    /// <param name="index">The index that the key must have to be deleted; null for any.</param>
    public Task DeleteKeyAsync(string key, long? index, CancellationToken cancellationToken)
    {
        string query = index is null ? string.Empty : FormattableString.Invariant($"?cas={index}");
        return SendAsync(HttpMethod.Delete, $"v1/kv/{key}{query}", "key:write", cancellationToken);
    }
}
