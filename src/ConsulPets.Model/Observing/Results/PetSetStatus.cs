namespace ConsulPets;

/// <summary>The values of <see cref="ConsulPetSet.Status"/>.</summary>
internal static class PetSetStatus
{
    /// <summary>The servers start for the first time and have not elected a leader.</summary>
    public const string Bootstrapping = nameof(Bootstrapping);

    /// <summary>There is a leader, and all servers are healthy voters.</summary>
    public const string Healthy = nameof(Healthy);

    /// <summary>There is a leader, but some servers are not ready or not healthy voters.</summary>
    public const string Degraded = nameof(Degraded);

    /// <summary>The servers respond, but have no leader. Consul cannot write.</summary>
    public const string NoLeader = nameof(NoLeader);

    /// <summary>Some servers still run a previous revision.</summary>
    public const string Updating = nameof(Updating);

    /// <summary>The pet set is scaled to zero. To start it again, run Resume-ConsulPetSet.</summary>
    public const string Suspended = nameof(Suspended);

    /// <summary>No server responds.</summary>
    public const string Unreachable = nameof(Unreachable);

    /// <summary>The token is missing or not valid, or the account cannot connect to the Pods.</summary>
    public const string NoAccess = nameof(NoAccess);

    /// <summary>There is a leader, but the token cannot read the servers, or they may have lost their data.</summary>
    public const string Unknown = nameof(Unknown);
}
