namespace ConsulPets;

/// <summary>A server in the Raft configuration.</summary>
public sealed record ConsulRaftPeer : ClusterObject
{
    /// <summary>The name of the gossip member. <c>(unknown)</c> if there is none.</summary>
    public required string Name { get; init; }

    /// <summary>The Raft ID, which is also the node ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The Raft address.</summary>
    public required string Address { get; init; }

    /// <summary>Whether it is the leader.</summary>
    public required bool IsLeader { get; init; }

    /// <summary>Whether it counts for quorum.</summary>
    public required bool IsVoter { get; init; }

    /// <summary>The version of the Raft protocol, or <c>unknown</c>.</summary>
    public required string ProtocolVersion { get; init; }

    /// <summary>The index of its last log entry. Null before Consul 1.14.8.</summary>
    public long? LastIndex { get; init; }

    /// <summary>Whether a gossip member has the same ID. A peer without a member is stale.</summary>
    public required bool Known { get; init; }

    /// <summary>The name of the pet set. Null with -Address.</summary>
    public string? PetSet { get; init; }

    /// <summary>The Consul datacenter. Null if unknown.</summary>
    public string? Datacenter { get; init; }

    /// <summary>The name of the Pod. Null if no Pod of the pet set runs this peer.</summary>
    public string? Pod { get; init; }
}
