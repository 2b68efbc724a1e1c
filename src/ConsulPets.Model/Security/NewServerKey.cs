namespace ConsulPets.Security;

/// <summary>The gossip key that a server without data starts with, and those in use.</summary>
/// <param name="StoredKey">The key in the Secret. Null if it contains none. Secret.</param>
/// <param name="Pools">Empty if the servers do not encrypt gossip.</param>
internal sealed record GossipKeyUse(string? StoredKey, IReadOnlyList<GossipPool> Pools)
{
    /// <summary>
    /// Whether the entry for client agents lacks the stored key, as after a rotation with version 0.5.
    /// </summary>
    public bool IsKeyringOutdated { get; init; }

    /// <summary>
    /// Whether such a server can join: it has only the stored key, so the others must encrypt with this one. Consul
    /// prefers the keyring on a volume to the Secret, so servers with data run on although the Secret contains another
    /// key.
    /// </summary>
    public bool CanNewServerJoin
    {
        get
        {
            if (StoredKey is null)
            {
                return Pools.Count == 0;
            }

            return Pools.Count > 0 && Pools.All(pool => EncryptsWith(pool, StoredKey));
        }
    }

    // Consul before 1.8 reports only which keys are installed.
    private static bool EncryptsWith(GossipPool pool, string key) =>
        pool.PrimaryKeys is null
            ? pool.Keys.ContainsKey(key)
            : pool.PrimaryKeys.Keys.All(primaryKey => primaryKey == key);
}

/// <summary>Decides whether a server that starts without data could join the others.</summary>
internal static class NewServerKey
{
    /// <param name="isRequired">
    /// Whether an unknown key is a reason to refuse, because a healthy server would lose its data.
    /// </param>
    public static PlanRefusal? CheckCanJoin(ObservedWorkload workload, Result<GossipKeyUse>? keys, bool isRequired)
    {
        if (keys?.Failure is { } failure)
        {
            return isRequired
                ? new PlanRefusal(
                    failure.ErrorId,
                    $"Cannot check whether a server with an empty volume could join '{workload.Name}'. "
                        + $"{failure.Message}",
                    failure.Advice
                )
                : null;
        }

        if (keys is null || !keys.TryGet(out GossipKeyUse? keyUse, out _) || keyUse.CanNewServerJoin)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.GossipKeyDiffers,
            $"A server with an empty volume would not be able to join '{workload.Name}'. "
                + $"{DescribeMismatch(workload, keyUse)}",
            SuggestFix(workload, keyUse)
        );
    }

    /// <summary>Returns why the key in the Secret does not fit.</summary>
    public static string DescribeMismatch(ObservedWorkload workload, GossipKeyUse keys)
    {
        string? secret = workload.Credentials.GossipKey?.Name;
        return keys.Pools.Count == 0
            ? $"The running servers do not encrypt gossip, but the Secret '{secret}' contains a key."
            : $"The Secret '{secret}' does not contain the gossip key in use.";
    }

    private static string SuggestFix(ObservedWorkload workload, GossipKeyUse keys) =>
        keys.Pools.Count == 0
            ? "Remove the key from the Pod template."
            : Advice
                .Run("To store the servers' key in the Secret", $"Update-ConsulGossipKey {workload.Name}")
                .Format(workload.Scope);
}
