using System.Text;

namespace ConsulPets.Observing;

/// <summary>
/// Divides the catalog into batches of whole nodes. The first batch is small, and the others follow the sizes so far.
/// </summary>
/// <param name="Names">
/// All nodes, in random order, so that large nodes with similar names are in different batches.
/// </param>
/// <param name="Expected">The estimated bytes of the whole catalog.</param>
/// <remarks>
/// A request for each node would create less garbage, but needs thousands of round trips for a fleet of client agents.
/// </remarks>
internal sealed record NodePieces(string[] Names, long Expected)
{
    public const long FirstPiece = 512 << 10;

    // An ingress accepts a URL of about 8 kB.
    private const int MaxFilterLength = 6000;

    /// <summary>The number of nodes in the batches so far.</summary>
    public int Done { get; private init; }

    private long ReceivedBytes { get; init; }

    private long BytesPerNode => Math.Max(Expected / Names.Length, ReceivedBytes / Math.Max(Done, 1)) + 1;

    /// <summary>Returns the filter that selects nodes, in Consul's language.</summary>
    public static string Filter(IEnumerable<string> nodes) =>
        $"Node matches `^({string.Join('|', nodes.Select(EscapeForRegex))})$`";

    /// <summary>Returns the nodes of the next batch.</summary>
    public IReadOnlyList<string> Next()
    {
        long maxNodes = (Done == 0 ? FirstPiece : ReadSize.Piece) / BytesPerNode;
        var nodes = new List<string>();
        int filterLength = 0;
        do
        {
            nodes.Add(Names[Done + nodes.Count]);
            filterLength += Uri.EscapeDataString($"{EscapeForRegex(nodes[^1])}|").Length;
        } while (nodes.Count < maxNodes && filterLength < MaxFilterLength && Done + nodes.Count < Names.Length);

        return nodes;
    }

    /// <summary>
    /// Returns the most that the next nodes can cost. One node can have all remaining instances, as that of catalog
    /// sync does.
    /// </summary>
    public ReadSize SizeOf(int nodes) =>
        new(Math.Max(Expected - ReceivedBytes, nodes * BytesPerNode), Scanned: Expected / 2);

    /// <param name="bytes">The size of the response for these nodes.</param>
    public NodePieces After(int nodes, long bytes) =>
        this with
        {
            Done = Done + nodes,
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
