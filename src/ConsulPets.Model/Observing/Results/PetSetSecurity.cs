namespace ConsulPets.Observing;

/// <summary>The security features of a set.</summary>
/// <param name="GossipEncryption">Whether gossip is encrypted, so that only members with the key can join.</param>
/// <param name="Tls">Whether servers and clients need certificates, and the HTTP API is served only over TLS.</param>
internal readonly record struct PetSetSecurity(bool GossipEncryption, bool Tls, bool Acl)
{
    public static PetSetSecurity All => new(GossipEncryption: true, Tls: true, Acl: true);

    public bool HasAnyFeature => GossipEncryption || Tls || Acl;
}
