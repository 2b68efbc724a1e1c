namespace ConsulPets.Engine.Observing;

/// <summary>
/// Looks for a cause while a command waits, so that the wait can end early. It asks less and less often, because a
/// diagnosis reads logs.
/// </summary>
internal sealed class CauseWatch(ClusterConnection cluster)
{
    private const int MaxPauseSeconds = 15;

    private long startedAt = cluster.Clock.GetTimestamp();
    private long? lastDiagnosisAt;
    private int pauseSeconds = 1;
    private Cause? firstCause;

    /// <summary>Whether missing Pods are a reason to look at once. In a rollout, they are normal.</summary>
    public bool ExpectsAllPods { get; init; }

    /// <summary>The result of the last diagnosis.</summary>
    public Cause? LatestCause { get; private set; }

    /// <summary>Starts again, because the command has changed something.</summary>
    public void Reset()
    {
        startedAt = cluster.Clock.GetTimestamp();
        lastDiagnosisAt = null;
        pauseSeconds = 1;
        firstCause = null;
    }

    /// <summary>Returns the cause that has occurred again during the wait. Null if there is none.</summary>
    public async Task<Cause?> FindPersistentCauseAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (!ShouldDiagnose(set))
        {
            return null;
        }

        Cause? cause = await cluster.FindCause(set, cancellationToken);
        LatestCause = cause;
        lastDiagnosisAt = cluster.Clock.GetTimestamp();
        pauseSeconds = Math.Min(pauseSeconds + 1, MaxPauseSeconds);
        if (cause is null)
        {
            return null;
        }

        if (firstCause is null || firstCause.Kind != cause.Kind || firstCause.Occurrence is null)
        {
            firstCause = cause;
        }

        return cause.HasRecurredSince(firstCause) ? cause : null;
    }

    private bool ShouldDiagnose(PetSetObservation set)
    {
        if (
            lastDiagnosisAt is not null
            && cluster.Clock.GetElapsedTime(lastDiagnosisAt.Value).TotalSeconds < pauseSeconds
        )
        {
            return false;
        }

        return WaitRules.LooksStuck(set)
            || (ExpectsAllPods && WaitRules.LacksPods(set))
            || cluster.Clock.GetElapsedTime(startedAt) > WaitRules.DiagnosisDelay;
    }

    /// <summary>Returns the error that ends the wait. It has the ID of the timeout that would follow.</summary>
    /// <param name="problem">
    /// Completes a sentence that starts with the set, for example <c>cannot become stable</c>.
    /// </param>
    public static ConsulPetsException CreateError(Cause cause, ObservedWorkload workload, string problem) =>
        new(
            ErrorId.WaitTimedOut,
            $"'{workload.FullName}' {problem}. {cause.Explanation}",
            cause.CreateAdvice(workload),
            workload.FullName
        )
        {
            HasCause = true,
        };
}
