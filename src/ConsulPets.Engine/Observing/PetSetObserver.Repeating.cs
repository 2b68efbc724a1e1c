namespace ConsulPets.Engine.Observing;

/// <summary>
/// Repeats a check that fails for a transient reason (<see cref="WaitRules.CanRecoverSoon"/>), so that a
/// busy cluster does not fail a command. A check that succeeds runs once.
/// </summary>
internal sealed partial class PetSetObserver
{
    /// <summary>How long a check is repeated after a transient failure.</summary>
    public static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Observes a set and evaluates it.</summary>
    /// <param name="isTransient">Returns whether the evaluation shows a transient failure.</param>
    public Task<(PetSetObservation Observation, T Judgment)> CheckWithRetryAsync<T>(
        ObservedWorkload workload,
        ConsulReadOptions questions,
        Func<PetSetObservation, T> evaluate,
        Func<T, PetSetObservation, bool> isTransient,
        CancellationToken cancellationToken
    ) =>
        RepeatAsync(
            async () =>
            {
                PetSetObservation observation = await ObserveAsync(workload, questions, cancellationToken);
                return (observation, result: evaluate(observation));
            },
            attempt => isTransient(attempt.result, attempt.observation),
            cancellationToken
        );

    /// <summary>Runs a check, and repeats it for up to 10 seconds while its failure is transient.</summary>
    /// <param name="isTransient">Returns whether the result is a transient failure.</param>
    public async Task<T> RepeatAsync<T>(
        Func<Task<T>> check,
        Func<T, bool> isTransient,
        CancellationToken cancellationToken
    )
    {
        T result = await check();
        if (!isTransient(result))
        {
            return result;
        }

        ReadAhead.DiscardPrefetchedResponses();
        cluster.OnRepeat?.Invoke(
            "Consul reports an unhealthy server or no leader. Checking again for up to 10 seconds"
        );
        long startedAt = cluster.Clock.GetTimestamp();
        while (isTransient(result) && cluster.Clock.GetElapsedTime(startedAt) < RecoveryTimeout)
        {
            await Task.Delay(RetryInterval, cluster.Clock, cancellationToken);
            result = await check();
        }

        return result;
    }
}
