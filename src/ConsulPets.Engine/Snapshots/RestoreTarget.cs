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
)
{
    private readonly StepRunner runner = new(cluster, workload, "The restore into");
    private PetSetObservation? set;
    private (LargeReader Reader, ObservedPod Leader) reading;

    public ClusterConnection Cluster => cluster;

    public ObservedWorkload Workload => workload;

    /// <summary>The snapshot from before the first write. Null if nothing is overwritten.</summary>
    public ConsulSnapshot? Previous { get; private set; }

    /// <summary>The memory that the leader has for a request of <see cref="ReadAsync"/>.</summary>
    public long Spare => reading.Reader.SpareOf(reading.Leader);

    /// <summary>Checks that the set accepts the restore.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken) => set = await ObserveAsync(cancellationToken);

    /// <summary>Runs the writes under the set's Lease.</summary>
    /// <param name="overwrites">Whether to save the current data first.</param>
    public Task RunAsync(bool overwrites, Func<CancellationToken, Task> write, CancellationToken cancellationToken) =>
        runner.RunAsync(
            async running =>
            {
                set = null;
                if (overwrites)
                {
                    var saver = new SnapshotSaver(cluster, workload, stale: false);
                    Previous = await SendAsync(
                        (_, _) => saver.SaveAsync(request.PreviousPath, overwrites: false, running),
                        running
                    );
                }

                await write(running);
            },
            cancellationToken
        );

    /// <summary>
    /// Sends a request. After a failure, a new observation finds a server that responds. Check-and-set makes a repeated
    /// write safe.
    /// </summary>
    public Task<T> SendAsync<T>(Func<ConsulClient, KeyScope?, Task<T>> send, CancellationToken cancellationToken) =>
        RepeatAsync((used, place) => send(cluster.Agent(used), place), cancellationToken);

    /// <summary>Sends a read that grows with the data to the leader, while the leader has room.</summary>
    public Task<T> ReadAsync<T>(
        Func<DataSizes, long> bytes,
        Func<ConsulClient, KeyScope?, Task<T>> read,
        CancellationToken cancellationToken
    ) =>
        RepeatAsync(
            (_, place) =>
                reading.Reader.ReadAsync(reading.Leader, bytes, consul => read(consul, place), cancellationToken),
            cancellationToken
        );

    private async Task<T> RepeatAsync<T>(
        Func<PetSetObservation, KeyScope?, Task<T>> send,
        CancellationToken cancellationToken
    )
    {
        T result = default!;
        await runner.RepeatAsync(
            async running =>
            {
                PetSetObservation used = set ?? await ObserveAsync(running);
                set = null;
                result = await send(used, KeyRestoreRules.IsEnterprise(used) ? scope : null);
                set = used;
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
        ObservedWorkload current = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        PetSetObservation observed = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(current, default, cancellationToken),
            static found => WaitRules.CanPassSoon(ConsulPreconditions.Refusal(found), found),
            cancellationToken
        );
        KeyRestoreRules.Refusal(request, scope, observed)?.Throw(workload.FullName);
        reading = (new(cluster, observed) { Waits = true }, ReadOrder.Leader(observed));
        return observed;
    }
}
