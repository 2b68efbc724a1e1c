namespace ConsulPets.Observing;

internal static class BootstrapRules
{
    // The controller creates the first Pods at once. A later Pod can have replaced one that had data.
    private static readonly TimeSpan InitialCreationPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns whether a set has never held data: its Raft configuration is empty, or none of its Pods has ever run. An
    /// unknown state counts as data, because a set that is down is not a new one.
    /// </summary>
    public static bool HasNothingToLose(PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        if (workload.Replicas == 0)
        {
            return false;
        }

        if (observation.Servers.Any(static server => server.HasData))
        {
            return false;
        }

        if (observation.Consul is { } consul)
        {
            return consul.Peers is { Count: 0 } && !consul.HasLeader;
        }

        if (!observation.Pods.All(pod => IsUnusedPod(pod, workload)))
        {
            return false;
        }

        bool isWorkloadNew = observation.ObservedAt - workload.Created < InitialCreationPeriod;
        return observation.Pods.Count > 0 || isWorkloadNew || HasOnlyNewClaims(observation);
    }

    /// <summary>Returns how many servers the responding one knows. Each agent is a member of its own pool.</summary>
    public static string DescribeJoinedServers(ObservedConsul consul, ObservedWorkload workload)
    {
        int count = consul.Members.Count(static member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
        );
        return consul.Members.Count == 0
            ? "ACLs hide how many servers have joined"
            : $"{count} of {workload.Replicas} servers have joined";
    }

    /// <summary>Returns whether no claim has ever had a volume, so that deleting the claims loses nothing.</summary>
    public static bool HasNoVolume(PetSetObservation set) =>
        HasOnlyNewClaims(set)
        && set.Claims.All(static claim => claim is { Volume: null, HasSource: false })
        && !set.Pods.Any(static pod => pod.Running);

    /// <summary>
    /// Returns whether all servers of a new set run, but have not found each other. Servers that are meant to join
    /// another cluster do not count, because they would start a second one.
    /// </summary>
    public static bool CanBeConnected(PetSetObservation set)
    {
        int replicas = set.Workload.Replicas;
        if (!HasNothingToLose(set) || replicas <= 1 || set.Servers.Count != replicas)
        {
            return false;
        }

        bool hasExtraClaims = set.Claims.Any(claim =>
            claim.Ordinal is { } ordinal && !set.Workload.IncludesOrdinal(ordinal)
        );
        bool allExpectThisSize = set.Servers.All(server => server.Member?.BootstrapExpect == replicas);
        if (hasExtraClaims || !allExpectThisSize || !JoinsOnlyItself(set))
        {
            return false;
        }

        return set.Servers.Any(server => LacksAnyInGossip(server, set.Servers));
    }

    /// <summary>Returns whether no address in <c>retry_join</c> can lead to another cluster.</summary>
    public static bool JoinsOnlyItself(PetSetObservation set) =>
        set
            .Servers.SelectMany(static server => server.JoinAddresses)
            .All(address => JoinName.Parse(address, set.Workload) is { BelongsToSet: true });

    // Kubernetes creates the claims before it rejects the Pods, for example because of a quota.
    private static bool HasOnlyNewClaims(PetSetObservation observation) =>
        observation is { ClaimsRefusal: null, Claims.Count: > 0 }
        && observation.Claims.All(static claim => claim.Phase == "Pending");

    private static bool IsUnusedPod(ObservedPod pod, ObservedWorkload workload)
    {
        bool hasNeverRun = pod is { Running: false, Ready: false, Restarts: 0 };
        bool canHaveOlderVolume =
            workload.ClaimTemplates.Count > 0 && pod.Created - workload.Created >= InitialCreationPeriod;
        return hasNeverRun && !canHaveOlderVolume;
    }

    private static bool LacksAnyInGossip(ObservedServer server, IReadOnlyList<ObservedServer> servers) =>
        server.AliveMemberIds is { } aliveIds && servers.Any(other => !aliveIds.Contains(other.NodeId));
}
