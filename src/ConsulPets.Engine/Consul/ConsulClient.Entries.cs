using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Consul;

/// <content>Config entries and intentions. The scope is null unless the servers run Consul Enterprise.</content>
internal sealed partial class ConsulClient
{
    private const string EntryPermission =
        "mesh:write (operator:write before Consul 1.11), service:write, and intentions:write";

    // Consul reports status 500 for an invalid entry, and also for these transient problems.
    private static readonly string[] TransientProblems =
    [
        "No cluster leader",
        "leadership",
        "not the leader",
        "rate limit exceeded",
        "rpc error getting client",
        "EOF",
        "i/o ",
        "connection re",
        "enqueuing",
        "shutdown",
    ];

    /// <summary>
    /// Returns the agent's datacenter, and the primary one. Both are null if the token cannot read them.
    /// </summary>
    public async Task<(string? Own, string? Primary)> ReadDatacentersAsync(CancellationToken cancellationToken)
    {
        JsonElement self = await TryGetAsync("v1/agent/self", "agent:read", cancellationToken) ?? default;
        return (
            self.TextOrNull("Config", "Datacenter"),
            self.TextOrNull("Config", "PrimaryDatacenter") ?? self.TextOrNull("DebugConfig", "PrimaryDatacenter")
        );
    }

    /// <summary>
    /// Returns whether the agent allows traffic that matches no intention. False if the token cannot read that.
    /// </summary>
    public async Task<bool> AllowsByDefaultAsync(CancellationToken cancellationToken)
    {
        JsonElement? self = await TryGetAsync("v1/agent/self", "agent:read", cancellationToken);
        JsonElement settings = self?.Find("DebugConfig") ?? default;
        if (settings.TextOrNull("DefaultIntentionPolicy") is [_, ..] policy)
        {
            return policy == "allow";
        }

        bool areAclsOff = settings.Find("ACLsEnabled") is { ValueKind: JsonValueKind.False };
        string? aclPolicy = settings.TextOrNull("ACLResolverSettings", "ACLDefaultPolicy")
            ?? settings.TextOrNull("ACLDefaultPolicy");
        return areAclsOff || aclPolicy == "allow";
    }

    /// <summary>
    /// Returns the entries of a kind that the token can read. Null if this version of Consul does not have the kind.
    /// </summary>
    public async Task<(JsonObject[]? Entries, bool IsFiltered)> ReadConfigEntriesAsync(
        string kind,
        KeyScope? scope,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string consistency = stale ? "stale" : "consistent";
        string path = $"v1/config/{Uri.EscapeDataString(kind)}?{consistency}{scope?.Query}";
        ConsulResponse response = await agent.GetAsync(path, ListTimeout, cancellationToken);
        bool isUnknownKind =
            response.Status is 400 or 500
            && GetText(response).Contains("invalid config entry kind", StringComparison.Ordinal);
        return (isUnknownKind ? null : ParseObjects(EnsureSuccess(response, EntryPermission)), response.IsFiltered);
    }

    public async Task<JsonObject[]> ReadIntentionsAsync(CancellationToken cancellationToken) =>
        ParseObjects(await ListAsync("v1/connect/intentions?consistent", EntryPermission, cancellationToken));

    /// <returns>Null if no intention has the ID.</returns>
    public async Task<JsonObject?> FindIntentionAsync(string id, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetAsync(
            $"v1/connect/intentions/{Uri.EscapeDataString(id)}?consistent",
            ListTimeout,
            cancellationToken
        );
        return response.Status == 404 ? null : JsonObject.Create(ParseJson(EnsureSuccess(response, EntryPermission)));
    }

    /// <param name="index">The index that the entry must have, or 0 if it must not exist.</param>
    public Task<EntryWriteResult> WriteConfigEntryAsync(
        JsonObject entry,
        long index,
        KeyScope? scope,
        CancellationToken cancellationToken
    ) =>
        WriteEntryAsync(
            HttpMethod.Put,
            FormattableString.Invariant($"v1/config?cas={index}{scope?.Query}"),
            entry,
            cancellationToken
        );

    /// <param name="id">
    /// The intention to overwrite. With null, Consul rejects the write if the intention exists.
    /// </param>
    public Task<EntryWriteResult> WriteIntentionAsync(
        JsonObject intention,
        string? id,
        CancellationToken cancellationToken
    ) =>
        id is null
            ? WriteEntryAsync(HttpMethod.Post, "v1/connect/intentions", intention, cancellationToken)
            : WriteEntryAsync(
                HttpMethod.Put,
                $"v1/connect/intentions/{Uri.EscapeDataString(id)}",
                intention,
                cancellationToken
            );

    private async Task<EntryWriteResult> WriteEntryAsync(
        HttpMethod method,
        string path,
        JsonObject body,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await agent.SendAsync(method, path, body.ToJsonString(), cancellationToken);
        string text = GetText(response).Replace("rpc error making call: ", null, StringComparison.Ordinal);

        // Consul quotes the names and values of an entry, which can contain any word.
        string textBeforeQuotes = text.Split('"', '\'')[0];
        bool isTransient = TransientProblems.Any(problem =>
            textBeforeQuotes.Contains(problem, StringComparison.Ordinal)
        );
        if (response.Status is 400 or 413 || (response.Status == 500 && !isTransient))
        {
            return new EntryWriteResult(IsWritten: false, text, IsUndecodable: response.Status == 400);
        }

        JsonElement result = ParseJson(EnsureSuccess(response, EntryPermission));
        return new EntryWriteResult(IsWritten: result.ValueKind != JsonValueKind.False);
    }

    private JsonObject[] ParseObjects(ConsulResponse response) =>
        [.. ParseJson(response).Items().Select(static item => JsonObject.Create(item)!)];
}

/// <param name="Rejection">
/// Consul's message, which can quote secrets of the entry. Null after a write, and if check-and-set failed.
/// </param>
/// <param name="IsUndecodable">
/// Whether Consul cannot read the entry, for example because it does not know a field.
/// </param>
internal readonly record struct EntryWriteResult(bool IsWritten, string? Rejection = null, bool IsUndecodable = false);
