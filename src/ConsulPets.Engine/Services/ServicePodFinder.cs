using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Finds the Pods of a service: by its Kubernetes Service, by their labels, and by the names and addresses in its
/// instances.
/// </summary>
internal sealed class ServicePodFinder(ServiceReads reads, ServiceView view)
{
    public static readonly string[] NameLabels = ["app.kubernetes.io/name", "app"];

    private const int MaxNameLookups = 20;

    // The API server searches all Pods for each address.
    private const int MaxAddressLookups = 5;

    private readonly ServicePodReader reader = new(view.Set.ObservedAt);

    public async Task<ServiceView> AddAsync()
    {
        List<JsonElement> podObjects = await FindCandidatesAsync();
        ServicePod[] candidates = [.. podObjects.Select(pod => reader.Read(pod, null))];
        CatalogInstance[] unmatchedInstances =
        [
            .. view.Instances.Where(instance => !candidates.Any(pod => IsLiveOwner(pod, instance))),
        ];
        CatalogInstance[] instancesByPriority =
        [
            .. unmatchedInstances.Where(static instance => !instance.IsCritical),
            .. unmatchedInstances.Where(static instance => instance.IsCritical),
        ];
        CatalogInstance[] instancesToLookUp =
        [
            .. instancesByPriority.Where(static instance => instance.Pod is not null).Take(MaxNameLookups),
            .. instancesByPriority.Where(HasPodAddress).Take(MaxAddressLookups),
        ];
        var instancesWithoutPod = new List<CatalogInstance>();
        IReadOnlyList<JsonElement>?[] answers = await Task.WhenAll(instancesToLookUp.Select(FindOwnersAsync));
        foreach ((CatalogInstance instance, IReadOnlyList<JsonElement>? answer) in instancesToLookUp.Zip(answers))
        {
            JsonElement[] owners = [.. (answer ?? []).Where(json => IsLiveOwner(reader.Read(json, null), instance))];
            podObjects.AddRange(owners.Where(pod => instance.Pod is not null || !pod.Is("spec", "hostNetwork")));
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
        return view with
        {
            Pods = [.. podsByNamespace.SelectMany(static pods => pods)],
            OrphanedInstances = instancesWithoutPod,
        };
    }

    private static bool IsLiveOwner(ServicePod pod, CatalogInstance instance) => !pod.HasEnded && pod.Owns(instance);

    // Another namespace can have an application with the same name that does not use these servers.
    private async Task<ServicePod[]> SelectRelatedPodsAsync(IGrouping<string, JsonElement> namespacePods)
    {
        ServicePod[] pods = [.. namespacePods.Select(pod => reader.Read(pod, null))];
        if (pods.Any(pod => pod.IsInjected && !(pod.IsReady && IsRegistered(pod))))
        {
            IReadOnlyList<JsonElement>? services = await reads.ListAsync(
                ServiceCheckName.Pod,
                KubernetesResource.Services,
                namespacePods.Key,
                null,
                null
            );
            pods = [.. namespacePods.Select(pod => reader.Read(pod, services))];
        }

        bool isRelated = view.Instances.Count == 0 || pods.Any(IsRegistered);
        return [.. pods.Where(BelongsToService)];

        bool BelongsToService(ServicePod pod)
        {
            if (IsRegistered(pod))
            {
                return true;
            }

            return pod.IsInjected ? JoinsService(pod) : isRelated;
        }
    }

    private bool IsRegistered(ServicePod pod) => view.Instances.Any(pod.Owns);

    private bool JoinsService(ServicePod pod)
    {
        if (view.UsesOtherServers(pod))
        {
            return false;
        }

        if (pod.ConsulNames.Count > 0)
        {
            return view.Instances.Count == 0 || pod.ConsulNames.Contains(view.Name);
        }

        return pod.Services is null or [] || pod.Services.Contains(view.Name);
    }

    private async Task<List<JsonElement>> FindCandidatesAsync()
    {
        (string? Namespace, string Name)[] services =
        [
            .. view
                .Instances.Where(static instance => instance.Pod is not null)
                .Select(instance => (instance.Pod?.Namespace, instance.KubernetesService ?? view.Name))
                .Distinct(),
        ];
        if (services.Length == 0)
        {
            services = [(view.Name == "consul" ? view.Set.Workload.Namespace : null, view.Name)];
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
        IReadOnlyList<JsonElement>? services = await reads.ListAsync(
            ServiceCheckName.Pod,
            KubernetesResource.Services,
            namespaceName,
            null,
            $"metadata.name={name}"
        );
        if (services is null && namespaceName is null)
        {
            return await FindSelectedPodsAsync(view.Set.Workload.Namespace, name);
        }

        var selectors = new List<(string? Namespace, string Labels)>();
        foreach (JsonElement service in services ?? [])
        {
            Dictionary<string, string> selector = service.Map("spec", "selector");
            if (selector.Count > 0)
            {
                string labels = string.Join(',', selector.Select(static label => $"{label.Key}={label.Value}"));
                selectors.Add((service.Namespace(), labels));
            }
        }

        JsonElement[] pods = await ListPodsAsync(selectors);

        // All parts of HashiCorp's chart have the label app=consul.
        return pods.Length > 0 || name == "consul"
            ? pods
            : await ListPodsAsync(NameLabels.Select(label => (namespaceName, $"{label}={name}")));
    }

    private async Task<JsonElement[]> ListPodsAsync(IEnumerable<(string? Namespace, string Labels)> selectors)
    {
        IReadOnlyList<JsonElement>?[] lists = await Task.WhenAll(
            selectors.Select(selector =>
                reads.ListAsync(
                    ServiceCheckName.Pod,
                    KubernetesResource.Pods,
                    selector.Namespace,
                    selector.Labels,
                    null
                )
            )
        );
        return [.. lists.SelectMany(static list => list ?? [])];
    }

    private Task<IReadOnlyList<JsonElement>?> FindOwnersAsync(CatalogInstance instance) =>
        instance.Pod is { } pod
            ? reads.ListAsync(
                ServiceCheckName.Pod,
                KubernetesResource.Pods,
                pod.Namespace,
                null,
                $"metadata.name={pod.Name}"
            )
            : reads.ListAsync(
                ServiceCheckName.Pod,
                KubernetesResource.Pods,
                null,
                null,
                $"status.podIP={instance.Address}"
            );

    private bool HasPodAddress(CatalogInstance instance) =>
        instance is { Pod: null, UsesNodeAddress: false }
        && NetworkAddress.Parse(instance.Address) is { } address
        && view.Set.Pods.Any(server => address.IsInSameNetwork(NetworkAddress.Parse(server.PodIP)));
}
