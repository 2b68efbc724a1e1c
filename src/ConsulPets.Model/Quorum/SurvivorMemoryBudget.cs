namespace ConsulPets.Quorum;

/// <summary>Decides what a repair can do within the memory limit of a survivor.</summary>
/// <param name="Limit">The limit of its container. Null if there is none.</param>
/// <param name="UsedBytes">The memory of the container that the kernel cannot reclaim. Null if it is unknown.</param>
internal readonly record struct SurvivorMemoryBudget(MemoryLimit? Limit, long? UsedBytes)
{
    /// <summary>The memory for two agents without data, and for the pages of their program.</summary>
    public const long AgentBytes = 128 * 1024 * 1024;

    // A catalog is about seven times as large in memory as in a file.
    private const int MemoryPerStoredByte = 10;

    /// <summary>
    /// The free memory of the node, if the kernel kills all processes of a container together. Otherwise null, because
    /// a full node then costs only the second server.
    /// </summary>
    public long? FreeNodeBytes { get; init; }

    /// <summary>
    /// A snapshot creates garbage for each item, and Go lets the heap double before it collects garbage.
    /// </summary>
    public bool AllowsSnapshot => HasFreeMemory(0);

    /// <summary>
    /// Returns whether a second server fits beside the survivor, even if the heap of the survivor doubles.
    /// </summary>
    public bool AllowsReplay(long raftBytes)
    {
        long bytes = AgentBytes + (MemoryPerStoredByte * raftBytes);
        bool fitsNode = FreeNodeBytes is null || bytes < FreeNodeBytes.Value;
        return fitsNode && HasFreeMemory(bytes);
    }

    private bool HasFreeMemory(long bytes)
    {
        if (Limit is null)
        {
            return true;
        }

        return UsedBytes is { } usedBytes && Limit.EstimatePeak(usedBytes) + bytes < Limit.Bytes;
    }
}
