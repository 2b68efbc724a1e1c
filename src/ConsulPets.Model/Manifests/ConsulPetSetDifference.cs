namespace ConsulPets;

/// <summary>A difference between a pet set in the cluster and its manifest.</summary>
public sealed record ConsulPetSetDifference
{
    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The namespace.</summary>
    public required string Namespace { get; init; }

    /// <summary>The kind of the object. <c>Consul</c> for what the servers report.</summary>
    public required string Kind { get; init; }

    /// <summary>The name of the object, or of the server.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// The field, for example <c>spec.template.spec.containers[consul].image</c>. Empty for the whole object.
    /// </summary>
    public required string Path { get; init; }

    /// <summary>The value in the cluster. Null if there is none. Values of Secrets are never shown.</summary>
    public required string? Live { get; init; }

    /// <summary>The value in the manifest. Null if there is none.</summary>
    public required string? Desired { get; init; }
}
