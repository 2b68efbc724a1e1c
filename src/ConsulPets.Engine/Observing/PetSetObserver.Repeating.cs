namespace ConsulPets.Engine.Observing;

/// <summary>
/// Repeats a check that fails for a reason that can pass by itself (<see cref="WaitRules.CanRecoverSoon"/>), so that a
/// busy cluster does not fail a command. A check that succeeds runs once.
/// </summary>
internal sealed partial class PetSetObserver
{
    /// <summary>How long a bad result that can pass is not trusted.</summary>
    public static readonly TimeSpan LongestRecovery = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan BetweenChecks = TimeSpan.FromMilliseconds(500);

    /// <summary>Observes a set and judges it.</summary>
    /// <param name="canPass">Returns whether the judgment is bad for a reason that can pass.</param>
    public Task<(PetSetObservation Observation, T Judgment)> CheckWithRetryAsync<T>(
        ObservedWorkload workload,
        ConsulQuestions questions,
        Func<PetSetObservation, T> judge,
        Func<T, PetSetObservation, bool> canPass,
        CancellationToken cancellationToken
    ) =>
        RepeatAsync(
            async () =>
            {
                PetSetObservation observation = await ObserveAsync(workload, questions, cancellationToken);
                return (observation, judgment: judge(observation));
            },
            found => canPass(found.judgment, found.observation),
            cancellationToken
        );

    /// <summary>Runs a check, and repeats it for up to 10 seconds while it fails for a reason that can pass.</summary>
    /// <param name="canPass">Returns whether the result is bad for a reason that can pass.</param>
    public async Task<T> RepeatAsync<T>(Func<Task<T>> check, Func<T, bool> canPass, CancellationToken cancellationToken)
    {
        T result = await check();
        if (!canPass(result))
        {
            return result;
        }

        ReadAhead.End();
        cluster.OnRepeat?.Invoke(
            "Consul reports an unhealthy server or no leader. Checking again for up to 10 seconds"
        );
        long started = cluster.Clock.GetTimestamp();
        while (canPass(result) && cluster.Clock.GetElapsedTime(started) < LongestRecovery)
        {
            await Task.Delay(BetweenChecks, cluster.Clock, cancellationToken);
            result = await check();
        }

        return result;
    }
}
