namespace ConsulPets;

/// <summary>The TLS certificate that a Consul server presents.</summary>
public sealed record ConsulServerCertificate : ClusterObject
{
    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name of the server.</summary>
    public required string Pet { get; init; }

    /// <summary>The subject.</summary>
    public required string Subject { get; init; }

    /// <summary>The issuer.</summary>
    public required string Issuer { get; init; }

    /// <summary>The host names and IP addresses that the certificate is valid for.</summary>
    public TextList Names { get; init; } = [];

    /// <summary>The serial number, in hexadecimal.</summary>
    public required string SerialNumber { get; init; }

    /// <summary>The start of its validity.</summary>
    public required DateTime NotBefore { get; init; }

    /// <summary>The end of its validity.</summary>
    public required DateTime NotAfter { get; init; }

    /// <summary>Whole days until the certificate expires. Negative if it has expired.</summary>
    public required int DaysLeft { get; init; }

    /// <summary>
    /// Whether it is the certificate in the Secret of the pet set. Null if the account cannot read the Secret.
    /// </summary>
    public bool? IsCurrent { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Pet;
}
