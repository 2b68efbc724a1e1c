using System.Text;

namespace ConsulPets.Observing;

/// <summary>
/// Divides the catalog into pieces of whole nodes. The first piece is small, and the others follow the sizes so far.
/// </summary>
/// <param name="Names">
/// All nodes, in random order, so that large nodes with similar names are in different pieces.
/// </param>
/// <param name="Expected">The estimated bytes of the whole catalog.</param>
/// <remarks>
/// A request for each node would create less garbage, but needs thousands of round trips for a fleet of client agents.
/// </remarks>
internal sealed record NodePieces(string[] Names, long Expected)
{
    public const long FirstPiece = 512 << 10;

    // An ingress accepts a URL of about 8 kB.
    private const int LongestFilter = 6000;

    /// <summary>The number of nodes in the pieces so far.</summary>
    public int Done { get; private init; }

    private long Received { get; init; }

    private long BytesPerNode => Math.Max(Expected / Names.Length, Received / Math.Max(Done, 1)) + 1;

    /// <summary>Returns the filter that selects nodes, in Consul's language.</summary>
    public static string Filter(IEnumerable<string> nodes) =>
        $"Node matches `^({string.Join('|', nodes.Select(Pattern))})$`";

    /// <summary>Returns the nodes of the next piece.</summary>
    public IReadOnlyList<string> Next()
    {
        long most = (Done == 0 ? FirstPiece : ReadSize.Piece) / BytesPerNode;
        var nodes = new List<string>();
        int length = 0;
        do
        {
            nodes.Add(Names[Done + nodes.Count]);
            length += Uri.EscapeDataString($"{Pattern(nodes[^1])}|").Length;
        } while (nodes.Count < most && length < LongestFilter && Done + nodes.Count < Names.Length);

        return nodes;
    }

    /// <summary>
    /// Returns the most that the next nodes can cost. One node can have all remaining instances, as that of catalog
    /// sync does.
    /// </summary>
    public ReadSize SizeOf(int nodes) =>
        new(Math.Max(Expected - Received, nodes * BytesPerNode), Scanned: Expected / 2);

    /// <param name="bytes">The size of the response for these nodes.</param>
    public NodePieces After(int nodes, long bytes) => this with { Done = Done + nodes, Received = Received + bytes };

    private static string Pattern(string node) =>
        string.Concat(
            node.EnumerateRunes()
                .Select(static letter =>
                    Rune.IsLetterOrDigit(letter) || letter.Value == '-' ? $"{letter}" : $@"\x{{{letter.Value:x}}}"
                )
        );
}
