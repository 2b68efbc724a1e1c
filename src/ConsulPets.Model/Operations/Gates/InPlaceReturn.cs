namespace ConsulPets.Operations;

/// <summary>
/// Decides whether a server is back after a restart in place. Kubernetes and Autopilot can miss such a short stop, so
/// the server itself must report it.
/// </summary>
internal static class InPlaceReturn
{
    /// <summary>The minimum time between two observations in which a server follows the leader.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(800);

    /// <summary>The time after which Autopilot has noticed a server that is not back.</summary>
    public static readonly TimeSpan SurelyNoticed = TimeSpan.FromSeconds(10);

    // Autopilot checks the servers every 2 s. A new leader needs two checks.
    private static readonly TimeSpan FirstReport = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns the servers that know the leader and all voters in both observations, and that have all log entries of
    /// the first one.
    /// </summary>
    public static IReadOnlyCollection<string> Following(PetSetObservation? before, PetSetObservation now)
    {
        if (before is null || now.Consul is not { LeaderAddress: { } leader, Peers: { } peers })
        {
            return [];
        }

        long? written = before.Servers.Max(static server => server.Log?.Index);
        return
        [
            .. now
                .Pods.Where(pod =>
                    before.Pods.Any(same => (same.Uid, same.ContainerId) == (pod.Uid, pod.ContainerId))
                    && Connected(before, pod) is not null
                    && Connected(now, pod)?.Log?.Index >= written
                )
                .Select(static pod => pod.Name),
        ];

        ObservedServer? Connected(PetSetObservation set, ObservedPod pod) =>
            set.Servers.FirstOrDefault(server =>
                server.Pod == pod.Name
                && server.Leader == leader
                && peers.All(peer => !peer.IsVoter || server.Alive?.Contains(peer.Id) == true)
            );
    }

    /// <summary>Returns a server whose new container runs after a restart in place, but does not respond yet.</summary>
    public static ObservedPod? Loading(OperationObservation observation) =>
        observation.Set.Pods.FirstOrDefault(pod =>
            pod.WasSignaledLately(observation.Set.Taken)
            && pod.Restarted!.Container != pod.ContainerId
            && observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.Silent }
        );

    /// <summary>Returns whether a server can be back from its restart in place at any moment.</summary>
    public static bool IsExpected(OperationObservation observation) =>
        observation.Set.Pods.Any(pod =>
            pod.Restarted?.IsWithin(SurelyNoticed, observation.Set.Taken) == true
            || (pod.WasSignaledLately(observation.Set.Taken) && pod.Running && (pod.IsOutsideService || !pod.Ready))
        );

    /// <summary>
    /// Returns whether a server can return to its Service. Its Pod need not be ready: the return makes the kubelet run
    /// the probe at once.
    /// </summary>
    public static bool IsVerified(OperationView view, ObservedPod pod) =>
        pod.Restarted!.Container != pod.ContainerId
        && view.Observation.Following.Contains(pod.Name)
        && view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.Answered }
        && (view.Observation.Data is not { } data || (data.Compared.Contains(pod.Name) && !data.Differs(pod.Name)));

    /// <summary>Holds until all servers that restart in place are back.</summary>
    /// <param name="excluded">The server that may be unhealthy.</param>
    public static Blocker? Check(OperationView view, string? excluded) =>
        view
            .Set.Pods.Where(pod => pod.Name != excluded)
            .Concat(view.NeighborPods)
            .FirstOrDefault(pod => IsRestarting(view, pod))
            is { } restarting
            ? Blocker.Wait(OperationGate.InPlace, $"{restarting.Name} is restarting")
            : null;

    /// <summary>
    /// Returns a server that is back, but whose readiness probe has not run yet. Null until another restarted Pod is
    /// ready, which serves the clients and proves that the probe works with the new image.
    /// </summary>
    public static ObservedPod? AheadOfProbe(OperationView view) =>
        view.Pets.Any(pod => pod.Ready && view.TurnOf(pod) is { HasChange: true, Way: ChangeWay.Restart })
            ? view.Pets.FirstOrDefault(pod =>
                pod is { Ready: false, Running: true }
                && pod.WasSignaledLately(view.Set.Taken)
                && view.Observation.Following.Contains(pod.Name)
            )
            : null;

    /// <summary>
    /// Returns whether a voter is stable although Autopilot has just started to count again, after its restart in place
    /// or after a change of the leader.
    /// </summary>
    public static bool IsStable(OperationView view, string id) =>
        view.Observation.Following.Count > 0
        && view.Pets.Any(pod => pod.WasSignaledLately(view.Set.Taken))
        && view.Pets.FirstOrDefault(pod => view.IdOf(pod) == id) is { } server
        && view.Observation.Following.Contains(server.Name)
        && (
            view.Matcher.Health(id)?.StableSince - view.Matcher.Health(view.Consul?.Leader?.Id)?.StableSince
                <= FirstReport
            || (
                server.Restarted is { } restart
                && server.Restarts == restart.Restarts + 1
                && server.WasSignaledLately(view.Set.Taken)
            )
        );

    // If the kubelet learned the new image too late, it has started the previous one, and stops it again.
    // Another name for the same image can look the same for a minute, because the kubelet can report the previous name.
    private static bool IsRestarting(OperationView view, ObservedPod pod) =>
        pod.Restarted is { } restart
        && (
            (
                pod.Running
                && pod.WasSignaledLately(view.Set.Taken)
                && (restart.Container == pod.ContainerId || restart.Image == pod.StartedImage)
            ) || (restart.IsWithin(SurelyNoticed, view.Set.Taken) && !view.Observation.Following.Contains(pod.Name))
        );
}
