namespace ConsulPets.Observing;

/// <summary>The memory that a read costs a server. Consul has no pages, and builds each response in memory.</summary>
/// <param name="Bytes">The size of the responses.</param>
/// <param name="ScannedBytes">The memory for items that Consul collects, and then drops because of a filter.</param>
internal readonly record struct ReadSize(long Bytes, long ScannedBytes = 0)
{
    /// <summary>The target size for one batch of a long list.</summary>
    public const long BatchBytes = 4 << 20;

    /// <summary>The memory during the read. The JSON grows in a buffer that doubles, and is then copied.</summary>
    public long Memory => (4 * Bytes) + ScannedBytes;

    /// <summary>The memory that stays in use until the next collection. Later responses use the same buffer.</summary>
    public long Garbage => (2 * Bytes) + ScannedBytes;

    /// <summary>Returns the size of keys whose values have the same size. JSON has the values as Base64.</summary>
    public static ReadSize EstimateKeys(int keyCount, long valueBytes) => new(keyCount * valueBytes * 4 / 3);
}
