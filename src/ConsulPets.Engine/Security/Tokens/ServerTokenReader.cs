using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Finds the tokens in the settings of the servers that were replaced or deleted.</summary>
internal sealed class ServerTokenReader(ClusterConnection cluster, PetSetObservation set)
{
    /// <returns>Null if the set has no Secret with a token.</returns>
    public async Task<ObservedServerTokens?> ReadAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        if (workload.Credentials.Token is null || set.Consul is not { HasAcls: true })
        {
            return null;
        }

        var credentials = new PetSetCredentials(cluster.Api, workload);
        Task<StoredToken?> storedRead = new ManagementTokenStore(cluster.Api, workload).FindAsync(cancellationToken);
        Task<string?> initialRead = credentials.FindInitialTokenAsync(cancellationToken);
        Task<string?> dnsRead = credentials.FindDnsTokenAsync(cancellationToken);
        await Task.WhenAll(storedRead, initialRead, dnsRead);
        if (await storedRead is not { } stored)
        {
            return null;
        }

        // New-ConsulPetSet stores the same token in both places. Other settings can have a second one on purpose.
        string? otherToken = await initialRead == stored.Current ? null : await initialRead;
        bool isOwnSet = workload.TokenSecret == SecretNames.Token(workload.Name);
        return new ObservedServerTokens
        {
            IsRotating = stored.Previous.Length > 0,
            CanReviveOtherToken = otherToken is not null && (isOwnSet || await IsDeletedAsync(otherToken)),
            LacksDnsToken = await dnsRead is { } dnsToken && await IsDeletedAsync(dnsToken),
        };

        async Task<bool> IsDeletedAsync(string secret)
        {
            ConsulClient leader = cluster.Agent(workload, ReadOrder.PreferLeader(set));
            return set.Consul.HasLeader && await leader.FindTokenBySecretAsync(secret, cancellationToken) is null;
        }
    }
}
