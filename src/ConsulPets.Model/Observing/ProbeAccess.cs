namespace ConsulPets.Observing;

/// <summary>
/// Whether the probe of a Pod can read the vote of its server. Otherwise, it only waits for a leader.
/// </summary>
internal enum ProbeAccess
{
    Allowed,

    /// <summary>ACLs deny the request, and no file has the recovery token.</summary>
    Denied,

    /// <summary>The configuration of the server or a Secret cannot be read.</summary>
    Unknown,
}
