using System.Text.Json;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Finds out whether a management token that somebody has replaced can still be used.</summary>
internal sealed class ManagementTokenReader(ClusterConnection cluster, PetSetObservation set)
{
    /// <returns>Null if the set has no Secret with a token.</returns>
    public async Task<ObservedManagementToken?> ReadAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        if (workload.Credentials.Token is not { } reference || set.Consul is not { HasAcls: true })
        {
            return null;
        }

        Task<JsonElement?> secretRead = new ServerSecret(cluster.Api, workload.Namespace, reference.Name).FindAsync(
            cancellationToken
        );
        Task<string?> initialTokenRead = new PetSetCredentials(cluster.Api, workload).FindInitialTokenAsync(
            cancellationToken
        );
        await Task.WhenAll(secretRead, initialTokenRead);
        JsonElement secret = await secretRead ?? default;
        if (SecretData.FindEntry(secret, reference.Key)?.Trim() is not { } storedToken)
        {
            return null;
        }

        if (SecretData.FindEntry(secret, ManagementTokenRotator.PreviousEntry) is not null)
        {
            return new ObservedManagementToken(IsRotating: true, CanReviveOtherToken: false);
        }

        if (await initialTokenRead is not { } initialToken || initialToken == storedToken)
        {
            return new ObservedManagementToken(IsRotating: false, CanReviveOtherToken: false);
        }

        // New-ConsulPetSet stores the same token in both places. Other settings can have a second one on purpose.
        bool isReplaced =
            workload.TokenSecret == SecretNames.Token(workload.Name)
            || (
                set.Consul.HasLeader
                && await cluster.Agent(set).FindTokenBySecretAsync(initialToken, cancellationToken) is null
            );
        return new ObservedManagementToken(IsRotating: false, isReplaced);
    }
}
