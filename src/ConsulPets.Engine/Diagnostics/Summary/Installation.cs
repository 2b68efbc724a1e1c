using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The objects that belong to one Consul. A part that cannot be read is empty.</summary>
/// <param name="Servers">The workload of the servers, which does not have to be a pet set.</param>
internal sealed record Installation(WorkloadId Servers)
{
    /// <summary>The servers first, and then those with a fault.</summary>
    public IReadOnlyList<InstalledWorkload> Workloads { get; init; } = [];

    public IReadOnlyList<JsonElement> Services { get; init; } = [];

    public IReadOnlyList<JsonElement> NetworkPolicies { get; init; } = [];

    public IReadOnlyList<JsonElement> ServerConfigMaps { get; init; } = [];

    public IReadOnlyList<JsonElement> Warnings { get; init; } = [];

    public HelmRevision? Release { get; init; }

    public IEnumerable<InstalledPod> Pods => Workloads.SelectMany(static workload => workload.Pods);

    public HashSet<string> GetConsulContainerNames() =>
        [
            ConsulContainer.Find(Workloads[0].Json.PodSpec()).Text("name"),
            .. Pods.SelectMany(static pod => pod.ConsulContainers).Select(static container => container.Text("name")),
        ];
}

/// <param name="Json">Undefined if only its Pods were read.</param>
internal sealed record InstalledWorkload(WorkloadId Id, JsonElement Json, IReadOnlyList<InstalledPod> Pods)
{
    public bool IsFaulty => Pods.Any(static pod => pod.Facts.IsFaulty);

    /// <summary>Returns one Pod of each of the first groups of equal Pods.</summary>
    public IEnumerable<InstalledPod> SelectExamples(int count) =>
        PodFacts
            .Group(Pods.Select(static pod => pod.Facts))
            .Take(count)
            .Select(group => Pods.First(pod => ReferenceEquals(pod.Facts, group[0])));
}

/// <summary>A Pod, and which of its containers run a program of Consul. Only their logs leave the cluster.</summary>
internal sealed partial class InstalledPod
{
    private readonly string? agentContainer;

    /// <param name="agentContainer">The container of the server or the client agent. Null if it has none.</param>
    public InstalledPod(JsonElement json, string? agentContainer, DateTimeOffset now)
    {
        this.agentContainer = agentContainer;
        Json = json;
        State = new PodStateReader(now).Read(json);
        Facts = new PodFactReader(this, now).Read();
    }

    public JsonElement Json { get; }

    public PodState State { get; }

    public PodFacts Facts { get; }

    public IEnumerable<JsonElement> Containers =>
        Json.Items("spec", "initContainers").Concat(Json.Items("spec", "containers"));

    public IEnumerable<JsonElement> ConsulContainers => Containers.Where(IsConsul);

    public static bool IsProxy(JsonElement container) => Runs(container, ProxyPattern());

    public bool IsAgent(JsonElement container) => container.Text("name") == agentContainer;

    public bool IsConsul(JsonElement container) =>
        IsAgent(container) || IsProxy(container) || Runs(container, ControlPlanePattern());

    public bool IsConsul(string container) => ConsulContainers.Any(item => item.Text("name") == container);

    public JsonElement FindStatus(JsonElement container) =>
        Json.Items("status", "initContainerStatuses")
            .Concat(Json.Items("status", "containerStatuses"))
            .FirstOrDefault(status => status.Text("name") == container.Text("name"));

    // The injector adds its sidecar without a command.
    private static bool Runs(JsonElement container, Regex program) =>
        program.IsMatch(container.Texts("command").Any() ? container.CommandLine() : container.Text("name"))
        || (!container.Texts("command").Any() && program.IsMatch(ImageReference.Parse(container.Text("image")).Name));

    [GeneratedRegex(@"(?<![\w-])consul-dataplane(?![\w/:.])", RegexOptions.CultureInvariant)]
    private static partial Regex ProxyPattern();

    [GeneratedRegex(@"(?<![\w-])consul-k8s(-control-plane)?(\s|$)", RegexOptions.CultureInvariant)]
    private static partial Regex ControlPlanePattern();
}
