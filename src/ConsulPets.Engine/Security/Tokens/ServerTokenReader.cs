using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Finds the tokens in the settings of the servers that were replaced or deleted.</summary>
internal sealed class ServerTokenReader(ClusterConnection cluster, PetSetObservation set)
{
    /// <returns>Null if the set has no ACLs.</returns>
    public async Task<ObservedServerTokens?> ReadAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        if (set.Consul is not { HasAcls: true })
        {
            return null;
        }

        var credentials = new PetSetCredentials(cluster.Api, workload);
        Task<StoredToken?> storedRead = new ManagementTokenStore(cluster.Api, workload).FindAsync(cancellationToken);
        Task<string?> initialRead = credentials.FindInitialTokenAsync(cancellationToken);
        Task<string?> dnsRead = credentials.FindDnsTokenAsync(cancellationToken);
        Task<Result<IReadOnlyList<AclToken>>> revivedRead = TolerantRead.RunAsync(() =>
            FindRevivedAsync(cancellationToken)
        );
        await Task.WhenAll(storedRead, initialRead, dnsRead, revivedRead);
        if (await storedRead is not { } stored)
        {
            return new ObservedServerTokens { RevivedTokens = await revivedRead };
        }

        // New-ConsulPetSet stores the same token in both places. Other settings can have a second one on purpose.
        string? otherToken = await initialRead == stored.Current ? null : await initialRead;
        bool isOwnSet = workload.TokenSecret == SecretNames.Token(workload.Name);
        string? dnsToken = await dnsRead;
        bool lacksDnsToken = dnsToken is not null && await IsDeletedAsync(dnsToken);
        bool expectsDns = dnsToken is not null && !lacksDnsToken && set.Consul.HasLeader;
        string[]? serversWithoutDns = expectsDns
            ? await cluster.ReadOptionalAsync(FindServersWithoutDnsAsync, cancellationToken)
            : null;
        return new ObservedServerTokens
        {
            IsRotating = stored.Previous.Length > 0,
            CanReviveOtherToken = otherToken is not null && (isOwnSet || await IsDeletedAsync(otherToken)),
            LacksDnsToken = lacksDnsToken,
            ServersWithoutDns = serversWithoutDns ?? [],
            RevivedTokens = await revivedRead,
        };

        async Task<bool> IsDeletedAsync(string secret)
        {
            ConsulClient leader = cluster.Agent(workload, ReadOrder.PreferLeader(set));
            return set.Consul.HasLeader && await leader.FindTokenBySecretAsync(secret, cancellationToken) is null;
        }
    }

    private async Task<string[]> FindServersWithoutDnsAsync(CancellationToken cancellationToken)
    {
        DnsAccess dns = await DnsAccess.OpenAsync(cluster, set, cancellationToken);
        return await dns.FindSilentServersAsync([.. ReadOrder.GetHealthyPods(set)], cancellationToken);
    }

    private async Task<IReadOnlyList<AclToken>?> FindRevivedAsync(CancellationToken cancellationToken)
    {
        var store = new RevokedTokenStore(cluster, set.Workload);
        RevokedTokens revoked = await store.ReadWithNeighborsAsync(set, cancellationToken);
        if (revoked.IsEmpty || set.Consul is not { HasLeader: true })
        {
            return null;
        }

        ObservedPod pod = ReadOrder.PreferFollower(set);
        var (tokens, _) = await new LargeReader(cluster, set).ReadAsync(
            pod,
            static sizes => sizes.UncountedList,
            agent => agent.ReadTokensAsync(string.Empty, stale: true, cancellationToken),
            cancellationToken
        );
        return await RevokedTokenStore.FindRevivedAsync(cluster.Agent(set, pod), revoked, tokens, cancellationToken);
    }
}
