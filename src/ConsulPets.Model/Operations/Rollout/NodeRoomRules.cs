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
)
{
    /// <summary>Whether the kubelet has reported that other Pods leave too little room.</summary>
    public bool IsFull { get; init; }
}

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
        if (Nodes.Any(CanTakeServer) || Nodes.Any(CanCopyTakeServer))
        {
            return NodeRoom.OtherNode;
        }

        return Nodes.Any(static node => node.HasProvider) ? NodeRoom.FutureNode : NodeRoom.NoNode;
    }

    private bool CanTakeServer(SizedNode node)
    {
        ComputeAmount total = node.OtherServers.Aggregate(Requests, static (sum, server) => sum.Add(server));
        return !node.IsFull
            && node.Allocatable.Covers(total)
            && PlacementRules.CanScheduleOn(node.Node, Placement)
            && CanUseVolume(node.Node.Labels)
            && !ViolatesAntiAffinity(node.Node);
    }

    // An autoscaler can add an empty node of the same kind, which has another name.
    private bool CanCopyTakeServer(SizedNode node)
    {
        Dictionary<string, string> labels = node.Node.Labels.ToDictionary();
        labels.Remove(PlacementRules.HostnameLabel);
        return node.HasProvider
            && node.Allocatable.Covers(Requests)
            && PlacementRules.MatchesNode(node.Node, Placement)
            && CanUseVolume(labels);
    }

    private bool CanUseVolume(IReadOnlyDictionary<string, string> labels) =>
        VolumeAffinity.Count == 0 || VolumeAffinity.Any(term => term.Matches(labels));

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
