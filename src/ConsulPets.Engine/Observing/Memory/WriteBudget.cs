namespace ConsulPets.Engine.Observing;

/// <summary>
/// Stops the writes of a command while its servers still have free memory. Each server stores each key, so too many
/// keys would kill them all at once.
/// </summary>
internal sealed class WriteBudget(ClusterConnection cluster, PetSetObservation set)
{
    // A server reports the last full ten seconds.
    private static readonly TimeSpan MetricsAge = TimeSpan.FromSeconds(12);

    // Go collects garbage at least every two minutes.
    private static readonly TimeSpan GarbageCollectionTimeout = TimeSpan.FromMinutes(2) + MetricsAge;

    private Server[] servers = [];
    private long totalBytes;
    private long measuredBytes;

    /// <summary>Checks that the servers can store keys, and counts them as written.</summary>
    /// <exception cref="ConsulPetsException">ServerLacksMemory.</exception>
    public async Task ReserveAsync(IEnumerable<KeyEntry> keys, CancellationToken cancellationToken)
    {
        long bytes = StoredBytes.Estimate(keys);
        bool wasSmall = totalBytes <= StoredBytes.SmallChange;
        totalBytes += bytes;
        if (bytes == 0 || totalBytes <= StoredBytes.SmallChange)
        {
            return;
        }

        if (wasSmall)
        {
            servers = await MeasureAsync(cancellationToken);
        }

        if (servers.All(server => server.CanStore(totalBytes - measuredBytes)))
        {
            return;
        }

        // The estimate is too high if the heap has garbage, or if the keys replace others. Without a margin, the
        // command could wait again after each transaction.
        long margin = measuredBytes == 0 ? 0 : servers.Min(static server => server.Limit.Bytes) / 20;
        await WaitForMemoryAsync(bytes + margin, cancellationToken);
        measuredBytes = totalBytes - bytes;
    }

    private async Task WaitForMemoryAsync(long bytes, CancellationToken cancellationToken)
    {
        const string Reason = "waiting up to two minutes to see whether the servers have memory for more keys";
        cluster.OnWaiting?.Invoke(Reason);
        await Task.Delay(MetricsAge, cluster.Clock, cancellationToken);
        Server? fullServer = servers.FirstOrDefault(server => !server.CanStore(totalBytes - measuredBytes));
        var waiter = new ClusterWaiter(cluster.Clock, GarbageCollectionTimeout)
        {
            PollInterval = static () => TimeSpan.FromSeconds(2),
        };
        await waiter.TryWaitAsync(CheckAsync, cancellationToken);
        if (fullServer is not null)
        {
            throw StoredBytes
                .CreateRefusal(fullServer.Load.Pod, fullServer.Load.Heap, fullServer.Limit)
                .ToException(fullServer.Load.Pod);
        }

        async Task<string?> CheckAsync()
        {
            Server[] measuredServers = await MeasureAsync(cancellationToken);
            if (measuredServers.Length == 0)
            {
                return Reason;
            }

            servers = measuredServers;
            fullServer = servers.FirstOrDefault(server => !server.CanStore(bytes));
            return fullServer is null || !fullServer.CanStoreLater(bytes) ? null : Reason;
        }
    }

    // Returns the servers that have a limit and report their heap.
    private async Task<Server[]> MeasureAsync(CancellationToken cancellationToken)
    {
        IEnumerable<ObservedPod> pods = set.Pods.Where(static pod => pod is { Running: true, MemoryLimit: not null });
        return [.. (await Task.WhenAll(pods.Select(MeasureServerAsync))).OfType<Server>()];

        async Task<Server?> MeasureServerAsync(ObservedPod pod)
        {
            ObservedLoad? load = await cluster.ReadOptionalAsync(
                deadline => cluster.Agent(set.Workload, pod).ReadLoadAsync(pod, isLeader: false, deadline),
                cancellationToken
            );
            return load is null ? null : new Server(load, pod.MemoryLimit!.WithSoftLimit(load.Start));
        }
    }

    private sealed record Server(ObservedLoad Load, MemoryLimit Limit)
    {
        public bool CanStore(long bytes) =>
            StoredBytes.Fits(Load.Heap + bytes, Limit) || StoredBytes.FitsBesideReserved(bytes, Load.Reserved, Limit);

        /// <summary>Returns whether the bytes would fit if the heap has as much garbage as Go allows.</summary>
        public bool CanStoreLater(long bytes) =>
            StoredBytes.Fits((long)(Load.Heap / (1 + (Limit.GarbagePercent / 100.0))) + bytes, Limit);
    }
}
