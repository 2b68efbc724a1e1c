namespace ConsulPets.Observing;

/// <summary>
/// Finds the servers that are back after a guarded restart in place, by their own reports. Autopilot notices that up to
/// four seconds later.
/// </summary>
internal static class RestartedFollowers
{
    // Autopilot's default.
    private const int MaxTrailingLogs = 250;

    public static IEnumerable<ObservedPod> Find(PetSetObservation set) =>
        set.Pods.Where(pod => HasJustRestarted(pod, set.ObservedAt) && IsGuardedFollower(pod, set));

    private static bool HasJustRestarted(ObservedPod pod, DateTimeOffset now)
    {
        if (pod is not { Running: true, Deleting: false, LastInPlaceRestart: { } restart })
        {
            return false;
        }

        // If the kubelet has started the previous image, it stops the server again.
        return pod.WasSignaledRecently(now)
            && restart.Container != pod.ContainerId
            && restart.Image != pod.StartedImage;
    }

    private static bool IsGuardedFollower(ObservedPod pod, PetSetObservation set)
    {
        if (set.Consul is not { Leader: { } leader, Peers: { } peers } consul)
        {
            return false;
        }

        ObservedServer? server = set.Servers.FirstOrDefault(candidate => candidate.Pod == pod.Name);
        ObservedServer? leadingServer = set.Servers.FirstOrDefault(candidate => candidate.NodeId == leader.Id);
        if (server is not { Start.IsGuarded: true, Log: { } log } || leadingServer?.Log is not { } leaderLog)
        {
            return false;
        }

        bool isFollower = peers.Any(peer => peer.Id == server.NodeId && !peer.IsLeader);
        bool followsLeader = isFollower && server.Leader == consul.LeaderAddress && server.SeesAllVoters(peers);
        return followsLeader && log.Term == leaderLog.Term && leaderLog.Index - log.Index <= MaxTrailingLogs;
    }
}
