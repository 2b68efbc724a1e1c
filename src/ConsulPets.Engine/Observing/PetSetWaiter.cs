using System.Globalization;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Waits until a set satisfies a condition. Observes again after each Kubernetes event. Consul has no events for gossip
/// and Raft, so it is asked again after 100 ms at first, and later every second.
/// </summary>
internal sealed class PetSetWaiter(ClusterConnection cluster)
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Waits until the controller has processed the latest specification.</summary>
    public Task<PetSetObservation> WaitForControllerAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    ) =>
        WaitAsync(
            workload,
            static set => new WaitVerdict(
                set.Workload.ControllerIsCurrent,
                "waiting for Kubernetes to see the change to the servers",
                false
            ),
            "was not processed by its controller",
            ControllerTimeout,
            cancellationToken
        );

    /// <param name="problem">The problem for the error message, for example <c>was not stable</c>.</param>
    /// <param name="condition">
    /// The condition that is evaluated. With it, the wait ends early if it cannot succeed.
    /// </param>
    public async Task<PetSetObservation> WaitAsync(
        ObservedWorkload workload,
        Func<PetSetObservation, WaitVerdict> evaluate,
        string problem,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        WaitCondition? condition = null
    )
    {
        var check = new ConditionCheck(cluster, workload, evaluate, problem, condition);
        TimeSpan pause = MinPause;
        await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
            .Watch(KubernetesResource.Pods, workload.Selector, null)
            .Watch(KubernetesResource.FromKind(workload.Kind), null, $"metadata.name={workload.Name}");
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            Events = events,
            OnWaiting = reason =>
            {
                pause = MinPause;
                cluster.OnWaiting?.Invoke(reason);
            },
            PollInterval = () =>
            {
                TimeSpan currentPause = check.NeedsPolling ? pause : TimeSpan.MaxValue;
                pause = TimeSpan.FromTicks(Math.Min(pause.Ticks * 3 / 2, MaxPause.Ticks));
                return currentPause;
            },
        };
        await waiter.WaitAsync(
            () => check.TryCheckAsync(cancellationToken),
            reason => check.CreateTimeoutError(reason, timeout),
            cancellationToken
        );
        return check.Observation!;
    }

    /// <summary>Checks the set during one wait, and remembers why the wait continues.</summary>
    private sealed class ConditionCheck(
        ClusterConnection cluster,
        ObservedWorkload workload,
        Func<PetSetObservation, WaitVerdict> evaluate,
        string problem,
        WaitCondition? condition
    )
    {
        private readonly CauseWatch causeWatch = new(cluster) { ExpectsAllPods = true };
        private Cause? rejection;
        private (string Problem, Advice Remedy)? leavingServer;

        public PetSetObservation? Observation { get; private set; }

        public bool NeedsPolling { get; private set; }

        public async Task<string?> TryCheckAsync(CancellationToken cancellationToken)
        {
            try
            {
                return await CheckAsync(cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception.IsTemporary)
            {
                NeedsPolling = true;
                leavingServer = null;
                return exception.Message.TrimEnd('.');
            }
        }

        // Returns why the wait continues. Null if the condition is met.
        private async Task<string?> CheckAsync(CancellationToken cancellationToken)
        {
            var questions = new ConsulReadOptions(
                Leader: condition is not null && Observation is not null && WaitRules.OnlyGossipCanLag(Observation)
            );
            Observation = await cluster.Observer.ObserveAgainAsync(workload, questions, cancellationToken);
            WaitVerdict verdict = evaluate(Observation);
            NeedsPolling =
                verdict.NeedsPolling || WaitRules.LooksStuck(Observation) || WaitRules.LacksPods(Observation);
            if (!verdict.IsMet && condition is { } goal)
            {
                await ThrowIfWaitCannotSucceedAsync(Observation, goal, cancellationToken);
            }

            // The wait continues, because an administrator can raise the quota.
            bool isPodRejected =
                WaitRules.LacksPods(Observation) && causeWatch.LatestCause is { Kind: CauseKind.PodRejected };
            rejection = isPodRejected ? causeWatch.LatestCause : null;
            leavingServer = condition is null ? null : WaitRules.FindLeavingServer(Observation);
            if (verdict.IsMet)
            {
                return null;
            }

            return rejection?.Detail.TrimEnd('.') ?? leavingServer?.Problem ?? verdict.Missing;
        }

        private async Task ThrowIfWaitCannotSucceedAsync(
            PetSetObservation set,
            WaitCondition goal,
            CancellationToken cancellationToken
        )
        {
            if (WaitRules.FindPermanentAccessError(set) is { } failure)
            {
                string message = $"'{workload.FullName}' {problem}, and waiting does not help. {failure.Message}";
                throw new ConsulPetsException(ErrorId.WaitTimedOut, message, failure.Advice, workload.FullName)
                {
                    HasCause = true,
                };
            }

            Cause? cause = await causeWatch.FindPersistentCauseAsync(set, cancellationToken);
            if (cause is not null && WaitRules.Prevents(cause, goal, set))
            {
                throw CauseWatch.CreateError(cause, workload, $"{problem}, and waiting does not help");
            }
        }

        public ConsulPetsException CreateTimeoutError(string reason, TimeSpan timeout)
        {
            string timeoutProblem = FormattableString.Invariant($"{problem} within {timeout.TotalSeconds:0} seconds");
            if (rejection is not null)
            {
                return CauseWatch.CreateError(rejection, workload, timeoutProblem);
            }

            string message = $"'{workload.FullName}' {timeoutProblem}: {reason.TrimEnd('.')}.";
            Advice advice = leavingServer?.Remedy ?? Advice.UnknownCause;
            return new ConsulPetsException(ErrorId.WaitTimedOut, message, advice, workload.FullName)
            {
                HasCause = leavingServer is not null,
            };
        }
    }
}
