namespace ConsulPets.Operations;

/// <summary>
/// The part of <see cref="ServingPrecondition"/> that stops a rollout if a write that worked before fails now.
/// </summary>
internal static class WritePrecondition
{
    // A server that has just started denies the request for its settings until it knows the token.
    private static readonly TimeSpan SettingsTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns whether a server is available for a test write. Otherwise, other preconditions wait for the server.
    /// </summary>
    public static bool CanProbe(OperationView view, ObservedPod pod)
    {
        if (view.Consul is not { HasLeader: true } || !pod.Running || pod.Deleting)
        {
            return false;
        }

        bool isStopping =
            pod.WasSignaledRecently(view.Set.ObservedAt) && pod.LastInPlaceRestart!.Container == pod.ContainerId;
        ObservedReads? reads = view.Observation.Reads?.GetValueOrDefault(pod.Uid);
        return !isStopping && reads is not { Result: ReadResult.NoResponse or ReadResult.Failed };
    }

    /// <summary>
    /// Returns what the set's operation has recorded, and adds the writes that work on further servers.
    /// </summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>>? GetBaseline(
        OperationView view,
        IEnumerable<ObservedPod> pods
    )
    {
        var baseline = view.Observation.State?.WritableEndpoints?.ToDictionary() ?? [];
        foreach (ObservedPod pod in pods)
        {
            // A server in the middle of a change no longer shows what worked before.
            if (pod.LastInPlaceChange is { IsComplete: false } || FindProbe(view, pod) is not { } probe)
            {
                continue;
            }

            if (probe.Writes.All(static write => write.Result != WriteResult.NoResponse))
            {
                IEnumerable<ProbedWrite> acceptedWrites = probe.Writes.Where(static write =>
                    write.Result == WriteResult.Works
                );
                baseline.TryAdd(view.GetServerName(pod), [.. acceptedWrites.Select(static write => write.Endpoint)]);
            }
        }

        return baseline.Count == 0 ? null : baseline;
    }

    /// <summary>
    /// Returns whether a server refuses a write that worked before this operation or the one that it replaces.
    /// </summary>
    public static bool HasStoppedWriting(OperationView view, ObservedPod pod) => DescribeRefusal(view, pod) is not null;

    /// <summary>Returns whether the rollout waits for another attempt with a server.</summary>
    public static bool NeedsRetry(OperationView view, ObservedPod pod)
    {
        if (view.Observation.State is null || view.Operation.Waivers.HarmfulChanges)
        {
            return false;
        }

        return view.GetProgress(pod).IsChangeApplied
            && (FindTransientFailure(view, pod) is not null || AwaitsSettings(view, pod));
    }

    /// <param name="changedPods">The servers that have the change.</param>
    public static Blocker? Check(OperationView view, IEnumerable<ObservedPod> changedPods)
    {
        if (view.Observation.WriteProbes is null)
        {
            return null;
        }

        // The leader comes first, because its fault also fails the writes of the others.
        IEnumerable<ObservedPod> leaders = changedPods.Where(view.IsLeader);
        IEnumerable<ObservedPod> followers = changedPods.Where(pod => !view.IsLeader(pod));
        return leaders
            .Concat(followers)
            .Select(pod => CheckServer(view, pod))
            .FirstOrDefault(static blocker => blocker is not null);
    }

    public static WriteProbeResult? FindProbe(OperationView view, ObservedPod pod) =>
        view.Observation.WriteProbes?.GetValueOrDefault(pod.Uid);

    private static Blocker? CheckServer(OperationView view, ObservedPod pod)
    {
        if (!CanProbe(view, pod) || GetRequiredEndpoints(view, pod).Count == 0)
        {
            return null;
        }

        if (DescribeRefusal(view, pod) is { } reason)
        {
            return ServingFailure.StopRollout(view, pod, reason, "writes");
        }

        if (!pod.Ready && !view.Observation.CaughtUpServers.Contains(pod.Name))
        {
            return null;
        }

        string waitReason = $"{pod.Name} has not accepted a write yet";
        if (FindProbe(view, pod) is not { } probe || AwaitsSettings(view, pod))
        {
            return HarmfulChange.WaitForRecovery(view, PreconditionKind.Serving, pod, waitReason);
        }

        if (FindTransientFailure(view, pod) is not { } failure)
        {
            return null;
        }

        return failure.Result == WriteResult.Failed && probe.Duration >= ServingFailure.ErrorTimeout
            ? ServingFailure.StopRollout(view, pod, failure.Message, "writes")
            : HarmfulChange.WaitForRecovery(view, PreconditionKind.Serving, pod, $"{waitReason} ({failure.Message})");
    }

    private static bool AwaitsSettings(OperationView view, ObservedPod pod) =>
        FindProbe(view, pod) is { LacksSettings: true } probe
        && probe.Duration < SettingsTimeout
        && GetRequiredWrites(view, pod).Length < GetRequiredEndpoints(view, pod).Count;

    private static string? DescribeRefusal(OperationView view, ObservedPod pod)
    {
        ProbedWrite[] requiredWrites = GetRequiredWrites(view, pod);
        ProbedWrite[] refusedWrites = [.. requiredWrites.Where(static write => write.Result == WriteResult.Refused)];
        if (refusedWrites.Length > 0)
        {
            string message = refusedWrites[0].Message;
            string[] endpoints =
            [
                .. refusedWrites.Where(write => write.Message == message).Select(static write => write.Endpoint),
            ];
            return $"{message} ({Phrases.List(endpoints)})";
        }

        // Applications may still write, but the rest of the rollout needs writes too.
        return requiredWrites.Length > 0 && !view.IsOnlyServer ? FindProbe(view, pod)!.Lockout : null;
    }

    private static ProbedWrite? FindTransientFailure(OperationView view, ObservedPod pod)
    {
        // A server forwards its writes, so they cannot work before those of the leader do.
        if (view.Pods.FirstOrDefault(view.IsLeader) is { } leader && leader.Uid != pod.Uid)
        {
            bool awaitsRollback = view.Operation.Kind == OperationKind.Undo && view.IsPending(leader);
            if (awaitsRollback || FindProbe(view, leader) is { HasZeroRate: true } or { CanRecover: true })
            {
                return null;
            }
        }

        return GetRequiredWrites(view, pod).FirstOrDefault(static write => write.CanRecover);
    }

    private static ProbedWrite[] GetRequiredWrites(OperationView view, ObservedPod pod)
    {
        if (FindProbe(view, pod) is not { } probe)
        {
            return [];
        }

        IReadOnlyList<string> requiredEndpoints = GetRequiredEndpoints(view, pod);
        return [.. probe.Writes.Where(write => requiredEndpoints.Contains(write.Endpoint))];
    }

    private static IReadOnlyList<string> GetRequiredEndpoints(OperationView view, ObservedPod pod)
    {
        if (GetBaseline(view, view.Pods.Where(view.IsPending)) is not { } baseline)
        {
            return [];
        }

        string name = view.GetServerName(pod);
        if (baseline.TryGetValue(name, out IReadOnlyList<string>? recordedEndpoints))
        {
            return recordedEndpoints;
        }

        // A server has no record if it was down, or if an earlier version started the operation.
        // It must then accept what all others did.
        bool mustServe = (view.State.MustServe ?? []).Contains(name);
        return mustServe
            ? baseline.Values.Aggregate(
                static (commonEndpoints, endpoints) => [.. commonEndpoints.Intersect(endpoints)]
            )
            : [];
    }
}
