namespace ConsulPets.Operations;

/// <summary>
/// The volumes of servers that have been stopped for a long time. Consul 1.15.3 and later refuse to start on data that
/// is older than <c>server_rejoin_age_max</c>, 7 days by default, and advise to delete it.
/// </summary>
internal static class StoppedVolumes
{
    // Consul accepts no limit below 6 hours, and a running server updates the time in its data every hour.
    private static readonly TimeSpan MaxSafeDowntime = TimeSpan.FromHours(4);

    // Consul repeats the reason in its log for a minute before it exits (hashicorp/consul, agent/agent.go,
    // checkServerLastSeen).
    private static readonly TimeSpan MinTimeToExit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MaxTimeToExit = TimeSpan.FromSeconds(75);

    private static readonly Version FirstVersionWithAgeLimit = new(1, 15, 3);

    /// <summary>
    /// Returns whether a server exits as Consul does on old data. Its log, which advises to delete the data, is not
    /// readable with the rights of the commands.
    /// </summary>
    public static bool IsRefusingOldData(ObservedPod pod)
    {
        if (pod.Ready || pod.Deleting || pod.DataClaim is null)
        {
            return false;
        }

        if (pod.LastExit is not { Code: 1 } exit)
        {
            return false;
        }

        // Consul also exits with code 1 on SIGINT.
        bool wasSignaled = pod.LastInPlaceRestart is { } restart && pod.Restarts <= restart.Restarts + 1;
        bool exitedAfterOneMinute = exit.RunTime >= MinTimeToExit && exit.RunTime <= MaxTimeToExit;
        if (wasSignaled || !exitedAfterOneMinute)
        {
            return false;
        }

        bool acceptsAnyAge =
            ImageReference.Parse(pod.Image) is { IsConsul: true, Version: { } version }
            && version < FirstVersionWithAgeLimit;
        return !acceptsAnyAge;
    }

    /// <summary>
    /// Returns the step that lets Consul start on old volumes, before the planned step starts their servers, or while
    /// the operation waits for servers that crash. Null if there are no such volumes.
    /// </summary>
    public static OperationDecision? AcceptOldDataBefore(OperationDecision decision, OperationView view)
    {
        if (view.Observation.State is not { } state)
        {
            return null;
        }

        ObservedClaim[] claims =
        [
            .. GetClaimsOfCrashingServers(decision, view)
                .Concat(GetClaimsOfStartingServers(decision.Step, view, state))
                .Where(claim =>
                    claim is { Phase: "Bound", Deleting: false } && !state.AcceptedClaims.Contains(claim.Uid)
                ),
        ];
        if (claims.Length == 0)
        {
            return null;
        }

        return view.PlanWrite(
            OperationStepKind.AcceptVolumes,
            "let Consul start on",
            state with
            {
                // If one volume is older than recorded, the others can be too.
                StoppedAt = null,
                AcceptedClaims = [.. state.AcceptedClaims, .. claims.Select(static claim => claim.Uid)],
            },
            target: string.Join(", ", claims.Select(static claim => claim.Name)),
            reason: "it refuses data that is older than 7 days"
        );
    }

    private static IEnumerable<ObservedClaim> GetClaimsOfStartingServers(
        OperationStep? step,
        OperationView view,
        OperationState state
    )
    {
        if (
            step is not { Kind: OperationStepKind.SetReplicas, Number: { } size, State: { } nextState }
            || size <= view.Workload.Replicas
        )
        {
            return [];
        }

        if (nextState.StartedAgain != state.StartedAgain)
        {
            return [];
        }

        int firstOrdinal = view.Workload.FirstOrdinal + view.Workload.Replicas;
        int endOrdinal = view.Workload.FirstOrdinal + Math.Max(size, state.TargetReplicas);
        return view.Set.Claims.Where(claim =>
            claim.Ordinal is { } ordinal && ordinal >= firstOrdinal && ordinal < endOrdinal && !HasJustStopped(claim)
        );

        // A claim that is younger than the suspension holds a copy of unknown age.
        bool HasJustStopped(ObservedClaim claim) =>
            state.StoppedAt is { } stopTime
            && view.Set.ObservedAt - stopTime < MaxSafeDowntime
            && (claim.Created is not { } createdAt || createdAt <= stopTime);
    }

    // Somebody can have started them without this module. Consul 1.15 runs for a minute before it exits.
    private static IEnumerable<ObservedClaim> GetClaimsOfCrashingServers(
        OperationDecision decision,
        OperationView view
    ) => view.Pods.Where(pod => IsCrashing(decision, view, pod)).Select(view.FindDataClaim).OfType<ObservedClaim>();

    private static bool IsCrashing(OperationDecision decision, OperationView view, ObservedPod pod)
    {
        if (decision.Kind == OperationDecisionKind.Wait)
        {
            return IsRefusingOldData(pod) || (pod.IsInCrashLoop && !pod.WasSignaledRecently(view.Set.ObservedAt));
        }

        bool isDeletedNext = decision.Step is { Kind: OperationStepKind.DeletePod } step && step.Target == pod.Name;
        return isDeletedNext && !pod.Ready && pod.Restarts > 0;
    }

    /// <summary>
    /// Returns the time to record when an operation starts. Null if the servers to start can have been stopped at any
    /// time.
    /// </summary>
    public static DateTimeOffset? FindStopTime(OperationView view) =>
        view.Operation.Kind switch
        {
            OperationKind.Suspend
                when view.Observation.State is not { Kind: OperationKind.Suspend or OperationKind.Resume } =>
                view.Set.ObservedAt,
            OperationKind.Suspend or OperationKind.Resume => view.Observation.State?.StoppedAt,
            _ => null,
        };
}
