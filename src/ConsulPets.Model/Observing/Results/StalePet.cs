namespace ConsulPets;

/// <summary>The values of <see cref="StalePet.Kind"/>.</summary>
internal static class StalePetKind
{
    /// <summary>A gossip member that failed or left, and that has no Pod.</summary>
    public const string Member = nameof(Member);

    /// <summary>A Raft peer without a gossip member.</summary>
    public const string RaftPeer = nameof(RaftPeer);

    /// <summary>A member in the WAN gossip pool without a member in the datacenter.</summary>
    public const string WanMember = nameof(WanMember);

    /// <summary>A PersistentVolumeClaim that no server uses.</summary>
    public const string Volume = nameof(Volume);

    /// <summary>
    /// A service instance that consul-k8s registered for a Pod that no longer exists, with its sidecar.
    /// </summary>
    public const string Service = nameof(Service);

    /// <summary>A node that consul-k8s registered for a Kubernetes node that no longer exists.</summary>
    public const string Node = nameof(Node);

    /// <summary>An ACL token from the login of a Pod that no longer exists.</summary>
    public const string Token = nameof(Token);

    /// <summary>A client agent that failed, and that has no Pod.</summary>
    public const string Client = nameof(Client);

    /// <summary>The kinds that servers leave behind.</summary>
    internal static IReadOnlyList<string> OfServers { get; } = [Member, RaftPeer, WanMember, Volume];
}

/// <summary>What a server or another Pod has left behind.</summary>
public sealed record StalePet : ClusterObject
{
    /// <summary>
    /// The name of the member, volume, or node. The ID of a service instance or of a peer without a member, or the
    /// accessor ID of a token.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>Member, RaftPeer, WanMember, Volume, Service, Node, Token, or Client.</summary>
    public required string Kind { get; init; }

    /// <summary>The node ID in Consul, which is also the Raft ID. Null for a volume.</summary>
    public string? NodeId { get; init; }

    /// <summary>The address in Consul. Null for a volume.</summary>
    public string? Address { get; init; }

    /// <summary>Why it is stale.</summary>
    public required string Reason { get; init; }

    /// <summary>How this was checked.</summary>
    public required string Evidence { get; init; }

    /// <summary>The status in gossip: Leaving, Left, or Failed. None if it is not a member.</summary>
    public required string MemberStatus { get; init; }

    /// <summary>The node in Consul that has a service instance. Null for other kinds.</summary>
    public string? Node { get; init; }

    /// <summary>The Pod of a service instance or a token, as <c>namespace/name</c>. Null for other kinds.</summary>
    public string? Pod { get; init; }

    /// <summary>Null if the entry does not record it.</summary>
    internal string? PodUid { get; init; }

    /// <summary>Consul's index of the last change of a service instance or a node.</summary>
    internal long Index { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
