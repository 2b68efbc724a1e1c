using System.Text.Json;
using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Asks Consul whether a token has permissions. The rules only explain a denial, and decide nothing.</summary>
/// <param name="source">The connection with the user's own token.</param>
/// <param name="tested">The connection with the token to test.</param>
internal sealed class TokenTester(DataSource source, ConsulClient tested)
{
    private const string ListIsRefused =
        "Consul refuses to list this prefix. "
        + "If the servers set 'acl.enable_key_list_policy', a list needs a rule with the policy 'list' or 'write'.";

    private const string FilteringIsInvisible =
        "The prefix is not denied, but single keys can be. "
        + "Consul reports hidden keys only to a request with a token, and only since version 1.11.";

    /// <summary>Returns a connection with the token that has a name or an accessor ID.</summary>
    /// <exception cref="ConsulPetsException">TokenNotFound, InvalidArgument, and ConsulPermissionDenied.</exception>
    public static async Task<ConsulClient> ConnectAsync(
        DataSource source,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (source.Set is { } set)
        {
            TokenRules.CheckAcls(set)?.Throw(source.Name);
        }

        AclToken[] matches = await FindTokensAsync(source, name, cancellationToken);
        return matches switch
        {
            [{ AccessorID: AclToken.AnonymousAccessor }] => source.Agent.WithoutToken(),
            [var token] => source.Agent.WithToken(
                await source.Agent.ReadSecretAsync(token.AccessorID, cancellationToken)
            ),
            [] => throw TokenRules.RefuseMissing(source.Set?.Workload, name).ToException(source.Name),
            _ => throw TokenRules.RefuseAmbiguous(name, matches).ToException(name),
        };
    }

    public async Task<ConsulTokenTest[]> TestAsync(TokenRequest request, CancellationToken cancellationToken)
    {
        TokenPermission[] permissions = TokenPermission.List(request, $"{Guid.NewGuid():n}");
        (bool hasAcls, AclToken? token) = await tested.DescribeOwnTokenAsync(cancellationToken);
        if (!hasAcls)
        {
            const string Detail = "ACLs are off, so Consul allows every request.";
            return [.. permissions.Select(permission => ToResult(permission, null, ConsulTokenResult.Allowed, Detail))];
        }

        await KeyFolders.CheckAsync(source.Agent, request, cancellationToken);
        IEnumerable<AclQuestion> questions = permissions.Select(permission =>
            permission.Question with
            {
                Namespace = source.Scope?.Namespace,
                Partition = source.Scope?.Partition,
            }
        );
        bool[] decisions = await tested.AuthorizeAsync(questions, cancellationToken);
        bool hasToken = token is { AccessorID: not AclToken.AnonymousAccessor };
        bool listsKeys = permissions.Any(static permission => permission.ListedPrefix is not null);
        bool seesFiltering = hasToken && listsKeys && await tested.ReportsFilteringAsync(cancellationToken);
        ConsulTokenTest[] results = await Task.WhenAll(permissions.Select(DecideAsync));
        return results.Any(static result => result.Result == ConsulTokenResult.Denied)
            ? await ExplainAsync(token, permissions, results, cancellationToken)
            : results;

        async Task<ConsulTokenTest> DecideAsync(TokenPermission permission, int index)
        {
            if (!decisions[index] || permission.ListedPrefix is not { } prefix)
            {
                return ToResult(
                    permission,
                    token,
                    decisions[index] ? ConsulTokenResult.Allowed : ConsulTokenResult.Denied
                );
            }

            KeyLevel? level = await tested.FindKeyLevelAsync(prefix, source.Scope?.Query, cancellationToken);
            (ConsulTokenResult result, string? detail) = level switch
            {
                null => (ConsulTokenResult.Denied, ListIsRefused),
                { IsFiltered: true } => (ConsulTokenResult.Denied, "ACLs hide some of the keys below this prefix."),
                _ when seesFiltering => (ConsulTokenResult.Allowed, null),
                _ => (ConsulTokenResult.Unknown, FilteringIsInvisible),
            };
            return ToResult(permission, token, result, detail);
        }
    }

    // A token from New-ConsulToken is found without the list of all tokens.
    private static async Task<AclToken[]> FindTokensAsync(
        DataSource source,
        string name,
        CancellationToken cancellationToken
    )
    {
        NamedToken? named = TokenRequest.IsValidName(name)
            ? await TokenReader.ReadNamedAsync(source.Agent, name, cancellationToken)
            : null;
        if (named is not null && named.OwnTokens.Any())
        {
            return [.. named.OwnTokens];
        }

        (IReadOnlyList<AclToken> tokens, _) = await source.ReadAsync(
            static sizes => sizes.UncountedList,
            agent => agent.ReadTokensAsync(string.Empty, stale: false, cancellationToken),
            cancellationToken
        );
        return [.. tokens.Where(token => token.AccessorID == name || TokenNames.GetDisplayName(token) == name)];
    }

    private async Task<ConsulTokenTest[]> ExplainAsync(
        AclToken? token,
        TokenPermission[] permissions,
        ConsulTokenTest[] results,
        CancellationToken cancellationToken
    )
    {
        AclPolicy[]? policies = await source.ReadIfPermittedAsync("cannot read the rules of the token", agent =>
            ReadPoliciesAsync(agent, token, cancellationToken)
        );
        TokenPermission[] denied =
        [
            .. permissions.Where((_, index) => results[index].Result == ConsulTokenResult.Denied),
        ];
        string? fix = await FindFixAsync(token, policies ?? [], denied, cancellationToken);
        return [.. results.Zip(permissions, Explain)];

        ConsulTokenTest Explain(ConsulTokenTest result, TokenPermission permission)
        {
            if (result.Result != ConsulTokenResult.Denied)
            {
                return result;
            }

            string[] rules = [.. (policies ?? []).SelectMany(policy => DescribeRules(policy, permission))];
            string resource = permission.Question.Resource;
            string? detail = (policies, rules) switch
            {
                (null, _) => "To see the rules of the token, use a token with acl:read.",
                (_, []) => $"No policy of the token has a rule for '{resource}' or '{resource}_prefix'.",
                _ => null,
            };
            return result with { Detail = result.Detail ?? detail, Rules = [.. rules], Fix = fix };
        }
    }

    private IEnumerable<string> DescribeRules(AclPolicy policy, TokenPermission permission)
    {
        string? limit = policy.IsValidIn(source.Consul.Datacenter) ? null : ", only for other datacenters";
        return AclRule
            .Parse(policy.Rules ?? string.Empty)
            .Where(permission.IsAffectedBy)
            .Select(rule => $"{rule} (policy {policy.Name}{limit})");
    }

    /// <param name="token">Null for the anonymous token.</param>
    private static async Task<AclPolicy[]> ReadPoliciesAsync(
        ConsulClient agent,
        AclToken? token,
        CancellationToken cancellationToken
    )
    {
        JsonElement json = await ReadAsync("token", token?.AccessorID ?? AclToken.AnonymousAccessor);
        JsonElement[] roles = await Task.WhenAll(
            json.Items("Roles").Select(link => ReadAsync("role", link.Text("ID")))
        );
        IEnumerable<string> policyIds = roles
            .Prepend(json)
            .SelectMany(static holder => holder.Items("Policies"))
            .Select(static link => link.Text("ID"))
            .Distinct();
        JsonElement[] policies = await Task.WhenAll(policyIds.Select(id => ReadAsync("policy", id)));
        return
        [
            .. policies
                .Where(static policy => policy.ValueKind == JsonValueKind.Object)
                .Select(static policy => policy.Deserialize<AclPolicy>()!),
        ];

        Task<JsonElement> ReadAsync(string kind, string id) =>
            agent.LookUpAsync($"acl/{kind}/{id}", "acl:read", cancellationToken);
    }

    private async Task<string?> FindFixAsync(
        AclToken? token,
        AclPolicy[] policies,
        TokenPermission[] denied,
        CancellationToken cancellationToken
    )
    {
        // Another policy can be the reason for the denial.
        if (token is null || source.Set?.Workload is not { } workload || policies is not [var policy])
        {
            return null;
        }

        string? name = TokenNames.FindName(token);
        if (name is null || TokenNames.FindName(policy) != name)
        {
            return null;
        }

        if (TokenFix.FindRequest(name, policy.Rules ?? string.Empty) is not { } current)
        {
            return null;
        }

        if (TokenFix.Add(current, denied) is not { } request)
        {
            return null;
        }

        // These names allow nothing, and New-ConsulToken refuses them.
        string[] folders = await KeyFolders.FindAsync(source.Agent, request, cancellationToken);
        request = request with
        {
            ReadKeys = [.. request.ReadKeys.Except(folders)],
            WriteKeys = [.. request.WriteKeys.Except(folders)],
        };
        return workload.Scope.FormatCommand(TokenFix.ToCommand(request, token, workload.Name));
    }

    private ConsulTokenTest ToResult(
        TokenPermission permission,
        AclToken? token,
        ConsulTokenResult result,
        string? detail = null
    ) =>
        new()
        {
            Namespace = source.Location.Namespace,
            Context = source.Location.Context,
            KubeConfig = source.Location.KubeConfig,
            PetSet = source.Location.PetSet,
            Address = source.Address,
            Name = token is null ? TokenNames.Anonymous : TokenNames.GetDisplayName(token),
            Permission = permission.Text,
            Result = result,
            Detail = detail,
        };
}
