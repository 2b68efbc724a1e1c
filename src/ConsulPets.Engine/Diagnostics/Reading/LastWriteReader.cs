using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Finds the key, folder, or service that was written last, which is most likely one that is written often. Consul
/// counts writes only by their kind, but the index of a list is that of its last change. No value is read.
/// </summary>
internal sealed class LastWriteReader(ClusterConnection cluster, PetSetObservation set)
{
    private const int MostCandidates = 30;

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(15);

    private readonly LargeReader reader = new(cluster, set);

    /// <summary>Returns null if little is written, or if the search would cost too much.</summary>
    public async Task<string?> ReadAsync(IEnumerable<ObservedLoad> loads, CancellationToken cancellationToken)
    {
        if (WritesCheck.LeaderIn(loads) is not { } leader || !WritesCheck.HasFrequentKind(leader))
        {
            return null;
        }

        long since = leader.Log!.LastIndex;
        Fact<string> found = await ClusterConnection.ReadAsync(
            timeoutToken =>
                leader.Writes.TopKind switch
                {
                    WritesCheck.Keys => KeyAsync(since, timeoutToken),
                    WritesCheck.Registrations => ServiceAsync(since, timeoutToken),
                    _ => Task.FromResult<string?>(null),
                },
            LongestSearch,
            cancellationToken
        );
        return found.Value is { } name ? SecretPatterns.Hide(PlainText.Of(name)) : null;
    }

    private async Task<string?> KeyAsync(long since, CancellationToken cancellationToken)
    {
        string? key = null;
        JsonElement children = (await ListAsync(string.Empty)).List;

        while (
            key?.EndsWith('/') != false
            && await NewestAsync([.. children.Texts().Where(name => name != key).Reverse()], since, ListAsync)
                is { } newest
        )
        {
            (key, children) = newest;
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

    private async Task<string?> ServiceAsync(long since, CancellationToken cancellationToken)
    {
        string none = Uri.EscapeDataString("Service.ID == ``");
        string[] names = [.. (await ListAsync("catalog/services")).List.Map().Keys];
        return (
            await NewestAsync(names, since, name =>
                ListAsync($"health/service/{Uri.EscapeDataString(name)}?filter={none}")
            )
        )?.Name;

        Task<(JsonElement List, long? Index)> ListAsync(string path) =>
            GetAsync(path, "service:read", static sizes => sizes.Catalog / 4, cancellationToken);
    }

    private static async Task<(string Name, JsonElement List)?> NewestAsync(
        string[] names,
        long since,
        Func<string, Task<(JsonElement, long?)>> read
    )
    {
        (string Name, JsonElement List)? newest = null;
        foreach (string name in names.Length <= MostCandidates ? names : [])
        {
            // The list of the key "a" also has the index of "ab", so the longer name comes first, and wins.
            if (
                newest?.Name.StartsWith(name, StringComparison.Ordinal) != true
                && await read(name) is (var list, { } index)
                && index > since
            )
            {
                (newest, since) = ((name, list), index);
            }
        }

        return newest;
    }

    private Task<(JsonElement List, long? Index)> GetAsync(
        string path,
        string permission,
        Func<DataSizes, long> bytes,
        CancellationToken cancellationToken
    ) =>
        reader.ReadAsync(
            ReadOrder.First(set),
            bytes,
            agent => agent.LookUpWithIndexAsync(path, permission, cancellationToken),
            cancellationToken
        );
}
