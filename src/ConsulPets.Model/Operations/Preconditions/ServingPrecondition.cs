using System.Globalization;

namespace ConsulPets.Operations;

/// <summary>
/// Stops a rollout if a server has answered ordinary reads before its change, and afterward answers none or blocks one.
/// </summary>
internal static class ServingPrecondition
{
    // A deliberate limit lets a request through within this time.
    private static readonly TimeSpan ThrottlingTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns whether an operation changes servers that are meant to serve as before. Protect-ConsulPetSet changes who
    /// can read.
    /// </summary>
    public static bool IsNeeded(OperationRequest operation) =>
        operation.Purpose != RunPurpose.Protection
        && operation.Kind is OperationKind.Restart or OperationKind.Reset or OperationKind.Update or OperationKind.Undo;

    /// <summary>
    /// Returns whether a change lowers a limit whose effect shows only when two servers open a new connection.
    /// </summary>
    public static bool LimitsConnections(RolloutChange change) =>
        change.Differences.Any(static difference =>
            difference.Key is { Group: SetupKey.Configuration, Name: "limits.rpc_max_conns_per_client" }
            && ParseConnectionLimit(difference.After) < ParseConnectionLimit(difference.Before)
        );

    /// <summary>
    /// Returns whether a server has served before this operation or the one that it replaces, and refuses requests now.
    /// </summary>
    public static bool HasStoppedServing(OperationView view, ObservedPod pod)
    {
        bool hasServed = view.State.MustServe is { } servers && servers.Contains(view.GetServerName(pod));
        bool refusesReads = GetReadResult(view, pod) == ReadResult.Throttled;
        return (hasServed && refusesReads) || WritePrecondition.HasStoppedWriting(view, pod);
    }

    /// <summary>Waits or refuses while a server that has the change does not serve.</summary>
    public static Blocker? Check(OperationView view)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Serving) || view.Operation.Waivers.HarmfulChanges)
        {
            return null;
        }

        IReadOnlyList<string>? requiredServers = view.Observation.State?.MustServe;
        if (requiredServers is null || view.Observation.Reads is null)
        {
            return null;
        }

        ObservedPod[] changedPods = [.. view.Pods.Where(pod => !pod.Deleting && view.GetProgress(pod).IsChangeApplied)];
        foreach (ObservedPod pod in changedPods)
        {
            if (BlockedEndpoints.Check(view, pod) is { } blocker)
            {
                return blocker;
            }
        }

        return CheckReads(view, changedPods, requiredServers) ?? WritePrecondition.Check(view, changedPods);
    }

    private static Blocker? CheckReads(
        OperationView view,
        ObservedPod[] changedPods,
        IReadOnlyList<string> requiredServers
    )
    {
        // The other servers forward their reads to the leader, so they cannot serve before it has the change.
        ObservedPod? leader = view.Pods.FirstOrDefault(pod => view.IsLeader(pod) && view.IsPending(pod));
        if (leader is not null && GetReadResult(view, leader) is ReadResult.Throttled or ReadResult.Failed)
        {
            return null;
        }

        // A harmed leader can also answer its own reads, and close the connections of the others.
        bool leaderCanBeCause = leader is not null && view.Operation.Kind == OperationKind.Undo;
        return changedPods
            .Where(pod =>
                GetReadResult(view, pod) != ReadResult.Answered && requiredServers.Contains(view.GetServerName(pod))
            )
            .Where(pod => !leaderCanBeCause || GetReadResult(view, pod) == ReadResult.Throttled)
            .Select(pod => CheckServer(view, pod))
            .FirstOrDefault(static blocker => blocker is not null);
    }

    private static Blocker? CheckServer(OperationView view, ObservedPod pod)
    {
        // Other preconditions wait for a server that is down or starts.
        ObservedReads? reads = view.Observation.Reads!.GetValueOrDefault(pod.Uid);
        bool isThrottled = reads is { Result: ReadResult.Throttled };
        if (!isThrottled && !pod.Ready && !view.Observation.CaughtUpServers.Contains(pod.Name))
        {
            return null;
        }

        if (reads is null || reads.Result == ReadResult.NoResponse)
        {
            return HarmfulChange.WaitForRecovery(view, PreconditionKind.Serving, pod, $"{pod.Name} does not serve yet");
        }

        TimeSpan timeout = isThrottled ? ThrottlingTimeout : ServingFailure.ErrorTimeout;
        if (reads.Duration < timeout)
        {
            return HarmfulChange.WaitForRecovery(
                view,
                PreconditionKind.Serving,
                pod,
                $"{pod.Name} does not serve ({reads.Message})"
            );
        }

        return ServingFailure.StopRollout(view, pod, reads.Message);
    }

    // Consul's default is 100, and a value below 1 turns the limit off.
    private static int ParseConnectionLimit(string? setting)
    {
        if (!int.TryParse(setting, CultureInfo.InvariantCulture, out int limit))
        {
            return 100;
        }

        return limit < 1 ? int.MaxValue : limit;
    }

    public static ReadResult GetReadResult(OperationView view, ObservedPod pod) =>
        view.Observation.Reads?.GetValueOrDefault(pod.Uid)?.Result ?? ReadResult.NoResponse;
}
