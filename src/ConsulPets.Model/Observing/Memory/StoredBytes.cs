namespace ConsulPets.Observing;

/// <summary>Decides whether a server has the memory to store more keys.</summary>
internal static class StoredBytes
{
    /// <summary>A command may always add this much, so that a full server still accepts a small change.</summary>
    public const long SmallChange = 4 << 20;

    // The entry in Consul's tables and their indexes.
    private const int KeyOverhead = 1024;

    // The start guard sets Go's soft limit to this share. Above it, a server mostly collects garbage.
    private const double MaxLiveRatio = 0.8;

    // The kernel and the probes need memory too.
    private const double MaxPeakRatio = 0.95;

    /// <summary>Returns the heap that keys take. A server has each in its data, and in the cache of its log.</summary>
    public static long Estimate(IEnumerable<KeyEntry> keys) =>
        keys.Sum(static key => KeyOverhead + (2L * (key.Name.Length + key.Value.Length)));

    /// <summary>Returns whether a server stays below its limit with this heap and its garbage.</summary>
    public static bool Fits(long liveHeap, MemoryLimit limit) =>
        MemoryLimit.EstimateProcessMemory(liveHeap) <= MaxLiveRatio * limit.Bytes
        && limit.EstimatePeak(liveHeap) <= MaxPeakRatio * limit.Bytes;

    /// <summary>
    /// Returns whether more bytes and their garbage fit beside the most memory that a server has needed so far.
    /// </summary>
    public static bool FitsBesideReserved(long bytes, long reservedBytes, MemoryLimit limit) =>
        reservedBytes + (bytes * (1 + (limit.GarbagePercent / 100.0))) <= MaxLiveRatio * limit.Bytes;

    public static PlanRefusal CreateRefusal(string server, long heap, MemoryLimit limit) =>
        new(
            ErrorId.ServerLacksMemory,
            $"{server} has too little free memory for more keys: its heap is {Phrases.FormatBytes(heap)}, "
                + $"and its limit is {Phrases.FormatBytes(limit.Bytes)}.",
            "Use Update-ConsulPetSet -Resources to raise the memory limit to three times the size of all data. "
                + "Then run the command again."
        );
}
