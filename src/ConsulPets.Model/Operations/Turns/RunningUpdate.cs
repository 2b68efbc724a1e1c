namespace ConsulPets.Operations;

/// <summary>
/// Changes servers while they run, by a reload or a resize. That costs no vote, so it needs neither a spare voter nor a
/// leader.
/// </summary>
internal static class RunningUpdate
{
    /// <summary>Returns whether an operation can start without stopping any of the servers that respond.</summary>
    public static bool IsEnough(OperationView view)
    {
        ServerUpdate[] known = [.. view.Pets.Select(view.UpdateOf).OfType<ServerUpdate>()];
        return view.Operation is { InPlace: true, TemplateHash: not null }
            && (known.Any(static update => update.Needs.Count > 0) || view.Observation.State is { StopsNoServer: true })
            && known.All(static update => update.Way < ChangeWay.Restart);
    }

    // One of two voters must leave Raft before it ends, and a server that exceeds its memory limit cannot.
    public static bool IsEnoughFor(OperationView view, ObservedPod pod) =>
        view is { Operation.InPlace: true, State.ReplacesPods: false }
        && view.UpdateOf(pod) is { Way: < ChangeWay.Restart } update
        && !pod.HangsInShutdown(view.Set.Taken)
        && !(update.LimitsMemory && view.Workload.Replicas == 2);
}
