namespace ConsulPets.Observing;

/// <summary>
/// Divides keys into batches. Consul reveals the size of a value only by sending it. So a batch must fit into the
/// server's memory even if each value is as large as Consul allows, and within that bound, it follows the sizes in the
/// previous batch.
/// </summary>
/// <param name="Names">All names, in ordinal order.</param>
/// <param name="MaxValueBytes">The most bytes that Consul accepts for a value.</param>
/// <remarks>
/// A transaction could name any key, but it is a PUT, which the reader role cannot send through the Pod proxy.
/// </remarks>
internal sealed record KeyBatches(string[] Names, long MaxValueBytes)
{
    private const int InitialBatchSize = 10;
    private const int MaxBatchSize = 500;

    /// <summary>The number of keys in the batches so far.</summary>
    public int ReadCount { get; private init; }

    private int DesiredBatchSize { get; init; } = InitialBatchSize;

    /// <summary>Returns the most that a number of keys can cost.</summary>
    public ReadSize EstimateSize(int keyCount) => ReadSize.EstimateKeys(keyCount, MaxValueBytes);

    /// <summary>Returns the ranges of the next batch. Empty if no request can select the next key.</summary>
    /// <param name="freeMemory">The memory that each server has for a read.</param>
    public IReadOnlyList<KeyRange> GetNextBatch(long freeMemory)
    {
        // If Go collects garbage during a response, it counts the response as data, and lets the heap grow by as much
        // again.
        int maxKeys = (int)Math.Clamp(freeMemory / 2 / EstimateSize(1).Memory, 1, DesiredBatchSize);
        var ranges = new List<KeyRange>();
        int keyCount = 0;
        while (ReadCount + keyCount < Names.Length)
        {
            KeyRange? range = KeyRange.FindLargest(Names, ReadCount + keyCount, maxKeys);
            if (range is null || keyCount + range.Count > maxKeys)
            {
                break;
            }
            ranges.Add(range);
            keyCount += range.Count;
        }

        return ranges;
    }

    /// <summary>Returns the part of the next batch that has matching keys.</summary>
    /// <param name="scope">The range from which the names were listed.</param>
    public KeySelection SelectNext(long freeMemory, KeyRange scope, Func<string, bool> isMatch)
    {
        IReadOnlyList<KeyRange> ranges = GetNextBatch(freeMemory);
        int keyCount = Math.Max(1, ranges.Sum(static range => range.Count));
        string[] matches = [.. Names.Skip(ReadCount).Take(keyCount).Where(isMatch)];

        // A range that is wider than the scope would have keys that were not counted.
        IEnumerable<KeyRange> neededRanges = ranges
            .Where(range => matches.Any(range.Contains))
            .Select(range => range.Start.Length < scope.Start.Length ? scope : range);
        return new KeySelection([.. neededRanges], matches, keyCount);
    }

    /// <param name="bytes">The size of the responses for these keys.</param>
    public KeyBatches Advance(int keyCount, long bytes)
    {
        long keysForTargetSize = ReadSize.BatchBytes * keyCount / Math.Max(bytes, 1);
        int maxKeys = Math.Min(4 * DesiredBatchSize, MaxBatchSize);
        return this with
        {
            ReadCount = ReadCount + keyCount,
            DesiredBatchSize = (int)Math.Clamp(keysForTargetSize, 1, maxKeys),
        };
    }
}

/// <summary>The requests for the matching keys of a batch.</summary>
/// <param name="Names">The matching keys. One that is in no range needs a transaction.</param>
/// <param name="KeyCount">The number of all keys in the batch.</param>
internal sealed record KeySelection(IReadOnlyList<KeyRange> Ranges, IReadOnlyList<string> Names, int KeyCount);
