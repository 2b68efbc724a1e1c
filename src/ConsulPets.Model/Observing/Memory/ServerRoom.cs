using System.Globalization;

namespace ConsulPets.Observing;

/// <summary>How much a command can read from one Consul process without taking it to its memory limit.</summary>
/// <param name="First">The metrics before the command's first read.</param>
/// <remarks>It uses Consul's metrics, because the reader role cannot see the figures of the container.</remarks>
internal sealed record ServerRoom(ObservedLoad First)
{
    // The kernel and the probes need memory too.
    private const double Usable = 0.95;

    // Reads within this share of the limit are always allowed, so that a full server still returns its short lists.
    private const double Negligible = 0.01;

    private const long Step = 64 << 20;

    private ObservedLoad Last { get; init; } = First;

    private long LowestHeap { get; init; } = First.Heap;

    // The garbage from this command's reads. Metrics are up to ten seconds old, so they can lack all of it.
    private long Garbage { get; init; }

    // The part of that garbage that is older than the report of the last collection. The next collection removes it.
    private long OlderGarbage { get; init; }

    /// <summary>Whether Go has collected garbage since the first metrics.</summary>
    public bool HasCollected => Last.Collections > First.Collections;

    public DataSizes Sizes => new(LowestHeap, Last.Counts);

    public ServerRoom With(ObservedLoad load)
    {
        ServerRoom room = this with { Last = load, LowestHeap = Math.Min(LowestHeap, load.Heap) };
        return load.Collections > Last.Collections
            ? room with
            {
                Garbage = Garbage - OlderGarbage,
                OlderGarbage = Garbage - OlderGarbage,
            }
            : room;
    }

    /// <summary>Returns the estimate for another server, which has the same data but may have no soft limit.</summary>
    public ServerRoom ForOther() => this with { Last = Last with { Start = ServerStart.Unguarded } };

    public ServerRoom After(ReadSize read) => this with { Garbage = Garbage + read.Garbage };

    /// <summary>Returns the memory that the next read may use.</summary>
    public long Spare(MemoryLimit limit)
    {
        // The reserved memory shows how much the server needs for its clients between two collections. This command's
        // garbage adds to that.
        long withoutCollection =
            (long)(MemoryLimit.Near * limit.Bytes) - Math.Max(First.Reserved + Garbage, Last.Reserved);
        long negligible = (long)(Negligible * limit.Bytes) - Garbage;
        return Math.Max(SpareAtPeak(limit, MostData(limit)), Math.Max(withoutCollection, negligible));
    }

    /// <summary>
    /// Returns whether a read would fit if the heap has as much garbage as Go allows. Then a collection can show that
    /// there is room.
    /// </summary>
    public bool CanFitLater(MemoryLimit limit, ReadSize read) => SpareAtPeak(limit, LeastData(limit)) >= read.Memory;

    /// <summary>
    /// Returns the refusal of a read, with a limit that is also enough for the largest list of such a server.
    /// </summary>
    public PlanRefusal Refusal(string server, MemoryLimit limit, ReadSize read)
    {
        long data = MostData(limit);
        long enough = (long)((limit.Peak(data) + Math.Max(read.Memory, data)) / Usable);
        return new(
            ErrorId.ServerLacksMemory,
            $"{server} has too little free memory for a large read: its heap is {Phrases.Memory(data)}, "
                + $"and its limit is {Phrases.Memory(limit.Bytes)}.",
            string.Create(
                CultureInfo.InvariantCulture,
                $"Use Update-ConsulPetSet -Resources to raise the memory limit to at least "
                    + $"{((enough / Step) + 1) * (Step >> 20)}Mi, then retry."
            )
        );
    }

    // With a soft limit, Go collects garbage to make room for a response.
    private long SpareAtPeak(MemoryLimit limit, long data)
    {
        limit = limit.With(Last.Start);
        long usable = (long)(Usable * limit.Bytes);
        return usable - (limit.Soft <= usable ? MemoryLimit.Process(data) : limit.Peak(data));
    }

    // Consul reports its heap only together with the garbage. The second figure is the larger one if clients add much
    // data.
    private long MostData(MemoryLimit limit) => Math.Max(LowestHeap, LeastData(limit));

    private long LeastData(MemoryLimit limit) => (long)(Last.Heap / (1 + (limit.GarbagePercent / 100.0)));
}
