using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ConsulPets.Engine.Consul;

// A transaction has the names of its keys in the body, where nothing normalizes them. The scope is null unless the
// servers run Consul Enterprise.
internal sealed partial class ConsulClient
{
    private static readonly JsonSerializerOptions WithoutNulls = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>
    /// Returns the keys that exist, by name. Null if Consul rejects one of the names, without saying which.
    /// </summary>
    public async Task<Dictionary<string, KeyEntry>?> ReadKeysAsync(
        IEnumerable<string> names,
        KeyScope? scope,
        CancellationToken cancellationToken
    )
    {
        string[] remainingNames = [.. names.Distinct()];
        while (remainingNames.Length > 0)
        {
            ConsulResponse response = await TransactAsync(
                static _ => "get",
                remainingNames.Select(static name => new KeyEntry(name, [])),
                scope,
                cancellationToken
            );
            if (RejectsName(response))
            {
                return null;
            }

            // A missing key fails the transaction, and old versions lack the verb get-or-empty.
            if (FindFailedOperations(response, "doesn't exist", "key:read") is { Count: > 0 } missingIndexes)
            {
                remainingNames = [.. remainingNames.Where((_, index) => !missingIndexes.Contains(index))];
                continue;
            }

            var keysByName = ParseJson(response)
                .Items("Results")
                .Select(static result => ParseKey(result.GetProperty("KV")))
                .ToDictionary(static key => key.Name);
            if (keysByName.Count < remainingNames.Length)
            {
                EnsureSuccess(
                    response with
                    {
                        Status = 403,
                        Body = "ACLs hide some of the keys"u8.ToArray(),
                    },
                    "key:read"
                );
            }

            return keysByName;
        }

        return [];
    }

    /// <summary>Writes or deletes the keys of one transaction, or one larger key, with check-and-set.</summary>
    /// <returns>
    /// False if a key has another index, and null if Consul rejects one of the names. Then nothing was written.
    /// </returns>
    public async Task<bool?> WriteKeysAsync(
        IReadOnlyList<KeyEntry> keys,
        KeyScope? scope,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response;
        if (keys is not [{ EncodedSize: > KeyEntry.MaxTransactionBytes, FitsUrl: true } key])
        {
            response = await TransactAsync(
                static key => key.IsDeletion ? "delete-cas" : "cas",
                keys,
                scope,
                cancellationToken
            );
            return RejectsName(response)
                ? null
                : FindFailedOperations(response, "index is stale", "key:write").Count == 0;
        }

        string name = string.Join('/', key.Name.Split('/').Select(Uri.EscapeDataString));
        string path = FormattableString.Invariant($"v1/kv/{name}?cas={key.Index}&flags={key.Flags}{scope?.Query}");
        response = await PutKeysAsync(path, key.Value, cancellationToken);
        return RejectsName(response)
            ? null
            : ParseJson(EnsureSuccess(response, "key:write")).ValueKind == JsonValueKind.True;
    }

    /// <summary>Returns the keys with a prefix that a URL cannot contain.</summary>
    public Task<KeyEntry[]> ReadTreeAsync(string prefix, KeyScope? scope, CancellationToken cancellationToken) =>
        TransactOnTreeAsync(prefix, deletes: false, scope, cancellationToken);

    /// <summary>Deletes the keys with a prefix, and returns them.</summary>
    public Task<KeyEntry[]> DeleteTreeAsync(string prefix, KeyScope? scope, CancellationToken cancellationToken) =>
        TransactOnTreeAsync(prefix, deletes: true, scope, cancellationToken);

    private async Task<KeyEntry[]> TransactOnTreeAsync(
        string prefix,
        bool deletes,
        KeyScope? scope,
        CancellationToken cancellationToken
    )
    {
        var tree = new KeyEntry(prefix, []);
        ConsulResponse response = await TransactAsync(
            static key => key.IsDeletion ? "delete-tree" : "get-tree",
            deletes ? [tree, tree with { IsDeletion = true }] : [tree],
            scope,
            cancellationToken
        );
        FindFailedOperations(response, expectedReason: null, deletes ? "key:write" : "key:read");
        return [.. ParseJson(response).Items("Results").Select(static result => ParseKey(result.GetProperty("KV")))];
    }

    // Consul 1.21.5 reports status 500. A URL with unprintable characters gets no text.
    private static bool RejectsName(ConsulResponse response) =>
        response is { Status: 400, Body: [] }
        || (
            response.Status is 400 or 500
            && GetText(response).Contains("invalid key", StringComparison.OrdinalIgnoreCase)
        );

    public static KeyEntry ParseKey(JsonElement key) =>
        new(
            key.Text("Key"),
            key.Find("Value") is { ValueKind: JsonValueKind.String } value ? value.GetBytesFromBase64() : []
        )
        {
            Flags = key.GetProperty("Flags").GetUInt64(),
            Index = key.GetProperty("ModifyIndex").GetInt64(),
            IsLocked = key.Text("Session").Length > 0,
            Scope = new KeyScope(
                key.TextOrNull("Partition") ?? KeyScope.Default.Partition,
                key.TextOrNull("Namespace") ?? KeyScope.Default.Namespace
            ),
        };

    private Task<ConsulResponse> TransactAsync(
        Func<KeyEntry, string> getVerb,
        IEnumerable<KeyEntry> keys,
        KeyScope? scope,
        CancellationToken cancellationToken
    )
    {
        var operations = keys.Select(key => new
        {
            KV = new
            {
                Verb = getVerb(key),
                Key = key.Name,
                key.Value,
                key.Flags,
                key.Index,
                scope?.Namespace,
                scope?.Partition,
            },
        });
        return PutKeysAsync(
            "v1/txn?consistent",
            JsonSerializer.SerializeToUtf8Bytes(operations, WithoutNulls),
            cancellationToken
        );
    }

    private async Task<ConsulResponse> PutKeysAsync(string path, byte[] body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = new ByteArrayContent(body) };
        using HttpResponseMessage httpResponse = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            TimeSpan.FromMinutes(1),
            cancellationToken
        );
        ConsulResponse response = await ReadResponseAsync(httpResponse, cancellationToken);
        if (response.Status == 403)
        {
            agent.ThrowIfTokenIsAtFault(GetText(response));
        }

        // The same request would fail again.
        if (response.Status == 400 && !RejectsName(response))
        {
            string message =
                $"Consul on '{Name}' rejects the request as invalid: {GetText(response).Trim().TrimEnd('.')}.";
            throw new ConsulPetsException(
                ErrorId.SnapshotKeyNotRestored,
                message,
                "Fix the reported problem, then run the command again.",
                Name
            );
        }

        if (response.Status != 413)
        {
            return response;
        }

        throw new ConsulPetsException(
            ErrorId.SnapshotKeyNotRestored,
            FormattableString.Invariant($"Consul on '{Name}' rejects a request of {body.Length} bytes as too large."),
            "Raise the setting 'limits.kv_max_value_size' of the servers, then run the command again.",
            Name
        );
    }

    // Returns the positions of the operations that failed for the expected reason. Status 409 also reports missing
    // permissions.
    private HashSet<int> FindFailedOperations(ConsulResponse response, string? expectedReason, string permission)
    {
        if (response.Status != 409)
        {
            EnsureSuccess(response, permission);
            return [];
        }

        JsonElement[] errors = [.. ParseJson(response).Items("Errors")];
        IEnumerable<string> reasons = errors
            .Select(static error => error.Text("What"))
            .DefaultIfEmpty("the transaction failed");
        string? unexpectedReason = reasons.FirstOrDefault(reason =>
            expectedReason is null || !reason.EndsWith(expectedReason, StringComparison.Ordinal)
        );
        if (unexpectedReason is not null)
        {
            int status = unexpectedReason.StartsWith("Permission denied", StringComparison.Ordinal)
                ? 403
                : response.Status;
            EnsureSuccess(
                response with
                {
                    Status = status,
                    Body = Encoding.UTF8.GetBytes(unexpectedReason),
                },
                permission
            );
        }

        return [.. errors.Select(static error => error.Count("OpIndex"))];
    }
}
