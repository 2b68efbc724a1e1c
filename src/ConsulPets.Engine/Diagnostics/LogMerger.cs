using System.Threading.Channels;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Merges logs in order of time.</summary>
internal static class LogMerger
{
    private const int MaxBufferedLines = 20_000;
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    // Local time repeats an hour each year. The sort is stable, so lines with the same time keep their order.
    public static ConsulPetLogEntry[] Sort(IEnumerable<ConsulPetLogEntry> entries) =>
        [.. entries.OrderBy(static entry => entry.Time.ToUniversalTime())];

    /// <summary>
    /// Writes new lines until it is canceled. Each line waits for one round, so that earlier lines of other servers can
    /// precede it.
    /// </summary>
    public static async Task FollowAsync(
        IEnumerable<PetSetLog> logs,
        Func<IEnumerable<ConsulPetLogEntry>, Task> write,
        CancellationToken cancellationToken
    )
    {
        var channel = Channel.CreateBounded<ConsulPetLogEntry>(MaxBufferedLines);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] readers =
        [
            .. logs.Select(log =>
                log.FollowAsync(entry => channel.Writer.WriteAsync(entry, cancellation.Token), cancellation.Token)
            ),
        ];
        try
        {
            ConsulPetLogEntry[] delayedEntries = [];
            while (true)
            {
                // Awaiting the finished task throws the exception of a reader that has failed.
                Task finishedTask = await Task.WhenAny([.. readers, Task.Delay(Delay, cancellation.Token)]);
                await finishedTask;
                List<ConsulPetLogEntry> entries = [.. delayedEntries];
                while (
                    entries.Count < delayedEntries.Length + MaxBufferedLines
                    && channel.Reader.TryRead(out ConsulPetLogEntry? entry)
                )
                {
                    entries.Add(entry);
                }

                ConsulPetLogEntry[] sortedEntries = Sort(entries);
                int dueCount =
                    delayedEntries.Length == 0 ? 0 : Array.LastIndexOf(sortedEntries, delayedEntries[^1]) + 1;
                await write(sortedEntries[..dueCount]);
                delayedEntries = sortedEntries[dueCount..];
            }
        }
        finally
        {
            await cancellation.CancelAsync();
            await Task.WhenAll(readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
