using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>Finds what dead Pods have left in Consul, if two observations agree.</summary>
/// <param name="isOnlyCluster">Whether the user says that no other Kubernetes cluster registers in this Consul.</param>
internal sealed class LeftoverFinder(ClusterConnection cluster, IReadOnlyCollection<string> kinds, bool isOnlyCluster)
{
    private bool isFiltered;
    private int unverifiedNodeCount;

    /// <inheritdoc cref="LargeReader.WaitsForMemory"/>
    public bool Waits { get; init; } = true;

    /// <summary>Why the tokens were not searched. The other kinds need fewer permissions.</summary>
    public ConsulPetsException? TokenFailure { get; private set; }

    /// <summary>Returns the set, and throws an exception unless it has a leader.</summary>
    public static async Task<PetSetObservation> ObserveAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(workload, new ConsulReadOptions(EveryAgent: true), cancellationToken),
            static observation => observation.Consul is { HasLeader: false } && WaitRules.CanRecoverSoon(observation),
            cancellationToken
        );
        return set.Consul is { HasLeader: true }
            ? set
            : throw ConsulPreconditions.Check(set)!.ToException(workload.Name);
    }

    public async Task<IReadOnlyList<StalePet>> FindAsync(
        ObservedWorkload workload,
        TimeSpan confirmationDelay,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<Leftover> leftovers = await FindOnceAsync(workload, cancellationToken);
        if (leftovers.Any(ShouldList))
        {
            long firstTimestamp = cluster.Clock.GetTimestamp();
            cluster.OnWaiting?.Invoke($"checking {Phrases.Count(leftovers.Count(ShouldList), "item")} again");
            await Task.Delay(confirmationDelay, cluster.Clock, cancellationToken);
            IReadOnlyList<Leftover> laterLeftovers = await FindOnceAsync(workload, cancellationToken);
            leftovers = LeftoverRules.Confirm(leftovers, laterLeftovers, cluster.Clock.GetElapsedTime(firstTimestamp));
        }

        int unlistedCount = leftovers.Count(leftover => !ShouldList(leftover));
        if (unlistedCount > 0)
        {
            cluster.OnWarning?.Invoke(
                $"Not listed: {Phrases.Count(unlistedCount, "item")} of '{workload.FullName}' on nodes that this "
                    + "Kubernetes cluster does not have. Such items might belong to another Kubernetes cluster. "
                    + "If no other Kubernetes cluster registers services in this Consul cluster, add -SingleCluster."
            );
        }

        if (isFiltered)
        {
            cluster.OnWarning?.Invoke(
                $"ACLs hide a part of the catalog of '{workload.FullName}'. To search the whole catalog, "
                    + "the token needs node:read and service:read."
            );
        }
        else if (unverifiedNodeCount > 0 && isOnlyCluster && kinds.Contains(StalePetKind.Node))
        {
            cluster.OnWarning?.Invoke(
                $"Not listed: {Phrases.Count(unverifiedNodeCount, "node")} of '{workload.FullName}', because ACLs "
                    + "might hide service instances on such nodes. To find empty nodes, use a management token."
            );
        }

        return [.. leftovers.Where(ShouldList).Select(static leftover => leftover.Item)];
    }

    private bool ShouldList(Leftover leftover) => leftover.IsFromThisCluster || isOnlyCluster;

    private async Task<IReadOnlyList<Leftover>> FindOnceAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = await ObserveAsync(cluster, workload, cancellationToken);
        var catalog = new CatalogEntries(
            cluster,
            set,
            new LargeReader(cluster, set) { WaitsForMemory = Waits },
            stale: ReadOrder.GetHealthyPods(set).Length > 0
        );
        IReadOnlyList<VirtualNode> nodes = kinds.Any(static kind => kind is StalePetKind.Service or StalePetKind.Node)
            ? await catalog.ReadNodesAsync(cancellationToken)
            : [];
        IReadOnlyList<LoginToken> tokens = [];
        try
        {
            tokens = kinds.Contains(StalePetKind.Token) ? await catalog.ReadPodTokensAsync(cancellationToken) : [];
        }
        catch (ConsulPetsException exception) when (exception.Kind == ErrorKind.PermissionDenied)
        {
            TokenFailure = exception;
        }

        isFiltered |= catalog.IsFiltered || set.Consul!.FilteredByAcls;
        bool hasClients = kinds.Contains(StalePetKind.Client) && LeftoverRules.GetFailedClients(set).Any();
        if (nodes.Count + tokens.Count == 0 && !hasClients)
        {
            return [];
        }

        Inventory inventory = await new InventoryReader(cluster).ReadAsync(hasClients, cancellationToken);
        unverifiedNodeCount = nodes.Count(node => !node.IsComplete && !inventory.Nodes.Contains(node.KubernetesNode));
        return [.. LeftoverRules.Find(set, new(nodes, tokens), inventory, kinds)];
    }
}
