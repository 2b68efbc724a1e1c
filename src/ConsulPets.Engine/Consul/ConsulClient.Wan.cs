using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>Requests about other datacenters.</content>
internal sealed partial class ConsulClient
{
    /// <param name="datacenter">The agent's own datacenter.</param>
    public async Task<ObservedWan> ReadWanAsync(string datacenter, CancellationToken cancellationToken)
    {
        JsonElement self = await TryGetAsync("v1/agent/self", "agent:read", cancellationToken) ?? default;
        string? primaryDatacenter = self.TextOrNull("DebugConfig", "PrimaryDatacenter");
        (IReadOnlyList<ObservedMember> members, _) = await ReadMembersAsync(wan: true, cancellationToken);
        return new ObservedWan(
            datacenter,
            primaryDatacenter is "" ? datacenter : primaryDatacenter,
            [.. self.Texts("DebugConfig", "RetryJoinWAN")],
            members
        );
    }

    /// <summary>Returns null if the datacenter does not replicate ACLs. Needs no permission.</summary>
    public async Task<ObservedReplication?> FindReplicationAsync(CancellationToken cancellationToken)
    {
        JsonElement status = await GetAsync("v1/acl/replication", "none", cancellationToken);
        if (!status.Is("Enabled"))
        {
            return null;
        }

        DateTimeOffset lastError = status.Time("LastError") ?? DateTimeOffset.MinValue;
        DateTimeOffset lastSuccess = status.Time("LastSuccess") ?? DateTimeOffset.MinValue;
        string? error = lastError > lastSuccess ? SecretPatterns.Hide(status.Text("LastErrorMessage")) : null;
        return new ObservedReplication(status.Text("SourceDatacenter"), error)
        {
            LastSuccess = lastSuccess.Year > 1 ? lastSuccess : null,
        };
    }

    /// <summary>
    /// Sends a request to each datacenter that is alive in gossip, because gossip uses another port and no certificate.
    /// </summary>
    public async Task<ObservedWan> ProbeDatacentersAsync(ObservedWan wan, CancellationToken cancellationToken)
    {
        string[] aliveDatacenters =
        [
            .. wan.OtherDatacenters.Where(name => wan.GetStatus(name) is WanStatus.Connected or WanStatus.Degraded),
        ];
        var probes = await Task.WhenAll(aliveDatacenters.Select(ProbeAsync));
        return wan with
        {
            Failures = probes
                .Where(static probe => probe.Error is not null)
                .ToDictionary(static probe => probe.Name, static probe => probe.Error!),
            Leaderless =
            [
                .. probes
                    .Where(static probe => probe is { Leader: null, Error: null })
                    .Select(static probe => probe.Name),
            ],
        };

        async Task<(string Name, string? Leader, string? Error)> ProbeAsync(string name)
        {
            try
            {
                return (
                    name,
                    await FindLeaderAddressAsync(cancellationToken, $"?dc={Uri.EscapeDataString(name)}"),
                    null
                );
            }
            catch (ConsulPetsException exception) when (!exception.EndsCommand)
            {
                return (name, null, exception.Message);
            }
        }
    }

    /// <summary>
    /// Returns the Raft configuration and the health of another datacenter, to which the agent forwards the requests.
    /// </summary>
    public async Task<ObservedConsul> ReadDatacenterAsync(
        string name,
        ObservedWan wan,
        CancellationToken cancellationToken
    )
    {
        string query = $"?dc={Uri.EscapeDataString(name)}";
        ObservedMember[] members =
        [
            .. wan
                .Members.Where(member => member.Datacenter == name)
                .Select(member => member with { Name = member.Name[..^(name.Length + 1)] }),
        ];
        string? leader = await FindLeaderAddressAsync(cancellationToken, query);
        JsonElement raft = await GetAsync(
            $"v1/operator/raft/configuration{query}&stale",
            "operator:read",
            cancellationToken
        );
        IReadOnlyList<ObservedServerHealth>? health = null;
        if (leader is not null)
        {
            ConsulResponse report = await RequestAutopilotHealthAsync(cancellationToken, query);
            health = [.. ConsulJson.ParseHealth(ParseJson(report))];
        }

        return new ObservedConsul
        {
            AnsweredBy = Name,
            Members = members,
            Peers = RaftConfiguration.Complete([.. ConsulJson.ParsePeers(raft)], members, leader),
            Health = health,
        };
    }
}
