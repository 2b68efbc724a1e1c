using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>A key whose name Consul rejects, as a prefix selects it.</summary>
/// <param name="Obstacle">Why the key cannot be deleted, as a sentence. Null if nothing prevents that.</param>
/// <param name="Entry">Null if the key does not exist, or if there is an obstacle.</param>
internal sealed record RejectedKey(string? Obstacle, string? Prefix = null, KeyEntry? Entry = null);

/// <summary>
/// Deletes keys that an earlier version of Consul has stored, and whose names it now rejects. A request can select such
/// a key only by a prefix of its name.
/// </summary>
internal sealed class RejectedKeys(DataSource source)
{
    // Each prefix costs a request, and an error in Consul's log.
    private const int MaxTriedPrefixes = 256;

    private readonly KeyReader reader = new(source);

    /// <param name="selectedNames">The names of all keys that the command deletes.</param>
    public async Task<RejectedKey> FindAsync(
        string name,
        IReadOnlySet<string> selectedNames,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (await FindAcceptedPrefixAsync(name, cancellationToken) is not { } prefix)
            {
                return new RejectedKey("The command found no prefix of the name that Consul accepts.");
            }

            string[] names = await reader.ListNamesAsync(prefix, cancellationToken);
            if (!names.Contains(name))
            {
                return new RejectedKey(Obstacle: null);
            }

            if (DescribeOtherKeys(prefix, names, selectedNames) is { } obstacle)
            {
                return new RejectedKey(obstacle);
            }

            // One response has the values of all these keys.
            if (names.Length > KeyEntry.MaxTransactionOperations)
            {
                return new RejectedKey($"Too many other keys start with '{new KeyEntry(prefix, [])}'.");
            }

            KeyEntry[] keys = await source.Agent.ReadTreeAsync(prefix, source.Scope, cancellationToken);
            return new RejectedKey(Obstacle: null, prefix, Array.Find(keys, key => key.Name == name));
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            return new RejectedKey($"The token cannot read the keys that start like it. {exception.Message}");
        }
    }

    /// <summary>Deletes the keys with a prefix, if all of them are selected.</summary>
    /// <returns>Why nothing was deleted, as a sentence. Null after the deletion.</returns>
    /// <remarks>Consul denies the deletion if ACLs hide a key with the prefix, so the list is complete.</remarks>
    public async Task<string?> DeleteAsync(
        string prefix,
        IReadOnlySet<string> selectedNames,
        CancellationToken cancellationToken
    )
    {
        string[] names = await reader.ListNamesAsync(prefix, cancellationToken);
        if (DescribeOtherKeys(prefix, names, selectedNames) is { } obstacle)
        {
            return obstacle;
        }

        // This deletion has no check-and-set, so a key that a client has created since the list is written again.
        KeyEntry[] deletedKeys = await source.Agent.DeleteTreeAsync(prefix, source.Scope, CancellationToken.None);
        foreach (KeyEntry key in deletedKeys.Where(key => !selectedNames.Contains(key.Name)))
        {
            await new LiveKeyTarget(source).SendAsync(
                (agent, scope) => agent.WriteKeysAsync([key with { Index = 0 }], scope, CancellationToken.None),
                CancellationToken.None
            );
        }

        return null;
    }

    private static string? DescribeOtherKeys(string prefix, string[] names, IReadOnlySet<string> selectedNames)
    {
        string[] otherKeys =
        [
            .. names.Where(name => !selectedNames.Contains(name)).Select(static name => $"'{new KeyEntry(name, [])}'"),
        ];
        return otherKeys.Length == 0
            ? null
            : $"Consul can delete it only with all keys that start with '{new KeyEntry(prefix, [])}', "
                + $"which include {KeyTally.List(otherKeys)}.";
    }

    // The longest prefix selects the fewest keys. The rules for names differ between versions, so Consul is asked.
    private async Task<string?> FindAcceptedPrefixAsync(string name, CancellationToken cancellationToken)
    {
        int minLength = Math.Max(1, name.Length - MaxTriedPrefixes);
        for (int length = name.Length - 1; length >= minLength; length--)
        {
            string prefix = name[..length];
            if (char.IsHighSurrogate(prefix[^1]))
            {
                continue;
            }

            if (await source.Agent.ReadKeysAsync([prefix], source.Scope, cancellationToken) is not null)
            {
                return prefix;
            }
        }

        return null;
    }
}
