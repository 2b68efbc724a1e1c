using System.Collections.Concurrent;
using System.Diagnostics;

namespace ConsulPets.Engine.Sessions;

/// <summary>
/// What a command remembers about a set for its next run in the same runspace. These are only hints, never results.
/// </summary>
internal sealed class CommandMemory
{
    private const int MostEntries = 256;
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);
    private static readonly ConcurrentDictionary<object, CommandMemory> All = new();

    private long used = Stopwatch.GetTimestamp();

    public ReadHistory Reads { get; } = new();

    /// <summary>
    /// The server that answered the user's last request, with its token, and when the command found it.
    /// </summary>
    public (AgentConnection Agent, long Found)? Server { get; set; }

    /// <param name="key">Everything that decides where the command sends requests, and with which credentials.</param>
    public static CommandMemory Of(object key)
    {
        if (All.Count > MostEntries)
        {
            All.Clear();
        }

        CommandMemory memory = All.AddOrUpdate(
            key,
            static _ => new(),
            static (_, known) => Stopwatch.GetElapsedTime(known.used) < Lifetime ? known : new()
        );
        memory.used = Stopwatch.GetTimestamp();
        return memory;
    }
}
