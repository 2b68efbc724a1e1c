using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Reads the DNS entries of a set's headless Service.</summary>
internal sealed class EndpointReader(KubernetesApi api)
{
    private const string ServiceNameLabel = "kubernetes.io/service-name";

    /// <summary>Returns the addresses, ready or not; none if the set has no headless Service.</summary>
    public async Task<IReadOnlyList<ConsulPetEndpoint>> ReadAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (await FindHeadlessServiceAsync(workload, cancellationToken) is not { } service)
        {
            return [];
        }

        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        Dictionary<string, ObservedPod> podByName = pods.Select(WorkloadReader.ParsePod)
            .ToDictionary(static pod => pod.Name, StringComparer.Ordinal);
        IEnumerable<Address> addresses = await ReadAddressesAsync(workload.Namespace, service, cancellationToken);
        return
        [
            .. addresses
                .OrderBy(static address => address.Pod ?? address.IP, PodNameComparer.Instance)
                .Select(address => new ConsulPetEndpoint
                {
                    Name = address.Pod,
                    PetSet = workload.Name,
                    Namespace = workload.Namespace,
                    Context = api.Connection.Context,
                    KubeConfig = api.Connection.Choice.KubeConfig,
                    Service = service,
                    DnsName = address.HostName is null
                        ? null
                        : $"{address.HostName}.{service}.{workload.Namespace}.svc",
                    IP = address.IP,
                    Ports = address.Ports,

                    // A Service that publishes addresses before they are ready reports all as ready.
                    Ready =
                        address.Pod is not null && podByName.TryGetValue(address.Pod, out ObservedPod? pod)
                            ? pod.Ready
                            : address.IsReady,
                    Node = address.Node,
                }),
        ];
    }

    /// <summary>
    /// Returns the headless Service, which a StatefulSet names. A DaemonSet uses the one whose selector matches its
    /// Pods. Null if there is none.
    /// </summary>
    public async Task<string?> FindHeadlessServiceAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (workload.ServiceName is { } serviceName)
        {
            return serviceName;
        }

        IReadOnlyList<JsonElement> services = await api.ListAsync(
            KubernetesResource.Services,
            workload.Namespace,
            null,
            null,
            cancellationToken
        );
        return services
            .Where(static service => service.Text("spec", "clusterIP") == "None")
            .Where(service =>
                service.Map("spec", "selector") is { Count: > 0 } selector
                && selector.All(label => workload.TemplateLabels.GetValueOrDefault(label.Key) == label.Value)
            )
            .Select(static service => service.Name())
            .FirstOrDefault();
    }

    private async Task<IEnumerable<Address>> ReadAddressesAsync(
        string namespaceName,
        string service,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<string> sliceVersions = await api.ListVersionsAsync("discovery.k8s.io", cancellationToken);
        if (sliceVersions.Contains("v1"))
        {
            IReadOnlyList<JsonElement> slices = await api.ListAsync(
                KubernetesResource.EndpointSlices,
                namespaceName,
                $"{ServiceNameLabel}={service}",
                null,
                cancellationToken
            );
            return slices.SelectMany(FromSlice);
        }

        JsonElement? endpoints = await api.FindAsync(
            KubernetesResource.Endpoints,
            namespaceName,
            service,
            cancellationToken
        );
        return FromEndpoints(endpoints);
    }

    private static IEnumerable<Address> FromSlice(JsonElement slice)
    {
        string[] ports = FormatPorts(slice.Items("ports"));
        foreach (JsonElement endpoint in slice.Items("endpoints"))
        {
            foreach (string ip in endpoint.Texts("addresses"))
            {
                yield return new Address(
                    ip,
                    endpoint.Text("targetRef", "kind") == "Pod" ? endpoint.TextOrNull("targetRef", "name") : null,
                    endpoint.TextOrNull("hostname"),
                    endpoint.TextOrNull("nodeName"),
                    endpoint.Is("conditions", "ready"),
                    ports
                );
            }
        }
    }

    private static IEnumerable<Address> FromEndpoints(JsonElement? endpoints)
    {
        foreach (JsonElement subset in endpoints?.Items("subsets") ?? [])
        {
            string[] ports = FormatPorts(subset.Items("ports"));
            foreach ((string list, bool isReady) in new[] { ("addresses", true), ("notReadyAddresses", false) })
            {
                foreach (JsonElement address in subset.Items(list))
                {
                    yield return new Address(
                        address.Text("ip"),
                        address.Text("targetRef", "kind") == "Pod" ? address.TextOrNull("targetRef", "name") : null,
                        address.TextOrNull("hostname"),
                        address.TextOrNull("nodeName"),
                        isReady,
                        ports
                    );
                }
            }
        }
    }

    private static string[] FormatPorts(IEnumerable<JsonElement> ports) =>
        [.. ports.Select(FormatPort).Order(StringComparer.Ordinal)];

    private static string FormatPort(JsonElement port) =>
        port.TextOrNull("name") is { } name
            ? FormattableString.Invariant($"{name}:{port.Count("port")}")
            : FormattableString.Invariant($"{port.Count("port")}");

    private sealed record Address(string IP, string? Pod, string? HostName, string? Node, bool IsReady, string[] Ports);
}
