using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Writes a key every 200 ms, through any server that answers, and remembers the acknowledged ones. In the weekly
/// matrix, it writes every 50 ms, to measure the interruptions for docs/availability.md. It starts with
/// <see cref="UserData"/>.
/// </summary>
public sealed class SteadyWriter : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(Tier.IsMatrix ? 50 : 200);

    private readonly TestNamespace ns;
    private readonly string[] servers;
    private readonly string[] sets;
    private readonly UserData data;
    private readonly Func<string, string, bool> put;
    private readonly string prefix = $"steady/{Guid.NewGuid():n}/";
    private readonly CancellationTokenSource stopSource = new();
    private readonly List<string> acknowledgedKeys = [];
    private readonly Thread thread;

    public SteadyWriter(TestNamespace ns, params string[] servers)
        : this(ns, (server, key) => ns.Api.TryPutKey(server, key), servers) { }

    /// <summary>
    /// Writes with a function that takes the server and the key, and returns whether Consul acknowledged the write.
    /// </summary>
    public SteadyWriter(TestNamespace ns, Func<string, string, bool> put, string[] servers)
    {
        this.put = put;
        this.ns = ns;
        this.servers = servers;
        sets = [.. servers.Select(static server => server[..server.LastIndexOf('-')]).Distinct()];
        data = new UserData(ns, sets);
        thread = new Thread(Write) { IsBackground = true };
        thread.Start();
    }

    /// <summary>The longest time between two acknowledged writes.</summary>
    public TimeSpan LongestGap { get; private set; }

    private bool HasIntentions { get; init; }

    /// <summary>Also writes an intention with each key, if Consul stores intentions as config entries.</summary>
    public static SteadyWriter WithIntentions(TestNamespace ns, params string[] servers)
    {
        return ns.Cluster.HasConsul(1, 9) ? new(ns, Put, servers) { HasIntentions = true } : new(ns, servers);

        bool Put(string server, string key)
        {
            string entry =
                $$"""{"Kind":"service-intentions","Name":"{{GetServiceName(key)}}","Sources":[{"Name":"web","Action":"deny"}]}""";
            return ns.Api.TrySendToConsul(HttpMethod.Put, server, "config", TimeSpan.FromSeconds(10), entry) is not null
                && ns.Api.TryPutKey(server, key);
        }
    }

    /// <summary>
    /// Stops writing, asserts that every server has the data and all acknowledged writes, and returns how many there
    /// are.
    /// </summary>
    public int AssertNothingLost()
    {
        End();
        Assert.NotEmpty(acknowledgedKeys);
        data.AssertOnEveryServer(sets);
        foreach (string server in UserData.CurrentServers(ns, sets))
        {
            Assert.Empty(
                acknowledgedKeys.Except(
                    ns.Api.GetConsul(server, $"kv/{prefix}?keys&stale")
                        .EnumerateArray()
                        .Select(static key => key.GetString())
                )
            );
            if (HasIntentions)
            {
                IEnumerable<string?> names = ns
                    .Api.GetConsul(server, "config/service-intentions?stale")
                    .EnumerateArray()
                    .Select(static entry => entry.At("Name").GetString());
                Assert.Empty(acknowledgedKeys.Select(GetServiceName).Except(names));
            }
        }

        return acknowledgedKeys.Count;
    }

    public void Dispose()
    {
        End();
        stopSource.Dispose();
    }

    private static string GetServiceName(string key) => key.Replace('/', '-');

    private void End()
    {
        stopSource.Cancel();
        thread.Join();
    }

    private void Write()
    {
        long lastWriteTimestamp = Stopwatch.GetTimestamp();
        int serverIndex = 0;
        for (int number = 0; !stopSource.IsCancellationRequested; number++)
        {
            string key = $"{prefix}{number}";
            if (put(servers[serverIndex % servers.Length], key))
            {
                acknowledgedKeys.Add(key);
                TimeSpan gap = Stopwatch.GetElapsedTime(lastWriteTimestamp);
                LongestGap = gap > LongestGap ? gap : LongestGap;
                lastWriteTimestamp = Stopwatch.GetTimestamp();
            }
            else
            {
                serverIndex++;
            }

            stopSource.Token.WaitHandle.WaitOne(Pause);
        }
    }
}
