namespace ConsulPets.Engine.Observing;

/// <summary>
/// Compares the data of a set's servers with that of the other servers in its Consul cluster. Without such servers, it
/// sends no request.
/// </summary>
/// <remarks>The configuration cannot show a merge, because two sets also share it during a planned migration.</remarks>
internal sealed class MergeReader(ClusterConnection cluster)
{
    /// <exception cref="ConsulPetsException">TwoClusters.</exception>
    public async Task EnsureNotMergedAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        IReadOnlyList<CatalogCopy> copies = await ReadAsync(set, cancellationToken);
        if (MergedClusters.FindCause(set.Workload, copies) is { } cause)
        {
            throw new ConsulPetsException(
                ErrorId.TwoClusters,
                cause.Detail,
                cause.CreateAdvice(set.Workload),
                set.Workload.FullName
            )
            {
                HasCause = true,
            };
        }
    }

    /// <summary>Returns the neighbors of a set that was not observed, unless they have other data.</summary>
    /// <exception cref="ConsulPetsException">TwoClusters.</exception>
    public async Task<IReadOnlyList<ObservedNeighbor>> EnsureNotMergedAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        var finder = new NeighborFinder(cluster);
        IReadOnlyList<ObservedNeighbor> neighbors = await finder.FindAsync(workload, cancellationToken);
        if (finder.HasForeignServers)
        {
            var questions = new ConsulReadOptions(ToleratesRefusal: true);
            PetSetObservation set = await cluster.Observer.ObserveAsync(workload, questions, cancellationToken);
            await EnsureNotMergedAsync(set with { Neighbors = neighbors }, cancellationToken);
        }

        return neighbors;
    }

    // The leader counts too, because the account may not be allowed to see the other set. During a restore, the data
    // differs for a moment.
    public async Task<IReadOnlyList<CatalogCopy>> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (
            set is not { Consul: { HasLeader: true } consul, Workload.Restore: null }
            || !MergedClusters.HasExternalServers(set.Pods, consul.Members)
        )
        {
            return [];
        }

        IReadOnlyList<ObservedNeighbor> neighbors = set.Neighbors;
        if (neighbors.Count == 0)
        {
            PetSetObservation setWithNeighbors = await new NeighborFinder(cluster).AddNeighborsAsync(
                set,
                cancellationToken
            );
            neighbors = setWithNeighbors.Neighbors;
        }

        ClusterConnection untrackedCluster = cluster with { OnUsed = null };
        Task<CatalogCopy?> leaderRead = ReadCopyAsync(setName: null, () => cluster.Agent(set));
        var reads = new List<Task<CatalogCopy?>>();
        foreach (ObservedNeighbor owner in neighbors.Prepend(new ObservedNeighbor(set.Workload, set.Pods)))
        {
            foreach (ObservedPod pod in owner.Pods.Where(IsHealthy))
            {
                reads.Add(ReadCopyAsync(owner.Workload.FullName, () => untrackedCluster.Agent(owner.Workload, pod)));
            }
        }

        CatalogCopy?[] copies = await Task.WhenAll(reads.Append(leaderRead));
        return [.. copies.OfType<CatalogCopy>()];

        bool IsHealthy(ObservedPod pod) =>
            pod.Running && ServerMatcher.MatchMember(pod, consul.Members)?.NodeId is { } id && consul.IsHealthy(id);

        Task<CatalogCopy?> ReadCopyAsync(string? setName, Func<ConsulClient> connect) =>
            cluster.TryAsync("cannot compare the data", async () =>
            {
                ConsulClient agent = connect();
                IReadOnlyList<Registration> registrations = await agent.ReadRegistrationsAsync(
                    stale: setName is not null,
                    cancellationToken
                );
                return new CatalogCopy(setName, registrations);
            });
    }
}
