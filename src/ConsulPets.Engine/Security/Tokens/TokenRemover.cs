using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Revokes a token. Its policy goes last, because the next run finds the rest through it.</summary>
internal sealed class TokenRemover(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ConsulClient leader = cluster.Agent(set.Workload, ReadOrder.PreferLeader(set));
    private readonly ServerTokens serverTokens = new(cluster, set);

    // One remover can plan for many tokens.
    private IReadOnlyList<AclToken>? tokens;
    private TokenPlace[]? places;
    private TokenPlace[]? persistedPlaces;

    /// <summary>Whether to also revoke a token if the data folders of the servers cannot be read.</summary>
    public bool Force { get; init; }

    /// <param name="name">A name from New-ConsulToken, an accessor ID, or a description.</param>
    /// <exception cref="ConsulPetsException">TokenNotFound, TokenInUse, and others.</exception>
    public async Task<TokenRemoval> PlanAsync(string name, CancellationToken cancellationToken)
    {
        tokens ??= await new TokenReader(cluster, set).ListAsync(cancellationToken);
        AclToken[] matches =
        [
            .. tokens.Where(token => token.AccessorID == name || TokenNames.GetDisplayName(token) == name),
        ];
        string ownName = matches.Select(TokenNames.FindName).OfType<string>().FirstOrDefault(name);
        NamedToken named = TokenRequest.IsValidName(ownName)
            ? await TokenReader.ReadNamedAsync(leader, ownName, cancellationToken)
            : new NamedToken(ownName, null, []);
        AclToken[] otherTokens =
        [
            .. matches.Where(token => !named.HasOwnPolicy || TokenNames.FindName(token) != ownName),
        ];
        switch (named.HasOwnPolicy, otherTokens)
        {
            case (true, []):
                return await PlanAsync(named, cancellationToken);
            case (false, [var token]):
                await CheckUnusedAsync(token, named, cancellationToken);
                return new TokenRemoval(TokenNames.GetDisplayName(token), [token]);
            case (false, []):
                throw TokenRules.RefuseMissing(set.Workload, name).ToException(set.Workload.FullName);
            default:
                throw TokenRules.RefuseAmbiguous(name, matches).ToException(name);
        }
    }

    /// <summary>Waits for other changes of the token, and passes a plan that includes them to a change.</summary>
    public Task LockAsync(TokenRemoval removal, Func<TokenRemoval, Task> change, CancellationToken cancellationToken)
    {
        if (removal.Policy is null)
        {
            return change(removal);
        }

        // A missing permission for Leases must not keep a leaked token alive.
        var tokenLock = new TokenLock(cluster, set, TokenLock.GetPart(removal.Name)) { IsOptional = true };
        return tokenLock.RunAsync(PlanAndChangeAsync, cancellationToken);

        async Task PlanAndChangeAsync()
        {
            NamedToken named = await TokenReader.ReadNamedAsync(leader, removal.Name, cancellationToken);
            if (named.IsForDns)
            {
                (places, persistedPlaces) = (null, null);
            }

            if (named.HasOwnPolicy)
            {
                await change(await PlanAsync(named, cancellationToken));
            }
        }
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
            await new RevokedTokenStore(cluster, set.Workload).RevokeAsync(leader, token, cancellationToken);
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
        bool isDnsToken = false;
        string? secret = null;
        foreach (AclToken token in named.OwnTokens)
        {
            isDnsToken |= await CheckUnusedAsync(token, named, cancellationToken);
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

        bool widensAnonymous = named is { IsForDns: true, IsAnonymous: true };
        bool hasOtherTokens = named.OtherTokens.Count() > (widensAnonymous ? 1 : 0);
        return new TokenRemoval(named.Name, [.. named.OwnTokens])
        {
            IsDnsToken = isDnsToken,
            WidensAnonymous = widensAnonymous,
            Secrets = ownSecrets,
            Policy = policy,
            KeepsPolicy = hasOtherTokens || await leader.HasRolesAsync(policy, cancellationToken),
        };
    }

    /// <summary>Refuses a token that the servers, the chart, or the backups need.</summary>
    /// <returns>Whether the servers use it for DNS, which New-ConsulToken has set up.</returns>
    private async Task<bool> CheckUnusedAsync(AclToken token, NamedToken named, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = set.Workload;
        string secret = await leader.ReadSecretAsync(token.AccessorID, cancellationToken);
        places ??= await ReadPlacesAsync(cancellationToken);

        try
        {
            persistedPlaces ??= await ReadPersistedPlacesAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            // An account without pods/exec must be able to revoke the token of an application.
            bool isForApplication = named is { HasOwnPolicy: true, IsForDns: false };
            cluster.OnVerbose?.Invoke($"cannot read the tokens on the volumes: {exception.Message}");
            bool isUnchecked = !isForApplication && !Force && !places.Any(place => place.Contains(secret));
            if (isUnchecked && await CanServeAsync(secret, cancellationToken))
            {
                throw TokenRules.RefuseUnchecked(token, exception).ToException(TokenNames.GetDisplayName(token));
            }
        }

        TokenPlace[] uses = [.. places.Concat(persistedPlaces ?? []).Where(place => place.Contains(secret))];
        TokenPlace? use = uses.FirstOrDefault(place =>
            !(named is { HasOwnPolicy: true, IsForDns: true } && place.CanBeForDns)
        );
        TokenRules.CheckRemoval(workload, token, use)?.Throw(TokenNames.GetDisplayName(token));
        return uses.Length > 0;
    }

    // A server uses a token to register its node, to answer DNS queries, or to replicate the ACLs.
    private async Task<bool> CanServeAsync(string secret, CancellationToken cancellationToken)
    {
        IEnumerable<AclQuestion> questions = (set.Consul?.Members ?? [])
            .Where(static member => member.IsServer)
            .Select(static member => member.Name)
            .Union(set.Pods.Select(static pod => pod.Name))
            .Select(static node => new AclQuestion("node", node, "read"))
            .Append(new AclQuestion("acl", string.Empty, "write"));
        ConsulClient holder = leader.WithToken(secret);
        return (await holder.AuthorizeAsync(questions, cancellationToken)).Contains(true);
    }

    private async Task<TokenPlace[]> ReadPlacesAsync(CancellationToken cancellationToken)
    {
        SourceEntry[] tokenSecrets = await serverTokens.ReadTokenSecretsAsync(cancellationToken);
        TemplateSources settings = await serverTokens.ReadSettingsAsync(cancellationToken);
        StoredToken? stored = await new ManagementTokenStore(cluster.Api, set.Workload).FindAsync(cancellationToken);

        // During a rotation, the previous token must exist without permissions until the servers have restarted.
        string managementTokens = string.Join(' ', [stored?.Current, stored?.Next, .. stored?.Previous ?? []]);
        return
        [
            new($"the Secret '{set.Workload.Credentials.Token?.Name}'", managementTokens) { IsManagementToken = true },
            .. tokenSecrets.Concat(settings.ListAllEntries()).Select(ToPlace),
            new("the Pod template", settings.Workload.GetRawText()),
        ];

        TokenPlace ToPlace(SourceEntry entry) =>
            new($"the {entry.Kind} '{entry.Name}'", entry.Text)
            {
                CanBeForDns = entry.Name == SecretNames.ServerSecrets(set.Workload.Name),
            };
    }

    private async Task<TokenPlace[]> ReadPersistedPlacesAsync(CancellationToken cancellationToken) =>
        [
            .. from token in await serverTokens.ReadPersistedAsync(cancellationToken)
            select new TokenPlace($"the data folder of {token.Server.Name}, as '{token.Setting}'", token.Secret)
            {
                CanBeForDns = token.Setting == DnsAccess.Setting,
            },
        ];
}
