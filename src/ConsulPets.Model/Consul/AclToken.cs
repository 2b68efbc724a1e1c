namespace ConsulPets.Consul;

/// <summary>An ACL token, with the field names of Consul. It never holds the secret.</summary>
internal sealed record AclToken(string AccessorID, string? Description, bool Local, DateTimeOffset CreateTime)
{
    public const string AnonymousAccessor = "00000000-0000-0000-0000-000000000002";

    public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>The auth method whose login has created the token. Null for other tokens.</summary>
    public string? AuthMethod { get; init; }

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

internal sealed record AclIdentity(string? ServiceName, string? NodeName);

internal sealed record AclTemplate(string TemplateName, AclTemplateVariables? TemplateVariables);

internal sealed record AclTemplateVariables(string? Name);

/// <param name="Rules">Null in a list of policies.</param>
internal sealed record AclPolicy(string ID, string Name, string Description, string? Rules)
{
    /// <summary>The ID of the policy with all permissions.</summary>
    public const string ManagementID = "00000000-0000-0000-0000-000000000001";
}
