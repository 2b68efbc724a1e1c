namespace ConsulPets.Security;

/// <summary>Compares two versions of the rules of a policy.</summary>
internal static class RuleChanges
{
    private const string PrefixSuffix = "_prefix";

    // Each level includes those before it. Anything else, such as "deny", allows nothing.
    private static readonly string[] Levels = ["read", "list", "write"];

    /// <summary>Returns the previous rules whose access the new rules do not give in full.</summary>
    public static AclRule[] FindLostRules(string previousRules, string newRules)
    {
        Grant[] before = [.. AclRule.Parse(previousRules).Select(ToGrant)];
        Grant[] after = [.. AclRule.Parse(newRules).Select(ToGrant)];

        // Access can only change at a name that one of the rules has.
        IEnumerable<AclRule> lostRules =
            from target in before.Concat(after)
            let previous = FindDeciding(before, target)
            let newLevel = FindDeciding(after, target)?.Level ?? 0
            where previous is not null && previous.Level > newLevel
            select previous.Rule;
        return [.. lostRules.Distinct()];
    }

    // As in Consul, an exact name comes first, and then the longest prefix. Among equal names, a denial wins.
    private static Grant? FindDeciding(Grant[] grants, Grant target) =>
        grants
            .Where(grant => grant.Covers(target))
            .OrderBy(static grant => grant.IsPrefix ? 1 : 0)
            .ThenByDescending(static grant => grant.Name.Length)
            .ThenByDescending(static grant => grant.Level == 0 ? int.MaxValue : grant.Level)
            .FirstOrDefault();

    private static Grant ToGrant(AclRule rule)
    {
        int level = Array.IndexOf(Levels, rule.Value.ToLowerInvariant()) + 1;
        if (rule.Path.ToArray() is not [.. var scope, var resource, var name, var field])
        {
            return new Grant(rule, rule.Subject, string.Empty, IsPrefix: false, level);
        }

        bool isPrefix = resource.EndsWith(PrefixSuffix, StringComparison.Ordinal);
        string kind = string.Join(' ', [.. scope, isPrefix ? resource[..^PrefixSuffix.Length] : resource, field]);
        return new Grant(rule, kind, name, isPrefix, level);
    }

    private sealed record Grant(AclRule Rule, string Kind, string Name, bool IsPrefix, int Level)
    {
        public bool Covers(Grant other) =>
            Kind == other.Kind
            && (
                IsPrefix ? other.Name.StartsWith(Name, StringComparison.Ordinal) : !other.IsPrefix && other.Name == Name
            );
    }
}
