namespace ConsulPets.Observing;

/// <summary>
/// Divides keys into pieces. Consul reveals the size of a value only by sending it. So a piece must fit into the
/// server's memory even if each value is as large as Consul allows, and within that bound, it follows the sizes in the
/// previous piece.
/// </summary>
/// <param name="Names">All names, in ordinal order.</param>
/// <param name="LargestValue">The most bytes that Consul accepts for a value.</param>
/// <remarks>
/// A transaction could name any key, but it is a PUT, which the reader role cannot send through the Pod proxy.
/// </remarks>
internal sealed record KeyPieces(string[] Names, long LargestValue)
{
    private const int FirstKeys = 10;
    private const int MostKeys = 500;

    /// <summary>The number of keys in the pieces so far.</summary>
    public int Done { get; private init; }

    private int Wanted { get; init; } = FirstKeys;

    /// <summary>Returns the most that a number of keys can cost.</summary>
    public ReadSize SizeOf(int keys) => ReadSize.OfKeys(keys, LargestValue);

    /// <summary>Returns the ranges of the next piece. Empty if no request can select the next key.</summary>
    /// <param name="spare">The memory that each server has for a read.</param>
    public IReadOnlyList<KeyRange> Next(long spare)
    {
        // If Go collects garbage during a response, it counts the response as data, and lets the heap grow by as much
        // again.
        int most = (int)Math.Clamp(spare / 2 / SizeOf(1).Memory, 1, Wanted);
        var ranges = new List<KeyRange>();
        int keys = 0;
        while (
            Done + keys < Names.Length
            && KeyRange.At(Names, Done + keys, most) is { } range
            && keys + range.Count <= most
        )
        {
            ranges.Add(range);
            keys += range.Count;
        }

        return ranges;
    }

    /// <param name="bytes">The size of the responses for these keys.</param>
    public KeyPieces After(int keys, long bytes) =>
        this with
        {
            Done = Done + keys,
            Wanted = (int)Math.Clamp(ReadSize.Piece * keys / Math.Max(bytes, 1), 1, Math.Min(4 * Wanted, MostKeys)),
        };
}
