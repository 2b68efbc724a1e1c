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

    /// <summary>Returns null if the datacenter does not replicate ACLs. Needs no permission.</summary>
    public async Task<ObservedReplication?> ReplicationAsync(CancellationToken cancellationToken)
    {
        JsonElement status = await GetAsync("v1/acl/replication", "none", cancellationToken);
        bool hasFailed = status.Time("LastError") > (status.Time("LastSuccess") ?? default(DateTimeOffset));
        return status.Is("Enabled")
            ? new(
                status.Text("SourceDatacenter"),
                hasFailed ? SecretPatterns.Hide(status.Text("LastErrorMessage")) : null
            )
            : null;
    }

    /// <summary>
    /// Sends a request to each datacenter that is alive in gossip, because gossip uses another port and no certificate.
    /// </summary>
    public async Task<ObservedWan> TryDatacentersAsync(ObservedWan wan, CancellationToken cancellationToken)
    {
        string[] alive = [.. wan.Others.Where(name => wan.StatusOf(name) is WanStatus.Connected or WanStatus.Degraded)];
        string?[] errors = await Task.WhenAll(alive.Select(ErrorAsync));
        return wan with
        {
            Failures = alive
                .Zip(errors)
                .Where(static one => one.Second is not null)
                .ToDictionary(static one => one.First, static one => one.Second!),
        };

        async Task<string?> ErrorAsync(string name)
        {
            try
            {
                await LeaderAddressAsync(cancellationToken, $"?dc={Uri.EscapeDataString(name)}");
                return null;
            }
            catch (ConsulPetsException exception) when (!exception.EndsCommand)
            {
                return exception.Message;
            }
        }
    }

    /// <summary>
    /// Returns the Raft configuration and the health of another datacenter, to which the agent forwards the requests.
    /// </summary>
    public async Task<ObservedConsul> DatacenterAsync(string name, ObservedWan wan, CancellationToken cancellationToken)
    {
        string query = $"?dc={Uri.EscapeDataString(name)}";
        ObservedMember[] members =
        [
            .. wan
                .Members.Where(member => member.Datacenter == name)
                .Select(member => member with { Name = member.Name[..^(name.Length + 1)] }),
        ];
        string? leader = await LeaderAddressAsync(cancellationToken, query);
        JsonElement raft = await GetAsync(
            $"v1/operator/raft/configuration{query}&stale",
            "operator:read",
            cancellationToken
        );
        return new ObservedConsul
        {
            AnsweredBy = Name,
            Members = members,
            Peers = RaftConfiguration.Complete([.. ConsulJson.Peers(raft)], members, leader),
            Health = leader is null
                ? null
                : [.. ConsulJson.Health(Json(await AutopilotHealthAsync(cancellationToken, query)))],
        };
    }
}
