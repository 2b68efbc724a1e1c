namespace ConsulPets.Security;

/// <summary>The Secret of an application, which can be missing or belong to somebody else.</summary>
/// <param name="Token">The name of the token.</param>
internal sealed record TokenSecret(string Namespace, string Token)
{
    public string Name => TokenNames.GetSecretName(Token);

    public string Path => $"{Namespace}/{Name}";

    /// <summary>Null if the Secret does not exist.</summary>
    public string? Uid { get; init; }

    public string Version { get; init; } = string.Empty;

    /// <summary>Whether New-ConsulToken has created it, possibly for another Consul.</summary>
    public bool HasLabel { get; init; }

    /// <summary>Whether New-ConsulToken has created it for this token of this Consul.</summary>
    public bool IsOwn { get; init; }

    public IReadOnlyDictionary<string, string?> Entries { get; init; } = new Dictionary<string, string?>();

    public bool Has(IReadOnlyDictionary<string, string?> entries) =>
        entries.All(entry => Entries.GetValueOrDefault(entry.Key) == entry.Value);
}

/// <summary>What exists under the name of a token.</summary>
/// <param name="Policy">Null if there is none. Somebody else can have created it.</param>
/// <param name="LinkedTokens">All tokens with that policy, oldest first.</param>
internal sealed record NamedToken(string Name, AclPolicy? Policy, IReadOnlyList<AclToken> LinkedTokens)
{
    public bool HasOwnPolicy => Policy is not null && TokenNames.FindName(Policy) is not null;

    /// <summary>The tokens of New-ConsulToken. An interrupted replacement leaves two.</summary>
    public IEnumerable<AclToken> OwnTokens =>
        LinkedTokens.Where(token => HasOwnPolicy && TokenNames.FindName(token) == Name);

    public IEnumerable<AclToken> OtherTokens => LinkedTokens.Except(OwnTokens);
}

/// <summary>What New-ConsulToken changes.</summary>
internal sealed record TokenPlan(TokenRequest Request, NamedToken Existing)
{
    public required string Rules { get; init; }

    public required string PolicyDescription { get; init; }

    /// <summary>The token that stays. Null if one is created.</summary>
    public required AclToken? KeptToken { get; init; }

    public IReadOnlyList<TokenSecret> OutdatedSecrets { get; init; } = [];

    public bool WritesPolicy => Existing.Policy?.Rules != Rules || Existing.Policy.Description != PolicyDescription;

    public IEnumerable<AclToken> ReplacedTokens => Existing.OwnTokens.Where(token => token != KeptToken);
}

/// <summary>Decides how a token becomes what the user asks for.</summary>
internal static class TokenPlanner
{
    // Consul takes the two times of a token at slightly different moments.
    private static readonly TimeSpan LifetimeTolerance = TimeSpan.FromSeconds(1);

    public static PlanRefusal? CheckPolicy(NamedToken existing) =>
        existing is { Policy: { } policy, HasOwnPolicy: false }
            ? new PlanRefusal(
                ErrorId.TokenNotManaged,
                $"The policy '{policy.Name}' exists, and New-ConsulToken has not created it.",
                "Specify another name for the token."
            )
            : null;

    public static PlanRefusal? CheckSecrets(TokenRequest request, IEnumerable<TokenSecret> secrets)
    {
        TokenSecret? foreignSecret = secrets.FirstOrDefault(secret =>
            secret is { Uid: not null, IsOwn: false } && request.SecretNamespaces.Contains(secret.Namespace)
        );
        return foreignSecret is null
            ? null
            : new PlanRefusal(
                ErrorId.SecretNotManaged,
                $"The Secret '{foreignSecret.Path}' exists, and New-ConsulToken has not created it for this pet set.",
                "Specify another name for the token."
            );
    }

    /// <summary>Returns the token that stays, if any. Consul cannot change when a token expires.</summary>
    public static AclToken? FindKeptToken(TokenRequest request, NamedToken existing) =>
        existing.OwnTokens.FirstOrDefault(token => HasLifetime(token, request.Lifetime));

    /// <summary>An application can still need the Secret from an earlier run, so that one is kept current too.</summary>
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
            Rules = request.FormatRules(),
            PolicyDescription = TokenNames.DescribePolicy([.. secrets.Select(static secret => secret.Namespace)]),
            KeptToken = keptToken,
            OutdatedSecrets = [.. secrets.Where(secret => keptToken is null || !secret.Has(entries))],
        };
    }

    public static IReadOnlyList<ConsulPetStep> GetSteps(TokenPlan plan)
    {
        string name = plan.Request.Name;
        List<ConsulPetStep> steps = [];
        if (plan.Existing.Policy?.Rules != plan.Rules)
        {
            string action = plan.Existing.Policy is null ? "create the policy" : "change the policy";
            steps.Add(new(action, TokenNames.GetPolicyName(name), "with the rules below"));
        }
        else if (plan.WritesPolicy)
        {
            steps.Add(new("record the Secrets in the policy", TokenNames.GetPolicyName(name), "the rules stay"));
        }

        if (plan.KeptToken is null)
        {
            string expiry = plan.Request.Lifetime is { } lifetime ? $"expires after {lifetime}" : "never expires";
            steps.Add(new("create the token", name, $"it {expiry}"));
        }

        foreach (TokenSecret secret in plan.OutdatedSecrets)
        {
            string action = secret.Uid is null ? "create the Secret" : "update the Secret";
            steps.Add(new(action, secret.Path, "with the address and the token"));
        }

        foreach (AclToken token in plan.ReplacedTokens)
        {
            steps.Add(new("revoke the previous token", token.AccessorID, "its users need the new one"));
        }

        return steps;
    }

    /// <summary>Returns the rules that the policy loses and gains, and who else is affected by that.</summary>
    public static IEnumerable<string> DescribeRuleChanges(TokenPlan plan)
    {
        string[] oldRules = plan.Existing.Policy?.Rules?.Split('\n') ?? [];
        string[] newRules = plan.Rules.Split('\n');
        List<string> lines =
        [
            .. oldRules.Except(newRules).Select(static rule => $"- {rule}"),
            .. newRules.Except(oldRules).Select(static rule => $"+ {rule}"),
        ];
        string[] otherTokens = [.. plan.Existing.OtherTokens.Select(TokenNames.GetDisplayName)];
        if (lines.Count > 0 && otherTokens.Length > 0)
        {
            lines.Add($"The change also applies to {Phrases.NameObjects("token", otherTokens)}.");
        }

        return lines;
    }

    /// <summary>Returns what has changed, and how to use a token that is new.</summary>
    public static IEnumerable<string> DescribeResult(TokenPlan plan, ObservedWorkload workload, bool hasCA)
    {
        TokenRequest request = plan.Request;
        string token = $"the token '{request.Name}' of {workload.FullName}";
        if (GetSteps(plan).Count == 0)
        {
            return [$"Nothing to do: {token} exists as specified."];
        }

        List<string> lines = plan.Existing.OwnTokens.Any()
            ? [$"Changed {token}.", .. DescribeRuleChanges(plan)]
            : [$"Created {token}."];
        if (plan.KeptToken is null && plan.Existing.Policy is not null)
        {
            lines.Add("It has a new secret. Restart the programs that have an earlier one.");
        }

        if (request.NeedsAgent && plan.Existing.Policy?.Rules != plan.Rules)
        {
            lines.Add(
                "Locks and services need a client agent. See docs/runbooks/connect-applications.md in the module folder."
            );
        }

        if (request.SecretNamespaces.Count == 0)
        {
            lines.Add("The property Token of the result has its secret. To get the secret again, repeat the command.");
        }
        else if (plan.OutdatedSecrets.Any(static secret => secret.Uid is null))
        {
            lines.Add("To use it, add these lines to the specification of a Pod:");
            lines.Add(FormatPodYaml(request.Name, hasCA));
        }

        return lines;
    }

    private static string FormatPodYaml(string name, bool hasCA)
    {
        string secret = TokenNames.GetSecretName(name);
        string variables = $$"""
            containers:
              - name: app
                envFrom: [{ secretRef: { name: {{secret}} } }]
            """;
        string certificate = $$"""
                env: [{ name: CONSUL_CACERT, value: /etc/consul-ca/ca.crt }]
                volumeMounts: [{ name: consul-ca, mountPath: /etc/consul-ca, readOnly: true }]
            volumes:
              - name: consul-ca
                secret: { secretName: {{secret}}, items: [{ key: ca.crt, path: ca.crt }] }
            """;
        return (hasCA ? $"{variables}\n{certificate}" : variables).ReplaceLineEndings("\n");
    }

    private static bool HasLifetime(AclToken token, TimeSpan? lifetime)
    {
        TimeSpan? actualLifetime = token.ExpirationTime - token.CreateTime;
        return actualLifetime is { } actual && lifetime is { } requested
            ? (actual - requested).Duration() <= LifetimeTolerance
            : actualLifetime == lifetime;
    }
}
