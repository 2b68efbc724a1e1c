using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Revokes a token. Its policy goes last, because the next run finds the rest through it.</summary>
internal sealed class TokenRemover(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ConsulClient leader = cluster.Agent(set.Workload, ReadOrder.PreferLeader(set));
    private readonly ServerTokens serverTokens = new(cluster, set);

    // One remover can plan for many tokens.
    private IReadOnlyList<AclToken>? tokens;
    private IReadOnlyList<TokenPlace>? places;

    /// <param name="name">A name from New-ConsulToken, an accessor ID, or a description.</param>
    /// <exception cref="ConsulPetsException">TokenNotFound, TokenInUse, and others.</exception>
    public async Task<TokenRemoval> PlanAsync(string name, CancellationToken cancellationToken)
    {
        NamedToken? named = TokenRequest.IsValidName(name)
            ? await TokenReader.ReadNamedAsync(leader, name, cancellationToken)
            : null;
        if (named is not { HasOwnPolicy: true })
        {
            AclToken token = await FindOneAsync(name, cancellationToken);
            if (TokenNames.FindName(token) is { } ownName)
            {
                named = await TokenReader.ReadNamedAsync(leader, ownName, cancellationToken);
            }

            if (named is not { HasOwnPolicy: true })
            {
                await CheckUnusedAsync(token, allowsDns: false, cancellationToken);
                return new TokenRemoval(TokenNames.GetDisplayName(token), [token]);
            }
        }

        return await PlanAsync(named, cancellationToken);
    }

    public async Task RunAsync(TokenRemoval removal, CancellationToken cancellationToken)
    {
        if (removal.IsDnsToken)
        {
            DnsAccess dns = await DnsAccess.OpenAsync(cluster, set, cancellationToken);
            await dns.SetTokenAsync(null, cancellationToken);
        }

        if (removal.WidensAnonymous)
        {
            await leader.ChangeAnonymousPoliciesAsync(ids => ids.Except([removal.Policy!.ID]), cancellationToken);
        }

        foreach (AclToken token in removal.Tokens)
        {
            await leader.DeleteTokenAsync(token.AccessorID, cancellationToken);
            cluster.OnWritten?.Invoke($"Revoke {token.AccessorID}");
        }

        foreach (TokenSecret secret in removal.Secrets)
        {
            await cluster.Api.DeleteAsync(
                KubernetesResource.Secrets,
                secret.Namespace,
                secret.Name,
                secret.Uid,
                cancellationToken
            );
            cluster.OnWritten?.Invoke($"Secret {secret.Path}");
        }

        if (removal is { Policy: { } policy, KeepsPolicy: false })
        {
            await leader.DeletePolicyAsync(policy, cancellationToken);
            cluster.OnWritten?.Invoke($"Policy {policy.Name}");
        }
    }

    private async Task<TokenRemoval> PlanAsync(NamedToken named, CancellationToken cancellationToken)
    {
        AclPolicy policy = named.Policy!;
        bool isForDns = policy.Rules == new TokenRequest(named.Name) { Purpose = ConsulTokenPurpose.Dns }.FormatRules();
        bool isDnsToken = false;
        string? secret = null;
        foreach (AclToken token in named.OwnTokens)
        {
            isDnsToken |= await CheckUnusedAsync(token, isForDns, cancellationToken);
            secret = await leader.ReadSecretAsync(token.AccessorID, cancellationToken);
        }

        // A namespace that the account cannot read must not keep a leaked token alive.
        var secrets = new TokenSecrets(cluster, set);
        var ownSecrets = new List<TokenSecret>();
        foreach (string namespaceName in TokenNames.GetSecretNamespaces(policy))
        {
            try
            {
                TokenSecret[] found = await secrets.ReadAllAsync(
                    [namespaceName],
                    named.Name,
                    secret,
                    cancellationToken
                );
                ownSecrets.AddRange(found.Where(static item => item.IsOwn));
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
            {
                string path = new TokenSecret(namespaceName, named.Name).Path;
                cluster.OnWarning?.Invoke($"The Secret '{path}' stays, because your account cannot read it.");
            }
        }

        bool widensAnonymous = isForDns && named.OtherTokens.Any(IsAnonymous);
        bool hasOtherTokens = named.OtherTokens.Any(token => !(widensAnonymous && IsAnonymous(token)));
        return new TokenRemoval(named.Name, [.. named.OwnTokens])
        {
            IsDnsToken = isDnsToken,
            WidensAnonymous = widensAnonymous,
            Secrets = ownSecrets,
            Policy = policy,
            KeepsPolicy = hasOtherTokens || await leader.HasRolesAsync(policy, cancellationToken),
        };

        static bool IsAnonymous(AclToken token) => token.AccessorID == AclToken.AnonymousAccessor;
    }

    private async Task<AclToken> FindOneAsync(string name, CancellationToken cancellationToken)
    {
        tokens ??= await new TokenReader(cluster, set).ListAsync(cancellationToken);
        AclToken[] matches =
        [
            .. tokens.Where(token => token.AccessorID == name || TokenNames.GetDisplayName(token) == name),
        ];

        return matches switch
        {
            [var match] => match,
            [] => throw TokenRules.RefuseMissing(set.Workload, name).ToException(set.Workload.FullName),
            _ => throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                FormattableString.Invariant($"{matches.Length} tokens have the description '{name}'."),
                "Specify an accessor ID, or pipe the tokens from Get-ConsulToken.",
                name
            ),
        };
    }

    /// <summary>Refuses a token that the servers, the chart, or the backups need.</summary>
    /// <returns>Whether the servers use it for DNS, which New-ConsulToken has set up.</returns>
    private async Task<bool> CheckUnusedAsync(AclToken token, bool allowsDns, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        string secret = await leader.ReadSecretAsync(token.AccessorID, cancellationToken);
        places ??= await ReadPlacesAsync(cancellationToken);
        TokenPlace[] uses = [.. places.Where(place => place.Contains(secret))];
        TokenPlace? use = uses.FirstOrDefault(place => !(allowsDns && place.CanBeForDns));
        TokenRules.CheckRemoval(workload, token, use)?.Throw(TokenNames.GetDisplayName(token));
        return uses.Length > 0;
    }

    private async Task<IReadOnlyList<TokenPlace>> ReadPlacesAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        Task<SourceEntry[]> tokenSecrets = serverTokens.ReadTokenSecretsAsync(cancellationToken);
        Task<TemplateSources> settings = serverTokens.ReadSettingsAsync(cancellationToken);
        Task<PersistedToken[]> persistedTokens = serverTokens.ReadPersistedAsync(cancellationToken);
        await Task.WhenAll(tokenSecrets, settings, persistedTokens);
        return
        [
            .. (await tokenSecrets).Concat((await settings).ListAllEntries()).Select(ToPlace),
            new("the Pod template", (await settings).Workload.GetRawText()),
            .. (await persistedTokens).Select(static token => new TokenPlace(
                $"the data folder of {token.Server.Name}, as its token '{token.Setting}'",
                token.Secret
            )
            {
                CanBeForDns = token.Setting == DnsAccess.Setting,
            }),
        ];

        TokenPlace ToPlace(SourceEntry entry) =>
            new($"the {entry.Kind} '{entry.Name}'", entry.Text)
            {
                IsManagementToken =
                    new CredentialReference(entry.Kind, entry.Name, entry.Key) == workload.Credentials.Token,
                CanBeForDns = entry.Name == SecretNames.ServerSecrets(workload.Name),
            };
    }
}
