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
    public bool Needs(string server) =>
        Voters.Contains(server)
        && Working.Contains(server)
        && Voters.Count(Working.Contains) - 1 < Math.Max(2, ((Voters.Length - 1) / 2) + 1);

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
    private readonly CancellationTokenSource ending = new();
    private readonly Task watching;

    public ServerWatch(TestNamespace ns, Timeline timeline)
    {
        (this.ns, this.timeline) = (ns, timeline);
        watching = Task.Factory.StartNew(Watch, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public ServerSample Ask()
    {
        string[] servers = [.. Enumerable.Range(0, 5).Select(static ordinal => $"consul-{ordinal}")];
        Task<string?>[] leaders = Array.ConvertAll(servers, server => Task.Run(() => ns.Api.Leader(server, Timeout)));
        string[] working = [.. servers.Where((_, index) => leaders[index].Result is not null)];
        JsonElement[] peers =
        [
            .. working
                .Select(server => ns.Api.TryAskConsul(HttpMethod.Get, server, "operator/raft/configuration", Timeout))
                .OfType<JsonElement>()
                .Take(1)
                .SelectMany(static raft => raft.At("Servers").EnumerateArray()),
        ];
        return new(timeline.Now, With("Voter"), working) { Leader = With("Leader").FirstOrDefault() };

        string[] With(string role) =>
            [.. peers.Where(peer => peer.At(role).GetBoolean()).Select(static peer => $"{peer.At("Node")}").Order()];
    }

    public ServerSample[] Since(TimeSpan time) => [.. samples.Where(sample => sample.Time >= time)];

    public void Dispose()
    {
        ending.Cancel();
        watching.Wait();
        ending.Dispose();
    }

    private void Watch()
    {
        string? previous = null;
        while (!ending.Token.WaitHandle.WaitOne(Pause))
        {
            ServerSample sample = Ask();
            samples.Enqueue(sample);
            if ($"{sample}" != previous)
            {
                previous = $"{sample}";
                timeline.Add($"  {previous.Replace("consul-", string.Empty, StringComparison.Ordinal)}");
            }
        }
    }
}
