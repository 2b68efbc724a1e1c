namespace ConsulPets.Operations;

/// <summary>
/// Decides whether a server is back after a restart in place. Kubernetes and Autopilot can miss such a short stop, so
/// the server itself must report it.
/// </summary>
internal static class InPlaceRestartPrecondition
{
    /// <summary>The minimum time between two observations in which a server follows the leader.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(800);

    /// <summary>The time after which Autopilot has noticed a server that is not back.</summary>
    public static readonly TimeSpan FailureDetectionTime = TimeSpan.FromSeconds(10);

    // Autopilot checks the servers every 2 s. A new leader needs two checks.
    private static readonly TimeSpan FirstReportDelay = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns the servers that know the leader and all voters in both observations, and that have all log entries of
    /// the first one.
    /// </summary>
    public static IReadOnlyCollection<string> FindCaughtUpServers(
        PetSetObservation? earlierSet,
        PetSetObservation currentSet
    )
    {
        if (earlierSet is null || currentSet.Consul is not { LeaderAddress: { } leader, Peers: { } peers })
        {
            return [];
        }

        if (earlierSet.Servers.Max(static server => server.Log?.Index) is not { } requiredIndex)
        {
            return [];
        }

        return [.. currentSet.Pods.Where(HasCaughtUp).Select(static pod => pod.Name)];

        bool HasCaughtUp(ObservedPod pod)
        {
            bool hasSameContainer = earlierSet.Pods.Any(earlierPod =>
                earlierPod.Uid == pod.Uid && earlierPod.ContainerId == pod.ContainerId
            );
            if (!hasSameContainer || FindConnectedServer(earlierSet, pod) is null)
            {
                return false;
            }

            return FindConnectedServer(currentSet, pod)?.Log is { } log && log.Index >= requiredIndex;
        }

        ObservedServer? FindConnectedServer(PetSetObservation set, ObservedPod pod) =>
            set.Servers.FirstOrDefault(server =>
                server.Pod == pod.Name && server.Leader == leader && server.SeesAllVoters(peers)
            );
    }

    /// <summary>Returns a server whose new container runs after a restart in place, but does not respond yet.</summary>
    public static ObservedPod? FindStartingPod(OperationObservation observation) =>
        observation.Set.Pods.FirstOrDefault(pod =>
            pod.WasSignaledRecently(observation.Set.ObservedAt)
            && pod.LastInPlaceRestart!.Container != pod.ContainerId
            && observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.NoResponse }
        );

    /// <summary>Returns a server that is back in its Service, and lacks only a run of its readiness probe.</summary>
    public static ObservedPod? FindUnprobedPod(OperationObservation observation) =>
        observation.Set.Pods.FirstOrDefault(pod =>
            pod is { Ready: false, Running: true, IsOutsideService: false, LastInPlaceChange.IsComplete: true }
            && pod.LastInPlaceRestart?.IsWithin(FailureDetectionTime, observation.Set.ObservedAt) == true
            && observation.CaughtUpServers.Contains(pod.Name)
        );

    /// <summary>Returns whether a server can be back from its restart in place at any moment.</summary>
    public static bool IsServerAboutToReturn(OperationObservation observation)
    {
        DateTimeOffset currentTime = observation.Set.ObservedAt;
        foreach (ObservedPod pod in observation.Set.Pods)
        {
            bool hasJustRestarted =
                pod.LastInPlaceRestart is { } restart && restart.IsWithin(FailureDetectionTime, currentTime);
            bool isInService = pod.Ready && !pod.IsOutsideService;
            bool isStarting = pod.WasSignaledRecently(currentTime) && pod.Running && !isInService;
            if (hasJustRestarted || isStarting)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns whether a server can return to its Service. Its Pod need not be ready: the return makes the kubelet run
    /// the probe at once.
    /// </summary>
    public static bool IsVerified(OperationView view, ObservedPod pod)
    {
        bool hasNewContainer = pod.LastInPlaceRestart!.Container != pod.ContainerId;
        bool answersReads = view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.Answered };
        if (!hasNewContainer || !answersReads || !view.Observation.CaughtUpServers.Contains(pod.Name))
        {
            return false;
        }

        DataComparison? data = view.Observation.DataComparison;
        return data is null || (data.ComparedServers.Contains(pod.Name) && !data.Differs(pod.Name));
    }

    /// <summary>Waits until all servers that restart in place are back.</summary>
    /// <param name="excludedServer">The server that may be unhealthy.</param>
    public static Blocker? Check(OperationView view, string? excludedServer)
    {
        IEnumerable<ObservedPod> pods = view
            .Set.Pods.Where(pod => pod.Name != excludedServer)
            .Concat(view.NeighborPods);
        ObservedPod? restartingPod = pods.FirstOrDefault(pod => IsRestarting(view, pod));
        return restartingPod is null
            ? null
            : Blocker.Wait(PreconditionKind.InPlace, $"{restartingPod.Name} is restarting");
    }

    /// <summary>
    /// Returns a server that is back, but whose readiness probe has not run yet. Null until another restarted Pod is
    /// ready, which serves the clients and proves that the probe works with the new image.
    /// </summary>
    public static ObservedPod? FindPodAwaitingProbe(OperationView view)
    {
        bool probeWorks = view.Pods.Any(pod =>
            pod.Ready && view.GetProgress(pod) is { IsChangeApplied: true, Method: UpdateMethod.Restart }
        );
        if (!probeWorks)
        {
            return null;
        }

        return view.Pods.FirstOrDefault(pod =>
            pod is { Ready: false, Running: true }
            && pod.WasSignaledRecently(view.Set.ObservedAt)
            && view.Observation.CaughtUpServers.Contains(pod.Name)
        );
    }

    /// <summary>
    /// Returns whether a voter is stable although Autopilot has just started to count again, after its restart in place
    /// or after a change of the leader.
    /// </summary>
    public static bool IsStable(OperationView view, string id)
    {
        if (!view.Pods.Any(pod => pod.WasSignaledRecently(view.Set.ObservedAt)))
        {
            return false;
        }

        ObservedPod? server = view.Pods.FirstOrDefault(pod => view.FindNodeId(pod) == id);
        if (server is null || !view.Observation.CaughtUpServers.Contains(server.Name))
        {
            return false;
        }

        if (IsStableSinceElection(view, id))
        {
            return true;
        }

        bool hasRestartedOnce = server.LastInPlaceRestart is { } restart && server.Restarts == restart.Restarts + 1;
        return hasRestartedOnce && server.WasSignaledRecently(view.Set.ObservedAt);
    }

    private static bool IsStableSinceElection(OperationView view, string id)
    {
        DateTimeOffset? serverStableSince = view.Matcher.FindHealth(id)?.StableSince;
        DateTimeOffset? leaderStableSince = view.Matcher.FindHealth(view.Consul?.Leader?.Id)?.StableSince;
        if (serverStableSince is null || leaderStableSince is null)
        {
            return false;
        }

        return serverStableSince.Value - leaderStableSince.Value <= FirstReportDelay;
    }

    // If the kubelet learned the new image too late, it has started the previous one, and stops it again.
    // Another name for the same image can look the same for a minute, because the kubelet can report the previous name.
    private static bool IsRestarting(OperationView view, ObservedPod pod)
    {
        if (pod.LastInPlaceRestart is not { } restart)
        {
            return false;
        }

        bool runsPreviousContainerOrImage = restart.Container == pod.ContainerId || restart.Image == pod.StartedImage;
        if (pod.Running && pod.WasSignaledRecently(view.Set.ObservedAt) && runsPreviousContainerOrImage)
        {
            return true;
        }

        return restart.IsWithin(FailureDetectionTime, view.Set.ObservedAt)
            && !view.Observation.CaughtUpServers.Contains(pod.Name);
    }
}
