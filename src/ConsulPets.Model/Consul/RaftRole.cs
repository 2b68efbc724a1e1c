namespace ConsulPets;

/// <summary>The values of <see cref="ConsulPet.RaftRole"/>.</summary>
internal static class RaftRole
{
    /// <summary>Not a Raft peer, or unknown.</summary>
    public const string None = nameof(None);

    /// <summary>The leader, which is also a voter.</summary>
    public const string Leader = nameof(Leader);

    /// <summary>Counts for quorum.</summary>
    public const string Voter = nameof(Voter);

    /// <summary>
    /// Receives data, but does not count for quorum. Autopilot makes a new server a voter after some seconds.
    /// </summary>
    public const string NonVoter = nameof(NonVoter);
}
