using System.Security;

namespace ConsulPets;

/// <summary>An ACL token of Consul.</summary>
public sealed record ConsulToken : ClusterObject
{
    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name from New-ConsulToken. For another token, its description, or else its accessor ID.</summary>
    public required string Name { get; init; }

    /// <summary>The ID of the token, which is not secret.</summary>
    public required string AccessorId { get; init; }

    /// <summary>What the token allows: the rules of its policies, its roles, and its identities.</summary>
    public TextList Allows { get; init; } = [];

    /// <summary>When the token was created.</summary>
    public required DateTime Created { get; init; }

    /// <summary>When the token expires. Null if it never does.</summary>
    public DateTime? Expires { get; init; }

    /// <summary>The Kubernetes Secrets that contain the token, as <c>namespace/name</c>.</summary>
    public TextList Secret { get; init; } = [];

    /// <summary>The auth method whose login has created the token. Null for other tokens.</summary>
    public string? AuthMethod { get; init; }

    /// <summary>The secret value. Only New-ConsulToken returns it, and only without -SecretNamespace.</summary>
    public SecureString? Token { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
