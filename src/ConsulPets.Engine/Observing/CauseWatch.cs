namespace ConsulPets.Engine.Observing;

/// <summary>
/// Looks for a cause while a command waits, so that the wait can end early. It asks less and less often, because a
/// diagnosis reads logs.
/// </summary>
internal sealed class CauseWatch(ClusterConnection cluster)
{
    private const int LongestPause = 15;

    private long started = cluster.Clock.GetTimestamp();
    private long? asked;
    private int pause = 1;
    private Cause? first;

    /// <summary>Whether missing Pods are a reason to look at once. In a rollout, they are normal.</summary>
    public bool ExpectsAllPods { get; init; }

    /// <summary>The result of the last diagnosis.</summary>
    public Cause? Latest { get; private set; }

    /// <summary>Starts again, because the command has changed something.</summary>
    public void Reset() => (started, asked, pause, first) = (cluster.Clock.GetTimestamp(), null, 1, null);

    /// <summary>Returns the cause that has occurred again during the wait. Null if there is none.</summary>
    public async Task<Cause?> LastingAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (
            (asked is { } last && cluster.Clock.GetElapsedTime(last).TotalSeconds < pause)
            || !(
                WaitRules.LooksStuck(set)
                || (ExpectsAllPods && WaitRules.LacksPods(set))
                || cluster.Clock.GetElapsedTime(started) > WaitRules.LongestSilence
            )
        )
        {
            return null;
        }

        Cause? cause = Latest = await cluster.FindCause(set, cancellationToken);
        (asked, pause) = (cluster.Clock.GetTimestamp(), Math.Min(pause + 1, LongestPause));
        first = cause is null || (first?.Kind == cause.Kind && first.Occurrence is not null) ? first : cause;
        return cause?.Repeats(first) == true ? cause : null;
    }

    /// <summary>Returns the error that ends the wait. It has the ID of the timeout that would follow.</summary>
    /// <param name="problem">
    /// Completes a sentence that starts with the set, for example <c>cannot become stable</c>.
    /// </param>
    public static ConsulPetsException Error(Cause cause, ObservedWorkload workload, string problem) =>
        new(
            ErrorId.WaitTimedOut,
            $"'{workload.FullName}' {problem}. {cause.Explanation}",
            cause.AdviceFor(workload),
            workload.FullName
        )
        {
            HasCause = true,
        };
}
