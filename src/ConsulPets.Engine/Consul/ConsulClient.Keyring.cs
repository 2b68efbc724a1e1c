using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Consul;

/// <content>Gossip keys. Requests contain them in the body, which is not logged.</content>
internal sealed partial class ConsulClient
{
    private const string KeyringPath = "v1/operator/keyring";

    /// <summary>Returns the pools of this datacenter and of those that it is joined with.</summary>
    /// <param name="isLocal">True for the LAN pool only, which does not depend on other datacenters.</param>
    public async Task<IReadOnlyList<GossipPool>> ReadGossipPoolsAsync(
        CancellationToken cancellationToken,
        bool isLocal = false
    )
    {
        string path = isLocal ? $"{KeyringPath}?local-only=true" : KeyringPath;
        JsonElement response = await GetAsync(path, "keyring:read", cancellationToken);
        GossipPool[] pools = [.. response.EnumerateArray().Select(ParseGossipPool)];

        // Only a rotation needs the members, and it refuses a key that other datacenters share.
        if (isLocal || pools.Any(pool => pool.Datacenter != pools[0].Datacenter))
        {
            return pools;
        }

        return await Task.WhenAll(pools.Select(WithMembersAsync));

        async Task<GossipPool> WithMembersAsync(GossipPool pool)
        {
            if (!pool.IsSeparate)
            {
                return pool;
            }

            string query =
                pool.Segment.Length > 0
                    ? $"segment={Uri.EscapeDataString(pool.Segment)}"
                    : $"partition={Uri.EscapeDataString(pool.Partition)}";
            JsonElement members = await GetAsync($"v1/agent/members?{query}", "node:read", cancellationToken);
            return pool with { Members = [.. ConsulJson.ParseMembers(members)] };
        }
    }

    private static GossipPool ParseGossipPool(JsonElement pool)
    {
        string? failedMember = pool.Map("Messages").Keys.FirstOrDefault();
        string? problem = failedMember is null ? null : $"{failedMember} does not respond";
        string partition = pool.Text("Partition");
        return new GossipPool(
            pool.Is("WAN"),
            pool.Text("Datacenter"),
            pool.Count("NumNodes"),
            ParseKeyCounts(pool, "Keys") ?? [],
            ParseKeyCounts(pool, "PrimaryKeys"),
            problem
        )
        {
            Partition = partition == "default" ? string.Empty : partition,
            Segment = pool.Text("Segment"),
        };
    }

    /// <summary>Adds a key to the keyring of every member.</summary>
    public Task InstallGossipKeyAsync(string key, CancellationToken cancellationToken) =>
        SendKeyAsync(HttpMethod.Post, key, cancellationToken);

    /// <summary>Makes every member encrypt with a key that it has.</summary>
    public Task UseGossipKeyAsync(string key, CancellationToken cancellationToken) =>
        SendKeyAsync(HttpMethod.Put, key, cancellationToken);

    /// <summary>Removes an unused key from the keyring of every member.</summary>
    public Task RemoveGossipKeyAsync(string key, CancellationToken cancellationToken) =>
        SendKeyAsync(HttpMethod.Delete, key, cancellationToken);

    private Task<ConsulResponse> SendKeyAsync(HttpMethod method, string key, CancellationToken cancellationToken) =>
        SendAsync(
            method,
            KeyringPath,
            "keyring:write",
            cancellationToken,
            new JsonObject { ["Key"] = key }.ToJsonString()
        );

    private static Dictionary<string, int>? ParseKeyCounts(JsonElement pool, string property) =>
        pool.Find(property) is { ValueKind: JsonValueKind.Object } counts
            ? counts
                .EnumerateObject()
                .ToDictionary(static pair => pair.Name, static pair => pair.Value.GetInt32(), StringComparer.Ordinal)
            : null;
}
