using System.Collections.Concurrent;

namespace ConsulPets.Engine.Sessions;

/// <summary>
/// What a command remembers about a set for its next run in the same runspace. These are only hints, never results.
/// </summary>
internal sealed class CommandMemory
{
    private const int MaxEntries = 256;
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);
    private static readonly ConcurrentDictionary<object, CommandMemory> Entries = new();
    private static long useCount;

    private long lastUseNumber = Interlocked.Increment(ref useCount);
    private long lastUsedAt = Deadline.Clock.GetTimestamp();

    public ReadHistory Reads { get; } = new();

    /// <summary>
    /// The server that answered the user's last request, with its token, and when the command found it.
    /// </summary>
    public (AgentConnection Agent, long Found)? Server { get; set; }

    /// <param name="key">Everything that decides where the command sends requests, and with which credentials.</param>
    public static CommandMemory GetOrCreate(object key)
    {
        while (Entries.Count > MaxEntries)
        {
            Entries.TryRemove(Entries.MinBy(static entry => entry.Value.lastUseNumber));
        }

        CommandMemory memory = Entries.AddOrUpdate(
            key,
            static _ => new(),
            static (_, entry) => Deadline.Clock.GetElapsedTime(entry.lastUsedAt) < Lifetime ? entry : new()
        );
        memory.lastUsedAt = Deadline.Clock.GetTimestamp();
        memory.lastUseNumber = Interlocked.Increment(ref useCount);
        return memory;
    }
}
