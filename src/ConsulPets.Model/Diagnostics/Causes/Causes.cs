namespace ConsulPets.Diagnostics;

/// <summary>Finds the one cause that explains why a set is not healthy.</summary>
internal static class Causes
{
    // A new Pod template can lead to these causes.
    private static readonly CauseKind[] FromTemplate =
    [
        CauseKind.Unschedulable,
        CauseKind.VolumeOnOtherNode,
        CauseKind.PodCannotStart,
        CauseKind.Crash,
        CauseKind.VolumeNotWritable,
        CauseKind.DataDamaged,
        CauseKind.GossipKeyDiffers,
        CauseKind.DatacenterDiffers,
        CauseKind.CertificateNotTrusted,
        CauseKind.JoinFails,
        CauseKind.ProbeFails,
    ];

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
        PodCauses.Rejected,
        PodCauses.Unschedulable,
        PodCauses.Image,
        PodCauses.OutOfMemory,
        ConsulCauses.Shutdown,
        ConsulCauses.FullDisk,
        ConsulCauses.KnownLine,
        PodCauses.Crash,
        PodCauses.CannotStart,
        ConsulCauses.RaftPort,
        static clues => ConsulCauses.Leaderless(clues, LeaderLoss.NotJoined, CauseKind.NotConnected),
        ConsulCauses.Alone,
        PodCauses.Probe,
        ConsulCauses.NotKnown,
    ];

    /// <summary>Returns whether the servers show a problem, so that their logs and Events are worth reading.</summary>
    public static bool NeedsEvidence(PetSetObservation set) =>
        set.Workload.Replicas > 0
        && (
            set.Pods.Count < set.Workload.Replicas
            || set.Pods.Any(pod => !pod.Ready || pod.Containers.Any(container => container.WasKilledAfter(set.Taken - PodCauses.LongestKill)))
            || set.Consul is { HasLeader: false } or { Health: null, IsDenied: false }
            || set is { Consul: null, ConsulRefusal: null }
            || set.Pods.Any(new Clues(set, new()).IsUnhealthy)
        );

    /// <summary>Returns whether a server runs, but is not alive in a gossip pool with others.</summary>
    public static bool HasNotJoined(PetSetObservation set, ObservedPod pod) =>
        pod is { Running: true, Ready: false }
        && set is { Consul.Members: var members, Workload.Replicas: > 1 }
        && (
            ServerMatcher.MemberFor(pod, members) is not { Status: ConsulMemberStatus.Alive }
            || members.Count(static member => member.Status == ConsulMemberStatus.Alive) == 1
        );

    /// <returns>Null if nothing is wrong, if the servers are only starting, or if a command must first complete or undo a change.</returns>
    public static Cause? Find(PetSetObservation set, Evidence evidence)
    {
        var clues = new Clues(set, evidence);
        Cause? cause =
            set.Workload is { Repaired: not null } or { Deleting: true } || LeaderDiagnosis.Of(set)?.Fix is Suggestion.Resize
                ? null
                : Rules.Select(rule => rule(clues)).FirstOrDefault(static found => found is not null);
        return cause is null || Rollback(clues, cause) is not { } rollback ? cause
            : set.Workload is { Controller: not null, IsOnDelete: true }
                ? cause with
                {
                    Remedy = "This began with the rollout. Revert the commit, and roll that out with Update-ConsulPetSet -UnhealthyFirst.",
                    Fix = null,
                }
            : cause with { Remedy = "This began with the rollout. Return to the previous revision.", Fix = rollback };
    }

    // A rollback deletes no data. An autoscaler needs a minute for a node, and a stage of Protect-ConsulPetSet cannot be undone alone.
    private static Suggestion? Rollback(Clues clues, Cause cause) =>
        FromTemplate.Contains(cause.Kind)
        && clues.Workload.Operation is not { IsProtection: true }
        && clues.Set.Pods.First(pod => pod.Name == cause.Servers[0]) is var pod
        && (cause.Kind != CauseKind.Unschedulable || clues.IsOld(pod.Created))
            ? PodChecks.Rollback(clues.Set, pod)
            : null;
}
