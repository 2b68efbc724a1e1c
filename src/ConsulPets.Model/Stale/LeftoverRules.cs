namespace ConsulPets.Stale;

/// <summary>An entry without a Pod or a node in this cluster.</summary>
/// <param name="IsFromThisCluster">
/// Whether it is known to come from this cluster. Otherwise, its Pod can run in another one.
/// </param>
internal sealed record Leftover(StalePet Item, bool IsFromThisCluster);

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
    public static readonly TimeSpan MinTokenAge = TimeSpan.FromMinutes(3);

    /// <summary>Returns what looks stale in one observation.</summary>
    public static IEnumerable<Leftover> Find(
        PetSetObservation set,
        ConsulEntries entries,
        Inventory cluster,
        IReadOnlyCollection<string> kinds
    )
    {
        HashSet<string> agents = GetAliveAgentNames(set);
        IEnumerable<Leftover> catalog = entries
            .Nodes.Where(node => !agents.Contains(node.Name))
            .SelectMany(node => FindOnNode(set, node, cluster, kinds));
        IEnumerable<Leftover> tokens =
            from token in entries.Tokens
            where token.Age >= MinTokenAge
            let reason = FindStaleReason(token.Pod, cluster)
            where reason is not null
            select new Leftover(
                CreateItem(set, StalePetKind.Token, token.AccessorId, reason, token.Pod),
                IsFromThisCluster: true
            );
        IEnumerable<Leftover> clients = kinds.Contains(StalePetKind.Client) ? FindStaleClients(set, cluster) : [];
        return catalog.Concat(tokens).Concat(clients);
    }

    /// <summary>
    /// Returns what is stale in both observations, and has not changed between them, sorted by kind and name.
    /// </summary>
    public static IReadOnlyList<Leftover> Confirm(
        IEnumerable<Leftover> firstResults,
        IEnumerable<Leftover> secondResults,
        TimeSpan interval
    )
    {
        string evidence = FormattableString.Invariant($"2 observations, {interval.TotalSeconds:0} s apart");
        HashSet<StalePet> earlierItems = [.. firstResults.Select(static leftover => leftover.Item)];

        // A node can only be removed after its services, which is the order of the kinds.
        return
        [
            .. secondResults
                .Where(leftover => earlierItems.Contains(leftover.Item))
                .OrderBy(static leftover => GetRemovalOrder(leftover.Item))
                .ThenBy(static leftover => leftover.Item.Name, StringComparer.Ordinal)
                .Select(leftover => leftover with { Item = leftover.Item with { Evidence = evidence } }),
        ];
    }

    /// <summary>
    /// Returns why a Pod is dead. Null if it can be alive: a StatefulSet reuses names, so an entry without a UID can
    /// belong to the new Pod.
    /// </summary>
    public static string? FindStaleReason(NamedPod pod, Inventory cluster)
    {
        if (!cluster.Pods.TryGetValue(pod.FullName, out string? uid))
        {
            return $"the Pod {pod.FullName} does not exist";
        }

        if (pod.Uid is not null && pod.Uid != uid)
        {
            return $"the Pod {pod.FullName} was replaced";
        }

        return cluster.EndedPodUids.Contains(uid) ? $"the Pod {pod.FullName} has ended" : null;
    }

    /// <summary>Returns an instance with the sidecars of the same Pod.</summary>
    public static IReadOnlyList<ServiceInstance> WithSidecars(
        ServiceInstance instance,
        IEnumerable<ServiceInstance> nodeInstances
    ) => [instance, .. nodeInstances.Where(candidate => IsSidecar(candidate, instance))];

    public static IEnumerable<ObservedMember> GetFailedClients(PetSetObservation set) =>
        set.Consul!.Members.Where(static member => member is { IsServer: false, Status: ConsulMemberStatus.Failed });

    /// <summary>
    /// Returns the failed clients that no Pod can bring back. A client has the name of its Pod, or in HashiCorp's chart
    /// that of its node.
    /// </summary>
    public static IEnumerable<Leftover> FindStaleClients(PetSetObservation set, Inventory cluster)
    {
        HashSet<string> aliveAgents = GetAliveAgentNames(set);
        HashSet<string?> namesAndAddressesInUse =
        [
            .. cluster
                .Agents.Where(pod => !aliveAgents.Contains(pod.Name))
                .SelectMany(static pod => (string?[])[pod.Node, pod.Address]),
        ];
        namesAndAddressesInUse.UnionWith(cluster.Pods.Keys.Select(static name => name.Split('/')[1]));
        NetworkAddress?[] clusterAddresses =
        [
            .. cluster.NodeAddresses.Concat(set.Pods.Select(static pod => pod.PodIP)).Select(NetworkAddress.Parse),
        ];

        return GetFailedClients(set).Select(CheckClient).OfType<Leftover>();

        Leftover? CheckClient(ObservedMember member)
        {
            NetworkAddress? address = NetworkAddress.Parse(member.Address);
            if (
                address is null
                || namesAndAddressesInUse.Contains(member.Name)
                || namesAndAddressesInUse.Contains(member.Address)
            )
            {
                return null;
            }

            // Gossip needs unique addresses, so no other cluster uses the same ranges. A client in another network can
            // be a virtual machine.
            bool isFromThisCluster =
                cluster.Nodes.Contains(member.Name)
                || cluster.PodNetworks.Any(network => network.Contains(address.Value));
            if (!isFromThisCluster && !clusterAddresses.Any(address.IsInSameNetwork))
            {
                return null;
            }

            StalePet item = CreateItem(
                set,
                StalePetKind.Client,
                member.Name,
                "failed, and no Pod has its name or runs an agent in its place"
            );
            item = item with
            {
                NodeId = member.NodeId,
                Address = member.GossipAddress,
                MemberStatus = $"{member.Status}",
            };
            return new Leftover(item, isFromThisCluster);
        }
    }

    private static int GetRemovalOrder(StalePet item) => Kinds.TakeWhile(kind => kind != item.Kind).Count();

    private static bool HasDeadPod(ServiceInstance instance, Inventory cluster) =>
        instance.Pod is not null && FindStaleReason(instance.Pod, cluster) is not null;

    private static HashSet<string> GetAliveAgentNames(PetSetObservation set) =>
        [
            .. set.Consul!.Members.Where(static member => member.Status == ConsulMemberStatus.Alive)
                .Select(static member => member.Name),
        ];

    private static IEnumerable<Leftover> FindOnNode(
        PetSetObservation set,
        VirtualNode node,
        Inventory cluster,
        IReadOnlyCollection<string> kinds
    )
    {
        bool isFromThisCluster = cluster.Nodes.Contains(node.KubernetesNode);
        ServiceInstance[] deadInstances = kinds.Contains(StalePetKind.Service)
            ? [.. node.Instances.Where(instance => HasDeadPod(instance, cluster))]
            : [];
        ILookup<NamedPod?, ServiceInstance> instancesByPod = deadInstances.ToLookup(static instance => instance.Pod);
        foreach (ServiceInstance instance in deadInstances)
        {
            // A sidecar is reported together with its application.
            if (instancesByPod[instance.Pod].Any(application => IsSidecar(instance, application)))
            {
                continue;
            }

            string sidecarNote =
                WithSidecars(instance, instancesByPod[instance.Pod]).Count > 1 ? "; sidecar included" : string.Empty;
            StalePet item = CreateItem(
                set,
                StalePetKind.Service,
                instance.Id,
                FindStaleReason(instance.Pod!, cluster) + sidecarNote,
                instance.Pod
            );
            yield return new Leftover(
                item with
                {
                    Node = node.Name,
                    Address = instance.Address,
                    Index = instance.Index,
                },
                isFromThisCluster
            );
        }

        if (
            kinds.Contains(StalePetKind.Node)
            && !isFromThisCluster
            && node.IsComplete
            && deadInstances.Length == node.Instances.Count
        )
        {
            StalePet item = CreateItem(
                set,
                StalePetKind.Node,
                node.Name,
                $"the node {node.KubernetesNode} does not exist"
            );
            yield return new Leftover(
                item with
                {
                    Address = node.Address,
                    Index = node.Index,
                },
                IsFromThisCluster: false
            );
        }
    }

    private static bool IsSidecar(ServiceInstance proxy, ServiceInstance instance) =>
        proxy != instance
        && (proxy.SidecarOf, proxy.Pod, proxy.Namespace) == (instance.Id, instance.Pod, instance.Namespace);

    private static StalePet CreateItem(
        PetSetObservation set,
        string kind,
        string name,
        string reason,
        NamedPod? pod = null
    ) => StaleRules.CreateStalePet(set, kind, name, reason) with { Pod = pod?.FullName, PodUid = pod?.Uid };
}
