using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Consul;

/// <content>Gossip keys. Requests contain them in the body, which is not logged.</content>
internal sealed partial class ConsulClient
{
    private const string Keyring = "v1/operator/keyring";

    /// <summary>Returns the pools of this datacenter and of those that it is joined with.</summary>
    /// <param name="isLocal">True for the LAN pool only, which does not depend on other datacenters.</param>
    public async Task<IReadOnlyList<GossipPool>> GossipPoolsAsync(
        CancellationToken cancellationToken,
        bool isLocal = false
    )
    {
        GossipPool[] pools =
        [
            .. (await GetAsync(isLocal ? $"{Keyring}?local-only=true" : Keyring, "keyring:read", cancellationToken))
                .EnumerateArray()
                .Select(static pool => new GossipPool(
                    pool.Is("WAN"),
                    pool.Text("Datacenter"),
                    pool.Count("NumNodes"),
                    Counts(pool, "Keys") ?? [],
                    Counts(pool, "PrimaryKeys"),
                    pool.Map("Messages").Keys.FirstOrDefault() is { } member ? $"{member} does not respond" : null
                )
                {
                    Partition = pool.Text("Partition") is not "default" and var partition ? partition : string.Empty,
                    Segment = pool.Text("Segment"),
                }),
        ];

        // Only a rotation needs the members, and it refuses a key that other datacenters share.
        return isLocal || pools.Any(pool => pool.Datacenter != pools[0].Datacenter)
            ? pools
            : await Task.WhenAll(pools.Select(WithMembersAsync));

        async Task<GossipPool> WithMembersAsync(GossipPool pool)
        {
            string query =
                pool.Segment.Length > 0
                    ? $"segment={Uri.EscapeDataString(pool.Segment)}"
                    : $"partition={Uri.EscapeDataString(pool.Partition)}";
            return pool.IsSeparate
                ? pool with
                {
                    Members =
                    [
                        .. ConsulJson.Members(
                            await GetAsync($"v1/agent/members?{query}", "node:read", cancellationToken)
                        ),
                    ],
                }
                : pool;
        }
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
        SendAsync(method, Keyring, "keyring:write", cancellationToken, new JsonObject { ["Key"] = key }.ToJsonString());

    private static Dictionary<string, int>? Counts(JsonElement pool, string property) =>
        pool.Find(property) is { ValueKind: JsonValueKind.Object } counts
            ? counts
                .EnumerateObject()
                .ToDictionary(static pair => pair.Name, static pair => pair.Value.GetInt32(), StringComparer.Ordinal)
            : null;
}
