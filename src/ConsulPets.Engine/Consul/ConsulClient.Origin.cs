using System.Text.Json;

namespace ConsulPets.Engine.Consul;

internal sealed partial class ConsulClient
{
    // The first leader creates the root among the first entries of the log. One that comes later is from a rotation, or
    // from the day on which somebody turned the mesh on.
    private const long LastFoundingIndex = 20;

    /// <summary>Returns where the server's own copy of the data comes from.</summary>
    public async Task<DataOrigin> ReadOriginAsync(CancellationToken cancellationToken)
    {
        IReadOnlyDictionary<string, string> settings = await ReadSettingsAsync(cancellationToken);
        bool isMeshOff = settings.GetValueOrDefault("ConnectEnabled") == "false";
        JsonElement? roots = isMeshOff ? null : await FindRootsAsync(cancellationToken);
        if (roots?.TextOrNull("TrustDomain") is not { Length: > 0 } trustDomain)
        {
            JsonElement servers = await GetAsync("v1/catalog/service/consul?stale", "service:read", cancellationToken);
            return new DataOrigin(Name) { ServerIds = [.. servers.Items().Select(static node => node.Text("ID"))] };
        }

        // A root with intermediates is from Vault or from another datacenter, and can be older than the data.
        JsonElement firstRoot = roots
            .Value.Items("Roots")
            .FirstOrDefault(static root =>
                root.Number("CreateIndex") <= LastFoundingIndex && !root.Texts("IntermediateCerts").Any()
            );
        return new DataOrigin(Name)
        {
            TrustDomain = trustDomain,
            HasOwnDomain = settings.Count == 0 ? null : DataIdentity.ChoosesTrustDomain(settings),
            Start = firstRoot.Time("NotBefore"),
        };
    }

    /// <summary>Returns whether the server connects to the peers in its data.</summary>
    public async Task<bool> HasPeeringAsync(CancellationToken cancellationToken) =>
        (await ReadDebugConfigAsync(cancellationToken)).Find("PeeringEnabled") is { ValueKind: JsonValueKind.True };

    // Empty if the token cannot read the settings.
    private async Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync(CancellationToken cancellationToken)
    {
        if (Server is { Settings.Count: > 0 })
        {
            return Server.Settings;
        }

        return ParseSettings(await TryGetAsync("v1/agent/self", "agent:read", cancellationToken) ?? default);
    }

    // This needs no token, and new servers can reject the earlier one.
    private async Task<JsonElement?> FindRootsAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetWithoutTokenAsync("v1/connect/ca/roots?stale", cancellationToken);
        return ReportsMeshOff(response) ? null : ParseJson(EnsureSuccess(response, "none"));
    }

    private static bool ReportsMeshOff(ConsulResponse response) =>
        response.Status == 404
        || (
            response.Status != 200
            && GetText(response).Contains("Connect must be enabled", StringComparison.OrdinalIgnoreCase)
        );
}
