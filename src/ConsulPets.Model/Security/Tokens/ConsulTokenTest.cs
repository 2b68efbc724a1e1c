namespace ConsulPets;

/// <summary>Whether a token has a permission.</summary>
public enum ConsulTokenResult
{
    /// <summary>Consul does not deny the permission, but does not show whether it applies to each key.</summary>
    Unknown,

    /// <summary>The token has the permission.</summary>
    Allowed,

    /// <summary>The token lacks the permission, or a part of it.</summary>
    Denied,
}

/// <summary>Consul's decision about one permission of an ACL token.</summary>
public sealed record ConsulTokenTest : ClusterObject
{
    /// <summary>The name of the pet set. Null for an address.</summary>
    public string? PetSet { get; init; }

    /// <summary>The address of the agent. Null for a pet set.</summary>
    public string? Address { get; init; }

    /// <summary>The name of the token, as Get-ConsulToken shows it.</summary>
    public required string Name { get; init; }

    /// <summary>The parameter with its value, for example <c>ReadKey shop/</c>.</summary>
    public required string Permission { get; init; }

    /// <summary>The decision.</summary>
    public required ConsulTokenResult Result { get; init; }

    /// <summary>What the result alone does not say. Null if there is nothing.</summary>
    public string? Detail { get; init; }

    /// <summary>For a denial, the rules of the token for that kind of resource, if you can read them.</summary>
    public TextList Rules { get; init; } = [];

    /// <summary>The command that adds the denied permissions to a token from New-ConsulToken, or null.</summary>
    public string? Fix { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{Permission}: {Result}";
}
