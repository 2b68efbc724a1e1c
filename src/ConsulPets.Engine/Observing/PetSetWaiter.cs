using System.Globalization;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Waits until a set satisfies a condition. Observes again after each Kubernetes event. Consul has no events for gossip
/// and Raft, so it is asked again after 100 ms at first, and later every second.
/// </summary>
internal sealed class PetSetWaiter(ClusterConnection cluster)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestConsulPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Waits until the controller has processed the latest specification.</summary>
    public Task<PetSetObservation> WaitForControllerAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    ) =>
        WaitAsync(
            workload,
            static current => new WaitVerdict(
                current.Workload.ControllerIsCurrent,
                "the controller has not seen the newest specification",
                false
            ),
            "was not processed by its controller",
            ControllerTimeout,
            cancellationToken
        );

    /// <param name="problem">The problem for the error message, for example <c>was not stable</c>.</param>
    /// <param name="condition">The condition that is judged. With it, the wait ends early if it cannot succeed.</param>
    public async Task<PetSetObservation> WaitAsync(
        ObservedWorkload workload,
        Func<PetSetObservation, WaitVerdict> judge,
        string problem,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        WaitCondition? condition = null
    )
    {
        PetSetObservation? observation = null;
        bool isOnlyConsul = false;
        var causes = new CauseWatch(cluster) { ExpectsAllPods = true };
        Cause? rejection = null;
        (string Problem, Advice Cure)? leaving = null;
        TimeSpan pause = ShortestPause;
        await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
            .Watch(KubernetesResource.Pods, workload.Selector, null)
            .Watch(KubernetesResource.Of(workload.Kind), null, $"metadata.name={workload.Name}");
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            Events = events,
            OnWaiting = missing =>
            {
                pause = ShortestPause;
                cluster.OnWaiting?.Invoke(missing);
            },
            Pause = () =>
            {
                TimeSpan now = isOnlyConsul ? pause : TimeSpan.MaxValue;
                pause = TimeSpan.FromTicks(Math.Min(pause.Ticks * 3 / 2, LongestConsulPause.Ticks));
                return now;
            },
        };
        await waiter.WaitAsync(
            async () =>
            {
                try
                {
                    var questions = new ConsulQuestions(
                        Leader: condition is not null
                            && observation is not null
                            && WaitRules.OnlyGossipCanLag(observation)
                    );
                    observation = await cluster.Observer.ObserveAgainAsync(workload, questions, cancellationToken);
                    WaitVerdict verdict = judge(observation);
                    isOnlyConsul =
                        verdict.OnlyConsul || WaitRules.LooksStuck(observation) || WaitRules.LacksPods(observation);
                    if (!verdict.IsMet && condition is not null && WaitRules.FinalAnswer(observation) is { } answer)
                    {
                        string message =
                            $"'{workload.FullName}' {problem}, and waiting does not help. {answer.Message}";
                        throw new ConsulPetsException(ErrorId.WaitTimedOut, message, answer.Advice, workload.FullName)
                        {
                            HasCause = true,
                        };
                    }

                    if (
                        !verdict.IsMet
                        && condition is { } goal
                        && await causes.LastingAsync(observation, cancellationToken) is { } cause
                        && WaitRules.Prevents(cause, goal, observation)
                    )
                    {
                        throw CauseWatch.Error(cause, workload, $"{problem}, and waiting does not help");
                    }

                    // The wait continues, because somebody can raise the quota.
                    rejection =
                        WaitRules.LacksPods(observation) && causes.Latest is { Kind: CauseKind.PodRejected } latest
                            ? latest
                            : null;
                    leaving = condition is null ? null : WaitRules.Leaving(observation);
                    return verdict.IsMet ? null : rejection?.Detail.TrimEnd('.') ?? leaving?.Problem ?? verdict.Missing;
                }
                catch (ConsulPetsException exception) when (exception.IsTemporary)
                {
                    (isOnlyConsul, leaving) = (true, null);
                    return exception.Message.TrimEnd('.');
                }
            },
            missing =>
                rejection is not null
                    ? CauseWatch.Error(
                        rejection,
                        workload,
                        FormattableString.Invariant($"{problem} within {timeout.TotalSeconds:0} seconds")
                    )
                    : new ConsulPetsException(
                        ErrorId.WaitTimedOut,
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"'{workload.FullName}' {problem} within {timeout.TotalSeconds:0} seconds: "
                                + $"{missing.TrimEnd('.')}."
                        ),
                        leaving?.Cure ?? Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}"),
                        workload.FullName
                    )
                    {
                        HasCause = leaving is not null,
                    },
            cancellationToken
        );
        return observation!;
    }
}
