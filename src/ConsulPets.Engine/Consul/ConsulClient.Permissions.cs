namespace ConsulPets.Engine.Consul;

/// <summary>The names of the keys with a prefix, each up to the next slash.</summary>
/// <param name="IsFiltered">Whether Consul reports that ACLs hide a key with that prefix, at any depth.</param>
internal sealed record KeyLevel(IReadOnlyList<string> Names, bool IsFiltered);

/// <content>What a token can do.</content>
internal sealed partial class ConsulClient
{
    /// <param name="scopeQuery">The namespace and the partition, as the end of a query. Null for the token's.</param>
    /// <returns>Null if Consul denies the list, or does not accept the prefix in a path.</returns>
    public async Task<KeyLevel?> FindKeyLevelAsync(
        string prefix,
        string? scopeQuery,
        CancellationToken cancellationToken
    )
    {
        string path = $"v1/kv/{Uri.EscapeDataString(prefix)}?keys&separator=/{scopeQuery}";
        ConsulResponse response = await agent.GetAsync(path, ListTimeout, cancellationToken);
        bool isInvalidName =
            response.Status == 500 && GetText(response).Contains("invalid key name", StringComparison.Ordinal);
        if (isInvalidName || response.Status is (>= 300 and <= 400) or 403)
        {
            return null;
        }

        string[] names = response.Status == 404 ? [] : [.. ParseJson(EnsureSuccess(response, "key:list")).Texts()];
        return new KeyLevel(names, response.IsFiltered);
    }
}
