using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>
/// The gossip keys in the Secret that the servers read when they start: the current one, and the next or previous one
/// during a rotation. New-ConsulPetSet stores the current key in a configuration file, and HashiCorp's Helm chart in an
/// entry of its own.
/// </summary>
internal sealed class GossipKeySecret(KubernetesApi api, ObservedWorkload workload)
{
    private const string NextEntry = "gossip-next";
    private const string PreviousEntry = "gossip-previous";
    private const string LegacyPreviousEntry = "gossip-former";
    private const string Setting = "encrypt";

    private readonly ServerSecret secret = new(
        api,
        workload.Namespace,
        workload.Credentials.GossipKey?.Name ?? string.Empty
    );
    private readonly string entry = workload.Credentials.GossipKey?.Key ?? string.Empty;

    /// <summary>
    /// The entry that client agents can mount. A configuration file also contains the management token.
    /// </summary>
    public string AgentEntry => entry == SecretNames.ConfigurationEntry ? SecretNames.KeyringEntry : entry;

    /// <returns>The keys, and the resource version of the Secret.</returns>
    public async Task<(StoredGossipKeys Keys, string Version)> ReadAsync(CancellationToken cancellationToken)
    {
        JsonElement liveSecret = await FindAsync(cancellationToken);
        string? currentKey = FindCurrentKey(liveSecret);
        if (currentKey is null)
        {
            string reason =
                entry.Length == 0
                    ? "its servers do not read a gossip key from a Secret."
                    : $"the Secret '{secret.Path}' does not contain a gossip key.";
            throw new ConsulPetsException(
                ErrorId.GossipNotEncrypted,
                $"Cannot rotate the gossip key of '{workload.Name}', because {reason}",
                "If the key is stored elsewhere, rotate it with 'consul keyring' and change it there. "
                    + "To encrypt gossip, use Protect-ConsulPetSet.",
                workload.FullName
            );
        }

        string? nextKey = SecretData.FindEntry(liveSecret, NextEntry);
        string? previousKey = SecretData.FindEntry(liveSecret, PreviousEntry)
            ?? SecretData.FindEntry(liveSecret, LegacyPreviousEntry);
        var keys = new StoredGossipKeys(currentKey, nextKey, previousKey)
        {
            IsKeyringOutdated = IsKeyringOutdated(liveSecret),
        };
        return (keys, liveSecret.ResourceVersion());
    }

    /// <summary>Returns the key that servers start with; null if there is none.</summary>
    public async Task<(string? Key, bool IsKeyringOutdated)> ReadCurrentKeyAsync(CancellationToken cancellationToken)
    {
        JsonElement liveSecret = await FindAsync(cancellationToken);
        return (FindCurrentKey(liveSecret), IsKeyringOutdated(liveSecret));
    }

    /// <exception cref="ConsulPetsException">SecretIsManaged.</exception>
    public Task CheckManagerAsync(CancellationToken cancellationToken) => secret.CheckManagerAsync(cancellationToken);

    /// <summary>Stores a new key beside the current one.</summary>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public Task<bool> AddNextAsync(string currentKey, string version, CancellationToken cancellationToken)
    {
        // With both keys, a new agent can join whichever key the members use.
        string nextKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        return ChangeAsync(version, new() { [NextEntry] = nextKey }, [currentKey, nextKey], cancellationToken);
    }

    /// <summary>Makes a key the current one.</summary>
    /// <param name="previous">
    /// The key that a rotation still has to remove from the servers; null if there is none.
    /// </param>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public async Task<bool> PromoteAsync(
        string key,
        string? previous,
        string version,
        CancellationToken cancellationToken
    )
    {
        string entryValue = key;
        if (entry == SecretNames.ConfigurationEntry)
        {
            JsonElement liveSecret = await secret.FindAsync(cancellationToken) ?? default;
            JsonObject configuration = SecretData.ParseConfiguration(liveSecret);
            configuration[Setting] = key;
            entryValue = configuration.ToJsonString();
        }

        var data = new Dictionary<string, string?>
        {
            [entry] = entryValue,
            [PreviousEntry] = previous,
            [NextEntry] = null,
        };
        return await ChangeAsync(version, data, [key], cancellationToken);
    }

    /// <summary>Deletes the previous key.</summary>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public Task<bool> DeletePreviousAsync(string currentKey, string version, CancellationToken cancellationToken) =>
        ChangeAsync(
            version,
            new() { [PreviousEntry] = null, [LegacyPreviousEntry] = null },
            [currentKey],
            cancellationToken
        );

    private async Task<JsonElement> FindAsync(CancellationToken cancellationToken) =>
        entry.Length == 0 ? default : await secret.FindAsync(cancellationToken) ?? default;

    private string? FindCurrentKey(JsonElement liveSecret) =>
        entry == SecretNames.ConfigurationEntry
            ? (string?)SecretData.ParseConfiguration(liveSecret)[Setting]
            : SecretData.FindEntry(liveSecret, entry)?.Trim();

    private bool IsKeyringOutdated(JsonElement liveSecret)
    {
        string? keyring = SecretData.FindEntry(liveSecret, SecretNames.KeyringEntry);
        if (keyring is null)
        {
            return false;
        }

        string? key = FindCurrentKey(liveSecret);
        return key is not null && !keyring.Contains(key, StringComparison.Ordinal);
    }

    // Each write includes the keyring, because versions before 0.6 neither create nor update it.
    private Task<bool> ChangeAsync(
        string version,
        Dictionary<string, string?> data,
        string[] keyring,
        CancellationToken cancellationToken
    )
    {
        if (entry == SecretNames.ConfigurationEntry)
        {
            data[SecretNames.KeyringEntry] = SecretEntries.FormatKeyring(keyring);
        }

        return secret.TryChangeAsync(version, data, cancellationToken);
    }
}
