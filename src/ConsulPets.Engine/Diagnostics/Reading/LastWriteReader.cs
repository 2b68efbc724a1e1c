using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Finds the key, folder, or service that was written last, which is most likely one that is written often. Consul
/// counts writes only by their kind, but the index of a list is that of its last change. No value is read.
/// </summary>
internal sealed class LastWriteReader(EvidenceStore store, PetSetObservation set)
{
    private const int MaxCandidates = 30;

    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(15);

    private readonly LargeReader reader = new(store.Cluster, set);

    /// <summary>Returns null if little is written, or if the search would cost too much.</summary>
    public async Task<string?> ReadAsync()
    {
        IEnumerable<ObservedLoad> loads = (await store.GetAsync(SetEvidence.Loads)).Items;
        if (WritesCheck.FindLeader(loads) is not { } leader || !WritesCheck.HasFrequentKind(leader))
        {
            return null;
        }

        long afterIndex = leader.Log!.LastIndex;
        Result<string> result = await TolerantRead.RunWithTimeoutAsync(
            timeoutToken =>
                leader.Writes.TopKind switch
                {
                    WritesCheck.Keys => FindKeyAsync(afterIndex, timeoutToken),
                    WritesCheck.Registrations => FindServiceAsync(afterIndex, timeoutToken),
                    _ => Task.FromResult<string?>(null),
                },
            SearchTimeout,
            store.StopToken
        );
        return result.TryGet(out string? name, out _) ? SecretPatterns.Hide(PlainText.Sanitize(name)) : null;
    }

    private async Task<string?> FindKeyAsync(long afterIndex, CancellationToken cancellationToken)
    {
        string? key = null;
        JsonElement children = (await ListAsync(string.Empty)).List;

        while (key is null || key.EndsWith('/'))
        {
            string[] childNames = [.. children.Texts().Where(name => name != key).Reverse()];
            (string Name, JsonElement List)? newestEntry = await FindNewestAsync(childNames, afterIndex, ListAsync);
            if (newestEntry is null)
            {
                break;
            }

            (key, children) = newestEntry.Value;
        }

        return key;

        Task<(JsonElement List, long? Index)> ListAsync(string prefix) =>
            GetAsync(
                $"kv/{Uri.EscapeDataString(prefix)}?keys&separator=/",
                "key:read",
                static sizes => sizes.KeyNames,
                cancellationToken
            );
    }

    private async Task<string?> FindServiceAsync(long afterIndex, CancellationToken cancellationToken)
    {
        string matchNothing = Uri.EscapeDataString("Service.ID == ``");
        string[] names = [.. (await ListAsync("catalog/services")).List.Map().Keys];
        (string Name, JsonElement List)? newestEntry = await FindNewestAsync(names, afterIndex, name =>
            ListAsync($"health/service/{Uri.EscapeDataString(name)}?filter={matchNothing}")
        );
        return newestEntry?.Name;

        Task<(JsonElement List, long? Index)> ListAsync(string path) =>
            GetAsync(path, "service:read", static sizes => sizes.Catalog / 4, cancellationToken);
    }

    private static async Task<(string Name, JsonElement List)?> FindNewestAsync(
        string[] names,
        long afterIndex,
        Func<string, Task<(JsonElement, long?)>> read
    )
    {
        if (names.Length > MaxCandidates)
        {
            return null;
        }

        (string Name, JsonElement List)? newestEntry = null;
        foreach (string name in names)
        {
            // The list of the key "a" also has the index of "ab", so the longer name comes first, and wins.
            if (newestEntry is not null && newestEntry.Value.Name.StartsWith(name, StringComparison.Ordinal))
            {
                continue;
            }

            (JsonElement list, long? index) = await read(name);
            if (index is not null && index.Value > afterIndex)
            {
                newestEntry = (name, list);
                afterIndex = index.Value;
            }
        }

        return newestEntry;
    }

    private Task<(JsonElement List, long? Index)> GetAsync(
        string path,
        string permission,
        Func<DataSizes, long> estimateBytes,
        CancellationToken cancellationToken
    ) =>
        reader.ReadAsync(
            ReadOrder.PreferFollower(set),
            estimateBytes,
            agent => agent.LookUpWithIndexAsync(path, permission, cancellationToken),
            cancellationToken
        );
}
