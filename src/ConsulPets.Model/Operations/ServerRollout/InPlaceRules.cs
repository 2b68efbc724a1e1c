namespace ConsulPets.Operations;

/// <summary>
/// Decides whether Consul can restart inside its Pod. On SIGINT, a server stops without leaving, and the kubelet starts
/// it again with the Pod's present image. It keeps its address and its vote, so it is unavailable for seconds.
/// </summary>
internal static class InPlaceRules
{
    // The kubelet doubles its delay with each restart, from 10 s on, until a container has run for 10 minutes or gets
    // another image.
    private const int MaxRestarts = 3;
    private static readonly TimeSpan BackOffReset = TimeSpan.FromMinutes(10);

    /// <summary>Returns why a server needs a new Pod. Null if it can restart in place.</summary>
    /// <param name="willTransfer">Whether the server is about to transfer leadership.</param>
    public static string? FindObstacle(OperationView view, ObservedPod pod, bool willTransfer = false)
    {
        if (view.State.ReplacesPods)
        {
            return "the rollout started with -ReplacePods";
        }

        if (view.AwaitsFirstLeader)
        {
            return "the set has no leader yet";
        }

        if (FindServerObstacle(view, pod) is { } obstacle)
        {
            return obstacle;
        }

        return view.IsOnlyServer ? null : FindClusterObstacle(view, pod, willTransfer);
    }

    /// <summary>Returns whether a server would stop in another way if the mesh started or stopped changing.</summary>
    public static bool DependsOnMesh(OperationView view, ObservedPod pod, OperationStep stop)
    {
        if (view.Observation.DataComparison is not { HasMeshData: true } data)
        {
            return false;
        }

        // The setting is read only while the mesh is changing.
        OperationObservation otherObservation = view.Observation with
        {
            DataComparison = data with { MeshIsChanging = !data.MeshIsChanging },
            LeavesOnTerminate = view.Observation.LeavesOnTerminate ?? true,
        };
        bool wouldRestartInPlace = FindObstacle(new OperationView(view.Operation, otherObservation), pod) is null;
        return wouldRestartInPlace != (stop.Kind == OperationStepKind.RestartInPlace);
    }

    /// <summary>Returns what the plan says about the servers whose next start the kubelet can delay.</summary>
    public static IEnumerable<string> GetBackOffNotes(OperationView view, IReadOnlyList<string> restartedServers)
    {
        ObservedPod[] pods = [.. view.Pods.Where(pod => restartedServers.Contains(pod.Name) && CanBackOff(view, pod))];
        if (pods.Length == 0)
        {
            yield break;
        }

        TimeSpan remainingTime = pods.Max(static pod => pod.LastStopped!.Value) + BackOffReset - view.Set.ObservedAt;
        string names = Phrases.List([.. pods.Select(static pod => pod.Name)]);
        yield return $"The kubelet can delay the start of {names} by 10 s or more, because of a restart in the last "
            + "ten minutes. Clients that hold locks through such a server can then lose them. "
            + $"To avoid that, wait {Phrases.Count((int)Math.Ceiling(remainingTime.TotalMinutes), "minute")}.";
    }

    // The kubelet counts the restarts for each image and each amount of resources. The first start is no restart.
    private static bool CanBackOff(OperationView view, ObservedPod pod)
    {
        bool returnsToImage =
            pod is { Restarts: > 1, LastInPlaceRestart.Image: { } previousImage }
            && previousImage
                .Split(' ')[0]
                .EndsWith(view.Operation.Image ?? view.Workload.Image, StringComparison.Ordinal);
        ServerUpdate update = view.FindUpdate(pod)!;
        bool repeatsStart = (returnsToImage || !update.ChangesImage) && !update.Requires(UpdateMethod.Resources);
        return repeatsStart && HasStoppedRecently(view, pod);
    }

    private static bool HasStoppedRecently(OperationView view, ObservedPod pod) =>
        pod.LastStopped is { } stopTime && view.Set.ObservedAt - stopTime < BackOffReset;

    private static string? FindServerObstacle(OperationView view, ObservedPod pod)
    {
        if (!pod.Running)
        {
            return "its container does not run";
        }

        if (pod.LastInPlaceRestart?.Container == pod.ContainerId)
        {
            return "Consul did not stop on SIGINT";
        }

        ServerUpdate? update = view.FindUpdate(pod);
        if (update is null)
        {
            return "it has not responded";
        }

        if (update.Method == UpdateMethod.NewPod)
        {
            return update.Reason;
        }

        if (!view.IsHealthyInRole(pod))
        {
            return "it is not a healthy voter";
        }

        bool wouldBackOff = pod.Restarts >= MaxRestarts && HasStoppedRecently(view, pod) && !update.ChangesImage;
        return wouldBackOff ? "the kubelet would delay another restart" : null;
    }

    private static string? FindClusterObstacle(OperationView view, ObservedPod pod, bool willTransfer)
    {
        if (AllowedWriters.IsLockedOutByChange(view))
        {
            return "the changed servers refuse this command's writes to Autopilot";
        }

        if (!view.WasStartGuarded(pod) && FindObstacleWithoutGuard(view, pod) is { } obstacle)
        {
            return obstacle;
        }

        if (view.GetToleranceWithout(pod) is { } tolerance && tolerance < 0)
        {
            return "the other servers keep quorum only if this server leaves Raft";
        }

        return view.IsLeader(pod) && !willTransfer ? "it cannot transfer leadership" : null;
    }

    // A server that leaves the cluster when it stops joins again only after its start is complete. A server that
    // restarts in place stays in the cluster, so it drops the writes that it has missed, and serves sidecars without
    // them.
    private static string? FindObstacleWithoutGuard(OperationView view, ObservedPod pod) =>
        view.Observation.DataComparison switch
        {
            { LacksMemory: true } => "the servers lack the memory to compare their data",
            { SkipReason: { } problem } => $"its data cannot be verified after a restart in place ({problem})",
            { MeshIsChanging: true } when pod.KeepsData && view.Observation.LeavesOnTerminate == true =>
                "the service mesh is changing, and the server has no start guard",
            _ => null,
        };
}
