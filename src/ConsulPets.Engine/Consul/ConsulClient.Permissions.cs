using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <summary>The names of the keys with a prefix, each up to the next slash.</summary>
/// <param name="IsFiltered">Whether Consul reports that ACLs hide a key with that prefix, at any depth.</param>
internal sealed record KeyLevel(IReadOnlyList<string> Names, bool IsFiltered);

/// <content>What a token can do.</content>
internal sealed partial class ConsulClient
{
    // The limit in hashicorp/consul, agent/acl_endpoint.go, ACLAuthorize.
    private const int MaxAclQuestions = 64;

    // Since this version, a response has a header if ACLs hide a part of it.
    private static readonly Version FirstVersionThatReportsFiltering = new(1, 11);

    /// <summary>Returns a client for the same agent that sends no token.</summary>
    public ConsulClient WithoutToken() => WithToken(string.Empty);

    /// <summary>Returns Consul's decision for each question about the token in use. It writes nothing.</summary>
    public async Task<bool[]> AuthorizeAsync(IEnumerable<AclQuestion> questions, CancellationToken cancellationToken)
    {
        var decisions = new List<bool>();
        foreach (AclQuestion[] batch in questions.Chunk(MaxAclQuestions))
        {
            string body = JsonSerializer.Serialize(batch, WithoutNulls);
            ConsulResponse response = await SendAsync(
                HttpMethod.Post,
                "v1/internal/acl/authorize",
                "none",
                cancellationToken,
                body
            );
            decisions.AddRange(ParseJson(response).Items().Select(static decision => decision.Is("Allow")));
        }

        return [.. decisions];
    }

    /// <summary>Returns the token in use. Null if there is none, or if Consul does not know it.</summary>
    public async Task<(bool HasAcls, AclToken? Token)> DescribeOwnTokenAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await RequestOwnTokenAsync(cancellationToken);
        JsonElement json = ParseOwnToken(response);
        return (!AclsAreOff(response), json.ValueKind == JsonValueKind.Object ? json.Deserialize<AclToken>() : null);
    }

    /// <summary>Returns whether the servers would tell the token in use that ACLs hide a part of a list.</summary>
    public async Task<bool> ReportsFilteringAsync(CancellationToken cancellationToken)
    {
        // A token either sees the versions of the servers, or gets the header in this response.
        ConsulResponse response = await SendAsync(HttpMethod.Get, "v1/agent/members", "node:read", cancellationToken);
        Version? oldestVersion = ParseJson(response)
            .Items()
            .Where(static member => member.Text("Tags", "role") == "consul")
            .Min(static member => ConsulBuild.Parse(member.Text("Tags", "build"))?.Number);
        return oldestVersion is null ? response.IsFiltered : oldestVersion >= FirstVersionThatReportsFiltering;
    }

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
