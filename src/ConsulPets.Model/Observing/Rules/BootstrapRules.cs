namespace ConsulPets.Observing;

internal static class BootstrapRules
{
    // The controller creates the first Pods at once. A later Pod can have replaced one that had data.
    private static readonly TimeSpan FirstPods = TimeSpan.FromMinutes(1);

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

        return observation.Pods.All(pod =>
                NeverRan(pod) && (workload.ClaimTemplates.Count == 0 || pod.Created - workload.Created < FirstPods)
            )
            && (
                observation.Pods.Count > 0
                || observation.Taken - workload.Created < FirstPods
                || HasOnlyNewClaims(observation)
            );
    }

    /// <summary>
    /// Returns whether all servers of a new set run, but have not found each other. Servers that are meant to join
    /// another cluster do not count, because they would start a second one.
    /// </summary>
    public static bool CanBeConnected(PetSetObservation set) =>
        HasNothingToLose(set)
        && set.Workload.Replicas > 1
        && set.Servers.Count == set.Workload.Replicas
        && set.Claims.All(claim => claim.Ordinal is not { } ordinal || set.Workload.Wants(ordinal))
        && set.Servers.All(server => server.Member?.BootstrapExpect == set.Workload.Replicas)
        && JoinsOnlyItself(set)
        && set.Servers.Any(server => set.Servers.Any(other => server.Alive?.Contains(other.NodeId) == false));

    /// <summary>Returns whether no address in <c>retry_join</c> can lead to another cluster.</summary>
    public static bool JoinsOnlyItself(PetSetObservation set) =>
        set
            .Servers.SelectMany(static server => server.Joins)
            .All(address => JoinName.Of(address, set.Workload) is { IsOwn: true });

    // Kubernetes creates the claims before it rejects the Pods, for example because of a quota.
    private static bool HasOnlyNewClaims(PetSetObservation observation) =>
        observation is { ClaimsRefusal: null, Claims.Count: > 0 }
        && observation.Claims.All(static claim => claim.Phase == "Pending");

    private static bool NeverRan(ObservedPod pod) => pod is { Running: false, Ready: false, Restarts: 0 };
}
