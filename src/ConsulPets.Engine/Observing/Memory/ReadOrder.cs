namespace ConsulPets.Engine.Observing;

/// <summary>
/// Chooses the servers for a large read. The leader comes last, because its failure causes an election.
/// </summary>
internal static class ReadOrder
{
    /// <summary>
    /// Returns the servers whose own copy of the data is current. That includes a server that only waits for its vote.
    /// </summary>
    public static ObservedPod[] GetHealthyPods(PetSetObservation set)
    {
        if (set.Consul is not { Leader: { } leader } consul)
        {
            return [];
        }

        var matcher = new ServerMatcher(set);
        var followers = new List<ObservedPod>();
        var leaders = new List<ObservedPod>();
        foreach (ObservedPod pod in set.Pods.Where(static pod => pod is { Running: true, Deleting: false }))
        {
            string? id = matcher.FindRaftId(pod);
            if (id is null || matcher.FindPeer(id) is null || !consul.IsHealthy(id))
            {
                continue;
            }

            if (id == leader.Id)
            {
                leaders.Add(pod);
            }
            else
            {
                followers.Add(pod);
            }
        }

        return [.. followers, .. leaders];
    }

    /// <summary>Returns the servers whose data can be compared.</summary>
    public static ObservedPod[] GetComparablePods(PetSetObservation set)
    {
        ObservedPod[] healthyPods = GetHealthyPods(set);
        bool hasHealthyLeader = set.Consul is { Leader: { } leader } consul && consul.IsHealthy(leader.Id);
        return hasHealthyLeader ? [.. RestartedFollowers.Find(set).Except(healthyPods), .. healthyPods] : healthyPods;
    }

    /// <summary>Returns the server for a read from its own copy.</summary>
    public static ObservedPod PreferFollower(PetSetObservation set) =>
        GetHealthyPods(set).FirstOrDefault() ?? GetRespondingPod(set);

    /// <summary>
    /// Returns the server for a read that only the leader answers. Another server would hold a second copy of the
    /// response.
    /// </summary>
    public static ObservedPod PreferLeader(PetSetObservation set) =>
        GetHealthyPods(set).LastOrDefault() ?? GetRespondingPod(set);

    /// <summary>Returns the server that responded for an observation.</summary>
    public static ObservedPod GetRespondingPod(PetSetObservation set) =>
        set.Pods.FirstOrDefault(pod => pod.Name == set.Consul?.AnsweredBy)
        ?? throw ConsulPreconditions.Check(set)!.ToException(set.Workload.Name);
}
