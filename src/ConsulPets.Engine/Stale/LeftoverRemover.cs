using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>Removes what dead Pods have left in Consul. It checks each item again.</summary>
internal sealed class LeftoverRemover(ClusterConnection cluster, PetSetObservation set)
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(30);

    private readonly CatalogEntries catalog = new(
        cluster,
        set,
        new(cluster, set) { WaitsForMemory = true },
        stale: false
    );
    private readonly InventoryReader kubernetes = new(cluster);
    private readonly ConsulClient agent = cluster.Agent(set);
    private Inventory? inventory;
    private HashSet<string>? tokens;

    /// <summary>Checks for -WhatIf that an item still exists, and that its Pod is still dead.</summary>
    /// <returns>False if the item was already removed.</returns>
    public async Task<bool> CheckAsync(StalePet item, CancellationToken cancellationToken)
    {
        bool exists = item.Kind switch
        {
            StalePetKind.Service => (await ReadInstancesAsync(item, cancellationToken)).Any(instance =>
                IsSameInstance(instance, item)
            ),
            StalePetKind.Token => (await ReadAccessorIdsAsync(cancellationToken)).Contains(item.Name),
            StalePetKind.Node => await catalog.FindNodeAsync(item.Name, cancellationToken) is not null,
            _ => set.Consul!.Members.Any(member => member.Name == item.Name),
        };
        if (exists && item.Kind is StalePetKind.Service or StalePetKind.Token)
        {
            await EnsurePodIsDeadAsync(item, cancellationToken);
        }

        return exists;
    }

    /// <returns>False if the item was already removed.</returns>
    /// <exception cref="ConsulPetsException">MemberNotStale, StaleMemberNotRemoved, and others.</exception>
    public Task<bool> RemoveAsync(StalePet item, CancellationToken cancellationToken) =>
        item.Kind switch
        {
            StalePetKind.Service => RemoveServiceAsync(item, cancellationToken),
            StalePetKind.Node => RemoveNodeAsync(item, cancellationToken),
            StalePetKind.Token => RemoveTokenAsync(item, cancellationToken),
            _ => RemoveClientAsync(item, cancellationToken),
        };

    private async Task<bool> RemoveServiceAsync(StalePet item, CancellationToken cancellationToken)
    {
        IReadOnlyList<ServiceInstance> instances = await ReadInstancesAsync(item, cancellationToken);
        if (instances.FirstOrDefault(entry => IsSameInstance(entry, item)) is not { } instance)
        {
            return false;
        }

        await EnsurePodIsDeadAsync(item, cancellationToken);
        IEnumerable<object> deletions = LeftoverRules
            .WithSidecars(instance with { Index = item.Index }, instances.Except([instance]))
            .Select(entry => new
            {
                Service = new
                {
                    Verb = "delete-cas",
                    item.Node,
                    Service = new
                    {
                        ID = entry.Id,
                        entry.Service,
                        entry.Namespace,
                        ModifyIndex = entry.Index,
                    },
                },
            });
        bool wasDeleted = await agent.ChangeCatalogAsync(deletions, cancellationToken);
        if (!wasDeleted)
        {
            throw CreateNotStaleError(item, "it was changed or removed after the search");
        }

        return true;
    }

    // A new instance does not change the index of its node. But none can come while the Kubernetes node is missing.
    private async Task<bool> RemoveNodeAsync(StalePet item, CancellationToken cancellationToken)
    {
        if (await catalog.FindNodeAsync(item.Name, cancellationToken) is not { } node)
        {
            return false;
        }

        if (node.Instances.Count > 0)
        {
            throw CreateNotStaleError(item, $"it has {Phrases.Count(node.Instances.Count, "service instance")}");
        }

        if (!node.IsComplete)
        {
            throw CreateNotStaleError(item, "ACLs might hide service instances on it");
        }

        object deletion = new
        {
            Node = new { Verb = "delete-cas", Node = new { Node = node.Name, ModifyIndex = item.Index } },
        };
        if (
            await kubernetes.FindAsync(KubernetesResource.Nodes, null, node.KubernetesNode, cancellationToken)
            is not null
        )
        {
            throw CreateNotStaleError(item, "its Kubernetes node exists");
        }

        bool wasDeleted = await agent.ChangeCatalogAsync([deletion], cancellationToken);
        if (!wasDeleted)
        {
            throw CreateNotStaleError(item, "it was changed or removed after the search");
        }

        return true;
    }

    // Old versions of Consul confirm the deletion of a token that does not exist. So one list shows which are left.
    private async Task<bool> RemoveTokenAsync(StalePet item, CancellationToken cancellationToken)
    {
        HashSet<string> accessorIds = await ReadAccessorIdsAsync(cancellationToken);
        if (!accessorIds.Remove(item.Name))
        {
            return false;
        }

        await EnsurePodIsDeadAsync(item, cancellationToken);
        await agent.DeleteTokenAsync(item.Name, cancellationToken);
        return true;
    }

    // The first request changes a failed member to left, and the next one removes it. The leader then removes its node
    // with the services.
    private async Task<bool> RemoveClientAsync(StalePet item, CancellationToken cancellationToken)
    {
        inventory ??= await kubernetes.ReadAsync(withAgents: true, cancellationToken);
        bool wasListed = false;
        var waiter = new ClusterWaiter(cluster.Clock, ClientTimeout)
        {
            PollInterval = static () => TimeSpan.FromMilliseconds(250),
        };
        await waiter.WaitAsync(
            async () =>
            {
                PetSetObservation observation = await LeftoverFinder.ObserveAsync(
                    cluster,
                    set.Workload,
                    cancellationToken
                );
                if (observation.Consul!.Members.FirstOrDefault(member => member.Name == item.Name) is not { } member)
                {
                    return null;
                }

                if (member.NodeId != item.NodeId || !IsStillDead(member, observation, inventory))
                {
                    throw CreateNotStaleError(item, "it is alive again, or a Pod might start it again");
                }

                wasListed = true;
                await StaleRemover.ForceLeaveAsync(cluster, observation, item.Name, cancellationToken);
                return item.Name;
            },
            name => new ConsulPetsException(
                ErrorId.StaleMemberNotRemoved,
                $"Consul still lists '{name}' after its removal.",
                CreateSearchAdvice(item, "Retry. To check what is stale"),
                item
            ),
            cancellationToken
        );
        return wasListed;
    }

    private async Task<IReadOnlyList<ServiceInstance>> ReadInstancesAsync(
        StalePet item,
        CancellationToken cancellationToken
    ) => (await catalog.FindNodeAsync(item.Node ?? string.Empty, cancellationToken))?.Instances ?? [];

    private static bool IsStillDead(ObservedMember member, PetSetObservation observation, Inventory inventory) =>
        member.Status == ConsulMemberStatus.Left
        || LeftoverRules.FindStaleClients(observation, inventory).Any(leftover => leftover.Item.Name == member.Name);

    private static bool IsSameInstance(ServiceInstance instance, StalePet item) =>
        instance.Id == item.Name && instance.Pod?.FullName == item.Pod;

    private async Task<HashSet<string>> ReadAccessorIdsAsync(CancellationToken cancellationToken) =>
        tokens ??= [.. (await catalog.ReadPodTokensAsync(cancellationToken)).Select(static token => token.AccessorId)];

    private async Task EnsurePodIsDeadAsync(StalePet item, CancellationToken cancellationToken)
    {
        NamedPod pod = NamedPod.Parse(item.Pod, item.PodUid) ?? throw CreateNotStaleError(item, "it names no Pod");
        Inventory podInventory = await kubernetes.ReadAsync(pod, cancellationToken);
        if (LeftoverRules.FindStaleReason(pod, podInventory) is null)
        {
            throw CreateNotStaleError(item, $"the Pod {pod.FullName} exists");
        }
    }

    private static ConsulPetsException CreateNotStaleError(StalePet item, string reason) =>
        new(
            ErrorId.MemberNotStale,
            $"The {item.Kind} '{item.Name}' was not removed, because {reason}.",
            CreateSearchAdvice(item, "To list what is stale"),
            item
        );

    // Only -SingleCluster finds nodes.
    private static Advice CreateSearchAdvice(StalePet item, string purpose) =>
        item.Kind == StalePetKind.Node
            ? Advice.Run(purpose, $"Find-StalePet {item.PetSet} -Kind Service, Node -SingleCluster")
            : Advice.Run(purpose, $"Find-StalePet {item.PetSet} -Kind {item.Kind}");
}
