namespace ConsulPets.Manifests;

/// <summary>
/// The values that a user specified for a new set. Null for the others, which can have any value in a set that exists.
/// </summary>
internal sealed record SpecifiedSettings
{
    public PetSetKind? Kind { get; init; }

    public int? Replicas { get; init; }

    public string? Datacenter { get; init; }

    public string? StorageSize { get; init; }

    public string? StorageClass { get; init; }

    public bool? Ephemeral { get; init; }

    public bool? GossipEncryption { get; init; }

    public bool? Tls { get; init; }

    public bool? Acl { get; init; }

    /// <summary>
    /// Whether the user decided about each protection, so that a new set gets only those that are true. Otherwise, it
    /// gets the default for each protection that is null.
    /// </summary>
    public bool ChoosesProtections { get; init; }

    /// <summary>Whether the defaults have no protection, because the earlier set left no Secret with one.</summary>
    public bool InheritsNoProtection { get; init; }

    public CredentialReference? License { get; init; }

    /// <summary>The values that Update-ConsulPetSet can change.</summary>
    public TemplateChange Template { get; init; } = new();

    /// <summary>
    /// The Pod settings that versions before 0.4 stored for the same arguments, for example <c>1.1</c> for <c>1.10</c>.
    /// </summary>
    public TemplateChange? EarlierTemplate { get; init; }

    /// <summary>
    /// Returns a specification with these values, and with those of another one where none was specified.
    /// </summary>
    public PetSetSpecification ApplyTo(PetSetSpecification defaults) =>
        defaults with
        {
            Kind = Kind ?? defaults.Kind,
            Replicas = Replicas ?? defaults.Replicas,
            Datacenter = Datacenter ?? defaults.Datacenter,
            StorageSize = StorageSize ?? defaults.StorageSize,
            StorageClass = StorageClass ?? defaults.StorageClass,
            Ephemeral = Ephemeral ?? defaults.Ephemeral,
            Security = ApplyTo(defaults.Security),
            License = License ?? defaults.License,
            Template = Template.ApplyTo(defaults.Template),
        };

    /// <summary>Returns the specified protections, and the default ones where none was specified.</summary>
    public PetSetSecurity ApplyTo(PetSetSecurity defaults) =>
        new(GossipEncryption ?? defaults.GossipEncryption, Tls ?? defaults.Tls, Acl ?? defaults.Acl);
}
