namespace ConsulPets.Diagnostics;

/// <summary>Finds the one cause that explains why a set is not healthy.</summary>
internal static class Causes
{
    // The first rule that applies decides, so a rule comes before those for its symptoms.
    private static readonly Func<Clues, Cause?>[] Rules =
    [
        static clues => MergedClusters.FindCause(clues.Workload, clues.Evidence.Catalogs),
        static clues => ConsulCauses.FindLeaderLoss(clues, LeaderLoss.TwoClusters, CauseKind.TwoClusters),
        ConsulCauses.FindDuplicateName,
        ConsulCauses.FindDuplicateId,
        ConsulCauses.FindExpiredCertificate,
        static clues => ConsulCauses.FindLeaderLoss(clues, LeaderLoss.MajorityLost, CauseKind.MajorityLost),
        PodCauses.FindUnreadyNode,
        BlockedPods.FindOverdueDeletion,
        PodCauses.FindRejectedPod,
        PodCauses.FindUnschedulablePods,
        PodCauses.FindMissingImage,
        BlockedPods.FindMissingFile,
        ContainerCauses.FindOutOfMemory,
        ConsulCauses.FindHangingShutdown,
        ConsulCauses.FindFullDisk,
        LogCauses.FindTooOldData,
        StartCauses.FindOrderedStartDeadlock,
        StartCauses.FindJoinFailure,
        LogCauses.FindKnownLine,
        LimitRules.FindCpuThrottling,
        ContainerCauses.FindCrash,
        PodCauses.FindPodThatCannotStart,
        ConsulCauses.FindUnreachableApi,
        RaftCauses.FindBlockedPort,
        static clues => ConsulCauses.FindLeaderLoss(clues, LeaderLoss.NotJoined, CauseKind.NotConnected),
        ConsulCauses.FindIncompleteBootstrap,
        ConsulCauses.FindNeverConnectedServers,
        ConsulCauses.FindIsolatedServers,
        ConsulCauses.FindServersReportedAsLeaving,
        RaftCauses.FindLaggingFollowers,
        PodCauses.FindFailingProbe,
        UnknownCause.FindForServers,
        RaftCauses.FindStalePeers,
        UnknownCause.FindForSet,
    ];

    /// <summary>Returns whether the servers show a problem, so that their logs and Events are worth reading.</summary>
    public static bool HasSymptoms(PetSetObservation set)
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
            pod.Containers.Any(container =>
                container.WasOomKilledAfter(set.ObservedAt - ContainerCauses.OomKillWindow)
            );
    }

    /// <summary>Returns whether a server runs, but is not alive in a gossip pool with others.</summary>
    public static bool HasNotJoined(PetSetObservation set, ObservedPod pod)
    {
        if (!pod.Running || set.Consul is null || set.Workload.Replicas <= 1)
        {
            return false;
        }

        IReadOnlyList<ObservedMember> members = set.Consul.Members;
        bool isAlive = ServerMatcher.MatchMember(pod, members) is { Status: ConsulMemberStatus.Alive };
        return !isAlive || members.Count(static member => member.Status == ConsulMemberStatus.Alive) == 1;
    }

    /// <returns>
    /// Null if nothing is wrong, if the trouble has only just begun, or if a command must first complete or undo a
    /// change.
    /// </returns>
    public static Cause? Find(PetSetObservation set, Evidence evidence)
    {
        if (set.Workload is { RepairSurvivor: not null } or { Deleting: true })
        {
            return null;
        }

        // If a scale-down has removed voters, the remaining servers show only symptoms.
        var clues = new Clues(set, evidence);
        if (LeaderDiagnosis.Diagnose(set)?.Fix is Suggestion.Resize)
        {
            return set.Workload.HasOperation
                ? null
                : ConsulCauses.FindLeaderLoss(clues, LeaderLoss.ServersCanReturn, CauseKind.VotersScaledAway);
        }

        Cause? cause = Rules.Select(rule => rule(clues)).FirstOrDefault(static cause => cause is not null);
        if (cause is null)
        {
            // A restore needs healthy servers, so each other cause comes first.
            return evidence.Loss?.ToCause(set.Workload);
        }

        cause = StartCauses.Explain(clues, cause);
        if (cause.IsVague)
        {
            var comparison = new ServerComparison(clues, cause);
            cause = cause with { Facts = [.. cause.Facts, .. comparison.DescribeFindings()] };
        }

        return cause.CanFollowChange ? new LastChange(clues, cause).Apply() : cause;
    }
}
