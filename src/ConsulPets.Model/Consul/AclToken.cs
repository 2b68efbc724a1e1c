namespace ConsulPets.Consul;

/// <summary>An ACL token, with the field names of Consul. It never holds the secret.</summary>
internal sealed record AclToken(string AccessorID, string? Description, bool Local, DateTimeOffset CreateTime)
{
    public const string AnonymousAccessor = "00000000-0000-0000-0000-000000000002";

    public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>The auth method whose login has created the token. Null for other tokens.</summary>
    public string? AuthMethod { get; init; }

    public bool IsManagement => Policies.Any(static policy => policy.ID == AclPolicy.ManagementID);

    public IReadOnlyList<AclLink> Policies
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<AclLink> Roles
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<AclIdentity> ServiceIdentities
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<AclIdentity> NodeIdentities
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<AclTemplate> TemplatedPolicies
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>The reference of a token to a policy or a role.</summary>
internal sealed record AclLink(string ID, string Name);

/// <summary>Permissions that can be limited to datacenters.</summary>
internal abstract record AclGrant
{
    /// <summary>Null or empty for all.</summary>
    public IReadOnlyList<string>? Datacenters { get; init; }

    /// <summary>The only datacenter of a node identity.</summary>
    public string? Datacenter { get; init; }

    /// <param name="datacenter">Null if it is unknown.</param>
    public bool IsValidIn(string? datacenter)
    {
        IReadOnlyList<string> datacenters = Datacenter is { Length: > 0 } ? [Datacenter] : Datacenters ?? [];
        return datacenter is null || datacenters.Count == 0 || datacenters.Contains(datacenter);
    }
}

internal sealed record AclIdentity(string? ServiceName, string? NodeName) : AclGrant;

internal sealed record AclTemplate(string TemplateName, AclTemplateVariables? TemplateVariables) : AclGrant;

internal sealed record AclTemplateVariables(string? Name);

/// <param name="Rules">Null in a list of policies.</param>
internal sealed record AclPolicy(string ID, string Name, string Description, string? Rules) : AclGrant
{
    /// <summary>The ID of the policy with all permissions.</summary>
    public const string ManagementID = "00000000-0000-0000-0000-000000000001";
}
