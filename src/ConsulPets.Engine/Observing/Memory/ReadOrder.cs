namespace ConsulPets.Engine.Observing;

/// <summary>
/// Chooses the servers for a large read. The leader comes last, because its failure causes an election.
/// </summary>
internal static class ReadOrder
{
    /// <summary>
    /// Returns the servers whose own copy of the data is current. That includes a server that only waits for its vote.
    /// </summary>
    public static ObservedPod[] Healthy(PetSetObservation set)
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
            string? id = matcher.IdOf(pod);
            if (id is null || matcher.Peer(id) is null || !consul.IsHealthy(id))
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

    /// <summary>Returns the server for a read from its own copy.</summary>
    public static ObservedPod First(PetSetObservation set) => Healthy(set).FirstOrDefault() ?? Responding(set);

    /// <summary>
    /// Returns the server for a read that only the leader answers. Another server would hold a second copy of the
    /// response.
    /// </summary>
    public static ObservedPod Leader(PetSetObservation set) => Healthy(set).LastOrDefault() ?? Responding(set);

    /// <summary>Returns the server that responded for an observation.</summary>
    public static ObservedPod Responding(PetSetObservation set) =>
        set.Pods.FirstOrDefault(pod => pod.Name == set.Consul?.AnsweredBy)
        ?? throw ConsulPreconditions.Check(set)!.ToException(set.Workload.Name);
}
