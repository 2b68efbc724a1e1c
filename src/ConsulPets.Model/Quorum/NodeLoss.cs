namespace ConsulPets.Quorum;

/// <summary>Decides what the loss of Kubernetes nodes means for the servers.</summary>
internal static class NodeLoss
{
    // Each further node multiplies the cases, and only sets with nine or more servers can lose four nodes.
    private const int MaxUnknownNodes = 3;

    /// <summary>Returns the servers on some nodes, including those of other sets in the same Consul cluster.</summary>
    public static string[] GetServers(PetSetObservation set, IReadOnlyList<string> nodes) =>
        [
            .. set
                .PodsWithNeighbors.Where(pod => nodes.Contains(pod.Node, StringComparer.OrdinalIgnoreCase))
                .Select(static pod => pod.Name),
        ];

    /// <summary>Returns whether quorum is known to stay without some nodes, whichever others fail with them.</summary>
    /// <param name="otherCount">How many other nodes can fail.</param>
    public static bool KeepsQuorumWithoutAnyOthers(
        PetSetObservation set,
        IReadOnlyList<string> nodes,
        int otherCount,
        bool isGraceful
    )
    {
        ConsulQuorumTest test = ConsulQuorumTest.Evaluate(set, GetServers(set, nodes), isGraceful);
        if (test.Answer != QuorumAnswer.Yes || otherCount > MaxUnknownNodes)
        {
            return false;
        }

        IEnumerable<string> otherNodes = set
            .PodsWithNeighbors.Select(static pod => pod.Node)
            .OfType<string>()
            .Except(nodes, StringComparer.OrdinalIgnoreCase);
        return otherCount == 0
            || otherNodes.All(node => KeepsQuorumWithoutAnyOthers(set, [.. nodes, node], otherCount - 1, isGraceful));
    }
}
