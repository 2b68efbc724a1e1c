namespace ConsulPets.Security;

/// <summary>What New-ConsulToken changes.</summary>
internal sealed record TokenPlan(TokenRequest Request, NamedToken Existing)
{
    public required string Rules { get; init; }

    public required string PolicyDescription { get; init; }

    /// <summary>The token that stays. Null if one is created.</summary>
    public required AclToken? KeptToken { get; init; }

    public IReadOnlyList<TokenSecret> OutdatedSecrets { get; init; } = [];

    public bool WritesPolicy => Existing.Policy?.Rules != Rules || Existing.Policy.Description != PolicyDescription;

    /// <summary>Whether the token has other permissions besides its policy.</summary>
    public bool HasOtherPermissions =>
        KeptToken
            is not (
                null
                or { Policies: [_], Roles: [], ServiceIdentities: [], NodeIdentities: [], TemplatedPolicies: [] }
            );

    public IEnumerable<AclToken> ReplacedTokens => Existing.OwnTokens.Where(token => token != KeptToken);
}

/// <summary>Decides how a token becomes what the user asks for.</summary>
internal static class TokenPlanner
{
    private const string OtherName = "Specify another name for the token.";

    // Consul takes the two times of a token at slightly different moments.
    private static readonly TimeSpan LifetimeTolerance = TimeSpan.FromSeconds(1);

    /// <summary>Refuses a rule that Consul would accept and ignore, such as one with a misspelled resource.</summary>
    public static PlanRefusal? CheckRules(TokenRequest request, ConsulBuild? build)
    {
        AclRule? unknownRule = AclRule.Parse(request.Rules ?? string.Empty).Find(rule => !rule.IsKnown(build));
        return unknownRule is null
            ? null
            : new PlanRefusal(
                ErrorId.InvalidArgument,
                $"Consul would ignore '{unknownRule.Subject}' in -Rules, so the token would lack that rule.",
                "Correct the spelling, or remove the rule if this version and edition of Consul do not have it. "
                    + "A rule looks like this: key_prefix \"shop/\" { policy = \"read\" }"
            );
    }

    /// <summary>Refuses to take over what others have created, and to change a token that has another job.</summary>
    public static PlanRefusal? CheckPolicy(TokenRequest request, NamedToken existing)
    {
        string name = request.Name;
        if (existing.Policy is not { } policy)
        {
            return request.HasPermissions
                ? null
                : new(
                    ErrorId.InvalidArgument,
                    $"The token '{name}' would allow nothing.",
                    "Specify -ReadKey, -WriteKey, -Service, -Lock, -For, or -Rules."
                );
        }

        if (!existing.HasOwnPolicy)
        {
            return new(
                ErrorId.TokenNotManaged,
                $"The policy '{policy.Name}' exists, and New-ConsulToken has not created it.",
                OtherName
            );
        }

        bool isForDns = request.Purpose == ConsulTokenPurpose.Dns;
        if (existing.IsForDns != isForDns)
        {
            string job = isForDns ? "has another job than DNS" : "is for the DNS queries of the servers";
            return new(ErrorId.TokenInUse, $"The token '{name}' {job}.", OtherName);
        }

        if (existing.IsAnonymous && GetRules(request, existing) != policy.Rules)
        {
            return new(
                ErrorId.TokenInUse,
                $"The anonymous token has the policy '{policy.Name}' too, so every request would get the new rules.",
                OtherName
            );
        }

        bool wouldLastForever = request.Lifetime is null && FindKeptToken(request, existing) is null;
        return wouldLastForever && existing.OwnTokens.Any()
            ? new(
                ErrorId.InvalidArgument,
                $"The token '{name}' expires, and the command would replace it with one that never does.",
                "Specify -ExpiresIn again. For a token that never expires, remove this one first."
            )
            : null;
    }

    /// <summary>Refuses the Secret of another tool, and a name that two applications seem to have chosen.</summary>
    public static PlanRefusal? CheckSecrets(
        TokenRequest request,
        NamedToken existing,
        IReadOnlyList<TokenSecret> secrets
    )
    {
        TokenSecret[] namedSecrets = [.. secrets.Where(secret => request.SecretNamespaces.Contains(secret.Namespace))];
        if (Array.Find(namedSecrets, static secret => secret is { Uid: not null, IsOwn: false }) is { } foreignSecret)
        {
            return new PlanRefusal(
                ErrorId.SecretNotManaged,
                $"The Secret '{foreignSecret.Path}' exists, and New-ConsulToken has not created it for this pet set.",
                OtherName
            );
        }

        TokenSecret? omittedSecret = secrets.Except(namedSecrets).FirstOrDefault(static secret => secret.IsOwn);
        bool changesRules = GetRules(request, existing) != existing.Policy?.Rules;
        return omittedSecret is not null && namedSecrets.Length > 0 && changesRules
            ? new PlanRefusal(
                ErrorId.TokenInUse,
                $"The token '{request.Name}' is also in the Secret '{omittedSecret.Path}', "
                    + "whose users would get the new permissions instead of their own.",
                $"{OtherName} To change the token for all its users, omit -SecretNamespace."
            )
            : null;
    }

    /// <summary>Returns the token that stays, if any. Consul cannot change when a token expires.</summary>
    public static AclToken? FindKeptToken(TokenRequest request, NamedToken existing) =>
        existing.OwnTokens.FirstOrDefault(token => HasLifetime(token, request.Lifetime));

    /// <summary>An application can still need the Secret from an earlier run, so it is kept current too.</summary>
    /// <param name="entries">What each Secret must contain.</param>
    public static TokenPlan Plan(
        TokenRequest request,
        NamedToken existing,
        IEnumerable<TokenSecret> foundSecrets,
        IReadOnlyDictionary<string, string?> entries
    )
    {
        TokenSecret[] secrets =
        [
            .. foundSecrets
                .Where(secret => secret.IsOwn || request.SecretNamespaces.Contains(secret.Namespace))
                .OrderBy(static secret => secret.Namespace, StringComparer.Ordinal),
        ];
        AclToken? keptToken = FindKeptToken(request, existing);
        return new TokenPlan(request, existing)
        {
            Rules = GetRules(request, existing),
            PolicyDescription = TokenNames.DescribePolicy([.. secrets.Select(static secret => secret.Namespace)]),
            KeptToken = keptToken,
            OutdatedSecrets = [.. secrets.Where(secret => keptToken is null || !secret.Has(entries))],
        };
    }

    private static string GetRules(TokenRequest request, NamedToken existing) =>
        request.HasPermissions ? request.FormatRules() : existing.Policy!.Rules!;

    private static bool HasLifetime(AclToken token, TimeSpan? lifetime)
    {
        TimeSpan? actualLifetime = token.ExpirationTime - token.CreateTime;
        return actualLifetime is { } actual && lifetime is { } requested
            ? (actual - requested).Duration() <= LifetimeTolerance
            : actualLifetime == lifetime;
    }
}
