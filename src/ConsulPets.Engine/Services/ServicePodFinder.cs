using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Finds the Pods of a service: by its Kubernetes Service, by their labels, and by the names and addresses in its
/// instances.
/// </summary>
internal sealed class ServicePodFinder(ServiceReads reads, ServiceCatalog catalog)
{
    private const int MaxNameLookups = 20;

    // The API server searches all Pods for each address.
    private const int MaxAddressLookups = 5;

    private readonly ServicePodReader reader = new(reads.Set);
    private readonly ConcurrentQueue<ObservedFailure> failures = new();

    public async Task<ServicePods> FindAsync()
    {
        List<JsonElement> podObjects = await FindCandidatesAsync();
        ServicePod[] candidates = [.. podObjects.Select(pod => reader.Read(pod, null))];
        CatalogInstance[] instancesByPriority =
        [
            .. catalog
                .Instances.Where(instance => !candidates.Any(pod => IsLiveOwner(pod, instance)))
                .OrderBy(static instance => instance.IsCritical),
        ];
        CatalogInstance[] instancesToLookUp =
        [
            .. instancesByPriority.Where(static instance => FindPodName(instance) is not null).Take(MaxNameLookups),
            .. instancesByPriority.Where(HasPodAddress).Take(MaxAddressLookups),
        ];
        var instancesWithoutPod = new List<CatalogInstance>();
        IReadOnlyList<JsonElement>?[] answers = await Task.WhenAll(instancesToLookUp.Select(FindOwnersAsync));
        foreach ((CatalogInstance instance, IReadOnlyList<JsonElement>? answer) in instancesToLookUp.Zip(answers))
        {
            JsonElement[] owners = [.. (answer ?? []).Where(json => IsLiveOwner(reader.Read(json, null), instance))];
            podObjects.AddRange(
                owners.Where(pod => FindPodName(instance) is not null || !pod.Is("spec", "hostNetwork"))
            );
            if (answer is not null && owners.Length == 0)
            {
                instancesWithoutPod.Add(instance);
            }
        }

        ServicePod[][] podsByNamespace = await Task.WhenAll(
            podObjects
                .DistinctBy(static pod => pod.Uid())
                .GroupBy(static pod => pod.Namespace())
                .Select(SelectRelatedPodsAsync)
        );
        OrphanedInstance[][] orphansByNode = await Task.WhenAll(
            instancesWithoutPod.GroupBy(FindKubernetesNode).Select(LocateOrphansAsync)
        );
        return new ServicePods(
            [.. podsByNamespace.SelectMany(static pods => pods)],
            [.. orphansByNode.SelectMany(static orphans => orphans)],
            [.. failures]
        );
    }

    private static NamedPod? FindPodName(CatalogInstance instance) =>
        instance.SyncOrigin is { PodName: { } name } origin ? new NamedPod(origin.Namespace, name, null) : instance.Pod;

    // The injector registers on a virtual node, or on a client agent with the name of its Kubernetes node.
    private static string? FindKubernetesNode(CatalogInstance instance) =>
        instance.Pod is null ? null : RemoveSuffix(instance.Node, VirtualNode.Suffix);

    private static string RemoveSuffix(string name, string suffix) =>
        name.EndsWith(suffix, StringComparison.Ordinal) ? name[..^suffix.Length] : name;

    private async Task<OrphanedInstance[]> LocateOrphansAsync(IGrouping<string?, CatalogInstance> nodeInstances)
    {
        bool isFromThisCluster = nodeInstances.Key is { } node && await HasNodeAsync(node);
        return [.. nodeInstances.Select(instance => new OrphanedInstance(instance, isFromThisCluster))];
    }

    private async Task<bool> HasNodeAsync(string node)
    {
        if (reads.Set.Pods.Any(server => server.Node == node))
        {
            return true;
        }

        // The role for the mesh cannot read nodes, but a Pod also shows that its node is in this cluster.
        var nodes = await reads.Store.ListNamedAsync(KubernetesResource.Nodes, null, node);
        IReadOnlyList<JsonElement>? matches = nodes.IfRead()
            ?? await SearchAsync(KubernetesResource.Pods, null, null, $"spec.nodeName={node}");
        return matches is [_, ..];
    }

    /// <summary>Returns null if the read fails, and adds the failure to the result.</summary>
    private async Task<IReadOnlyList<JsonElement>?> SearchAsync(
        KubernetesResource kind,
        string? namespaceName,
        string? labels = null,
        string? fields = null
    )
    {
        Result<IReadOnlyList<JsonElement>> list = await reads.Store.ListAsync(kind, namespaceName, labels, fields);
        if (!list.TryGet(out IReadOnlyList<JsonElement>? items, out ObservedFailure? failure))
        {
            failures.Enqueue(failure);
        }

        return items;
    }

    private (string? Namespace, string Name) GetKubernetesService(CatalogInstance instance) =>
        instance.SyncOrigin is { } origin
            ? (origin.Namespace, RemoveSuffix(catalog.Name, $"-{origin.Namespace}"))
            : (instance.Pod?.Namespace, instance.KubernetesService ?? catalog.Name);

    private static bool IsLiveOwner(ServicePod pod, CatalogInstance instance) =>
        !pod.State.HasEnded && pod.Owns(instance);

    // Another namespace can have an application with the same name that does not use these servers.
    private async Task<ServicePod[]> SelectRelatedPodsAsync(IGrouping<string, JsonElement> namespacePods)
    {
        ServicePod[] pods = [.. namespacePods.Select(pod => reader.Read(pod, null))];
        if (pods.Any(pod => pod.IsInjected && !(pod.IsReady && IsRegistered(pod))))
        {
            IReadOnlyList<JsonElement>? services = await SearchAsync(KubernetesResource.Services, namespacePods.Key);
            pods = [.. namespacePods.Select(pod => reader.Read(pod, services))];
        }

        bool isRelated = catalog.Instances.Count == 0 || pods.Any(IsRegistered);
        return [.. pods.Where(pod => IsRegistered(pod) || (pod.IsInjected ? JoinsService(pod) : isRelated))];
    }

    private bool IsRegistered(ServicePod pod) => catalog.Instances.Any(pod.Owns);

    private bool JoinsService(ServicePod pod)
    {
        if (pod.IsInOtherConsulNamespace || pod.UsesOtherServers(reads.Set))
        {
            return false;
        }

        if (pod.ConsulNames.Count > 0)
        {
            return catalog.Instances.Count == 0 || pod.ConsulNames.Contains(catalog.Name);
        }

        return pod.Services is null or [] || pod.Services.Contains(catalog.Name);
    }

    private async Task<List<JsonElement>> FindCandidatesAsync()
    {
        (string? Namespace, string Name)[] services =
        [
            .. catalog
                .Instances.Select(GetKubernetesService)
                .Where(static service => service.Namespace is not null)
                .Distinct(),
        ];
        if (services.Length == 0)
        {
            services = [(catalog.Name == "consul" ? reads.Set.Workload.Namespace : null, catalog.Name)];
        }

        JsonElement[][] lists = await Task.WhenAll(
            services
                .Where(static service => ServiceDiscoveryCheck.IsDnsLabel(service.Name))
                .Select(service => FindSelectedPodsAsync(service.Namespace, service.Name))
        );
        return [.. lists.SelectMany(static list => list)];
    }

    private async Task<JsonElement[]> FindSelectedPodsAsync(string? namespaceName, string name)
    {
        var services = await SearchAsync(KubernetesResource.Services, namespaceName, fields: $"metadata.name={name}");
        if (services is null && namespaceName is null)
        {
            return await FindSelectedPodsAsync(reads.Set.Workload.Namespace, name);
        }

        IEnumerable<(string?, string)> selectors =
            from service in services ?? []
            let selector = NetworkFacts.GetSelector(service)
            where !selector.IsEmpty
            select ((string?)service.Namespace(), $"{selector}");
        JsonElement[] pods = await ListPodsAsync(selectors);

        // All parts of HashiCorp's chart have the label app=consul.
        return pods.Length > 0 || name == "consul"
            ? pods
            : await ListPodsAsync(ServicePod.NameLabels.Select(label => (namespaceName, $"{label}={name}")));
    }

    private async Task<JsonElement[]> ListPodsAsync(IEnumerable<(string? Namespace, string Labels)> selectors)
    {
        IReadOnlyList<JsonElement>?[] lists = await Task.WhenAll(
            selectors.Select(selector => SearchAsync(KubernetesResource.Pods, selector.Namespace, selector.Labels))
        );
        return [.. lists.SelectMany(static list => list ?? [])];
    }

    private Task<IReadOnlyList<JsonElement>?> FindOwnersAsync(CatalogInstance instance) =>
        FindPodName(instance) is { } pod
            ? SearchAsync(KubernetesResource.Pods, pod.Namespace, null, $"metadata.name={pod.Name}")
            : SearchAsync(KubernetesResource.Pods, null, null, $"status.podIP={instance.Address}");

    // Machines can share the network of the Pods. Their instances have the address of their own node.
    private bool HasPodAddress(CatalogInstance instance) =>
        instance is { Pod: null, SyncOrigin: null }
        && instance.Address != instance.NodeAddress
        && NetworkAddress.Parse(instance.Address) is { } address
        && reads.Set.Pods.Any(server => address.IsInSameNetwork(NetworkAddress.Parse(server.PodIP)));
}
