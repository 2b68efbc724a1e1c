namespace ConsulPets.Operations;

/// <summary>
/// The volumes of servers that have been stopped for a long time. Consul 1.15.3 and later refuse to start on data that
/// is older than <c>server_rejoin_age_max</c>, 7 days by default, and advise to delete it.
/// </summary>
internal static class StoppedVolumes
{
    // Consul accepts no limit below 6 hours, and a running server updates the time in its data every hour.
    private static readonly TimeSpan Harmless = TimeSpan.FromHours(4);

    // Consul repeats the reason in its log for a minute before it exits (hashicorp/consul, agent/agent.go,
    // checkServerLastSeen).
    private static readonly (TimeSpan Shortest, TimeSpan Longest) Refusal = (
        TimeSpan.FromSeconds(60),
        TimeSpan.FromSeconds(75)
    );

    private static readonly Version FirstLimit = new(1, 15, 3);

    /// <summary>
    /// Returns whether a server exits as Consul does on old data. Its log, which advises to delete the data, is not
    /// readable with the rights of the commands.
    /// </summary>
    public static bool AreRefused(ObservedPod pod) =>
        pod is { Ready: false, Deleting: false, DataClaim: not null, LastExit: { Code: 1, After: var time } }
        // Consul also exits with code 1 on SIGINT.
        && !(pod.Restarts <= pod.Restarted?.Restarts + 1)
        && time >= Refusal.Shortest
        && time <= Refusal.Longest
        && !(ImageReference.Parse(pod.Image) is { IsConsul: true, Version: { } version } && version < FirstLimit);

    /// <summary>
    /// Returns the step that lets Consul start on old volumes, before the planned step starts their servers, or while
    /// the operation waits for servers that crash. Null if there are no such volumes.
    /// </summary>
    public static OperationDecision? Before(OperationDecision planned, OperationView view)
    {
        if (view.Observation.State is not { } state)
        {
            return null;
        }

        ObservedClaim[] claims =
        [
            .. OfCrashingServers(planned, view)
                .Concat(OfStartingServers(planned.Step, view, state))
                .Where(claim => claim is { Phase: "Bound", Deleting: false } && !state.Accepted.Contains(claim.Uid)),
        ];
        return claims.Length == 0
            ? null
            : view.Write(
                OperationStepKind.AcceptVolumes,
                "let Consul start on",
                state with
                {
                    // If one volume is older than recorded, the others can be too.
                    StoppedAt = null,
                    Accepted = [.. state.Accepted, .. claims.Select(static claim => claim.Uid)],
                },
                target: string.Join(", ", claims.Select(static claim => claim.Name)),
                reason: "it refuses data that is older than 7 days"
            );
    }

    private static IEnumerable<ObservedClaim> OfStartingServers(
        OperationStep? step,
        OperationView view,
        OperationState state
    )
    {
        if (
            step is not { Kind: OperationStepKind.SetReplicas, Number: { } size, State: { } next }
            || size <= view.Workload.Replicas
        )
        {
            return [];
        }

        bool hasJustStopped = next.StartedAgain != state.StartedAgain || view.Set.Taken - state.StoppedAt < Harmless;
        int first = view.Workload.FirstOrdinal + view.Workload.Replicas;
        int end = view.Workload.FirstOrdinal + Math.Max(size, state.TargetReplicas);
        return hasJustStopped ? [] : view.Set.Claims.Where(claim => claim.Ordinal >= first && claim.Ordinal < end);
    }

    // Somebody can have started them without this module. Consul 1.15 runs for a minute before it exits.
    private static IEnumerable<ObservedClaim> OfCrashingServers(OperationDecision planned, OperationView view) =>
        view
            .Pets.Where(pod =>
                planned.Kind == OperationDecisionKind.Hold
                    ? AreRefused(pod)
                        || (
                            pod is { Running: false, Phase: "CrashLoopBackOff" }
                            && !pod.WasSignaledLately(view.Set.Taken)
                        )
                    : planned.Step is { Kind: OperationStepKind.DeletePod } step
                        && step.Target == pod.Name
                        && pod is { Ready: false, Restarts: > 0 }
            )
            .Select(view.DataClaim)
            .OfType<ObservedClaim>();

    /// <summary>
    /// Returns the time to record when an operation starts. Null if the servers to start can have been stopped at any
    /// time.
    /// </summary>
    public static DateTimeOffset? Since(OperationView view) =>
        view.Operation.Kind switch
        {
            OperationKind.Suspend
                when view.Observation.State is not { Kind: OperationKind.Suspend or OperationKind.Resume } =>
                view.Set.Taken,
            OperationKind.Suspend or OperationKind.Resume => view.Observation.State?.StoppedAt,
            _ => null,
        };
}
