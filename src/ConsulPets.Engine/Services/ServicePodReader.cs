using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the Pod of an application.</summary>
internal sealed class ServicePodReader(DateTimeOffset now)
{
    private const string Prefix = "consul.hashicorp.com/";
    private static readonly TimeSpan MaxInitDuration = TimeSpan.FromMinutes(1);

    private readonly MeshPodReader meshReader = new();

    /// <param name="services">The Services of its namespace. Null if they were not read.</param>
    public ServicePod Read(JsonElement pod, IEnumerable<JsonElement>? services)
    {
        Dictionary<string, string> labels = pod.Labels();
        Dictionary<string, string> annotations = pod.Annotations();
        JsonElement[] containers = [.. pod.Items("spec", "containers"), .. pod.Items("spec", "initContainers")];
        string? names = annotations.GetValueOrDefault($"{Prefix}connect-service")
            ?? annotations.GetValueOrDefault($"{Prefix}gateway-consul-service-name");
        (string? container, string? problem) = FindProblem(pod);
        bool hasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed";
        return new ServicePod(
            new(pod.Namespace(), pod.Name(), pod.Uid()),
            pod.TextOrNull("spec", "serviceAccountName") ?? "default",
            pod.TextOrNull("status", "podIP")
        )
        {
            Mesh = meshReader.Read(pod),
            HasSidecar = Sidecars.HasProxy(pod),
            IsInjected =
                labels.ContainsKey(MeshPodReader.InjectedLabel) || annotations.ContainsKey(MeshPodReader.InjectedLabel),
            WantsInjection = bool.TryParse(
                annotations.GetValueOrDefault($"{Prefix}connect-inject"),
                out bool wantsInjection
            )
                ? wantsInjection
                : null,
            ConsulNames = names?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                ?? [],
            Services = services?.Where(RegistersPod).Select(static service => service.Name()).ToArray(),
            SyncNames = [.. (services ?? []).Where(RegistersPod).Select(GetSyncName)],
            IsInOtherConsulNamespace =
                annotations.GetValueOrDefault($"{Prefix}consul-namespace") is not (null or "" or "default"),
            Ports = [.. containers.Where(IsApplication).SelectMany(GetPorts)],
            Created = pod.Created(),
            IsReady = FindCondition(pod, "Ready").Text("status") == "True",
            IsTerminating = hasEnded || pod.IsDeleting(),
            HasEnded = hasEnded,
            HasLoginCommand = containers.Any(HasLoginCommand),
            Problem = problem,
            Container = container ?? containers.FirstOrDefault().Text("name"),
        };

        bool RegistersPod(JsonElement service) =>
            MeshReader.RegistersPod(service, labels, annotations.GetValueOrDefault($"{Prefix}kubernetes-service"));
    }

    private (string? Container, string? Problem) FindProblem(JsonElement pod)
    {
        JsonElement scheduledCondition = FindCondition(pod, "PodScheduled");
        if (scheduledCondition.Text("status") == "False")
        {
            return (null, $"no node accepts it: {scheduledCondition.Text("message")}");
        }

        bool isPending = pod.Text("status", "phase") == "Pending";
        foreach (JsonElement status in pod.Items("status", "initContainerStatuses"))
        {
            if (FindContainerProblem(status, blocksStart: isPending) is { } problem)
            {
                return (status.Text("name"), $"its init container '{status.Text("name")}' {problem}");
            }
        }

        foreach (JsonElement status in pod.Items("status", "containerStatuses"))
        {
            if (FindContainerProblem(status, blocksStart: false) is { } problem)
            {
                return (status.Text("name"), $"its container '{status.Text("name")}' {problem}");
            }
        }

        return (null, null);
    }

    private string? FindContainerProblem(JsonElement status, bool blocksStart)
    {
        if (status.Is("ready"))
        {
            return null;
        }

        DateTimeOffset? startTime = status.Time("state", "running", "startedAt");
        JsonElement termination = status.Find("state", "terminated")
            ?? status.Find("lastState", "terminated")
            ?? default;
        if (termination.Count("exitCode") != 0 && (startTime is null || blocksStart))
        {
            return $"fails with exit code {termination.Count("exitCode")} ({termination.Text("reason")})";
        }

        string reason = status.Text("state", "waiting", "reason");
        if (reason is not ("" or "PodInitializing" or "ContainerCreating"))
        {
            return $"waits with {reason}";
        }

        bool isOverdue = startTime is not null && now - startTime.Value > MaxInitDuration;
        return blocksStart && isOverdue ? "has not finished after a minute" : null;
    }

    private static string GetSyncName(JsonElement service) =>
        service.TextOrNull("metadata", "annotations", $"{Prefix}service-name")?.Trim()
        ?? $"{service.Name()}-{service.Namespace()}";

    private static bool IsApplication(JsonElement container) =>
        !container.Text("name").StartsWith("consul", StringComparison.Ordinal);

    private static IEnumerable<int> GetPorts(JsonElement container) =>
        container.Items("ports").Select(static port => port.Count("containerPort"));

    private static bool HasLoginCommand(JsonElement container) =>
        container.CommandLine().Contains("acl/login", StringComparison.Ordinal)
        || container.CommandLine().Contains("consul login", StringComparison.Ordinal);

    private static JsonElement FindCondition(JsonElement pod, string type) =>
        pod.Items("status", "conditions").FirstOrDefault(condition => condition.Text("type") == type);
}
