using System.Text;

namespace ConsulPets.Observing;

/// <summary>
/// Divides the catalog into batches of whole nodes. The first batch is small, and the others follow the sizes so far.
/// </summary>
/// <param name="Names">
/// All nodes, in random order, so that large nodes with similar names are in different batches.
/// </param>
/// <param name="ExpectedBytes">The estimated bytes of the whole catalog.</param>
/// <remarks>
/// A request for each node would create less garbage, but needs thousands of round trips for a fleet of client agents.
/// </remarks>
internal sealed record NodeBatches(string[] Names, long ExpectedBytes)
{
    public const long FirstBatchBytes = 512 << 10;

    private const long GuessedNodeBytes = 100_000;

    // An ingress accepts a URL of about 8 kB.
    private const int MaxFilterLength = 6000;

    /// <summary>The number of nodes in the batches so far.</summary>
    public int ReadCount { get; private init; }

    private long ReceivedBytes { get; init; }

    private long BytesPerNode => Math.Max(ExpectedBytes / Names.Length, ReceivedBytes / Math.Max(ReadCount, 1)) + 1;

    /// <param name="nodes">All nodes. This method shuffles them.</param>
    /// <param name="sizes">Null if the servers report no metrics.</param>
    public static NodeBatches Create(string[] nodes, DataSizes? sizes)
    {
        Random.Shared.Shuffle(nodes);
        return new NodeBatches(nodes, sizes?.Catalog ?? nodes.Length * GuessedNodeBytes);
    }

    /// <summary>Returns the filter that selects nodes, in Consul's language.</summary>
    public static string CreateFilter(IEnumerable<string> nodes) =>
        $"Node matches `^({string.Join('|', nodes.Select(EscapeForRegex))})$`";

    /// <summary>Returns the nodes of the next batch.</summary>
    public IReadOnlyList<string> GetNextBatch()
    {
        long maxNodes = (ReadCount == 0 ? FirstBatchBytes : ReadSize.BatchBytes) / BytesPerNode;
        var nodes = new List<string>();
        int filterLength = 0;
        do
        {
            nodes.Add(Names[ReadCount + nodes.Count]);
            filterLength += Uri.EscapeDataString($"{EscapeForRegex(nodes[^1])}|").Length;
        } while (nodes.Count < maxNodes && filterLength < MaxFilterLength && ReadCount + nodes.Count < Names.Length);

        return nodes;
    }

    /// <summary>
    /// Returns the most that the next nodes can cost. One node can have all remaining instances, as that of catalog
    /// sync does.
    /// </summary>
    public ReadSize EstimateSize(int nodes) =>
        new(Math.Max(ExpectedBytes - ReceivedBytes, nodes * BytesPerNode), ScannedBytes: ExpectedBytes / 2);

    /// <param name="bytes">The size of the response for these nodes.</param>
    public NodeBatches Advance(int nodes, long bytes) =>
        this with
        {
            ReadCount = ReadCount + nodes,
            ReceivedBytes = ReceivedBytes + bytes,
        };

    private static string EscapeForRegex(string node) =>
        string.Concat(
            node.EnumerateRunes()
                .Select(static rune =>
                    Rune.IsLetterOrDigit(rune) || rune.Value == '-' ? $"{rune}" : $@"\x{{{rune.Value:x}}}"
                )
        );
}
