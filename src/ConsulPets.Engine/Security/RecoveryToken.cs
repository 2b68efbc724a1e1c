using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Security;

/// <summary>The only token that the API of an agent accepts after a restart without a leader.</summary>
internal sealed class RecoveryToken(KubernetesApi api)
{
    /// <summary>Returns whether a set has ACLs but no recovery token, because an earlier version created it.</summary>
    /// <returns>False also for a set whose Secrets are not of this module.</returns>
    public async Task<bool> IsMissingAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        await FindWithoutTokenAsync(workload, cancellationToken) is not null;

    /// <summary>Adds a recovery token to a set that lacks one. Its servers use it from their next start.</summary>
    public async Task AddAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        while (await FindWithoutTokenAsync(workload, cancellationToken) is { } secret)
        {
            JsonObject configuration = SecretData.ParseConfiguration(secret);
            configuration["acl"]!["tokens"]![SecretNames.RecoveryToken] = Guid.NewGuid().ToString();
            var data = new Dictionary<string, string?>
            {
                [SecretNames.ConfigurationEntry] = configuration.ToJsonString(),
            };
            await new ServerSecret(api, workload.Namespace, SecretNames.ServerSecrets(workload.Name)).TryChangeAsync(
                secret.ResourceVersion(),
                data,
                cancellationToken
            );
        }
    }

    private async Task<JsonElement?> FindWithoutTokenAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (workload.TokenSecret != SecretNames.Token(workload.Name))
        {
            return null;
        }

        JsonElement? secret = await new PetSetSecrets(api).FindAsync(
            workload.Namespace,
            SecretNames.ServerSecrets(workload.Name),
            cancellationToken
        );
        JsonObject configuration = SecretData.ParseConfiguration(secret ?? default);
        if (configuration["acl"]?["tokens"] is not JsonObject tokens)
        {
            return null;
        }

        return tokens.ContainsKey(SecretNames.RecoveryToken) ? null : secret;
    }
}
