namespace ConsulPets.Operations;

/// <summary>Stops a rollout at a server that blocks an ordinary read that it did not block before its change.</summary>
internal static class BlockedEndpoints
{
    /// <summary>Returns what the set's operation has recorded, and adds what further servers block now.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>>? GetBaseline(
        OperationView view,
        IEnumerable<ObservedPod> pods
    )
    {
        var baseline = view.Observation.State?.BlockedEndpoints?.ToDictionary() ?? [];
        foreach (ObservedPod pod in pods)
        {
            if (FindBlockedEndpoints(view, pod) is { } blockedEndpoints)
            {
                baseline.TryAdd(view.GetServerName(pod), blockedEndpoints);
            }
        }

        return baseline.Count == 0 ? null : baseline;
    }

    /// <param name="pod">A server that has the change.</param>
    public static Blocker? Check(OperationView view, ObservedPod pod)
    {
        IReadOnlyList<string>? blockedEndpoints = FindBlockedEndpoints(view, pod);
        if (blockedEndpoints is null || blockedEndpoints.Count == 0)
        {
            return null;
        }

        IEnumerable<ObservedPod> pendingPods = view.Pods.Where(view.IsPending);
        if (GetBaseline(view, pendingPods) is not { } baseline)
        {
            return null;
        }

        // A server has no record if it was down, or if an earlier version started the operation. It can then block what
        // the others do.
        IEnumerable<string> previousEndpoints = baseline.GetValueOrDefault(view.GetServerName(pod))
            ?? baseline.Values.SelectMany(static endpoints => endpoints);
        string[] addedEndpoints = [.. blockedEndpoints.Except(previousEndpoints)];
        if (addedEndpoints.Length == 0)
        {
            return null;
        }

        // The answer can still be from the process that is stopping.
        return pod.LastInPlaceRestart?.Container == pod.ContainerId
            ? Blocker.Wait(PreconditionKind.Serving, $"{pod.Name} has not restarted yet")
            : ServingFailure.StopRollout(
                view,
                pod,
                $"the setting 'http_config.block_endpoints' blocks {Phrases.List(addedEndpoints)}"
            );
    }

    private static IReadOnlyList<string>? FindBlockedEndpoints(OperationView view, ObservedPod pod) =>
        view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: not ReadResult.NoResponse } reads
            ? reads.BlockedEndpoints
            : null;
}
