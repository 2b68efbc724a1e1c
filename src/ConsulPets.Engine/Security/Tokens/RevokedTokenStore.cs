using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>
/// The Secret that records the revoked tokens of a set. It is outside Consul's data, so a restore does not replace it.
/// It outlives the set, as snapshots do.
/// </summary>
internal sealed class RevokedTokenStore(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string SuccessorEntry = "management-token-hash";

    public string Name => $"{workload.Name}-revoked-tokens";

    /// <summary>Reads the records of all sets that form the Consul cluster, because they share their tokens.</summary>
    public async Task<RevokedTokens> ReadWithNeighborsAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        RevokedTokens own = await ReadAsync(cancellationToken);
        var entries = new Dictionary<string, string>(own.AccessorsByHash);
        PetSetObservation observation = await new NeighborFinder(cluster).AddNeighborsAsync(set, cancellationToken);
        foreach (ObservedNeighbor neighbor in observation.Neighbors)
        {
            RevokedTokens? record = await new RevokedTokenStore(cluster, neighbor.Workload).FindAsync(
                cancellationToken
            );
            foreach ((string hash, string accessor) in (record ?? RevokedTokens.None).AccessorsByHash)
            {
                entries.TryAdd(hash, accessor);
            }
        }

        return own with
        {
            AccessorsByHash = entries,
        };
    }

    /// <summary>Adds the record to those of the sets that keep the data while this set stops.</summary>
    public async Task HandOverAsync(IReadOnlyList<ObservedNeighbor> neighbors, CancellationToken cancellationToken)
    {
        RevokedTokens? record = neighbors.Count == 0 ? null : await FindAsync(cancellationToken);
        if (record is not { IsEmpty: false })
        {
            return;
        }

        foreach (ObservedNeighbor neighbor in neighbors)
        {
            var entries = record.AccessorsByHash.ToDictionary(
                static entry => entry.Key,
                static string? (entry) => entry.Value
            );
            await new RevokedTokenStore(cluster, neighbor.Workload).AddAsync(entries, cancellationToken);
        }
    }

    /// <summary>Records a token, and then deletes it. A token that expires needs no record.</summary>
    public async Task RevokeAsync(ConsulClient leader, AclToken token, CancellationToken cancellationToken)
    {
        if (token.ExpirationTime is null)
        {
            string secret = await leader.ReadSecretAsync(token.AccessorID, cancellationToken);
            await AddAsync(new() { [RevokedTokens.Hash(secret)] = token.AccessorID }, cancellationToken);
        }

        await leader.DeleteTokenAsync(token.AccessorID, cancellationToken);
    }

    /// <summary>Records the management tokens that a rotation revokes, and the token that replaces them.</summary>
    public async Task AddReplacedAsync(ConsulClient leader, StoredToken stored, CancellationToken cancellationToken)
    {
        var entries = new Dictionary<string, string?> { [SuccessorEntry] = RevokedTokens.Hash(stored.Current) };
        RevokedTokens recorded = await cluster.TryAsync($"cannot read {Name}", () => ReadAsync(cancellationToken))
            ?? RevokedTokens.None;
        foreach (string secret in stored.Previous.Where(secret => !recorded.Contains(secret)))
        {
            AclToken? token = await leader.FindTokenBySecretAsync(secret, cancellationToken);
            entries[RevokedTokens.Hash(secret)] = token?.AccessorID ?? string.Empty;
        }

        await AddAsync(entries, cancellationToken);
    }

    /// <summary>Returns the revoked ones among the tokens that Consul has now.</summary>
    public static async Task<List<AclToken>> FindRevivedAsync(
        ConsulClient agent,
        RevokedTokens revoked,
        IEnumerable<AclToken> tokens,
        CancellationToken cancellationToken
    )
    {
        HashSet<string> accessors = [.. revoked.AccessorsByHash.Values];
        var revivedTokens = new List<AclToken>();
        foreach (AclToken token in tokens)
        {
            if (accessors.Contains(token.AccessorID) || await HasRevokedSecretAsync(token))
            {
                revivedTokens.Add(token);
            }
        }

        return revivedTokens;

        // Only a management token can have had several accessor IDs.
        async Task<bool> HasRevokedSecretAsync(AclToken token) =>
            token.IsManagement && revoked.Contains(await agent.ReadSecretAsync(token.AccessorID, cancellationToken));
    }

    // Null if the account cannot read the Secret.
    private Task<RevokedTokens?> FindAsync(CancellationToken cancellationToken) =>
        cluster.TryAsync($"cannot read {Name}", () => ReadAsync(cancellationToken), ErrorId.KubernetesForbidden);

    private async Task<RevokedTokens> ReadAsync(CancellationToken cancellationToken)
    {
        var secret = new ServerSecret(cluster.Api, workload.Namespace, Name);
        JsonElement json = await secret.FindAsync(cancellationToken) ?? default;
        Dictionary<string, string> entries = json.Map("data")
            .ToDictionary(static entry => entry.Key, static entry => SecretData.Decode(entry.Value));
        entries.Remove(SuccessorEntry, out string? successor);
        return new RevokedTokens(entries) { Successor = successor };
    }

    // A merge patch keeps the entries of a command that runs at the same time.
    private async Task AddAsync(Dictionary<string, string?> entries, CancellationToken cancellationToken)
    {
        KubernetesResource resource = KubernetesResource.Secrets;
        var manifest = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = resource.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = Name,
                ["namespace"] = workload.Namespace,
                ["labels"] = new JsonObject { [PetSetLabels.ManagedBy] = PetSetLabels.Manager },
            },
            ["data"] = SecretData.Encode(entries),
        };
        try
        {
            // Another command can create the Secret between the first two requests.
            bool isWritten =
                await MergeAsync() || await cluster.Api.TryCreateAsync(resource, manifest, cancellationToken);
            if (!isWritten && !await MergeAsync())
            {
                throw new ConsulPetsException(
                    ErrorId.KubernetesConflict,
                    $"Another client has deleted the Secret '{Name}' while the command wrote it.",
                    "Run the command again.",
                    workload.FullName
                );
            }
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            // A Secret that cannot be written must not keep a leaked token alive. A warning could stop the command.
            cluster.OnInformation?.Invoke(
                $"Cannot record the revoked token in the Secret '{Name}', so revoke it again after you restore an "
                    + $"older snapshot. {exception.Message}"
            );
        }

        Task<bool> MergeAsync() =>
            cluster.Api.TryMergeAsync(resource, workload.Namespace, Name, manifest, cancellationToken);
    }
}
