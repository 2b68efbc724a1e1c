using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Counts every 200 ms the voters in the leader's Raft configuration whose Pods exist and are not terminating.
/// </summary>
public sealed class RaftWatch : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TestNamespace ns;
    private readonly CancellationTokenSource stopSource = new();
    private readonly Dictionary<int, double> secondsByVoterCount = [];
    private readonly Task watchTask;

    public RaftWatch(TestNamespace ns)
    {
        this.ns = ns;
        watchTask = Task.Factory.StartNew(Watch, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>
    /// Ends the watch, and returns the seconds by the number of voters. While no leader answers, the previous number
    /// applies.
    /// </summary>
    public Dictionary<int, double> End()
    {
        stopSource.Cancel();
        watchTask.Wait();
        return secondsByVoterCount;
    }

    public void Dispose()
    {
        End();
        stopSource.Dispose();
    }

    private void Watch()
    {
        var clock = Stopwatch.StartNew();
        int? voters = null;
        while (!stopSource.Token.WaitHandle.WaitOne(Pause))
        {
            voters = CountVoters() ?? voters;
            if (voters is { } count)
            {
                secondsByVoterCount[count] = secondsByVoterCount.GetValueOrDefault(count) + clock.Elapsed.TotalSeconds;
                clock.Restart();
            }
        }
    }

    // The Pods are read first. Otherwise, a promotion and the eviction that it allows could both happen in between.
    private int? CountVoters()
    {
        Dictionary<string, string> addresses = ns
            .Api.List("pods")
            .Where(static pod =>
                !pod.At("metadata").TryGetProperty("deletionTimestamp", out _)
                && pod.At("status").TryGetProperty("podIP", out _)
            )
            .ToDictionary(ClusterApi.NameOf, static pod => $"{pod.At("status.podIP")}:8300");

        // A single Pod can be without a leader to ask.
        if (addresses.Count < 2)
        {
            return addresses.Count;
        }

        foreach (string pod in addresses.Keys)
        {
            if (ns.Api.TrySendToConsul(HttpMethod.Get, pod, "operator/raft/configuration", Timeout) is { } raft)
            {
                return raft.At("Servers")
                    .EnumerateArray()
                    .Count(peer =>
                        peer.At("Voter").GetBoolean() && addresses.ContainsValue(peer.At("Address").ToString())
                    );
            }
        }

        return null;
    }
}
