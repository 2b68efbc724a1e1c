namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Asks all servers at once, every 200 ms, whether they vote, and remembers the smallest number that did.
/// </summary>
internal sealed class VoterWatch : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    // A Pod that was just deleted does not answer at all.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource stopSource = new();
    private readonly Thread thread;
    private int minVoters = int.MaxValue;

    public VoterWatch(TestNamespace ns, string[] servers)
    {
        thread = new Thread(() => Watch(ns, servers)) { IsBackground = true };
        thread.Start();
    }

    /// <summary>Ends the watch, and returns the smallest number of voters that answered.</summary>
    public int End()
    {
        stopSource.Cancel();
        thread.Join();
        return minVoters;
    }

    public void Dispose()
    {
        End();
        stopSource.Dispose();
    }

    private void Watch(TestNamespace ns, string[] servers)
    {
        do
        {
            int voters = servers
                .AsParallel()
                .WithDegreeOfParallelism(servers.Length)
                .Count(server => ns.Api.IsVoter(server, Timeout));
            minVoters = Math.Min(minVoters, voters);
        } while (!stopSource.Token.WaitHandle.WaitOne(Pause));
    }
}
