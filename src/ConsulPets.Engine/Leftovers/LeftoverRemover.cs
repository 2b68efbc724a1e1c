using ConsulPets.Engine.Raft;
using ConsulPets.Leftovers;

namespace ConsulPets.Engine.Leftovers;

/// <summary>Removes what dead Pods have left in Consul. It checks each item again.</summary>
internal sealed class LeftoverRemover(ClusterConnection cluster, PetSetObservation set)
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(30);

    private readonly CatalogEntries catalog = new(cluster, set, new(cluster, set) { Waits = true }, stale: false);
    private readonly InventoryReader kubernetes = new(cluster);
    private readonly ConsulClient agent = cluster.Agent(set);
    private Inventory? inventory;
    private HashSet<string>? tokens;

    /// <summary>Checks for -WhatIf that an item still exists, and that its Pod is still dead.</summary>
    /// <returns>False if the item was already removed.</returns>
    public async Task<bool> CheckAsync(StalePet stale, CancellationToken cancellationToken)
    {
        bool exists = stale.Kind switch
        {
            StalePetKind.Service => (await InstancesAsync(stale, cancellationToken)).Any(instance =>
                Is(instance, stale)
            ),
            StalePetKind.Token => (await TokensAsync(cancellationToken)).Contains(stale.Name),
            StalePetKind.Node => await catalog.NodeAsync(stale.Name, cancellationToken) is not null,
            _ => set.Consul!.Members.Any(member => member.Name == stale.Name),
        };
        if (exists && stale.Kind is StalePetKind.Service or StalePetKind.Token)
        {
            await CheckPodAsync(stale, cancellationToken);
        }

        return exists;
    }

    /// <returns>False if the item was already removed.</returns>
    /// <exception cref="ConsulPetsException">MemberNotStale, StaleMemberNotRemoved, and others.</exception>
    public Task<bool> RemoveAsync(StalePet stale, CancellationToken cancellationToken) =>
        stale.Kind switch
        {
            StalePetKind.Service => RemoveServiceAsync(stale, cancellationToken),
            StalePetKind.Node => RemoveNodeAsync(stale, cancellationToken),
            StalePetKind.Token => RemoveTokenAsync(stale, cancellationToken),
            _ => RemoveClientAsync(stale, cancellationToken),
        };

    private async Task<bool> RemoveServiceAsync(StalePet stale, CancellationToken cancellationToken)
    {
        IReadOnlyList<ServiceInstance> all = await InstancesAsync(stale, cancellationToken);
        if (all.FirstOrDefault(one => Is(one, stale)) is not { } instance)
        {
            return false;
        }

        await CheckPodAsync(stale, cancellationToken);
        IEnumerable<object> deletions = LeftoverRules
            .WithSidecars(instance with { Index = stale.Index }, all.Except([instance]))
            .Select(one => new
            {
                Service = new
                {
                    Verb = "delete-cas",
                    stale.Node,
                    Service = new
                    {
                        ID = one.Id,
                        one.Service,
                        one.Namespace,
                        ModifyIndex = one.Index,
                    },
                },
            });
        return await agent.ChangeCatalogAsync(deletions, cancellationToken)
            ? true
            : throw NotStale(stale, "it was changed or removed after the search");
    }

    // A new instance does not change the index of its node. But none can come while the Kubernetes node is missing.
    private async Task<bool> RemoveNodeAsync(StalePet stale, CancellationToken cancellationToken)
    {
        if (await catalog.NodeAsync(stale.Name, cancellationToken) is not { } node)
        {
            return false;
        }

        if (node is not { Instances: [], IsComplete: true })
        {
            throw NotStale(
                stale,
                node.Instances.Count > 0
                    ? $"it has {Phrases.Count(node.Instances.Count, "service instance")}"
                    : "ACLs might hide service instances on it"
            );
        }

        object deletion = new
        {
            Node = new { Verb = "delete-cas", Node = new { Node = node.Name, ModifyIndex = stale.Index } },
        };
        return await kubernetes.FindAsync(KubernetesResource.Nodes, null, node.KubernetesNode, cancellationToken)
                is not null
                ? throw NotStale(stale, "its Kubernetes node exists")
            : await agent.ChangeCatalogAsync([deletion], cancellationToken) ? true
            : throw NotStale(stale, "it was changed or removed after the search");
    }

    // Old versions of Consul confirm the deletion of a token that does not exist. So one list shows which are left.
    private async Task<bool> RemoveTokenAsync(StalePet stale, CancellationToken cancellationToken)
    {
        if (!(await TokensAsync(cancellationToken)).Remove(stale.Name))
        {
            return false;
        }

        await CheckPodAsync(stale, cancellationToken);
        await agent.DeleteTokenAsync(stale.Name, cancellationToken);
        return true;
    }

    // The first request changes a failed member to left, and the next one removes it. The leader then removes its node
    // with the services.
    private async Task<bool> RemoveClientAsync(StalePet stale, CancellationToken cancellationToken)
    {
        inventory ??= await kubernetes.ReadAsync(withAgents: true, cancellationToken);
        bool wasListed = false;
        await new ClusterWaiter(cluster.Clock, ClientTimeout)
        {
            Pause = static () => TimeSpan.FromMilliseconds(250),
        }.WaitAsync(
            async () =>
            {
                PetSetObservation now = await LeftoverFinder.ObserveAsync(cluster, set.Workload, cancellationToken);
                if (now.Consul!.Members.FirstOrDefault(member => member.Name == stale.Name) is not { } member)
                {
                    return null;
                }

                if (
                    member.NodeId != stale.NodeId
                    || (
                        member.Status != ConsulMemberStatus.Left
                        && !LeftoverRules.Clients(now, inventory).Any(leftover => leftover.Item.Name == stale.Name)
                    )
                )
                {
                    throw NotStale(stale, "it is alive again, or a Pod might start it again");
                }

                wasListed = true;
                await StaleRemover.ForceLeaveAsync(cluster, now, stale.Name, cancellationToken);
                return stale.Name;
            },
            name => new ConsulPetsException(
                ErrorId.StaleMemberNotRemoved,
                $"Consul still lists '{name}' after its removal.",
                Search(stale, "Retry. To check what is stale"),
                stale
            ),
            cancellationToken
        );
        return wasListed;
    }

    private async Task<IReadOnlyList<ServiceInstance>> InstancesAsync(
        StalePet stale,
        CancellationToken cancellationToken
    ) => (await catalog.NodeAsync(stale.Node ?? string.Empty, cancellationToken))?.Instances ?? [];

    private static bool Is(ServiceInstance instance, StalePet stale) =>
        instance.Id == stale.Name && instance.Pod?.FullName == stale.Pod;

    private async Task<HashSet<string>> TokensAsync(CancellationToken cancellationToken) =>
        tokens ??= [.. (await catalog.TokensAsync(cancellationToken)).Select(static token => token.AccessorId)];

    private async Task CheckPodAsync(StalePet stale, CancellationToken cancellationToken)
    {
        NamedPod pod = NamedPod.Parse(stale.Pod, stale.PodUid) ?? throw NotStale(stale, "it names no Pod");
        if (LeftoverRules.Reason(pod, await kubernetes.ReadAsync(pod, cancellationToken)) is null)
        {
            throw NotStale(stale, $"the Pod {pod.FullName} exists");
        }
    }

    private static ConsulPetsException NotStale(StalePet stale, string reason) =>
        new(
            ErrorId.MemberNotStale,
            $"The {stale.Kind} '{stale.Name}' was not removed, because {reason}.",
            Search(stale, "To list what is stale"),
            stale
        );

    // Only -SingleCluster finds nodes.
    private static Advice Search(StalePet stale, string purpose) =>
        stale.Kind == StalePetKind.Node
            ? Advice.Run(purpose, $"Find-StalePet {stale.PetSet} -Kind Service, Node -SingleCluster")
            : Advice.Run(purpose, $"Find-StalePet {stale.PetSet} -Kind {stale.Kind}");
}
