namespace ConsulPets.Diagnostics;

/// <summary>Finds the one cause that explains why a set is not healthy.</summary>
internal static class Causes
{
    // The first rule that applies decides, so a rule comes before those for its symptoms.
    private static readonly Func<Clues, Cause?>[] Rules =
    [
        static clues => MergedClusters.Of(clues.Workload, clues.Evidence.Catalogs),
        static clues => ConsulCauses.Leaderless(clues, LeaderLoss.TwoClusters, CauseKind.TwoClusters),
        ConsulCauses.SameName,
        ConsulCauses.SameId,
        ConsulCauses.ExpiredCertificate,
        static clues => ConsulCauses.Leaderless(clues, LeaderLoss.MajorityLost, CauseKind.MajorityLost),
        PodCauses.NodeNotReady,
        BlockedPods.Deletion,
        PodCauses.Rejected,
        PodCauses.Unschedulable,
        PodCauses.Image,
        BlockedPods.MissingFile,
        PodCauses.OutOfMemory,
        ConsulCauses.Shutdown,
        ConsulCauses.FullDisk,
        LogCauses.OldData,
        StartCauses.Order,
        StartCauses.Join,
        LogCauses.KnownLine,
        LimitRules.Cpu,
        PodCauses.Crash,
        PodCauses.CannotStart,
        ConsulCauses.Api,
        RaftCauses.Port,
        static clues => ConsulCauses.Leaderless(clues, LeaderLoss.NotJoined, CauseKind.NotConnected),
        ConsulCauses.Bootstrap,
        ConsulCauses.NeverConnected,
        ConsulCauses.Alone,
        ConsulCauses.Leaving,
        RaftCauses.FallsBehind,
        PodCauses.Probe,
        UnknownCause.OfServers,
        RaftCauses.StalePeers,
        UnknownCause.OfSet,
    ];

    /// <summary>Returns whether the servers show a problem, so that their logs and Events are worth reading.</summary>
    public static bool NeedsEvidence(PetSetObservation set) =>
        set.Workload.Replicas > 0
        && (
            set.Pods.Count < set.Workload.Replicas
            || set.Pods.Any(pod =>
                !pod.Ready
                || pod.Containers.Any(container => container.WasKilledAfter(set.Taken - PodCauses.LongestKill))
            )
            || set.Consul is { HasLeader: false } or { Health: null, IsDenied: false }
            || set is { Consul: null, ConsulRefusal: null }
            || set.Pods.Any(new Clues(set, new()).IsUnhealthy)
        );

    /// <summary>Returns whether a server runs, but is not alive in a gossip pool with others.</summary>
    public static bool HasNotJoined(PetSetObservation set, ObservedPod pod) =>
        pod.Running
        && set is { Consul.Members: var members, Workload.Replicas: > 1 }
        && (
            ServerMatcher.MemberFor(pod, members) is not { Status: ConsulMemberStatus.Alive }
            || members.Count(static member => member.Status == ConsulMemberStatus.Alive) == 1
        );

    /// <returns>
    /// Null if nothing is wrong, if the trouble has only just begun, or if a command must first complete or undo a
    /// change.
    /// </returns>
    public static Cause? Find(PetSetObservation set, Evidence evidence)
    {
        if (set.Workload is { Repaired: not null } or { Deleting: true })
        {
            return null;
        }

        // The servers that are left show only symptoms.
        var clues = new Clues(set, evidence);
        if (LeaderDiagnosis.Of(set)?.Fix is Suggestion.Resize)
        {
            return set.Workload.HasOperation
                ? null
                : ConsulCauses.Leaderless(clues, LeaderLoss.ServersCanReturn, CauseKind.VotersScaledAway);
        }

        if (Rules.Select(rule => rule(clues)).FirstOrDefault(static found => found is not null) is not { } cause)
        {
            return null;
        }

        cause = StartCauses.Explain(clues, cause);
        cause = cause.IsVague
            ? cause with
            {
                Facts = [.. cause.Facts, .. new ServerComparison(clues, cause).Facts()],
            }
            : cause;
        Cause changed = cause.CanFollowChange ? new LastChange(clues, cause).Apply() : cause;
        return changed == cause ? Cures.OwnVolume(clues, cause) ?? cause : changed;
    }
}
