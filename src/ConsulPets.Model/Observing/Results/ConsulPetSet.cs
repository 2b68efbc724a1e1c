namespace ConsulPets;

/// <summary>A StatefulSet or DaemonSet that runs Consul servers, and the state of Consul in it.</summary>
public sealed record ConsulPetSet : ClusterObject
{
    /// <summary>The name of the StatefulSet or DaemonSet.</summary>
    public required string Name { get; init; }

    /// <summary>StatefulSet or DaemonSet.</summary>
    public required string Kind { get; init; }

    /// <summary>The requested number of servers. In a DaemonSet, the number of matching nodes.</summary>
    public required int Replicas { get; init; }

    /// <summary>The number of ready Pods. A ready Pod is not always a voter: see <see cref="HealthyVoters"/>.</summary>
    public required int Ready { get; init; }

    /// <summary>The image of the Consul container.</summary>
    public required string Image { get; init; }

    /// <summary>The Consul version of the leader. Without a leader, the oldest running version.</summary>
    public string? Version { get; init; }

    /// <summary>The Consul datacenter. Null if no server responds.</summary>
    public string? Datacenter { get; init; }

    /// <summary>The name of the leader. Null if there is none, or if it is unknown.</summary>
    public string? Leader { get; init; }

    /// <summary>The number of voters in Raft, including failed ones. Null if unknown.</summary>
    public int? Voters { get; init; }

    /// <summary>The number of healthy voters. Null if unknown.</summary>
    public int? HealthyVoters { get; init; }

    /// <summary>How many healthy voters can fail without losing quorum. Null if unknown.</summary>
    public int? FailureTolerance { get; init; }

    /// <summary>
    /// The number of members, peers, and volumes that no server uses. To list them, run Find-StalePet.
    /// </summary>
    public int? Stale { get; init; }

    /// <summary>The state, for example Healthy or Degraded. <see cref="PetSetStatus"/> lists the values.</summary>
    public required string Status { get; init; }

    /// <summary>The reason for <see cref="Status"/>. Empty if the pet set is healthy.</summary>
    public required string Message { get; init; }

    /// <summary>
    /// The operation that is in progress or was interrupted, for example <c>Resize from 3 to 5</c>. Null if there is
    /// none.
    /// </summary>
    public string? Operation { get; init; }

    /// <summary>When the StatefulSet or DaemonSet was created.</summary>
    public required DateTime Created { get; init; }

    // The next two are text, because nested tables exceed the default depth of ConvertTo-Json, which then warns.

    /// <summary>The requests and limits of the Consul container, as JSON for -Resources.</summary>
    public string Resources { get; init; } = "{}";

    /// <summary>
    /// The settings of the servers without secrets, as JSON for -ServerConfig. The first use reads them from the
    /// cluster. Null if they cannot be read, or if the module does not manage them.
    /// </summary>
    public string? ServerConfig => Settings?.Text;

    internal DeferredSettings? Settings { get; init; }

    /// <summary>The canary after which the operation waits for the user.</summary>
    internal string? PausedAfter { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
