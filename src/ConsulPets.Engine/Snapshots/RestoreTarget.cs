using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>The set into which single keys, config entries, and intentions are restored.</summary>
/// <param name="timeout">The longest time for which a request is repeated.</param>
internal sealed class RestoreTarget(
    ClusterConnection cluster,
    ObservedWorkload workload,
    RestoreRequest request,
    KeyScope scope,
    TimeSpan timeout
) : IKeyTarget
{
    private readonly StepRunner runner = new(cluster, workload, "The restore into");
    private PetSetObservation? cachedObservation;
    private (LargeReader Reader, ObservedPod Leader) leaderAccess;

    public ClusterConnection Cluster => cluster;

    public ObservedWorkload Workload => workload;

    /// <summary>The snapshot from before the first write. Null if nothing is overwritten.</summary>
    public ConsulSnapshot? PreviousSnapshot { get; private set; }

    public long FreeMemory => leaderAccess.Reader.GetFreeMemory(leaderAccess.Leader);

    /// <summary>The memory for the restored keys. <see cref="CheckAsync"/> creates it.</summary>
    public WriteBudget Budget { get; private set; } = null!;

    /// <summary>Checks that the set accepts the restore.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        cachedObservation = await ObserveAsync(cancellationToken);
        Budget = new WriteBudget(cluster, cachedObservation);
    }

    /// <summary>Runs the writes under the set's Lease.</summary>
    /// <param name="overwrites">Whether to save the current data first.</param>
    public Task RunAsync(bool overwrites, Func<CancellationToken, Task> write, CancellationToken cancellationToken) =>
        runner.RunAsync(
            async leaseToken =>
            {
                cachedObservation = null;
                if (overwrites)
                {
                    var saver = new SnapshotSaver(cluster, workload, stale: false);
                    PreviousSnapshot = await SendAsync(
                        (_, _) => saver.SaveAsync(request.PreviousPath, overwrites: false, leaseToken),
                        leaseToken
                    );
                }

                await write(leaseToken);
            },
            cancellationToken
        );

    /// <summary>
    /// Sends a request. After a failure, a new observation finds a server that responds. Check-and-set makes a repeated
    /// write safe.
    /// </summary>
    public Task<T> SendAsync<T>(Func<ConsulClient, KeyScope?, Task<T>> send, CancellationToken cancellationToken) =>
        RepeatAsync((observation, requestScope) => send(cluster.Agent(observation), requestScope), cancellationToken);

    public Task<T> ReadAsync<T>(
        Func<DataSizes, long> estimateBytes,
        Func<ConsulClient, KeyScope?, Task<T>> read,
        CancellationToken cancellationToken
    ) =>
        RepeatAsync(
            (_, requestScope) =>
                leaderAccess.Reader.ReadAsync(
                    leaderAccess.Leader,
                    estimateBytes,
                    consul => read(consul, requestScope),
                    cancellationToken
                ),
            cancellationToken
        );

    private async Task<T> RepeatAsync<T>(
        Func<PetSetObservation, KeyScope?, Task<T>> send,
        CancellationToken cancellationToken
    )
    {
        T result = default!;
        await runner.RepeatAsync(
            async leaseToken =>
            {
                PetSetObservation observation = cachedObservation ?? await ObserveAsync(leaseToken);
                cachedObservation = null;
                result = await send(observation, KeyRestoreRules.IsEnterprise(observation) ? scope : null);
                cachedObservation = observation;
                return StepResult.Done;
            },
            timeout,
            events: null,
            cancellationToken
        );
        return result;
    }

    private async Task<PetSetObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        PetSetObservation observation = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(currentWorkload, default, cancellationToken),
            static attempt => WaitRules.IsTransientRefusal(ConsulPreconditions.Check(attempt), attempt),
            cancellationToken
        );
        KeyRestoreRules.CheckCanRestore(request, scope, observation)?.Throw(workload.FullName);
        leaderAccess = (
            new LargeReader(cluster, observation) { WaitsForMemory = true },
            ReadOrder.PreferLeader(observation)
        );
        return observation;
    }
}
