namespace ConsulPets.Observing;

/// <summary>Decides which voters count toward the quorum.</summary>
internal static class Voters
{
    // By then, Autopilot has noticed a server that hangs. A Pod that stays unready longer has only a failing probe.
    private static readonly TimeSpan AutopilotDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan StatusDelay = TimeSpan.FromSeconds(2);

    /// <summary>Returns the quorum of the voters that count. Null if the Raft configuration is unknown.</summary>
    public static RaftQuorum? GetQuorum(PetSetObservation set) =>
        set.Consul?.Quorum is { } reported ? reported with { HealthyVoters = FindCounting(set).Length } : null;

    /// <summary>
    /// Returns the voters that every source reports as working. Kubernetes and gossip notice a failure some seconds
    /// before Autopilot does.
    /// </summary>
    public static ObservedPeer[] FindCounting(PetSetObservation set) =>
        [.. FindReportedHealthy(set).Where(voter => FindDoubt(set, voter) is null)];

    /// <summary>Returns the voters that count, and those about which Autopilot's next report will decide.</summary>
    public static ObservedPeer[] FindReportedHealthy(PetSetObservation set)
    {
        if (set.Consul is not { Peers: { } peers } consul)
        {
            return [];
        }

        return [.. peers.Where(peer => peer.IsVoter && consul.IsHealthy(peer.Id) && !IsStopping(peer))];

        bool IsStopping(ObservedPeer peer)
        {
            ObservedPod[] pods = [.. FindPods(set, peer)];
            bool hasLostPod =
                pods.Length == 0 && set.Workload.CanHaveServer(peer.Name) && set.Pods.All(pod => pod.Name != peer.Name);
            return hasLostPod || pods.Any(static pod => pod.Deleting || !pod.Running);
        }
    }

    /// <summary>Returns why a voter does not count although Autopilot reports it as healthy. Otherwise null.</summary>
    public static string? FindDoubt(PetSetObservation set, ObservedPeer voter)
    {
        if (IsLostInGossip(set.Consul!, voter.Id))
        {
            return $"{voter.Name} is not alive in gossip";
        }

        return FindPods(set, voter).Any(HasJustFailedProbe) ? $"{voter.Name} has just become unready" : null;

        // A server that has restarted is only waiting for its first probe. The kubelet can report that after the start.
        bool HasJustFailedProbe(ObservedPod pod) =>
            !pod.Ready
            && !(pod.ReadyChanged - pod.RunningSince <= StatusDelay)
            && set.ObservedAt - pod.ReadyChanged < AutopilotDelay;
    }

    /// <summary>Returns whether gossip reports that a server has failed, is leaving, or has left.</summary>
    public static bool IsLostInGossip(ObservedConsul consul, string? id)
    {
        ObservedMember[] members = [.. consul.Members.Where(member => id is not null && member.NodeId == id)];
        return members.Length > 0 && members.All(static member => member.Status != ConsulMemberStatus.Alive);
    }

    private static IEnumerable<ObservedPod> FindPods(PetSetObservation set, ObservedPeer peer)
    {
        var matcher = new ServerMatcher(set);
        IEnumerable<ObservedPod> neighborPods = set
            .Neighbors.SelectMany(static neighbor => neighbor.Pods)
            .Where(pod => ServerMatcher.MatchMember(pod, set.Consul!.Members)?.NodeId == peer.Id);
        return set.Pods.Where(pod => matcher.FindRaftId(pod) == peer.Id).Concat(neighborPods);
    }
}
