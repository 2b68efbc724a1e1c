namespace ConsulPets.Security;

/// <summary>What New-ConsulToken says before and after it applies a plan.</summary>
internal static class TokenOutline
{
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

    /// <summary>Returns whether a later plan does nothing that the user has not confirmed with the first one.</summary>
    public static bool Includes(TokenPlan confirmedPlan, TokenPlan laterPlan) =>
        !GetSteps(laterPlan).Except(GetSteps(confirmedPlan)).Any()
        && !DescribeRuleChanges(laterPlan).Except(DescribeRuleChanges(confirmedPlan)).Any();

    /// <summary>Returns the question for a plan that takes access from programs. Null for other plans.</summary>
    public static string? FindQuestion(TokenPlan plan)
    {
        string name = plan.Request.Name;
        AclRule[] lostRules = RuleChanges.FindLostRules(plan.Existing.Policy?.Rules ?? string.Empty, plan.Rules);
        string lostText = string.Concat(lostRules.Select(static rule => $"\n  {rule}"));
        string? loss = lostRules.Length == 0 ? null : $" The new rules do not include these permissions:{lostText}";
        if (plan.KeptToken is null && plan.ReplacedTokens.Any())
        {
            return $"Replace the token '{name}'? Programs that have its current secret lose access.{loss}";
        }

        return loss is null ? null : $"Take permissions from the programs that use the token '{name}'?{loss}";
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
        List<string> lines = (GetSteps(plan).Count, plan.Existing.OwnTokens.Any()) switch
        {
            (0, _) => [$"Nothing to do: {token} exists."],
            (_, true) => [$"Changed {token}.", .. DescribeRuleChanges(plan)],
            _ => [$"Created {token}."],
        };
        if (plan.HasOtherPermissions)
        {
            lines.Add("The token has other permissions besides its policy, and keeps them.");
        }

        if (plan.KeptToken is null && plan.Existing.Policy is not null)
        {
            lines.Add("It has a new secret. Restart the programs that have an earlier one.");
        }

        if (request.NeedsAgent && plan.Existing.Policy?.Rules != plan.Rules)
        {
            const string Runbook = "docs/runbooks/connect-applications.md in the module folder";
            lines.Add($"Locks and services need a client agent. See {Runbook}.");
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
}
