namespace ConsulPets;

/// <summary>A pet set with its servers at one moment.</summary>
public sealed record ConsulPetSetState : ClusterObject
{
    /// <summary>The name of the pet set.</summary>
    public required string Name { get; init; }

    /// <summary>When the set was read.</summary>
    public required DateTime Time { get; init; }

    /// <summary>One of <see cref="PetSetStatus"/>.</summary>
    public required string Status { get; init; }

    /// <summary>The reason for the status.</summary>
    public required string Message { get; init; }

    /// <summary>The leader. Null if none is known.</summary>
    public string? Leader { get; init; }

    /// <summary>The number of voters. Null if it is unknown.</summary>
    public int? Voters { get; init; }

    /// <summary>The number of healthy voters.</summary>
    public int? HealthyVoters { get; init; }

    /// <summary>How many more voters can fail without losing quorum.</summary>
    public int? FailureTolerance { get; init; }

    /// <summary>The operation that is in progress, or was interrupted.</summary>
    public string? Operation { get; init; }

    /// <summary>What the set lacks during the operation.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>The time of the newest tested backup.</summary>
    public DateTime? LastBackup { get; init; }

    /// <summary>The state of the scheduled backups, in words.</summary>
    public required string Backup { get; init; }

    /// <summary>When the next certificate of a server or a CA expires.</summary>
    public DateTime? CertificateExpires { get; init; }

    /// <summary>The certificate that needs a renewal, or else the next one that expires, in words.</summary>
    public required string Certificate { get; init; }

    /// <summary>Whether the checks report that a certificate expires.</summary>
    internal bool IsCertificateNearEnd { get; init; }

    /// <summary>The servers, including those without a Pod.</summary>
    public IReadOnlyList<ConsulPetState> Servers
    {
        get;
        init => field = value as ResultList<ConsulPetState> ?? new(value);
    } = new ResultList<ConsulPetState>(null);

    /// <summary>The latest events, oldest first.</summary>
    public IReadOnlyList<ConsulPetSetEvent> Events
    {
        get;
        init => field = value as ResultList<ConsulPetSetEvent> ?? new(value);
    } = new ResultList<ConsulPetSetEvent>(null);

    /// <summary>The events that the previous state did not have.</summary>
    public IReadOnlyList<ConsulPetSetEvent> NewEvents
    {
        get;
        init => field = value as ResultList<ConsulPetSetEvent> ?? new(value);
    } = new ResultList<ConsulPetSetEvent>(null);

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>A server at one moment.</summary>
public sealed record ConsulPetState
{
    /// <summary>The name of the Pod.</summary>
    public required string Name { get; init; }

    /// <summary>One of <see cref="ConsulPets.RaftRole"/>. Null if it is unknown.</summary>
    public string? RaftRole { get; init; }

    /// <summary>How many entries its Raft log is behind the longest one. Null if it is unknown.</summary>
    public long? LogLag { get; init; }

    /// <summary>
    /// Whether it runs, and Autopilot calls it healthy. Null if that is unknown, for example without a leader.
    /// </summary>
    public bool? Healthy { get; init; }

    /// <summary>Whether the Pod is ready.</summary>
    public bool Ready { get; init; }

    /// <summary>Why the server is not ready or not healthy.</summary>
    public string? Reason { get; init; }

    /// <summary>The Kubernetes node.</summary>
    public string? Node { get; init; }

    /// <summary>The version of Consul.</summary>
    public string? Version { get; init; }

    /// <summary>How often the container has restarted.</summary>
    public int? Restarts { get; init; }

    /// <summary>The image.</summary>
    public string? Image { get; init; }

    /// <summary>The PersistentVolumeClaim with the data.</summary>
    public string? Volume { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>A Kubernetes Event of a pet set, or a change between two states, such as an election.</summary>
public sealed record ConsulPetSetEvent
{
    /// <summary>When it happened.</summary>
    public required DateTime Time { get; init; }

    /// <summary>What happened.</summary>
    public required string Message { get; init; }

    /// <summary>Whether it reports a problem.</summary>
    public bool IsWarning { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Message;
}
