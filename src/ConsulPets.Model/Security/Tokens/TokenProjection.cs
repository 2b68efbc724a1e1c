namespace ConsulPets.Security;

/// <summary>Turns the tokens of Consul into results.</summary>
/// <param name="policies">The policies whose rules were read. Others are shown by their names.</param>
internal sealed class TokenProjection(PetSetObservation set, IEnumerable<AclPolicy> policies)
{
    private readonly string? datacenter = set.Consul?.Datacenter;

    private readonly Dictionary<string, (AclPolicy Policy, string[] Rules)> policiesById = policies.ToDictionary(
        static policy => policy.ID,
        policy => (policy, DescribeRules(set, policy))
    );

    /// <summary>The Secrets of the servers and of the chart.</summary>
    public ILookup<string, string>? SecretsByAccessor { get; init; }

    public ConsulToken ToResult(AclToken token) =>
        new()
        {
            Namespace = set.Workload.Namespace,
            Context = set.Context,
            KubeConfig = set.KubeConfig,
            PetSet = set.Workload.Name,
            Name = TokenNames.GetDisplayName(token),
            AccessorId = token.AccessorID,
            Allows = [.. DescribePermissions(token)],
            Created = token.CreateTime.LocalDateTime,
            Expires = token.ExpirationTime?.LocalDateTime,
            Secret = [.. SecretsByAccessor?[token.AccessorID] ?? [], .. GetOwnSecrets(token)],
            AuthMethod = token.AuthMethod,
        };

    private static string[] DescribeRules(PetSetObservation set, AclPolicy policy)
    {
        if (!policy.IsValidIn(set.Consul?.Datacenter))
        {
            return [$"(policy {policy.Name} is for other datacenters)"];
        }

        ConsulBuild? build = AclRule.FindBuild(set);
        List<AclRule> rules = AclRule.Parse(policy.Rules ?? string.Empty);
        string[] knownRules = [.. rules.Where(rule => rule.IsKnown(build)).Select(static rule => rule.ToString())];
        return knownRules.Length == rules.Count
            ? knownRules
            : [.. knownRules, $"(policy {policy.Name} has unknown rules)"];
    }

    private IEnumerable<string> DescribePermissions(AclToken token) =>
        [
            .. token.Policies.SelectMany(DescribePolicy),
            .. token.Roles.Select(static role => $"role {role.Name}"),
            .. GetValid(token.ServiceIdentities).Select(static identity => $"service identity {identity.ServiceName}"),
            .. GetValid(token.NodeIdentities).Select(static identity => $"node identity {identity.NodeName}"),
            .. GetValid(token.TemplatedPolicies)
                .Select(static template => $"{template.TemplateName} {template.TemplateVariables?.Name}".TrimEnd()),
        ];

    private IEnumerable<T> GetValid<T>(IEnumerable<T> grants)
        where T : AclGrant => grants.Where(grant => grant.IsValidIn(datacenter));

    private string[] DescribePolicy(AclLink link)
    {
        if (link.ID == AclPolicy.ManagementID)
        {
            return ["everything"];
        }

        return policiesById.TryGetValue(link.ID, out var entry) ? entry.Rules : [$"policy {link.Name}"];
    }

    private IEnumerable<string> GetOwnSecrets(AclToken token)
    {
        if (TokenNames.FindName(token) is not { } name)
        {
            return [];
        }

        AclLink link = token.Policies.First(policy => policy.Name == TokenNames.GetPolicyName(name));
        AclPolicy? policy = policiesById.GetValueOrDefault(link.ID).Policy;
        return TokenNames
            .GetSecretNamespaces(policy)
            .Select(namespaceName => $"{namespaceName}/{TokenNames.GetSecretName(name)}");
    }
}
