namespace ConsulPets.Operations;

/// <summary>Stops a rollout at a server that blocks an ordinary read that it did not block before its change.</summary>
internal static class BlockedEndpoints
{
    /// <summary>Returns what the set's operation has recorded, and adds what further servers block now.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>>? Record(
        OperationView view,
        IEnumerable<ObservedPod> pods
    )
    {
        var known = view.Observation.State?.Blocked?.ToDictionary() ?? [];
        foreach (ObservedPod pod in pods)
        {
            if (BlockedBy(view, pod) is { } blocked)
            {
                known.TryAdd(view.NameOf(pod), blocked);
            }
        }

        return known.Count == 0 ? null : known;
    }

    /// <param name="pod">A server that has the change.</param>
    public static Blocker? Check(OperationView view, ObservedPod pod)
    {
        if (
            BlockedBy(view, pod) is not [_, ..] blocked
            || Record(view, view.Pets.Where(view.IsPending)) is not { } known
        )
        {
            return null;
        }

        // A server has no record if it was down, or if an earlier version started the operation. It can then block what
        // the others do.
        IEnumerable<string> before = known.GetValueOrDefault(view.NameOf(pod))
            ?? known.Values.SelectMany(static endpoints => endpoints);
        string[] added = [.. blocked.Except(before)];
        if (added.Length == 0)
        {
            return null;
        }

        // The answer can still be from the process that is stopping.
        return pod.Restarted?.Container == pod.ContainerId
            ? Blocker.Wait(OperationGate.Serving, $"{pod.Name} has not restarted yet")
            : ServingFailure.Stop(view, pod, $"the setting 'http_config.block_endpoints' blocks {Phrases.List(added)}");
    }

    private static IReadOnlyList<string>? BlockedBy(OperationView view, ObservedPod pod) =>
        view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: not ReadResult.Silent } reads
            ? reads.Blocked
            : null;
}
