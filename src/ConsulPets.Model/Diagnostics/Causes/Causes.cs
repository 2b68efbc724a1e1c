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
        ContainerCauses.FindOutOfMemory,
        ConsulCauses.Shutdown,
        ConsulCauses.FullDisk,
        LogCauses.OldData,
        StartCauses.Order,
        StartCauses.Join,
        LogCauses.KnownLine,
        LimitRules.Cpu,
        ContainerCauses.FindCrash,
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
    public static bool NeedsEvidence(PetSetObservation set)
    {
        if (set.Workload.Replicas <= 0)
        {
            return false;
        }

        if (set.Pods.Count < set.Workload.Replicas || set.Pods.Any(pod => !pod.Ready || WasRecentlyKilled(pod)))
        {
            return true;
        }

        bool lacksLeaderOrHealth = set.Consul is { HasLeader: false } or { Health: null, IsDenied: false };
        bool isUnreachable = set is { Consul: null, ConsulRefusal: null };
        if (lacksLeaderOrHealth || isUnreachable)
        {
            return true;
        }

        var clues = new Clues(set, new Evidence());
        return set.Pods.Any(clues.IsUnhealthy);

        bool WasRecentlyKilled(ObservedPod pod) =>
            pod.Containers.Any(container => container.WasKilledAfter(set.Taken - ContainerCauses.OomKillWindow));
    }

    /// <summary>Returns whether a server runs, but is not alive in a gossip pool with others.</summary>
    public static bool HasNotJoined(PetSetObservation set, ObservedPod pod)
    {
        if (!pod.Running || set.Consul is null || set.Workload.Replicas <= 1)
        {
            return false;
        }

        IReadOnlyList<ObservedMember> members = set.Consul.Members;
        bool isAlive = ServerMatcher.MemberFor(pod, members) is { Status: ConsulMemberStatus.Alive };
        return !isAlive || members.Count(static member => member.Status == ConsulMemberStatus.Alive) == 1;
    }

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

        // If a scale-down has removed voters, the remaining servers show only symptoms.
        var clues = new Clues(set, evidence);
        if (LeaderDiagnosis.Of(set)?.Fix is Suggestion.Resize)
        {
            return set.Workload.HasOperation
                ? null
                : ConsulCauses.Leaderless(clues, LeaderLoss.ServersCanReturn, CauseKind.VotersScaledAway);
        }

        Cause? cause = Rules.Select(rule => rule(clues)).FirstOrDefault(static cause => cause is not null);
        if (cause is null)
        {
            return null;
        }

        cause = StartCauses.Explain(clues, cause);
        if (cause.IsVague)
        {
            var comparison = new ServerComparison(clues, cause);
            cause = cause with { Facts = [.. cause.Facts, .. comparison.Facts()] };
        }

        if (cause.CanFollowChange)
        {
            Cause causeWithChange = new LastChange(clues, cause).Apply();
            if (causeWithChange != cause)
            {
                return causeWithChange;
            }
        }

        return Cures.OwnVolume(clues, cause) ?? cause;
    }
}
