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

    public static bool Matches(Dictionary<string, string> selector, IReadOnlyDictionary<string, string> labels) =>
        selector.All(label => labels.GetValueOrDefault(label.Key) == label.Value);

    /// <summary>Returns the NetworkPolicies that select the servers, or none if they cannot be read.</summary>
    public static async Task<JsonElement[]> FindPoliciesAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement>? policies = await cluster.ReadOptionalAsync(
            token => cluster.Api.ListAsync(KubernetesResource.NetworkPolicies, workload.Namespace, null, null, token),
            cancellationToken
        );
        return
        [
            .. (policies ?? []).Where(policy => NetworkFacts.GetPodSelector(policy).Matches(workload.TemplateLabels)),
        ];
    }

    private static ListedService ParseService(
        JsonElement service,
        ObservedWorkload workload,
        IReadOnlyList<JsonElement> pods
    )
    {
        Dictionary<string, string> selector = service.Map("spec", "selector");
        (string Name, int Number, bool IsOfSidecar)[] containerPorts =
        [
            .. from pod in pods
            let consul = ConsulContainer.Find(pod.GetProperty("spec")).Text("name")
            from container in pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers"))
            from port in container.Items("ports")
            select (port.Text("name"), port.Count("containerPort"), container.Text("name") != consul),
        ];
        string[] servers =
        [
            .. pods.Where(pod => selector.Count > 0 && Matches(selector, pod.Labels()))
                .Select(static pod => pod.Name()),
        ];
        bool isOfSet =
            service.Name() == ServiceSelectors.GetClientServiceName(workload.Name)
            || (workload.IsFromChart && ServiceSelectors.IsForClients(service, workload));
        return new ListedService(
            service.Name(),
            service.Text("spec", "clusterIP") == "None",
            servers,
            [.. service.Items("spec", "ports").Select(ParsePort)]
        )
        {
            Selector = selector,
            Temporary = isOfSet ? ServiceSelectors.FindTemporary(service) : null,
        };

        int? FindTargetPort(JsonElement port)
        {
            if (port.Find("targetPort") is not { ValueKind: JsonValueKind.String } name)
            {
                return (int?)port.Number("targetPort") ?? port.Count("port");
            }

            int index = Array.FindIndex(containerPorts, containerPort => containerPort.Name == name.GetString());
            return index < 0 ? null : containerPorts[index].Number;
        }

        ListedPort ParsePort(JsonElement port)
        {
            int? target = FindTargetPort(port);
            return new ListedPort(port.Text("name"), port.Count("port"), port.Text("protocol") == "UDP", target)
            {
                IsOfSidecar = containerPorts.Any(containerPort =>
                    containerPort.Number == target && containerPort.IsOfSidecar
                ),
            };
        }
    }
}
