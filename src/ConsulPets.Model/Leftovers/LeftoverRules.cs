namespace ConsulPets.Leftovers;

/// <summary>An entry without a Pod or a node in this cluster.</summary>
/// <param name="IsOurs">
/// Whether it is known to come from this cluster. Otherwise, its Pod can run in another one.
/// </param>
internal sealed record Leftover(StalePet Item, bool IsOurs);

/// <summary>
/// Finds what dead Pods have left in Consul: service instances, nodes, login tokens, and client agents.
/// </summary>
internal static class LeftoverRules
{
    /// <summary>In the order of their removal. A node is empty after its instances.</summary>
    public static readonly IReadOnlyList<string> Kinds =
    [
        StalePetKind.Service,
        StalePetKind.Node,
        StalePetKind.Token,
        StalePetKind.Client,
    ];

    /// <summary>consul-k8s gets this time to delete a token itself.</summary>
    public static readonly TimeSpan YoungestToken = TimeSpan.FromMinutes(3);

    /// <summary>Returns what looks stale in one observation.</summary>
    public static IEnumerable<Leftover> Find(
        PetSetObservation set,
        ConsulEntries entries,
        Inventory cluster,
        IReadOnlyCollection<string> kinds
    )
    {
        HashSet<string> agents = AliveAgents(set);
        IEnumerable<Leftover> catalog = entries
            .Nodes.Where(node => !agents.Contains(node.Name))
            .SelectMany(node => OfNode(set, node, cluster, kinds));
        IEnumerable<Leftover> tokens =
            from token in entries.Tokens
            let reason = token.Age < YoungestToken ? null : Reason(token.Pod, cluster)
            where reason is not null
            select new Leftover(Item(set, StalePetKind.Token, token.AccessorId, reason, token.Pod), IsOurs: true);
        return catalog.Concat(tokens).Concat(kinds.Contains(StalePetKind.Client) ? Clients(set, cluster) : []);
    }

    /// <summary>
    /// Returns what is stale in both observations, and has not changed between them, sorted by kind and name.
    /// </summary>
    public static IReadOnlyList<Leftover> Confirm(
        IEnumerable<Leftover> first,
        IEnumerable<Leftover> second,
        TimeSpan apart
    )
    {
        string evidence = FormattableString.Invariant($"2 observations, {apart.TotalSeconds:0} s apart");
        HashSet<StalePet> before = [.. first.Select(static leftover => leftover.Item)];

        // A node can only be removed after its services, which is the order of the kinds.
        return
        [
            .. second
                .Where(leftover => before.Contains(leftover.Item))
                .OrderBy(static leftover => Kinds.TakeWhile(kind => kind != leftover.Item.Kind).Count())
                .ThenBy(static leftover => leftover.Item.Name, StringComparer.Ordinal)
                .Select(leftover => leftover with { Item = leftover.Item with { Evidence = evidence } }),
        ];
    }

    /// <summary>
    /// Returns why a Pod is dead. Null if it can be alive: a StatefulSet reuses names, so an entry without a UID can
    /// belong to the new Pod.
    /// </summary>
    public static string? Reason(NamedPod pod, Inventory cluster) =>
        !cluster.Pods.TryGetValue(pod.FullName, out string? uid) ? $"the Pod {pod.FullName} does not exist"
        : (pod.Uid ?? uid) != uid ? $"the Pod {pod.FullName} was replaced"
        : cluster.Ended.Contains(uid) ? $"the Pod {pod.FullName} has ended"
        : null;

    /// <summary>Returns an instance with the sidecars of the same Pod.</summary>
    public static IReadOnlyList<ServiceInstance> WithSidecars(
        ServiceInstance instance,
        IEnumerable<ServiceInstance> ofNode
    ) => [instance, .. ofNode.Where(other => IsSidecar(other, instance))];

    public static IEnumerable<ObservedMember> FailedClients(PetSetObservation set) =>
        set.Consul!.Members.Where(static member => member is { IsServer: false, Status: ConsulMemberStatus.Failed });

    /// <summary>
    /// Returns the failed clients that no Pod can bring back. A client has the name of its Pod, or in HashiCorp's chart
    /// that of its node.
    /// </summary>
    public static IEnumerable<Leftover> Clients(PetSetObservation set, Inventory cluster)
    {
        HashSet<string> alive = AliveAgents(set);
        HashSet<string?> places =
        [
            .. cluster
                .Agents.Where(pod => !alive.Contains(pod.Name))
                .SelectMany(static pod => (string?[])[pod.Node, pod.Address]),
        ];
        places.UnionWith(cluster.Pods.Keys.Select(static name => name.Split('/')[1]));
        NetworkAddress?[] known =
        [
            .. cluster.NodeAddresses.Concat(set.Pods.Select(static pod => pod.PodIP)).Select(NetworkAddress.Parse),
        ];

        // Gossip needs unique addresses, so no other cluster uses the same ranges. A client in another network can be a
        // virtual machine.
        return from member in FailedClients(set)
            let address = NetworkAddress.Parse(member.Address)
            where address is not null && !places.Contains(member.Name) && !places.Contains(member.Address)
            let isOurs = cluster.Nodes.Contains(member.Name)
                || cluster.PodNetworks.Any(network => network.Contains(address.Value))
            where isOurs || known.Any(address.IsNear)
            select new Leftover(
                Item(
                    set,
                    StalePetKind.Client,
                    member.Name,
                    "failed, and no Pod has its name or runs an agent in its place"
                ) with
                {
                    NodeId = member.NodeId,
                    Address = member.GossipAddress,
                    MemberStatus = $"{member.Status}",
                },
                isOurs
            );
    }

    private static HashSet<string> AliveAgents(PetSetObservation set) =>
        [
            .. set.Consul!.Members.Where(static member => member.Status == ConsulMemberStatus.Alive)
                .Select(static member => member.Name),
        ];

    private static IEnumerable<Leftover> OfNode(
        PetSetObservation set,
        VirtualNode node,
        Inventory cluster,
        IReadOnlyCollection<string> kinds
    )
    {
        bool isOurs = cluster.Nodes.Contains(node.KubernetesNode);
        ServiceInstance[] dead = kinds.Contains(StalePetKind.Service)
            ?
            [
                .. node.Instances.Where(instance =>
                    instance.Pod is not null && Reason(instance.Pod, cluster) is not null
                ),
            ]
            : [];
        ILookup<NamedPod?, ServiceInstance> ofPod = dead.ToLookup(static instance => instance.Pod);
        foreach (
            ServiceInstance instance in dead.Where(instance =>
                !ofPod[instance.Pod].Any(other => IsSidecar(instance, other))
            )
        )
        {
            string sidecar =
                WithSidecars(instance, ofPod[instance.Pod]).Count > 1 ? "; sidecar included" : string.Empty;
            StalePet item = Item(
                set,
                StalePetKind.Service,
                instance.Id,
                Reason(instance.Pod!, cluster) + sidecar,
                instance.Pod
            );
            yield return new(
                item with
                {
                    Node = node.Name,
                    Address = instance.Address,
                    Index = instance.Index,
                },
                isOurs
            );
        }

        if (kinds.Contains(StalePetKind.Node) && !isOurs && node.IsComplete && dead.Length == node.Instances.Count)
        {
            StalePet item = Item(set, StalePetKind.Node, node.Name, $"the node {node.KubernetesNode} does not exist");
            yield return new(item with { Address = node.Address, Index = node.Index }, IsOurs: false);
        }
    }

    private static bool IsSidecar(ServiceInstance proxy, ServiceInstance instance) =>
        proxy != instance
        && (proxy.SidecarOf, proxy.Pod, proxy.Namespace) == (instance.Id, instance.Pod, instance.Namespace);

    private static StalePet Item(
        PetSetObservation set,
        string kind,
        string name,
        string reason,
        NamedPod? pod = null
    ) => StaleRules.ToStale(set, kind, name, reason) with { Pod = pod?.FullName, PodUid = pod?.Uid };
}
