using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>Sends the requests for keys, and repeats them while a server restarts or the leader changes.</summary>
internal sealed class LiveKeyTarget(DataSource source) : IKeyTarget
{
    // An election takes up to ten seconds.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The number of writes that have no clear response, so that they can have had an effect.</summary>
    public int UnconfirmedWrites { get; private set; }

    public long FreeMemory => source.FreeMemory;

    public Task<T> SendAsync<T>(Func<ConsulClient, KeyScope?, Task<T>> send, CancellationToken cancellationToken)
    {
        return RepeatAsync(SendOnceAsync, cancellationToken);

        async Task<T> SendOnceAsync()
        {
            try
            {
                return await send(source.Agent, source.Scope);
            }
            catch (Exception exception) when (exception is not ConsulPetsException { IsTemporary: false })
            {
                UnconfirmedWrites++;
                throw;
            }
        }
    }

    public Task<T> ReadAsync<T>(
        Func<DataSizes, long> estimateBytes,
        Func<ConsulClient, KeyScope?, Task<T>> read,
        CancellationToken cancellationToken
    ) =>
        RepeatAsync(
            () => source.ReadAsync(estimateBytes, agent => read(agent, source.Scope), cancellationToken),
            cancellationToken
        );

    private async Task<T> RepeatAsync<T>(Func<Task<T>> send, CancellationToken cancellationToken)
    {
        TimeProvider clock = source.Cluster?.Clock ?? TimeProvider.System;
        long startedAt = clock.GetTimestamp();
        for (bool isRetry = false; ; isRetry = true)
        {
            try
            {
                if (isRetry && source is { Cluster: { } cluster, Set.Workload: { } workload })
                {
                    PetSetObservation set = await cluster.Observer.ObserveAgainAsync(
                        workload,
                        default,
                        cancellationToken
                    );
                    source = new DataSource(cluster, set, ReadOrder.PreferLeader(set)) { Scope = source.Scope };
                }

                return await send();
            }
            catch (ConsulPetsException exception)
                when (exception.IsTemporary && (!isRetry || clock.GetElapsedTime(startedAt) < RetryTimeout))
            {
                source.Cluster?.OnWaiting?.Invoke(exception.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), clock, cancellationToken);
            }
        }
    }
}
