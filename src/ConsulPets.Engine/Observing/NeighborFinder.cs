namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds the other sets whose servers belong to the same Consul cluster. This needs no request if all servers in gossip
/// are from one set, and then two for each neighbor. It remembers the neighbors of one set.
/// </summary>
internal sealed class NeighborFinder(ClusterConnection cluster)
{
    private readonly HashSet<string> searchedMembers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedWorkload> neighborsByUid = new(StringComparer.Ordinal);

    /// <summary>Whether gossip has servers that are not from the set.</summary>
    public bool HasForeignServers => searchedMembers.Count > 0;

    /// <summary>Returns an observation with the neighbors of the set.</summary>
    public async Task<PetSetObservation> AddNeighborsAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (set.Consul is null)
        {
            return set;
        }

        IReadOnlyList<ObservedNeighbor> neighbors = await FindAsync(
            set.Workload,
            set.Pods,
            set.Consul.Members,
            cancellationToken
        );
        return set with { Neighbors = neighbors };
    }

    /// <summary>Returns the neighbors of a set that was not observed. Empty if no server responds.</summary>
    public async Task<IReadOnlyList<ObservedNeighbor>> FindAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        foreach (ConsulClient agent in PetSetObserver.OrderForQueries(pods).Select(pod => cluster.Agent(workload, pod)))
        {
            IReadOnlyList<ObservedMember>? members = await cluster.TryAsync(workload.FullName, async () =>
                (await agent.ReadMembersAsync(wan: false, cancellationToken)).Members
            );
            if (members is not null)
            {
                return await FindAsync(workload, pods, members, cancellationToken);
            }
        }

        return [];
    }

    private async Task<IReadOnlyList<ObservedNeighbor>> FindAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        IReadOnlyList<ObservedMember> members,
        CancellationToken cancellationToken
    )
    {
        ObservedMember[] foreignServers =
        [
            .. members.Where(member =>
                member.IsServer
                && PodNaming.ParseOrdinal(member.Name, workload.Name) is null
                && !pods.Any(pod => ServerMatcher.MatchMember(pod, members) == member)
            ),
        ];
        if (foreignServers.Any(member => !searchedMembers.Contains(member.Name)))
        {
            await SearchAsync(workload, foreignServers, workload.Namespace, cancellationToken);
            await SearchAsync(workload, foreignServers, null, cancellationToken);
            searchedMembers.UnionWith(foreignServers.Select(static member => member.Name));
        }

        IEnumerable<Task<ObservedNeighbor?>> reads = neighborsByUid.Values.Select(neighbor =>
            cluster.TryAsync(neighbor.FullName, () => ReadNeighborAsync(neighbor), ErrorId.PetSetNotFound)
        );
        ObservedNeighbor?[] neighbors = await Task.WhenAll(reads);
        return [.. neighbors.OfType<ObservedNeighbor>()];

        async Task<ObservedNeighbor> ReadNeighborAsync(ObservedWorkload neighbor)
        {
            ObservedWorkload latestWorkload = await cluster.Observer.ReadAgainAsync(neighbor, cancellationToken);
            IReadOnlyList<ObservedPod> neighborPods = await cluster.Observer.ReadPodsAsync(neighbor, cancellationToken);
            return new ObservedNeighbor(latestWorkload, neighborPods);
        }
    }

    // A server of another namespace can be in another Consul cluster and have the same name, so there only the address
    // counts.
    private async Task SearchAsync(
        ObservedWorkload workload,
        ObservedMember[] foreignServers,
        string? namespaceName,
        CancellationToken cancellationToken
    )
    {
        if (
            foreignServers.All(member =>
                neighborsByUid.Values.Any(neighbor => PodNaming.ParseOrdinal(member.Name, neighbor.Name) is not null)
            )
        )
        {
            return;
        }

        IReadOnlyList<ObservedWorkload>? candidates = await cluster.TryAsync(
            "cannot look for other sets of the same Consul cluster",
            () => cluster.Observer.FindWorkloadsAsync(namespaceName, null, cancellationToken),
            ErrorId.KubernetesForbidden
        );
        foreach (ObservedWorkload candidate in candidates ?? [])
        {
            if (candidate.Uid == workload.Uid || neighborsByUid.ContainsKey(candidate.Uid))
            {
                continue;
            }

            IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(candidate, cancellationToken);

            // The Pod of a server that restarts is missing for a moment. Another Pod can have the address of a server
            // that has stopped.
            bool MatchesByName(ObservedMember member) =>
                PodNaming.ParseOrdinal(member.Name, candidate.Name) is { } ordinal
                    ? candidate.IncludesOrdinal(ordinal)
                    : pods.Any(pod => pod.Name == member.Name);
            bool MatchesByAddress(ObservedMember member) =>
                pods.Any(pod => pod.HasAddress(member.Address))
                && (member.Status == ConsulMemberStatus.Alive || candidate.HostNetwork || MatchesByName(member));
            if (
                foreignServers.Any(member =>
                    MatchesByAddress(member) || (candidate.Namespace == workload.Namespace && MatchesByName(member))
                )
            )
            {
                neighborsByUid[candidate.Uid] = candidate;
            }
        }
    }
}
