using ConsulPets.Engine.Security;
using ConsulPets.Security;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Carries two facts over a restore: the management token in the set's Secret works, and revoked tokens do not.
/// </summary>
internal sealed class TokenKeeper(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly RevokedTokenStore store = new(cluster, workload);

    // The restores for which a step is done. One command can end an interrupted restore before it starts its own.
    private string? recreatedRun;
    private string? revokedRun;

    private RevokedTokens revoked = RevokedTokens.None;
    private List<SavedToken>? savedTokens;

    /// <summary>
    /// Returns the token in the set's Secret if the restore keeps it. A token that is not known to have had all
    /// permissions must not get them.
    /// </summary>
    public async Task<string?> FindKeptTokenAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (set.Consul is not { HasAcls: true })
        {
            return null;
        }

        // Consul's API accepts only a UUID as a secret.
        if (await FindStoredAsync(cancellationToken) is not { Current: var secret } || !Guid.TryParse(secret, out _))
        {
            return null;
        }

        if (await cluster.Agent(set).FindTokenBySecretAsync(secret, cancellationToken) is { } token)
        {
            return token is { IsManagement: true, ExpirationTime: null } ? secret : null;
        }

        // Servers that have lost their data do not know the token.
        RevokedTokens? record = await FindRecordAsync(set, cancellationToken);
        return record?.Successor == RevokedTokens.Hash(secret) ? secret : null;
    }

    /// <summary>
    /// Returns whether the restore has removed the kept token, and a token of the snapshot can create it again by now.
    /// </summary>
    public async Task<bool> CanRecreateAsync(
        PetSetObservation set,
        RestoreState state,
        RestoreRequest request,
        CancellationToken cancellationToken
    )
    {
        if (recreatedRun == state.Run || !state.IsForSnapshot(request.Snapshot))
        {
            return false;
        }

        if (await FindRecordedTokenAsync(state, cancellationToken) is not { } secret)
        {
            return false;
        }

        // The restore can also have removed only the token of the run that sent it.
        bool isDenied = state.Run == request.Run && RestorePlanner.IsDenied(set);
        if (!isDenied && !(await Task.WhenAll(GetAgents(set).Select(LacksTokenAsync))).Contains(true))
        {
            return false;
        }

        return await FindManagingAgentAsync(set, request.Path, cancellationToken) is not null;

        Task<bool> LacksTokenAsync(ConsulClient agent) =>
            cluster.ReadOptionalAsync(
                async deadline => await agent.FindTokenBySecretAsync(secret, deadline) is null,
                cancellationToken
            );
    }

    /// <summary>Creates the kept token with a management token of the snapshot, and continues with it.</summary>
    public async Task RecreateAsync(
        PetSetObservation set,
        RestoreState state,
        string path,
        CancellationToken cancellationToken
    )
    {
        string? secret = await FindRecordedTokenAsync(state, cancellationToken);
        if (secret is not null && await FindManagingAgentAsync(set, path, cancellationToken) is { } agent)
        {
            await agent.CreateManagementTokenAsync(workload.FullName, secret, cancellationToken);
            cluster.Route?.ReplaceToken(secret);
            recreatedRun = state.Run;
        }
    }

    /// <summary>Returns whether the set has revoked tokens that this run has not looked for yet.</summary>
    public async Task<bool> HasTokensToRevokeAsync(
        PetSetObservation set,
        RestoreState state,
        CancellationToken cancellationToken
    )
    {
        if (revokedRun == state.Run || set.Consul is not { HasAcls: true })
        {
            return false;
        }

        RevokedTokens? record = await FindRecordAsync(set, cancellationToken);
        if (record is null)
        {
            cluster.OnWarning?.Invoke(
                $"Revoked tokens can be valid again, because your account cannot read the Secret '{store.Name}'. "
                    + "To find them, run Test-ConsulPetSet with an account that can read it."
            );
        }

        revoked = record ?? RevokedTokens.None;
        if (revoked.IsEmpty)
        {
            revokedRun = state.Run;
        }

        return !revoked.IsEmpty;
    }

    /// <exception cref="ConsulPetsException">TokenInUse.</exception>
    public async Task RevokeAsync(ConsulClient leader, RestoreState state, CancellationToken cancellationToken)
    {
        StoredToken? stored = await FindStoredAsync(cancellationToken);
        string callerAccessor = await leader.ReadCurrentAccessorAsync(cancellationToken);
        var (tokens, _) = await leader.ReadTokensAsync(string.Empty, stale: false, cancellationToken);
        bool isCallerRevoked = false;
        foreach (AclToken token in await RevokedTokenStore.FindRevivedAsync(leader, revoked, tokens, cancellationToken))
        {
            string secret = await leader.ReadSecretAsync(token.AccessorID, cancellationToken);
            if (secret == stored?.Current)
            {
                cluster.OnWarning?.Invoke(
                    $"The Secret '{workload.Credentials.Token!.Name}' has a revoked token, which is valid again. "
                        + "To replace it, run: "
                        + workload.Scope.FormatCommand($"Update-ConsulManagementToken {workload.Name}")
                );
            }
            else if (token.AccessorID == callerAccessor)
            {
                isCallerRevoked = true;
            }
            else if (stored is not null && stored.Previous.Contains(secret))
            {
                // Until its rotation is finished, a new leader would create a deleted token again.
                await leader.DisableTokenAsync(token, cancellationToken);
            }
            else
            {
                await leader.DeleteTokenAsync(token.AccessorID, cancellationToken);
            }
        }

        if (isCallerRevoked)
        {
            throw new ConsulPetsException(
                ErrorId.TokenInUse,
                $"The data of '{workload.Name}' is restored, but the command uses a revoked token that has returned.",
                "To revoke that token and finish the restore, run the command again with another management token.",
                workload.FullName
            );
        }

        revokedRun = state.Run;
    }

    /// <summary>Returns the content of a snapshot without the tokens that the restore revokes.</summary>
    public async Task<SnapshotContent> ExcludeRevokedAsync(RestoreRequest request, CancellationToken cancellationToken)
    {
        if (revoked.IsEmpty)
        {
            return request.Snapshot;
        }

        List<SavedToken> tokens = await SavedToken.ReadAllAsync(request.Path, cancellationToken) ?? [];
        var records = new Dictionary<byte, int>(request.Snapshot.Records)
        {
            [SnapshotRecordType.Token] = tokens.Count(token => !revoked.Contains(token.Secret)),
        };
        return request.Snapshot with { Records = records };
    }

    /// <returns>Null if the account cannot read the record.</returns>
    public Task<RevokedTokens?> FindRecordAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        cluster.TryAsync(
            "cannot read the revoked tokens",
            () => store.ReadWithNeighborsAsync(set, cancellationToken),
            ErrorId.KubernetesForbidden
        );

    private Task<StoredToken?> FindStoredAsync(CancellationToken cancellationToken) =>
        cluster.TryAsync(
            "cannot read the management token",
            () => new ManagementTokenStore(cluster.Api, workload).FindAsync(cancellationToken),
            ErrorId.KubernetesForbidden
        );

    // Somebody can have changed the Secret since the restore began.
    private async Task<string?> FindRecordedTokenAsync(RestoreState state, CancellationToken cancellationToken)
    {
        if (state.TokenHash is null || await FindStoredAsync(cancellationToken) is not { Current: var secret })
        {
            return null;
        }

        return RevokedTokens.Hash(secret) == state.TokenHash ? secret : null;
    }

    // Without a token, the leader is unknown, and a follower can still have the previous data.
    private async Task<ConsulClient?> FindManagingAgentAsync(
        PetSetObservation set,
        string path,
        CancellationToken cancellationToken
    )
    {
        savedTokens ??= await SavedToken.ReadAllAsync(path, cancellationToken) ?? [];
        foreach (SavedToken token in savedTokens.Where(static token => token.IsManagement))
        {
            foreach (ConsulClient agent in GetAgents(set))
            {
                AclToken? knownToken = await cluster.TryAsync(agent.Name, () =>
                    agent.FindTokenBySecretAsync(token.Secret, cancellationToken)
                );
                if (knownToken is { IsManagement: true })
                {
                    return agent.WithToken(token.Secret);
                }
            }
        }

        return null;
    }

    private ConsulClient[] GetAgents(PetSetObservation set) =>
        [
            .. from pod in set.Pods
            where pod is { Running: true, Deleting: false }
            select cluster.Agent(set.Workload, pod),
        ];
}
