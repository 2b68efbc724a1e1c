namespace ConsulPets.Operations;

/// <summary>The CPU and memory that a Pod requests, or that a node offers to Pods.</summary>
internal sealed record ComputeAmount(decimal Cpu, decimal Memory)
{
    public bool Covers(ComputeAmount other) => Cpu >= other.Cpu && Memory >= other.Memory;

    public ComputeAmount Add(ComputeAmount other) => new(Cpu + other.Cpu, Memory + other.Memory);
}

/// <param name="HasProvider">Whether the node has a <c>providerID</c>, without which no autoscaler works.</param>
/// <param name="OtherServers">The requests of the set's other Pods on this node.</param>
internal sealed record SizedNode(
    ObservedNode Node,
    ComputeAmount Allocatable,
    bool HasProvider,
    IReadOnlyList<ComputeAmount> OtherServers
);

/// <summary>Which node is large enough for the new requests of a server.</summary>
internal enum NodeRoom
{
    /// <summary>The command cannot read the nodes.</summary>
    Unknown,
    OwnNode,
    OtherNode,

    /// <summary>No present node, but an autoscaler might add one.</summary>
    FutureNode,
    NoNode,
}

/// <summary>Decides whether another node can take a server that has outgrown its own node.</summary>
/// <param name="VolumeAffinity">The terms that tie the server's volume to nodes. Empty if none is known.</param>
internal sealed record NodeRoomRules(
    ComputeAmount Requests,
    ObservedPlacement Placement,
    IReadOnlyList<LabelSelector> VolumeAffinity,
    IReadOnlyList<SizedNode> Nodes
)
{
    /// <summary>Ignores the Pods of other workloads, which the scheduler can preempt.</summary>
    public NodeRoom FindRoom()
    {
        if (Nodes.Any(CanTakeServer))
        {
            return NodeRoom.OtherNode;
        }

        return Nodes.Any(static node => node.HasProvider) ? NodeRoom.FutureNode : NodeRoom.NoNode;
    }

    private bool CanTakeServer(SizedNode node)
    {
        // If such a node is occupied, an autoscaler can add another of its kind.
        if (node.HasProvider)
        {
            return node.Allocatable.Covers(Requests) && PlacementRules.MatchesNode(node.Node, Placement);
        }

        ComputeAmount total = node.OtherServers.Aggregate(Requests, static (sum, server) => sum.Add(server));
        bool canUseVolume = VolumeAffinity.Count == 0 || VolumeAffinity.Any(term => term.Matches(node.Node.Labels));
        return node.Allocatable.Covers(total)
            && PlacementRules.CanScheduleOn(node.Node, Placement)
            && canUseVolume
            && !ViolatesAntiAffinity(node.Node);
    }

    private bool ViolatesAntiAffinity(ObservedNode node)
    {
        IEnumerable<string> keys = Placement
            .Rules.Where(static rule => rule.Form == SpreadingForm.Required)
            .Select(static rule => rule.TopologyKey)
            .Where(node.Labels.ContainsKey);
        SizedNode[] occupiedNodes = [.. Nodes.Where(static other => other.OtherServers.Count > 0)];
        return keys.Any(key =>
            occupiedNodes.Any(other => other.Node.Labels.GetValueOrDefault(key) == node.Labels[key])
        );
    }
}
