namespace ConsulPets.Observing;

/// <summary>
/// The writes in ten seconds of a server's metrics. Each time is a mean in milliseconds, without the longest one. Null
/// without writes.
/// </summary>
internal sealed record ObservedWrites
{
    /// <summary>On the leader, the time until a majority has stored an entry.</summary>
    public double? CommitMilliseconds { get; init; }

    /// <summary>The time in which this server stores an entry.</summary>
    public double? DiskMilliseconds { get; init; }

    /// <summary>The most frequent kind of entry, such as <c>kvs</c>.</summary>
    public string? TopKind { get; init; }

    public double TopPerSecond { get; init; }
}
