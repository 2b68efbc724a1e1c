using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the Pod of an application.</summary>
internal sealed class ServicePodReader(DateTimeOffset now)
{
    private const string Prefix = "consul.hashicorp.com/";
    private static readonly TimeSpan LongestInit = TimeSpan.FromMinutes(1);

    private readonly MeshPodReader mesh = new();

    /// <param name="services">The Services of its namespace. Null if they were not read.</param>
    public ServicePod Read(JsonElement pod, IEnumerable<JsonElement>? services)
    {
        (Dictionary<string, string> labels, Dictionary<string, string> annotations) = (pod.Labels(), pod.Annotations());
        JsonElement[] containers = [.. pod.Items("spec", "containers"), .. pod.Items("spec", "initContainers")];
        string? names = annotations.GetValueOrDefault($"{Prefix}connect-service")
            ?? annotations.GetValueOrDefault($"{Prefix}gateway-consul-service-name");
        (string? container, string? problem) = ProblemOf(pod);
        bool hasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed";
        return new(
            new(pod.Namespace(), pod.Name(), pod.Uid()),
            pod.TextOrNull("spec", "serviceAccountName") ?? "default",
            pod.TextOrNull("status", "podIP")
        )
        {
            Mesh = mesh.Read(pod),
            IsInjected =
                labels.ContainsKey(MeshPodReader.InjectedLabel) || annotations.ContainsKey(MeshPodReader.InjectedLabel),
            WantsInjection = bool.TryParse(annotations.GetValueOrDefault($"{Prefix}connect-inject"), out bool wants)
                ? wants
                : null,
            Names = names?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [],
            Services = services?.Where(Selects).Select(static service => service.Name()).ToArray(),
            Ports =
            [
                .. from one in containers
                where !one.Text("name").StartsWith("consul", StringComparison.Ordinal)
                from port in one.Items("ports")
                select port.Count("containerPort"),
            ],
            Created = pod.Created(),
            IsReady = Condition(pod, "Ready").Text("status") == "True",
            IsEnding = hasEnded || pod.IsDeleting(),
            HasEnded = hasEnded,
            HasLoginCommand = containers.Any(static one =>
                one.CommandLine().Contains("acl/login", StringComparison.Ordinal)
                || one.CommandLine().Contains("consul login", StringComparison.Ordinal)
            ),
            Problem = problem,
            Container = container ?? containers.FirstOrDefault().Text("name"),
        };

        bool Selects(JsonElement service) =>
            MeshReader.Registers(service, labels, annotations.GetValueOrDefault($"{Prefix}kubernetes-service"));
    }

    private (string? Container, string? Problem) ProblemOf(JsonElement pod)
    {
        JsonElement scheduled = Condition(pod, "PodScheduled");
        if (scheduled.Text("status") == "False")
        {
            return (null, $"no node accepts it: {scheduled.Text("message")}");
        }

        return Of("initContainerStatuses", isInit: true)
            .Concat(Of("containerStatuses", isInit: false))
            .FirstOrDefault();

        IEnumerable<(string, string)> Of(string list, bool isInit) =>
            from status in pod.Items("status", list)
            let state = status.Is("ready") ? null : StateOf(status, isInit && pod.Text("status", "phase") == "Pending")
            where state is not null
            select (status.Text("name"), $"its {(isInit ? "init " : null)}container '{status.Text("name")}' {state}");
    }

    private string? StateOf(JsonElement status, bool blocksStart)
    {
        DateTimeOffset? started = status.Time("state", "running", "startedAt");
        JsonElement end = status.Find("state", "terminated") ?? status.Find("lastState", "terminated") ?? default;
        if (end.Count("exitCode") != 0 && (started is null || blocksStart))
        {
            return $"fails with exit code {end.Count("exitCode")} ({end.Text("reason")})";
        }

        if (
            status.Text("state", "waiting", "reason")
            is not ("" or "PodInitializing" or "ContainerCreating")
                and var reason
        )
        {
            return $"waits with {reason}";
        }

        return blocksStart && now - started > LongestInit ? "has not finished after a minute" : null;
    }

    private static JsonElement Condition(JsonElement pod, string type) =>
        pod.Items("status", "conditions").FirstOrDefault(one => one.Text("type") == type);
}
