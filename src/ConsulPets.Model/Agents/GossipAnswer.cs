namespace ConsulPets.Agents;

internal enum GossipAnswerKind
{
    /// <summary>The server cannot run the request.</summary>
    NotAsked,

    /// <summary>Nothing accepts a connection.</summary>
    NoConnection,

    /// <summary>A program accepts the connection, but does not answer as Consul does.</summary>
    Unreadable,

    /// <summary>An agent rejects the request, because the agent does not encrypt its gossip.</summary>
    Rejected,

    /// <summary>An agent answers with a gossip key that the servers do not have.</summary>
    OtherKey,

    Members,
}

/// <summary>What a gossip port answers to a request for its members.</summary>
internal sealed record GossipAnswer(GossipAnswerKind Kind)
{
    /// <summary>The members that a join with this port would add to the cluster.</summary>
    public IReadOnlyList<ObservedMember> Members { get; init; } = [];
}
