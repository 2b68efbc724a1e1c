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

    private const int MostNames = 20;

    // The API server searches all Pods for each address.
    private const int MostAddresses = 5;

    private readonly ServicePodReader reader = new(view.Set.Taken);

    public async Task<ServiceView> AddAsync()
    {
        List<JsonElement> found = await CandidatesAsync();
        ServicePod[] candidates = [.. found.Select(pod => reader.Read(pod, null))];
        CatalogInstance[] open =
        [
            .. view
                .Instances.Where(instance => !candidates.Any(pod => !pod.HasEnded && pod.Owns(instance)))
                .OrderBy(static instance => instance.IsCritical),
        ];
        CatalogInstance[] asked =
        [
            .. open.Where(static instance => instance.Pod is not null).Take(MostNames),
            .. open.Where(HasPodAddress).Take(MostAddresses),
        ];
        var withoutPod = new List<CatalogInstance>();
        foreach (
            (CatalogInstance instance, IReadOnlyList<JsonElement>? answer) in asked.Zip(
                await Task.WhenAll(asked.Select(OwnersAsync))
            )
        )
        {
            JsonElement[] owners =
            [
                .. (answer ?? []).Where(json =>
                    reader.Read(json, null) is { HasEnded: false } pod && pod.Owns(instance)
                ),
            ];
            found.AddRange(owners.Where(pod => instance.Pod is not null || !pod.Is("spec", "hostNetwork")));
            if (answer is not null && owners.Length == 0)
            {
                withoutPod.Add(instance);
            }
        }

        ServicePod[][] spaces = await Task.WhenAll(
            found.DistinctBy(static pod => pod.Uid()).GroupBy(static pod => pod.Namespace()).Select(RelatedAsync)
        );
        return view with { Pods = [.. spaces.SelectMany(static pods => pods)], WithoutPod = withoutPod };
    }

    // Another namespace can have an application with the same name that does not use these servers.
    private async Task<ServicePod[]> RelatedAsync(IGrouping<string, JsonElement> space)
    {
        ServicePod[] pods = [.. space.Select(pod => reader.Read(pod, null))];
        if (pods.Any(pod => pod.IsInjected && !(pod.IsReady && IsRegistered(pod))))
        {
            IReadOnlyList<JsonElement>? services = await reads.ListAsync(
                ServiceLink.Pod,
                KubernetesResource.Services,
                space.Key,
                null,
                null
            );
            pods = [.. space.Select(pod => reader.Read(pod, services))];
        }

        bool isRelated = view.Instances.Count == 0 || pods.Any(IsRegistered);
        return [.. pods.Where(pod => IsRegistered(pod) || (pod.IsInjected ? JoinsService(pod) : isRelated))];

        bool IsRegistered(ServicePod pod) => view.Instances.Any(pod.Owns);

        bool JoinsService(ServicePod pod) =>
            !view.UsesOtherServers(pod)
            && (
                pod.Names.Count > 0
                    ? view.Instances.Count == 0 || pod.Names.Contains(view.Name)
                    : pod.Services is not [_, ..] || pod.Services.Contains(view.Name)
            );
    }

    private async Task<List<JsonElement>> CandidatesAsync()
    {
        (string? Space, string Name)[] named =
        [
            .. view
                .Instances.Where(static instance => instance.Pod is not null)
                .Select(instance => (instance.Pod?.Namespace, instance.KubernetesService ?? view.Name))
                .Distinct(),
        ];
        if (named.Length == 0)
        {
            named = [(view.Name == "consul" ? view.Set.Workload.Namespace : null, view.Name)];
        }

        JsonElement[][] lists = await Task.WhenAll(
            named
                .Where(static one => DiscoveryLink.IsDnsLabel(one.Name))
                .Select(one => SelectedAsync(one.Space, one.Name))
        );
        return [.. lists.SelectMany(static list => list)];
    }

    private async Task<JsonElement[]> SelectedAsync(string? namespaceName, string name)
    {
        IReadOnlyList<JsonElement>? services = await reads.ListAsync(
            ServiceLink.Pod,
            KubernetesResource.Services,
            namespaceName,
            null,
            $"metadata.name={name}"
        );
        if (services is null && namespaceName is null)
        {
            return await SelectedAsync(view.Set.Workload.Namespace, name);
        }

        JsonElement[] pods = await PodsAsync(
            from service in services ?? []
            let selector = service.Map("spec", "selector")
            where selector.Count > 0
            select (
                (string?)service.Namespace(),
                string.Join(',', selector.Select(static label => $"{label.Key}={label.Value}"))
            )
        );

        // All parts of HashiCorp's chart have the label app=consul.
        return pods.Length > 0 || name == "consul"
            ? pods
            : await PodsAsync(NameLabels.Select(label => (namespaceName, $"{label}={name}")));
    }

    private async Task<JsonElement[]> PodsAsync(IEnumerable<(string? Space, string Labels)> selectors)
    {
        IReadOnlyList<JsonElement>?[] lists = await Task.WhenAll(
            selectors.Select(one =>
                reads.ListAsync(ServiceLink.Pod, KubernetesResource.Pods, one.Space, one.Labels, null)
            )
        );
        return [.. lists.SelectMany(static list => list ?? [])];
    }

    private Task<IReadOnlyList<JsonElement>?> OwnersAsync(CatalogInstance instance) =>
        instance.Pod is { } pod
            ? reads.ListAsync(
                ServiceLink.Pod,
                KubernetesResource.Pods,
                pod.Namespace,
                null,
                $"metadata.name={pod.Name}"
            )
            : reads.ListAsync(ServiceLink.Pod, KubernetesResource.Pods, null, null, $"status.podIP={instance.Address}");

    private bool HasPodAddress(CatalogInstance instance) =>
        instance is { Pod: null, UsesNodeAddress: false }
        && NetworkAddress.Parse(instance.Address) is { } address
        && view.Set.Pods.Any(server => address.IsNear(NetworkAddress.Parse(server.PodIP)));
}
