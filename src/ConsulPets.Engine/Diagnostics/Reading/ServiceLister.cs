using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Lists the Services of a set's namespace, with the servers and the ports to which they lead.</summary>
internal static class ServiceLister
{
    public static async Task<IReadOnlyList<ListedService>> ReadAsync(
        EvidenceStore store,
        ObservedWorkload workload,
        CancellationToken token
    )
    {
        IReadOnlyList<JsonElement>[] lists = await Task.WhenAll(
            store.ListObjectsAsync(KubernetesResource.Services, workload.Namespace, null, null, token),
            store.ListObjectsAsync(KubernetesResource.Pods, workload.Namespace, workload.Selector, null, token)
        );
        return [.. lists[0].Select(service => ParseService(service, workload, lists[1]))];
    }

    /// <summary>Returns the NetworkPolicies that select the servers, or none if they cannot be read.</summary>
    public static async Task<JsonElement[]> FindPoliciesAsync(EvidenceStore store, ObservedWorkload workload)
    {
        var policies = await store.ListOptionalAsync(KubernetesResource.NetworkPolicies, workload.Namespace) ?? [];
        return [.. policies.Where(policy => NetworkFacts.GetPodSelector(policy).Matches(workload.TemplateLabels))];
    }

    private static ListedService ParseService(
        JsonElement service,
        ObservedWorkload workload,
        IReadOnlyList<JsonElement> pods
    )
    {
        (string Name, int Number, bool IsOfSidecar)[] containerPorts =
        [
            .. from pod in pods
            let consul = ConsulContainer.Find(pod.GetProperty("spec")).Text("name")
            from container in pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers"))
            from port in container.Items("ports")
            select (port.Text("name"), port.Count("containerPort"), container.Text("name") != consul),
        ];
        IEnumerable<JsonElement> servers = pods.Where(pod => NetworkFacts.Selects(service, pod.Labels()));
        bool isOfSet =
            service.Name() == ServiceSelectors.GetClientServiceName(workload.Name)
            || (workload.IsFromChart && ServiceSelectors.IsForClients(service, workload));
        return new ListedService(
            service.Name(),
            service.Text("spec", "clusterIP") == "None",
            [.. servers.Select(static pod => pod.Name())],
            [.. service.Items("spec", "ports").Select(ParsePort)]
        )
        {
            Selector = service.Map("spec", "selector"),
            Temporary = isOfSet ? ServiceSelectors.FindTemporary(service) : null,
        };

        ListedPort ParsePort(JsonElement port)
        {
            int? target = (int?)port.Number("targetPort") ?? port.Count("port");
            if (port.Find("targetPort") is { ValueKind: JsonValueKind.String } name)
            {
                int index = Array.FindIndex(containerPorts, item => item.Name == name.GetString());
                target = index < 0 ? null : containerPorts[index].Number;
            }

            return new ListedPort(port.Text("name"), port.Count("port"), port.Text("protocol") == "UDP", target)
            {
                IsOfSidecar = containerPorts.Any(item => item.Number == target && item.IsOfSidecar),
            };
        }
    }
}
