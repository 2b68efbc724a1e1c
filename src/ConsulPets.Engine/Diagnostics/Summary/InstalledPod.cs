using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>A Pod, and which of its containers run a program of Consul. Only their logs leave the cluster.</summary>
internal sealed partial class InstalledPod
{
    // The start of a command in a script, or of the script of a shell.
    private const string CommandStart = @"(^|[\n;&|]|\bexec|\s-[a-z]{0,4}c)[ \t]*(/[\w/.-]*/)?";

    private readonly string? agentContainer;

    /// <param name="agentContainer">The container of the server or the client agent. Null if it has none.</param>
    private InstalledPod(JsonElement json, string? agentContainer, DateTimeOffset now)
    {
        this.agentContainer = agentContainer;
        Json = json;
        State = new PodStateReader(now).Read(json);
        Facts = new PodFactReader(this, now).Read();
    }

    public JsonElement Json { get; }

    public PodState State { get; }

    public PodFacts Facts { get; }

    public IEnumerable<JsonElement> Containers => Json.AllContainers();

    public IEnumerable<JsonElement> ConsulContainers => Containers.Where(IsConsul);

    public HashSet<string> ConsulContainerNames => [.. ConsulContainers.Select(static item => item.Text("name"))];

    public TemplateReferences References =>
        new(JsonSerializer.SerializeToElement(new { spec = new { template = Json } }));

    public static InstalledPod FromServer(JsonElement json, DateTimeOffset now) =>
        new(json, ConsulContainer.Find(json.GetProperty("spec")).Text("name"), now);

    // A script that starts a program in the background can run the agent and an application, which share its log.
    public static InstalledPod FromOther(JsonElement json, ComponentDetector detector, DateTimeOffset now)
    {
        string? name = detector.FindAgentContainer(json);
        return new(json, BackgroundPattern().IsMatch(json.Container(name).CommandLine()) ? null : name, now);
    }

    public static bool IsProxy(JsonElement container) => Runs(container, ProxyPattern());

    public bool IsAgent(JsonElement container) => container.Text("name") == agentContainer;

    public bool IsConsul(JsonElement container) =>
        IsAgent(container) || IsProxy(container) || Runs(container, ControlPlanePattern());

    public ContainerStatus FindStatus(JsonElement container) => ContainerStatus.Read(Json, container.Text("name"));

    // The injector adds its sidecar without a command.
    private static bool Runs(JsonElement container, Regex program)
    {
        if (container.Texts("command").Any())
        {
            return program.IsMatch(container.CommandLine());
        }

        string image = ImageReference.Parse(container.Text("image")).Name;
        return program.IsMatch(container.Text("name")) || program.IsMatch(image);
    }

    [GeneratedRegex($@"{CommandStart}consul-dataplane(?![\w/:.])", RegexOptions.CultureInvariant)]
    private static partial Regex ProxyPattern();

    [GeneratedRegex($@"{CommandStart}consul-k8s(-control-plane)?(\s|$)", RegexOptions.CultureInvariant)]
    private static partial Regex ControlPlanePattern();

    [GeneratedRegex("(?<![&>])&(?![&>])", RegexOptions.CultureInvariant)]
    private static partial Regex BackgroundPattern();
}
