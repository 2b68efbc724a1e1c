namespace ConsulPets.Engine.Changing;

/// <summary>
/// Prevents two commands from changing one Consul cluster at the same time. The servers of several sets can form one
/// cluster, so a command takes the Lease of each set. It takes them in the order of their names, so that two commands
/// never wait for each other.
/// </summary>
internal sealed class ClusterLock : IAsyncDisposable
{
    private readonly List<OperationLease> leases = [];
    private CancellationTokenSource? lossSource;

    private ClusterLock() { }

    /// <summary>Canceled when a Lease is lost. The command must not write anything afterwards.</summary>
    public CancellationToken LossToken => lossSource!.Token;

    public bool HasExpired => leases.Any(static lease => lease.HasExpired);

    /// <summary>Whether an earlier command did not release its Lease.</summary>
    public bool IsTakenOver => leases.Any(static lease => lease.IsTakenOver);

    /// <summary>
    /// Takes the Leases. If there are several sets, it waits until other commands release them. Refuses merged
    /// clusters.
    /// </summary>
    public static async Task<ClusterLock> TakeAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<ObservedNeighbor> neighbors = await new MergeReader(cluster).EnsureNotMergedAsync(
            workload,
            cancellationToken
        );
        ObservedWorkload[] sets =
        [
            .. neighbors
                .Select(static neighbor => neighbor.Workload)
                .Append(workload)
                .OrderBy(static set => set.FullName, StringComparer.Ordinal),
        ];
        var clusterLock = new ClusterLock();
        try
        {
            foreach (ObservedWorkload set in sets)
            {
                OperationLease lease = await OperationLease.TakeAsync(
                    cluster,
                    set,
                    waits: sets.Length > 1,
                    cancellationToken
                );
                clusterLock.leases.Add(lease);
            }

            clusterLock.lossSource = CancellationTokenSource.CreateLinkedTokenSource([
                .. clusterLock.leases.Select(static lease => lease.LossToken),
            ]);
            return clusterLock;
        }
        catch
        {
            await clusterLock.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (OperationLease lease in leases)
        {
            await lease.DisposeAsync();
        }

        lossSource?.Dispose();
    }
}
