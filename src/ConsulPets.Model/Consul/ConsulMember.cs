namespace ConsulPets;

/// <summary>A member of a Consul gossip pool.</summary>
public sealed record ConsulMember : ClusterObject
{
    /// <summary>The node name.</summary>
    public required string Name { get; init; }

    /// <summary>The address that Consul advertises.</summary>
    public required string Address { get; init; }

    /// <summary>The gossip port.</summary>
    public required int Port { get; init; }

    /// <summary>Alive, Leaving, Left, or Failed.</summary>
    public required string Status { get; init; }

    /// <summary>Server or Client.</summary>
    public required string Type { get; init; }

    /// <summary>The Consul version. Empty if unknown.</summary>
    public required string Build { get; init; }

    /// <summary>The version of the gossip protocol.</summary>
    public required int Protocol { get; init; }

    /// <summary>The datacenter. Empty if unknown.</summary>
    public required string Datacenter { get; init; }

    /// <summary>The node ID, which is also the Raft ID. Null if unknown.</summary>
    public string? NodeId { get; init; }

    /// <summary>Whether it is the leader. Null if the Raft configuration is unknown.</summary>
    public bool? IsLeader { get; init; }

    /// <summary>Whether it is a voter. Null if the Raft configuration is unknown.</summary>
    public bool? IsVoter { get; init; }

    /// <summary>The name of the pet set. Null with -Address.</summary>
    public string? PetSet { get; init; }

    /// <summary>The name of the Pod. Null if no Pod of the pet set runs this member.</summary>
    public string? Pod { get; init; }

    /// <summary>The gossip tags.</summary>
    public required IReadOnlyDictionary<string, string> Tags
    {
        get;
        init => field = new ResultDictionary<string>(value);
    }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
