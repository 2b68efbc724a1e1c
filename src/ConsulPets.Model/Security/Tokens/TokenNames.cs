namespace ConsulPets.Security;

/// <summary>
/// How New-ConsulToken marks what it creates. The policy outlives an expired or deleted token, so its description
/// records the namespaces of the Secrets.
/// </summary>
internal static class TokenNames
{
    /// <summary>The label of a Secret with the name of its token.</summary>
    public const string SecretLabel = "consulpets.io/token";

    /// <summary>The annotation of a Secret with the namespace and the name of its pet set.</summary>
    public const string SetAnnotation = "consulpets.io/pet-set";

    public const string Anonymous = "Anonymous Token";

    public const string AddressEntry = "CONSUL_HTTP_ADDR";
    public const string TokenEntry = "CONSUL_HTTP_TOKEN";
    public const string CAEntry = "ca.crt";

    private const string PolicyPrefix = "consulpets-";
    private const string Origin = "Created by New-ConsulToken.";
    private const string NamespacesPrefix = $"{Origin} Namespaces of its Secret: ";

    public static string GetPolicyName(string name) => PolicyPrefix + name;

    public static string GetSecretName(string name) => $"consul-{name}";

    public static string DescribeToken(string name) => $"{name} (New-ConsulToken)";

    public static string DescribePolicy(IReadOnlyList<string> namespaces) =>
        namespaces.Count == 0 ? Origin : NamespacesPrefix + string.Join(' ', namespaces);

    /// <summary>Returns the name from New-ConsulToken. Null if the command has not created the policy.</summary>
    public static string? FindName(AclPolicy policy)
    {
        bool isOwn =
            policy.Name.StartsWith(PolicyPrefix, StringComparison.Ordinal)
            && policy.Description.StartsWith(Origin, StringComparison.Ordinal);
        return isOwn ? policy.Name[PolicyPrefix.Length..] : null;
    }

    /// <summary>Returns the name from New-ConsulToken. Null if the command has not created the token.</summary>
    public static string? FindName(AclToken token) =>
        token
            .Policies.Where(static policy => policy.Name.StartsWith(PolicyPrefix, StringComparison.Ordinal))
            .Select(static policy => policy.Name[PolicyPrefix.Length..])
            .FirstOrDefault(name => token.Description == DescribeToken(name));

    /// <summary>Returns the name that the commands show and accept for any token.</summary>
    public static string GetDisplayName(AclToken token)
    {
        // HashiCorp's chart removes the description of the anonymous token.
        if (token.AccessorID == AclToken.AnonymousAccessor)
        {
            return Anonymous;
        }

        return FindName(token) ?? (string.IsNullOrWhiteSpace(token.Description) ? token.AccessorID : token.Description);
    }

    public static string[] GetSecretNamespaces(AclPolicy? policy) =>
        policy is not null && policy.Description.StartsWith(NamespacesPrefix, StringComparison.Ordinal)
            ? policy.Description[NamespacesPrefix.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            : [];
}
