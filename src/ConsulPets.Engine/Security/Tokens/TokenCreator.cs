using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Creates or changes a policy, its token, and the Secrets, in this order. Consul generates the secret, so a token that
/// was deleted never returns, and each run finds what an interrupted one has written.
/// </summary>
internal sealed class TokenCreator(ClusterConnection cluster, PetSetObservation set, TokenRequest request)
{
    private readonly ConsulClient leader = cluster.Agent(set.Workload, ReadOrder.PreferLeader(set));
    private readonly TokenSecrets secrets = new(cluster, set);
    private Dictionary<string, string?> entries = [];

    /// <summary>Whether the Secrets contain CA certificates.</summary>
    public bool HasCA => entries.GetValueOrDefault(TokenNames.CAEntry) is not null;

    /// <summary>Returns the plan, if Kubernetes would accept its Secrets. It writes nothing.</summary>
    /// <exception cref="ConsulPetsException">TokenNotManaged, SecretNotManaged, and others.</exception>
    public Task<TokenPlan> PlanAsync(CancellationToken cancellationToken) =>
        TokenLock.PlanAsync(() => ReadPlanAsync(cancellationToken));

    /// <summary>Waits for other changes of the token, and passes a plan that includes them to a change.</summary>
    public Task LockAsync(TokenPlan plan, Func<TokenPlan, Task> change, CancellationToken cancellationToken)
    {
        // Only a write to an existing policy can undo the change of another command.
        var tokenLock = new TokenLock(cluster, set, TokenLock.GetPart(request.Name))
        {
            IsOptional = plan.Existing.Policy is null || !plan.WritesPolicy,
        };
        return tokenLock.RunAsync(async () => await change(await ReadPlanAsync(cancellationToken)), cancellationToken);
    }

    private async Task<TokenPlan> ReadPlanAsync(CancellationToken cancellationToken)
    {
        TokenPlanner.CheckRules(request, AclRule.FindBuild(set))?.Throw(request.Name);
        NamedToken existing = await TokenReader.ReadNamedAsync(leader, request.Name, cancellationToken);
        TokenPlanner.CheckPolicy(request, existing)?.Throw(request.Name);
        await KeyFolders.CheckAsync(leader, request, cancellationToken);
        AclToken? keptToken = TokenPlanner.FindKeptToken(request, existing);
        AclToken? currentToken = keptToken ?? existing.OwnTokens.FirstOrDefault();
        string? currentSecret = currentToken is null
            ? null
            : await leader.ReadSecretAsync(currentToken.AccessorID, cancellationToken);
        TokenSecret[] foundSecrets = await secrets.ReadAllAsync(
            TokenNames.GetSecretNamespaces(existing.Policy).Union(request.SecretNamespaces),
            request.Name,
            currentSecret,
            cancellationToken
        );
        TokenPlanner.CheckSecrets(request, existing, foundSecrets)?.Throw(request.Name);
        entries = foundSecrets.Length == 0 ? [] : await secrets.ReadConnectionAsync(cancellationToken);
        entries[TokenNames.TokenEntry] = keptToken is null ? null : currentSecret;
        TokenPlan plan = TokenPlanner.Plan(request, existing, foundSecrets, entries);
        foreach (TokenSecret secret in plan.OutdatedSecrets)
        {
            await secrets.TryWriteAsync(secret, entries, dryRun: true, cancellationToken);
        }

        return plan;
    }

    /// <summary>Applies the plan, and returns after each healthy server has accepted the token.</summary>
    public async Task<(ConsulToken Token, string Secret)> RunAsync(TokenPlan plan, CancellationToken cancellationToken)
    {
        AclPolicy policy = plan.WritesPolicy ? await WritePolicyAsync(plan, cancellationToken) : plan.Existing.Policy!;
        (AclToken token, string secret) = plan.KeptToken is { } keptToken
            ? (keptToken, entries[TokenNames.TokenEntry]!)
            : await CreateTokenAsync(policy, cancellationToken);
        await new ServerTokens(cluster, set).WaitUntilKnownAsync(secret, cancellationToken);

        entries[TokenNames.TokenEntry] = secret;
        foreach (TokenSecret outdatedSecret in plan.OutdatedSecrets)
        {
            if (!await secrets.TryWriteAsync(outdatedSecret, entries, dryRun: false, cancellationToken))
            {
                throw ServerSecret.CreateChangedError(outdatedSecret.Path);
            }

            cluster.OnWritten?.Invoke($"Secret {outdatedSecret.Path}");
        }

        foreach (AclToken replacedToken in plan.ReplacedTokens)
        {
            await new RevokedTokenStore(cluster, set.Workload).RevokeAsync(leader, replacedToken, cancellationToken);
            cluster.OnWritten?.Invoke($"Revoke {replacedToken.AccessorID}");
        }

        return (new TokenProjection(set, [policy]).ToResult(token), secret);
    }

    private async Task<AclPolicy> WritePolicyAsync(TokenPlan plan, CancellationToken cancellationToken)
    {
        string name = TokenNames.GetPolicyName(request.Name);
        var policy = new AclPolicy(plan.Existing.Policy?.ID ?? string.Empty, name, plan.PolicyDescription, plan.Rules);
        try
        {
            policy = await leader.WritePolicyAsync(policy, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.Message.Contains("already exists", StringComparison.Ordinal))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulConflict,
                $"Another client has created the policy '{name}' while the command ran.",
                "Run the command again.",
                request.Name,
                exception
            );
        }
        catch (ConsulPetsException exception)
            when (exception.Message.Contains("Failed to parse ACL rules", StringComparison.OrdinalIgnoreCase)
                || exception.Message.Contains("Invalid ", StringComparison.Ordinal) && request.Rules is not null
            )
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                exception.Message,
                "Nothing was changed. Correct -Rules.",
                request.Name,
                exception
            );
        }

        cluster.OnWritten?.Invoke($"Policy {name}");
        return policy;
    }

    private async Task<(AclToken, string)> CreateTokenAsync(AclPolicy policy, CancellationToken cancellationToken)
    {
        string description = TokenNames.DescribeToken(request.Name);
        var result = await leader.CreateTokenAsync(description, policy.ID, request.Lifetime, null, cancellationToken);
        cluster.OnWritten?.Invoke($"Token {request.Name}");
        return result;
    }
}
