namespace ConsulPets.Observing;

/// <summary>
/// Decides whether a set has data, and whether it has ever worked. A missing leader shows neither, and neither do empty
/// servers, because a server that is down can have the last copy.
/// </summary>
internal static class DataEvidence
{
    // Kubernetes creates a claim and its first Pod in the same second.
    private static readonly TimeSpan SameCreation = TimeSpan.FromSeconds(5);

    // The kubelet first reports a Pod as not ready within this time.
    private static readonly TimeSpan FirstStatusDelay = TimeSpan.FromMinutes(1);

    // A Pod that an operation deletes has its successor within this time, which includes the grace period.
    private static readonly TimeSpan ReplacementTime = TimeSpan.FromMinutes(2);

    // The state of an abandoned operation stays in the cluster, while the set can elect a leader and collect data.
    private static readonly TimeSpan EvidenceLifetime = TimeSpan.FromHours(1);

    /// <summary>Returns whether there is a leader, or a server reports data that only a leader can write.</summary>
    public static bool ShowsData(PetSetObservation set)
    {
        if (set.Consul is { HasLeader: true } || set.Servers.Any(HasEntries))
        {
            return true;
        }

        return set.Consul is { Peers.Count: > 0 } consul && set.Servers.All(server => server.Pod != consul.AnsweredBy);
    }

    /// <summary>Returns whether there is evidence for each server that it has no data.</summary>
    /// <param name="emptyAt">When an operation last had that evidence, before it replaced a Pod.</param>
    public static bool IsEmpty(PetSetObservation set, DateTimeOffset? emptyAt)
    {
        if (set is not { Workload.Replicas: > 0, ClaimsRefusal: null, Neighbors.Count: 0 } || ShowsData(set))
        {
            return false;
        }

        // Without claims, nothing shows where a missing Pod keeps its data.
        bool lacksPods = set.Pods.Count < set.Workload.Replicas;
        bool hasOnlyTemporaryData = set.Pods.Count > 0 && set.Pods.All(static pod => !pod.KeepsData);
        if (lacksPods && set.Workload.ClaimTemplates.Count == 0 && !hasOnlyTemporaryData)
        {
            return false;
        }

        IEnumerable<ObservedClaim> claimsWithoutPod = set.Claims.Where(claim =>
            !set.Pods.Any(pod => pod.Claims.Contains(claim.Name))
        );
        return claimsWithoutPod.All(claim => IsEmptyClaim(set, claim, pod: null, emptyAt))
            && set.Pods.All(pod => Responds(set, pod) || IsUnused(set, pod, emptyAt));
    }

    /// <summary>Returns whether an operation has seen the set empty a short time ago.</summary>
    public static bool WasRecentlyEmpty(PetSetObservation set, OperationState? state) =>
        state?.EmptyAt is { } emptyAt && set.ObservedAt - emptyAt < EvidenceLifetime;

    /// <summary>
    /// Returns whether the evidence says that a set has never had a leader. That is enough not to blame a change, but
    /// only <see cref="IsEmpty"/> is enough to stop a server.
    /// </summary>
    public static bool HasNeverWorked(PetSetObservation set)
    {
        if (HasWorked(set))
        {
            return false;
        }

        int podsThatNeverWorked = set.Pods.Count(pod => HasNeverBeenReady(set, pod));
        if (
            WasRecentlyEmpty(set, set.Workload.Operation)
            || podsThatNeverWorked >= RaftQuorum.Majority(set.Workload.Replicas)
        )
        {
            return true;
        }

        // A new Pod without a volume is empty, whatever its predecessor had.
        bool hasKeptAllData = set.Pods.All(pod => pod.KeepsData || IsFirstPod(set, pod));
        bool areAllEmpty =
            set.Servers.Count > 0 && set.Pods.All(pod => Responds(set, pod) || HasNeverBeenReady(set, pod));
        return hasKeptAllData && (areAllEmpty || IsEmpty(set, emptyAt: null));
    }

    /// <summary>Returns whether one server reports that it is empty, whatever those have that do not respond.</summary>
    public static bool HasNoData(PetSetObservation set, ObservedPod pod) => !ShowsData(set) && Responds(set, pod);

    /// <summary>Returns whether a server shows that the set has worked, or an operation has recorded that.</summary>
    public static bool HasWorked(PetSetObservation set)
    {
        // Without the permission to ask the servers, only their probes show it.
        bool looksReady = set.Servers.Count == 0 && set.Pods.Any(static pod => pod.Ready);
        bool isRecorded =
            set.Workload.Operation is { EmptyAt: null } and ({ MustServe.Count: > 0 } or { DataBaselines.Count: > 0 });
        return ShowsData(set) || looksReady || isRecorded;
    }

    /// <summary>Returns whether a server has had only this Pod, which has not been ready since its creation.</summary>
    public static bool HasNeverBeenReady(PetSetObservation set, ObservedPod pod) =>
        IsUnreadySinceCreation(pod) && IsFirstPod(set, pod);

    public static bool IsUnreadySinceCreation(ObservedPod pod) =>
        !pod.Ready && (pod.ReadyChanged ?? pod.Created) - pod.Created < FirstStatusDelay;

    // The first entry of a log is the list of voters, which a server stores before the first election. Without a token,
    // only the number of peers is known.
    private static bool HasEntries(ObservedServer server) =>
        server.Leader is not null || (server.Log is { } log ? log.Index > 1 : server.HasData);

    private static bool Responds(PetSetObservation set, ObservedPod pod) =>
        set.Servers.Any(server => server.Pod == pod.Name);

    // Returns whether Consul has not run in a Pod, and no earlier Pod can have left data for it.
    private static bool IsUnused(PetSetObservation set, ObservedPod pod, DateTimeOffset? emptyAt)
    {
        bool hasEnded = pod.Containers.Any(container => container.Name == pod.Container && container.End is not null);
        if (pod is not { Running: false, Ready: false, Restarts: 0 } || hasEnded)
        {
            return false;
        }

        ObservedClaim[] claims = GetClaims(set, pod);
        if (claims.Length == 0)
        {
            return !pod.KeepsData;
        }

        if (pod.KeepsData && claims.All(claim => claim.Name != pod.DataClaim))
        {
            return false;
        }

        return claims.All(claim => IsEmptyClaim(set, claim, pod, emptyAt));
    }

    // The claim has no Pod, or one in which Consul has not run.
    private static bool IsEmptyClaim(
        PetSetObservation set,
        ObservedClaim claim,
        ObservedPod? pod,
        DateTimeOffset? emptyAt
    )
    {
        if (claim is { Phase: "Pending", Volume: null, HasSource: false })
        {
            return true;
        }

        if (claim.Created is not { } claimTime)
        {
            return false;
        }

        DateTimeOffset unusedSince = pod?.Created ?? set.ObservedAt;
        if (emptyAt is { } emptyTime && claimTime <= emptyTime && unusedSince - emptyTime < ReplacementTime)
        {
            return true;
        }

        if (!claim.HasNewVolume)
        {
            return false;
        }

        // A majority that has run without data since the claim was created has elected no leader.
        int witnesses = set.Pods.Count(other =>
            Responds(set, other) && other.Restarts == 0 && other.Created - claimTime <= SameCreation
        );
        bool isInSet = claim.Ordinal is not { } ordinal || set.Workload.IncludesOrdinal(ordinal);
        bool isWitnessed = isInSet && witnesses >= RaftQuorum.Majority(set.Workload.Replicas);
        return isWitnessed || (pod is not null && IsFirstPod(set, pod));
    }

    private static bool IsFirstPod(PetSetObservation set, ObservedPod pod)
    {
        ObservedClaim[] claims = GetClaims(set, pod);
        if (claims.Length == 0)
        {
            return !pod.KeepsData && IsCreatedWith(set.Workload.Created);
        }

        return claims.All(claim => claim.Created is { } time && time >= set.Workload.Created && IsCreatedWith(time));

        bool IsCreatedWith(DateTimeOffset time) => (pod.Created - time).Duration() <= SameCreation;
    }

    private static ObservedClaim[] GetClaims(PetSetObservation set, ObservedPod pod) =>
        [.. set.Claims.Where(claim => pod.Claims.Contains(claim.Name))];
}
