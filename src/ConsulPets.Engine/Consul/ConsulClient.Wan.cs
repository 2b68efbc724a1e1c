using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>Requests about other datacenters.</content>
internal sealed partial class ConsulClient
{
    /// <param name="datacenter">The agent's own datacenter.</param>
    public async Task<ObservedWan> WanAsync(string datacenter, CancellationToken cancellationToken)
    {
        JsonElement self = await TryGetAsync("v1/agent/self", "agent:read", cancellationToken) ?? default;
        string? primary = self.TextOrNull("DebugConfig", "PrimaryDatacenter");
        return new ObservedWan(
            datacenter,
            primary is "" ? datacenter : primary,
            [.. self.Texts("DebugConfig", "RetryJoinWAN")],
            (await MembersAsync(wan: true, cancellationToken)).Members
        );
    }

    /// <summary>Returns the Raft configuration and the health of another datacenter, to which the agent forwards the requests.</summary>
    public async Task<ObservedConsul> DatacenterAsync(string name, ObservedWan wan, CancellationToken cancellationToken)
    {
        string query = $"?dc={Uri.EscapeDataString(name)}";
        var view = new ObservedConsul
        {
            AnsweredBy = Name,
            Members = [.. wan.Members.Where(member => member.Datacenter == name)],
            Peers = [.. ConsulJson.Peers(await GetAsync($"v1/operator/raft/configuration{query}&stale", "operator:read", cancellationToken))],
        };
        return view.HasLeader ? view with { Health = [.. ConsulJson.Health(Json(await AutopilotHealthAsync(cancellationToken, query)))] } : view;
    }
}
