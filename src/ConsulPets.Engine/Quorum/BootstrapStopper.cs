using System.Collections.Concurrent;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// Restarts empty servers that cannot ask the survivor for its peers. After a minute, they would bootstrap anyway, and
/// overwrite it (hashicorp/consul, agent/consul/server_serf.go, maybeBootstrap). The start guard does the same, but not
/// each server has it.
/// </summary>
internal sealed class BootstrapStopper(ClusterConnection cluster, ObservedWorkload workload)
{
    private const int MaxLogLines = 1000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxBackOff = TimeSpan.FromMinutes(6);
    private readonly ConcurrentQueue<string> stoppedServers = new();

    /// <summary>
    /// Returns the servers that this class or their start guard has stopped, and that will start again.
    /// </summary>
    public async Task<IEnumerable<string>> FindStoppedServersAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        List<string> names = [.. stoppedServers];
        foreach (ObservedPod pod in set.Pods.Where(static pod => pod.IsInCrashLoop))
        {
            if (await cluster.ReadOptionalAsync(token => IsBlindAsync(pod, MaxBackOff, token), cancellationToken))
            {
                names.Add(pod.Name);
            }
        }

        return names;
    }

    /// <summary>Watches the servers while a repair runs, whose steps can take minutes.</summary>
    public async Task RunDuringAsync(Func<Task> repair, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task watch = WatchAsync(end.Token);
        try
        {
            await repair();
        }
        finally
        {
            await end.CancelAsync();
            await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            IReadOnlyList<ObservedPod>? pods = await cluster.ReadOptionalAsync(
                token => cluster.Observer.ReadPodsAsync(workload, token),
                cancellationToken
            );
            await Task.WhenAll(
                from pod in pods ?? []
                where pod is { Running: true, Deleting: false }
                select cluster.RunOptionalAsync(token => StopIfBlindAsync(pod, token), cancellationToken)
            );
            await Task.Delay(Interval, cancellationToken);
        }
    }

    private async Task StopIfBlindAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        if (!await IsEmptyAsync(pod, cancellationToken))
        {
            return;
        }

        bool isBlind = await IsBlindAsync(pod, LogTail.RecentWindow, cancellationToken);

        // A server that has received the data meanwhile can be a voter.
        if (!isBlind || !await IsEmptyAsync(pod, cancellationToken))
        {
            return;
        }

        stoppedServers.Enqueue(pod.Name);
        await cluster.Api.DeleteAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            pod.Name,
            pod.Uid,
            cancellationToken,
            graceSeconds: 1
        );
        cluster.OnWritten?.Invoke($"{QuorumRepairStep.StopEmptyServer} {pod.Name}");
    }

    private async Task<bool> IsBlindAsync(ObservedPod pod, TimeSpan window, CancellationToken cancellationToken)
    {
        LogTail log = await LogStreams.ReadRecentAsync(
            cluster.Api,
            workload.Namespace,
            pod,
            window,
            MaxLogLines,
            IsLastPause,
            cancellationToken
        );
        return log.Lines.Count > 0;
    }

    private async Task<bool> IsEmptyAsync(ObservedPod pod, CancellationToken cancellationToken) =>
        await cluster.Agent(workload, pod).ReadRaftAddressesAsync(cancellationToken) is [];

    private static bool IsLastPause(string line) =>
        line.Contains("confirm peer status", StringComparison.Ordinal)
        && line.Contains("32s", StringComparison.Ordinal);
}
