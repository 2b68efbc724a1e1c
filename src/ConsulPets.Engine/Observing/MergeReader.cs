namespace ConsulPets.Engine.Observing;

/// <summary>
/// Compares the data of a set's servers with that of the other servers in its Consul cluster. Without such servers, it
/// sends no request.
/// </summary>
/// <remarks>The configuration cannot show a merge, because two sets also share it during a planned migration.</remarks>
internal sealed class MergeReader(ClusterConnection cluster)
{
    /// <exception cref="ConsulPetsException">TwoClusters.</exception>
    public async Task RefuseAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (MergedClusters.Of(set.Workload, await ReadAsync(set, cancellationToken)) is { } cause)
        {
            throw new ConsulPetsException(
                ErrorId.TwoClusters,
                cause.Detail,
                cause.AdviceFor(set.Workload),
                set.Workload.FullName
            )
            {
                HasCause = true,
            };
        }
    }

    /// <summary>Returns the neighbors of a set that was not observed, unless they have other data.</summary>
    /// <exception cref="ConsulPetsException">TwoClusters.</exception>
    public async Task<IReadOnlyList<ObservedNeighbor>> RefuseAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        var finder = new NeighborFinder(cluster);
        IReadOnlyList<ObservedNeighbor> neighbors = await finder.FindAsync(workload, cancellationToken);
        if (finder.HasSearched)
        {
            await RefuseAsync(
                await cluster.Observer.ObserveAsync(workload, new(ToleratesRefusal: true), cancellationToken) with
                {
                    Neighbors = neighbors,
                },
                cancellationToken
            );
        }

        return neighbors;
    }

    // The leader counts too, because the account may not be allowed to see the other set. During a restore, the data
    // differs for a moment.
    public async Task<IReadOnlyList<CatalogCopy>> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (
            set is not { Consul: { HasLeader: true } consul, Workload.Restore: null }
            || !MergedClusters.HasOutsiders(set.Pods, consul.Members)
        )
        {
            return [];
        }

        IReadOnlyList<ObservedNeighbor> neighbors =
            set.Neighbors.Count > 0
                ? set.Neighbors
                : (await new NeighborFinder(cluster).AddAsync(set, cancellationToken)).Neighbors;
        ClusterConnection quiet = cluster with { OnUsed = null };
        IEnumerable<Task<CatalogCopy?>> copies =
            from one in neighbors.Prepend(new(set.Workload, set.Pods))
            from pod in one.Pods
            where pod.Running && ServerMatcher.MemberFor(pod, consul.Members)?.NodeId is { } id && consul.IsHealthy(id)
            select CopyAsync(one.Workload.FullName, () => quiet.Agent(one.Workload, pod));
        return
        [
            .. (await Task.WhenAll(copies.Append(CopyAsync(null, () => cluster.Agent(set))))).OfType<CatalogCopy>(),
        ];

        Task<CatalogCopy?> CopyAsync(string? name, Func<ConsulClient> agent) =>
            cluster.TryAsync("cannot compare the data", async () =>
                new CatalogCopy(name, await agent().RegistrationsAsync(stale: name is not null, cancellationToken))
            );
    }
}
