using System.Globalization;

namespace ConsulPets.Observing;

/// <summary>How much a command can read from one Consul process without taking it to its memory limit.</summary>
/// <param name="InitialLoad">The metrics before the command's first read.</param>
/// <remarks>It uses Consul's metrics, because the reader role cannot see the figures of the container.</remarks>
internal sealed record MemoryBudget(ObservedLoad InitialLoad)
{
    // The kernel and the probes need memory too.
    private const double UsableRatio = 0.95;

    // Reads within this share of the limit are always allowed, so that a full server still returns its short lists.
    private const double NegligibleRatio = 0.01;

    private const long LimitStepBytes = 64 << 20;

    private ObservedLoad LatestLoad { get; init; } = InitialLoad;

    private long LowestHeap { get; init; } = InitialLoad.Heap;

    // The garbage from this command's reads. Metrics are up to ten seconds old, so they can lack all of it.
    private long Garbage { get; init; }

    // The part of that garbage that is older than the report of the last collection. The next collection removes it.
    private long OlderGarbage { get; init; }

    /// <summary>Whether Go has collected garbage since the first metrics.</summary>
    public bool HasCollectedGarbage => LatestLoad.Collections > InitialLoad.Collections;

    public DataSizes Sizes => new(LowestHeap, LatestLoad.Counts);

    public MemoryBudget WithLoad(ObservedLoad load)
    {
        MemoryBudget budget = this with { LatestLoad = load, LowestHeap = Math.Min(LowestHeap, load.Heap) };
        if (load.Collections <= LatestLoad.Collections)
        {
            return budget;
        }

        long remainingGarbage = Garbage - OlderGarbage;
        return budget with { Garbage = remainingGarbage, OlderGarbage = remainingGarbage };
    }

    /// <summary>Returns the estimate for another server, which has the same data but may have no soft limit.</summary>
    public MemoryBudget ForOtherServer() =>
        this with
        {
            LatestLoad = LatestLoad with { Start = ServerStart.Unguarded },
        };

    public MemoryBudget AfterRead(ReadSize read) => this with { Garbage = Garbage + read.Garbage };

    /// <summary>Returns the memory that the next read may use.</summary>
    public long GetFreeMemory(MemoryLimit limit)
    {
        // The reserved memory shows how much the server needs for its clients between two collections. This command's
        // garbage adds to that.
        long freeWithoutCollection =
            (long)(MemoryLimit.NearLimitRatio * limit.Bytes)
            - Math.Max(InitialLoad.Reserved + Garbage, LatestLoad.Reserved);
        long alwaysAllowedBytes = (long)(NegligibleRatio * limit.Bytes) - Garbage;
        return Math.Max(
            GetFreeMemoryAtPeak(limit, EstimateMaxLiveHeap(limit)),
            Math.Max(freeWithoutCollection, alwaysAllowedBytes)
        );
    }

    /// <summary>
    /// Returns whether a read would fit if the heap has as much garbage as Go allows. Then a collection can show that
    /// enough memory is free.
    /// </summary>
    public bool CanFitLater(MemoryLimit limit, ReadSize read) =>
        GetFreeMemoryAtPeak(limit, EstimateMinLiveHeap(limit)) >= read.Memory;

    /// <summary>
    /// Returns the refusal of a read, with a limit that is also enough for the largest list of such a server.
    /// </summary>
    public PlanRefusal CreateRefusal(string server, MemoryLimit limit, ReadSize read)
    {
        long liveHeap = EstimateMaxLiveHeap(limit);
        long requiredBytes = (long)((limit.EstimatePeak(liveHeap) + Math.Max(read.Memory, liveHeap)) / UsableRatio);
        long suggestedMebibytes = ((requiredBytes / LimitStepBytes) + 1) * (LimitStepBytes >> 20);
        return new PlanRefusal(
            ErrorId.ServerLacksMemory,
            $"{server} has too little free memory for a large read: its heap is {Phrases.FormatBytes(liveHeap)}, "
                + $"and its limit is {Phrases.FormatBytes(limit.Bytes)}.",
            string.Create(
                CultureInfo.InvariantCulture,
                $"Use Update-ConsulPetSet -Resources to raise the memory limit to at least "
                    + $"{suggestedMebibytes}Mi, then retry."
            )
        );
    }

    // With a soft limit, Go collects garbage to make room for a response.
    private long GetFreeMemoryAtPeak(MemoryLimit limit, long liveHeap)
    {
        limit = limit.WithSoftLimit(LatestLoad.Start);
        long usableBytes = (long)(UsableRatio * limit.Bytes);
        bool collectsInTime = limit.Soft is { } softLimit && softLimit <= usableBytes;
        long usedBytes = collectsInTime ? MemoryLimit.EstimateProcessMemory(liveHeap) : limit.EstimatePeak(liveHeap);
        return usableBytes - usedBytes;
    }

    // Consul reports its heap only together with the garbage. The second figure is the larger one if clients add much
    // data.
    private long EstimateMaxLiveHeap(MemoryLimit limit) => Math.Max(LowestHeap, EstimateMinLiveHeap(limit));

    private long EstimateMinLiveHeap(MemoryLimit limit) =>
        (long)(LatestLoad.Heap / (1 + (limit.GarbagePercent / 100.0)));
}
