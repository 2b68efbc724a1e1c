using System.Threading.Channels;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Merges logs in order of time.</summary>
internal static class LogMerger
{
    private const int MostWaitingLines = 20_000;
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
        var arrived = Channel.CreateBounded<ConsulPetLogEntry>(MostWaitingLines);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] readers =
        [
            .. logs.Select(log =>
                log.FollowAsync(entry => arrived.Writer.WriteAsync(entry, ending.Token), ending.Token)
            ),
        ];
        try
        {
            ConsulPetLogEntry[] held = [];
            while (true)
            {
                await await Task.WhenAny([.. readers, Task.Delay(Delay, ending.Token)]);
                List<ConsulPetLogEntry> entries = [.. held];
                while (
                    entries.Count < held.Length + MostWaitingLines
                    && arrived.Reader.TryRead(out ConsulPetLogEntry? entry)
                )
                {
                    entries.Add(entry);
                }

                ConsulPetLogEntry[] sorted = Sort(entries);
                int due = held.Length == 0 ? 0 : Array.LastIndexOf(sorted, held[^1]) + 1;
                await write(sorted[..due]);
                held = sorted[due..];
            }
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
