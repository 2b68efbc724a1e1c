using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Writes a key every 200 ms, through any server that answers, and remembers the acknowledged ones. With CONSULPETS_TEST_ALL, it writes every 50 ms, to measure
/// the interruptions for docs/availability.md.
/// </summary>
public sealed class SteadyWriter : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(ScenarioAttribute.RunsEverything ? 50 : 200);

    private readonly TestNamespace ns;
    private readonly string[] servers;
    private readonly Func<string, string, bool> put;
    private readonly string prefix = $"steady/{Guid.NewGuid():n}/";
    private readonly CancellationTokenSource ending = new();
    private readonly List<string> acknowledged = [];
    private readonly Thread thread;

    public SteadyWriter(TestNamespace ns, params string[] servers)
        : this(ns, (server, key) => ns.Api.TryPutKey(server, key), servers) { }

    /// <summary>Writes with a function that takes the server and the key, and returns whether Consul acknowledged the write.</summary>
    public SteadyWriter(TestNamespace ns, Func<string, string, bool> put, string[] servers)
    {
        this.put = put;
        this.ns = ns;
        this.servers = servers;
        thread = new Thread(Write) { IsBackground = true };
        thread.Start();
    }

    /// <summary>The longest time between two acknowledged writes.</summary>
    public TimeSpan LongestGap { get; private set; }

    /// <summary>Stops writing, asserts that the first server has all acknowledged keys, and returns how many there are.</summary>
    public int AssertNothingLost()
    {
        End();
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except(ns.Api.Keys(servers[0], "steady/")));
        return acknowledged.Count;
    }

    public void Dispose()
    {
        End();
        ending.Dispose();
    }

    private void End()
    {
        ending.Cancel();
        thread.Join();
    }

    private void Write()
    {
        long last = Stopwatch.GetTimestamp();
        int server = 0;
        for (int number = 0; !ending.IsCancellationRequested; number++)
        {
            string key = $"{prefix}{number}";
            if (put(servers[server % servers.Length], key))
            {
                acknowledged.Add(key);
                TimeSpan gap = Stopwatch.GetElapsedTime(last);
                LongestGap = gap > LongestGap ? gap : LongestGap;
                last = Stopwatch.GetTimestamp();
            }
            else
            {
                server++;
            }

            ending.Token.WaitHandle.WaitOne(Pause);
        }
    }
}
