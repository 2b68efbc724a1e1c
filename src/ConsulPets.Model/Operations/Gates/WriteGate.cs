namespace ConsulPets.Operations;

/// <summary>
/// The part of <see cref="ServingGate"/> that stops a rollout if a write that worked before fails now.
/// </summary>
internal static class WriteGate
{
    // A server that has just started denies the request for its settings until it knows the token.
    private static readonly TimeSpan LongestWaitForSettings = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether a write can show anything now. Otherwise, other gates wait for the server.</summary>
    public static bool CanTry(OperationView view, ObservedPod pod)
    {
        if (view.Consul is not { HasLeader: true } || !pod.Running || pod.Deleting)
        {
            return false;
        }

        bool isStopping = pod.WasSignaledLately(view.Set.Taken) && pod.Restarted!.Container == pod.ContainerId;
        ObservedReads? reads = view.Observation.Reads?.GetValueOrDefault(pod.Uid);
        return !isStopping && reads is not { Result: ReadResult.Silent or ReadResult.Failed };
    }

    /// <summary>
    /// Returns what the set's operation has recorded, and adds the writes that work on further servers.
    /// </summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>>? Record(
        OperationView view,
        IEnumerable<ObservedPod> pods
    )
    {
        var known = view.Observation.State?.Writable?.ToDictionary() ?? [];
        foreach (ObservedPod pod in pods)
        {
            // A server in the middle of a change no longer shows what worked before.
            if (pod.Changed is { IsComplete: false } || TrialOf(view, pod) is not { } trial)
            {
                continue;
            }

            if (trial.Writes.All(static write => write.Result != WriteResult.Silent))
            {
                IEnumerable<TriedWrite> working = trial.Writes.Where(static write => write.Result == WriteResult.Works);
                known.TryAdd(view.NameOf(pod), [.. working.Select(static write => write.Endpoint)]);
            }
        }

        return known.Count == 0 ? null : known;
    }

    /// <summary>
    /// Returns whether a server refuses a write that worked before this operation or the one that it replaces.
    /// </summary>
    public static bool HasStoppedWriting(OperationView view, ObservedPod pod) => Refusal(view, pod) is not null;

    /// <summary>Returns whether the rollout waits for another attempt with a server.</summary>
    public static bool NeedsRetry(OperationView view, ObservedPod pod)
    {
        if (view.Observation.State is null || view.Operation.Waivers.Harm)
        {
            return false;
        }

        return view.TurnOf(pod).HasChange && (Failure(view, pod) is not null || AwaitsSettings(view, pod));
    }

    /// <param name="changed">The servers that have the change.</param>
    public static Blocker? Check(OperationView view, IEnumerable<ObservedPod> changed)
    {
        if (view.Observation.WriteTrials is null)
        {
            return null;
        }

        // The leader comes first, because its fault also fails the writes of the others.
        return changed
            .OrderByDescending(view.IsLeader)
            .Select(pod => Judge(view, pod))
            .FirstOrDefault(static blocker => blocker is not null);
    }

    public static WriteTrial? TrialOf(OperationView view, ObservedPod pod) =>
        view.Observation.WriteTrials?.GetValueOrDefault(pod.Uid);

    private static Blocker? Judge(OperationView view, ObservedPod pod)
    {
        if (!CanTry(view, pod) || Expected(view, pod).Count == 0)
        {
            return null;
        }

        if (Refusal(view, pod) is { } reason)
        {
            return ServingFailure.Stop(view, pod, reason, "writes");
        }

        if (!pod.Ready && !view.Observation.Following.Contains(pod.Name))
        {
            return null;
        }

        string waiting = $"{pod.Name} has not accepted a write yet";
        if (TrialOf(view, pod) is not { } trial || AwaitsSettings(view, pod))
        {
            return HarmfulChange.Hold(view, OperationGate.Serving, pod, waiting);
        }

        if (Failure(view, pod) is not { } failure)
        {
            return null;
        }

        return failure.Result == WriteResult.Failed && trial.Lasting >= ServingFailure.LongestErrors
            ? ServingFailure.Stop(view, pod, failure.Message, "writes")
            : HarmfulChange.Hold(view, OperationGate.Serving, pod, $"{waiting} ({failure.Message})");
    }

    private static bool AwaitsSettings(OperationView view, ObservedPod pod) =>
        TrialOf(view, pod) is { LacksSettings: true } trial
        && trial.Lasting < LongestWaitForSettings
        && Judged(view, pod).Length < Expected(view, pod).Count;

    private static string? Refusal(OperationView view, ObservedPod pod)
    {
        TriedWrite[] judged = Judged(view, pod);
        TriedWrite[] refused = [.. judged.Where(static write => write.Result == WriteResult.Refused)];
        if (refused.Length > 0)
        {
            string message = refused[0].Message;
            string[] endpoints =
            [
                .. refused.Where(write => write.Message == message).Select(static write => write.Endpoint),
            ];
            return $"{message} ({Phrases.List(endpoints)})";
        }

        // Applications may still write, but the rest of the rollout needs writes too.
        return judged.Length > 0 && !view.IsOnlyServer ? TrialOf(view, pod)!.Lockout : null;
    }

    private static TriedWrite? Failure(OperationView view, ObservedPod pod)
    {
        // A server forwards its writes, so they cannot work before those of the leader do.
        if (view.Pets.FirstOrDefault(view.IsLeader) is { } leader && leader.Uid != pod.Uid)
        {
            bool awaitsRollback = view.Operation.Kind == OperationKind.Undo && view.IsPending(leader);
            if (awaitsRollback || TrialOf(view, leader) is { HasZeroRate: true } or { CanRecover: true })
            {
                return null;
            }
        }

        return Judged(view, pod).FirstOrDefault(static write => write.CanRecover);
    }

    private static TriedWrite[] Judged(OperationView view, ObservedPod pod)
    {
        if (TrialOf(view, pod) is not { } trial)
        {
            return [];
        }

        IReadOnlyList<string> expected = Expected(view, pod);
        return [.. trial.Writes.Where(write => expected.Contains(write.Endpoint))];
    }

    private static IReadOnlyList<string> Expected(OperationView view, ObservedPod pod)
    {
        if (Record(view, view.Pets.Where(view.IsPending)) is not { } known)
        {
            return [];
        }

        string name = view.NameOf(pod);
        if (known.TryGetValue(name, out IReadOnlyList<string>? own))
        {
            return own;
        }

        // A server has no record if it was down, or if an earlier version started the operation.
        // It must then accept what all others did.
        bool mustServe = (view.State.MustServe ?? []).Contains(name);
        return mustServe ? known.Values.Aggregate(static (common, next) => [.. common.Intersect(next)]) : [];
    }
}
