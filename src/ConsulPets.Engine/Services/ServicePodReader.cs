using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the Pod of an application.</summary>
internal sealed class ServicePodReader(PetSetObservation set)
{
    private const string Prefix = "consul.hashicorp.com/";

    private readonly MeshPodReader meshReader = new();
    private readonly PodStateReader stateReader = new(set.ObservedAt);
    private readonly ComponentPodReader componentReader = new(set);

    /// <param name="services">The Services of its namespace. Null if they were not read.</param>
    public ServicePod Read(JsonElement pod, IEnumerable<JsonElement>? services)
    {
        Dictionary<string, string> labels = pod.Labels();
        Dictionary<string, string> annotations = pod.Annotations();
        JsonElement[] containers = [.. pod.Items("spec", "containers"), .. pod.Items("spec", "initContainers")];
        string? names = FindAnnotation("connect-service") ?? FindAnnotation("gateway-consul-service-name");
        PodState state = stateReader.Read(pod);
        return new ServicePod(state, pod.TextOrNull("spec", "serviceAccountName") ?? "default")
        {
            Mesh = meshReader.Read(pod),
            HasSidecar = Sidecars.HasProxy(pod),
            IsInjected =
                labels.ContainsKey(MeshPodReader.InjectedLabel) || annotations.ContainsKey(MeshPodReader.InjectedLabel),
            WantsInjection = bool.TryParse(FindAnnotation("connect-inject"), out bool isWanted) ? isWanted : null,
            ConsulNames = names?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                ?? [],
            Services = services?.Where(RegistersPod).Select(static service => service.Name()).ToArray(),
            SyncNames = [.. (services ?? []).Where(RegistersPod).Select(GetSyncName)],
            IsInOtherConsulNamespace = FindAnnotation("consul-namespace") is not (null or "" or "default"),
            Ports = [.. containers.Where(IsApplication).SelectMany(GetPorts)],
            NonTcpPorts = [.. GetNonTcpPorts(containers)],
            HasLoginCommand = containers.Any(HasLoginCommand),
            AgentFault = state.HasAgent ? FindAgentFault(pod) : null,
            Labels = labels,
        };

        string? FindAnnotation(string name) => annotations.GetValueOrDefault($"{Prefix}{name}");

        bool RegistersPod(JsonElement service) =>
            MeshReader.RegistersPod(service, labels, FindAnnotation("kubernetes-service"));
    }

    private PodState? FindAgentFault(JsonElement pod)
    {
        PodState agent = componentReader.Read(pod).State;
        bool hasFailed = agent is { HasApplication: true, HasApplicationFault: false, Problem: not null };
        return agent.IsLostAgent || hasFailed ? agent : null;
    }

    private static string GetSyncName(JsonElement service) =>
        service.TextOrNull("metadata", "annotations", $"{Prefix}service-name")?.Trim()
        ?? $"{service.Name()}-{service.Namespace()}";

    private static bool IsApplication(JsonElement container) =>
        !container.Text("name").StartsWith("consul", StringComparison.Ordinal);

    private static IEnumerable<int> GetPorts(JsonElement container) =>
        container.Items("ports").Select(static port => port.Count("containerPort"));

    private static IEnumerable<int> GetNonTcpPorts(JsonElement[] containers) =>
        containers
            .SelectMany(static container => container.Items("ports"))
            .GroupBy(static port => port.Count("containerPort"))
            .Where(static ports => !ports.Any(static port => port.Text("protocol") is "" or "TCP"))
            .Select(static ports => ports.Key);

    private static bool HasLoginCommand(JsonElement container) =>
        container.CommandLine().Contains("acl/login", StringComparison.Ordinal)
        || container.CommandLine().Contains("consul login", StringComparison.Ordinal);
}
