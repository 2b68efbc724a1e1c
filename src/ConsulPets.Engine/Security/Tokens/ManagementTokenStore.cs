using System.Text.Json;

namespace ConsulPets.Engine.Security;

/// <summary>The Secret with the management token. During a rotation, it also records what is left to do.</summary>
/// <param name="Next">The new token, until it has replaced the current one.</param>
/// <param name="Previous">The tokens to revoke. Empty if no rotation is in progress.</param>
/// <param name="AreRestarted">Whether all servers have restarted with the new token.</param>
internal sealed record StoredToken(string Current, string? Next, string[] Previous, bool AreRestarted, string Version);

/// <summary>Reads the Secret with the management token of a set.</summary>
internal sealed class ManagementTokenStore(KubernetesApi api, ObservedWorkload workload)
{
    public const string NextEntry = "next-token";
    public const string PreviousEntry = "previous-tokens";
    public const string RestartedEntry = "servers-restarted";

    /// <returns>Null if the Secret is missing or empty.</returns>
    public async Task<StoredToken?> FindAsync(CancellationToken cancellationToken)
    {
        if (workload.Credentials.Token is not { } reference)
        {
            return null;
        }

        var secret = new ServerSecret(api, workload.Namespace, reference.Name);
        JsonElement json = await secret.FindAsync(cancellationToken) ?? default;
        if (SecretData.FindEntry(json, reference.Key) is not { } current)
        {
            return null;
        }

        return new StoredToken(
            current.Trim(),
            SecretData.FindEntry(json, NextEntry),
            SecretData.FindEntry(json, PreviousEntry)?.Split(' ') ?? [],
            SecretData.FindEntry(json, RestartedEntry) is not null,
            json.ResourceVersion()
        );
    }
}
