using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Consul;

/// <content>Config entries and intentions. The scope is null unless the servers run Consul Enterprise.</content>
internal sealed partial class ConsulClient
{
    private const string EntryPermission =
        "mesh:write (operator:write before Consul 1.11), service:write, and intentions:write";

    // Consul reports status 500 for an invalid entry, and also for these problems, which pass.
    private static readonly string[] PassingProblems =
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
    public async Task<(string? Own, string? Primary)> DatacentersAsync(CancellationToken cancellationToken)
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
        JsonElement settings = (await TryGetAsync("v1/agent/self", "agent:read", cancellationToken))?.Find(
            "DebugConfig"
        ) ?? default;
        if (settings.TextOrNull("DefaultIntentionPolicy") is [_, ..] policy)
        {
            return policy == "allow";
        }

        return settings.Find("ACLsEnabled") is { ValueKind: JsonValueKind.False }
            || (
                settings.TextOrNull("ACLResolverSettings", "ACLDefaultPolicy")
                ?? settings.TextOrNull("ACLDefaultPolicy")
            ) == "allow";
    }

    /// <summary>
    /// Returns the entries of a kind that the token can read. Null if this version of Consul does not have the kind.
    /// </summary>
    public async Task<(JsonObject[]? Entries, bool IsFiltered)> ConfigEntriesAsync(
        string kind,
        KeyScope? scope,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string path = $"v1/config/{Uri.EscapeDataString(kind)}?{(stale ? "stale" : "consistent")}{QueryOf(scope)}";
        ConsulResponse response = await agent.GetAsync(path, LongestList, cancellationToken);
        bool isUnknown =
            response.Status is 400 or 500
            && Text(response).Contains("invalid config entry kind", StringComparison.Ordinal);
        return (isUnknown ? null : Objects(Checked(response, EntryPermission)), response.IsFiltered);
    }

    public async Task<JsonObject[]> IntentionsAsync(CancellationToken cancellationToken) =>
        Objects(await ListAsync("v1/connect/intentions?consistent", EntryPermission, cancellationToken));

    /// <returns>Null if no intention has the ID.</returns>
    public async Task<JsonObject?> IntentionAsync(string id, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetAsync(
            $"v1/connect/intentions/{Uri.EscapeDataString(id)}?consistent",
            LongestList,
            cancellationToken
        );
        return response.Status == 404 ? null : JsonObject.Create(Json(Checked(response, EntryPermission)));
    }

    /// <param name="index">The index that the entry must have, or 0 if it must not exist.</param>
    public Task<EntryAnswer> WriteConfigEntryAsync(
        JsonObject entry,
        long index,
        KeyScope? scope,
        CancellationToken cancellationToken
    ) =>
        WriteEntryAsync(
            HttpMethod.Put,
            FormattableString.Invariant($"v1/config?cas={index}{QueryOf(scope)}"),
            entry,
            cancellationToken
        );

    /// <param name="id">
    /// The intention to overwrite. With null, Consul rejects the write if the intention exists.
    /// </param>
    public Task<EntryAnswer> WriteIntentionAsync(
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

    private async Task<EntryAnswer> WriteEntryAsync(
        HttpMethod method,
        string path,
        JsonObject body,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await agent.SendAsync(method, path, body.ToJsonString(), cancellationToken);
        string text = Text(response).Replace("rpc error making call: ", null, StringComparison.Ordinal);

        // Consul quotes the names and values of an entry, which can contain any word.
        string own = text.Split('"', '\'')[0];
        if (
            response.Status is 400 or 413
            || (
                response.Status == 500
                && !PassingProblems.Any(problem => own.Contains(problem, StringComparison.Ordinal))
            )
        )
        {
            return new(IsWritten: false, text, IsUndecodable: response.Status == 400);
        }

        return new(Json(Checked(response, EntryPermission)).ValueKind != JsonValueKind.False);
    }

    private JsonObject[] Objects(ConsulResponse response) =>
        [.. Json(response).Items().Select(static item => JsonObject.Create(item)!)];

    private static string? QueryOf(KeyScope? scope) =>
        scope is null
            ? null
            : $"&ns={Uri.EscapeDataString(scope.Namespace)}&partition={Uri.EscapeDataString(scope.Partition)}";
}

/// <param name="Rejection">
/// Consul's message, which can quote secrets of the entry. Null after a write, and if check-and-set failed.
/// </param>
/// <param name="IsUndecodable">
/// Whether Consul cannot read the entry, for example because it does not know a field.
/// </param>
internal readonly record struct EntryAnswer(bool IsWritten, string? Rejection = null, bool IsUndecodable = false);
