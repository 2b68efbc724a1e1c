using System.Collections.Concurrent;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>The voters of Raft at one moment, and the servers that responded and knew a leader.</summary>
internal sealed record ServerSample(TimeSpan Time, string[] Voters, string[] Working)
{
    public string? Leader { get; init; }

    /// <summary>
    /// Whether quorum ends without a server, even if the server leaves Raft first. A single voter does not count as a
    /// quorum.
    /// </summary>
    public bool NeedsForQuorum(string server)
    {
        if (!Voters.Contains(server) || !Working.Contains(server))
        {
            return false;
        }

        int otherWorkingVoters = Voters.Count(Working.Contains) - 1;
        int quorumWithoutServer = Math.Max(2, ((Voters.Length - 1) / 2) + 1);
        return otherWorkingVoters < quorumWithoutServer;
    }

    public override string ToString() =>
        $"leader {Leader ?? "unknown"}, voters [{string.Join(' ', Voters)}], working [{string.Join(' ', Working)}]";
}

/// <summary>Asks each server every second, without the module, and adds each change to the timeline.</summary>
internal sealed class ServerWatch : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TestNamespace ns;
    private readonly Timeline timeline;
    private readonly ConcurrentQueue<ServerSample> samples = new();
    private readonly CancellationTokenSource stopSource = new();
    private readonly Task watchTask;

    public ServerWatch(TestNamespace ns, Timeline timeline)
    {
        (this.ns, this.timeline) = (ns, timeline);
        watchTask = Task.Factory.StartNew(Watch, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public ServerSample TakeSample()
    {
        string[] servers = [.. Enumerable.Range(0, 5).Select(static ordinal => $"consul-{ordinal}")];
        Task<string?>[] leaders = Array.ConvertAll(servers, server => Task.Run(() => ns.Api.Leader(server, Timeout)));
        string[] workingServers = [.. servers.Where((_, index) => leaders[index].Result is not null)];
        JsonElement[] peers =
        [
            .. workingServers
                .Select(server =>
                    ns.Api.TrySendToConsul(HttpMethod.Get, server, "operator/raft/configuration", Timeout)
                )
                .OfType<JsonElement>()
                .Take(1)
                .SelectMany(static raft => raft.At("Servers").EnumerateArray()),
        ];
        return new(timeline.Now, GetNodesWithRole("Voter"), workingServers)
        {
            Leader = GetNodesWithRole("Leader").FirstOrDefault(),
        };

        string[] GetNodesWithRole(string role) =>
            [.. peers.Where(peer => peer.At(role).GetBoolean()).Select(static peer => $"{peer.At("Node")}").Order()];
    }

    public ServerSample[] GetSamplesSince(TimeSpan time) => [.. samples.Where(sample => sample.Time >= time)];

    public void Dispose()
    {
        stopSource.Cancel();
        watchTask.Wait();
        stopSource.Dispose();
    }

    private void Watch()
    {
        string? previousText = null;
        while (!stopSource.Token.WaitHandle.WaitOne(Pause))
        {
            ServerSample sample = TakeSample();
            samples.Enqueue(sample);
            if ($"{sample}" != previousText)
            {
                previousText = $"{sample}";
                timeline.Add($"  {previousText.Replace("consul-", string.Empty, StringComparison.Ordinal)}");
            }
        }
    }
}
