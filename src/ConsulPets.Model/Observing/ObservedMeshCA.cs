namespace ConsulPets.Observing;

/// <param name="Root">Null if the mesh is on, but has no CA.</param>
/// <param name="Intermediates">The intermediate certificates of the active root, including expired ones.</param>
internal sealed record ObservedMeshCA(MeshCertificate? Root, IReadOnlyList<MeshCertificate> Intermediates);

internal sealed record MeshCertificate(string PublicKey, DateTimeOffset NotBefore, DateTimeOffset NotAfter);

/// <summary>What a request for a new certificate of the service mesh has shown.</summary>
internal enum SigningResult
{
    Signed,

    /// <summary>The token, or a setting of the servers, does not allow the request.</summary>
    Denied,

    /// <summary>The server, or its leader, was not available.</summary>
    NotAsked,

    /// <summary>The server has a leader, but the request got no response.</summary>
    TimedOut,

    /// <summary>Consul returned an error.</summary>
    Failed,
}

/// <param name="Message">Why there is no certificate. It contains no secret.</param>
internal sealed record SigningAttempt(SigningResult Result, string Message = "")
{
    /// <summary>The start of the service names for which the module requests certificates.</summary>
    public const string ServicePrefix = "consulpets-probe-ca-";
}

/// <summary>The configuration of the mesh CA, without its values.</summary>
/// <param name="Hashes">
/// A hash of each setting that is not empty. The names are in lowercase, and have no underscores.
/// </param>
internal sealed record MeshCASettings(string Provider, IReadOnlyDictionary<string, string> Hashes)
{
    /// <summary>Whether Consul uses a fixed token for Vault, and no login.</summary>
    public bool HasVaultToken => Provider == "vault" && Hashes.ContainsKey("token");
}
