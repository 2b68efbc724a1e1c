namespace ConsulPets.Observing;

/// <param name="Kind">Secret or ConfigMap.</param>
internal sealed record CredentialReference(string Kind, string Name, string Key);

/// <summary>Where the credentials of a set are stored, in its namespace. The objects can be missing.</summary>
internal sealed record CredentialReferences
{
    public CredentialReference? Token { get; init; }

    /// <summary>
    /// Whether only the name of the Secret suggests that it belongs to the set. An uninstalled Helm release can have
    /// left it behind.
    /// </summary>
    public bool IsTokenGuessed { get; init; }

    public CredentialReference? CACertificate { get; init; }

    /// <summary>The CA's key. It is missing there if the user keeps it.</summary>
    public CredentialReference? CAKey { get; init; }

    /// <summary>
    /// Whether HashiCorp's Helm chart created the CA. ConsulPets stores the certificate in a ConfigMap.
    /// </summary>
    public bool IsCAFromChart => CAKey is not null && CACertificate is { Kind: "Secret" };

    /// <summary>Whether HashiCorp's Helm chart issues a new server certificate from the CA at each upgrade.</summary>
    public bool IsIssuedByChart { get; init; }

    /// <summary>The servers' certificate. Its key is the entry <c>tls.key</c> of the same Secret.</summary>
    public CredentialReference? ServerCertificate { get; init; }

    /// <summary>The gossip key, or the part of the servers' configuration that contains it.</summary>
    public CredentialReference? GossipKey { get; init; }
}
