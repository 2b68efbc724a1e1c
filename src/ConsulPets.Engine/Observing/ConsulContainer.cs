using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds the Consul container of a Pod that runs Consul, whether this module, Helm, or a person created it.
/// </summary>
internal static partial class ConsulContainer
{
    /// <summary>What the Raft statistics of a server say about a voter.</summary>
    public const string VoterMarker = "Suffrage:Voter";

    /// <summary>Returns the container that most likely runs Consul. A wrong image does not change the result.</summary>
    public static JsonElement Find(JsonElement podSpec) =>
        podSpec.Items("containers").ElementAtOrDefault(IndexOf(podSpec));

    public static int IndexOf(JsonElement podSpec) =>
        podSpec
            .Items("containers")
            .Select(static (container, index) => (Index: index, Points: ConsulDetector.Score(container)))
            .OrderByDescending(static candidate => candidate.Points)
            .FirstOrDefault()
            .Index;

    /// <summary>
    /// Returns whether only proxies precede the Consul container, so that the Pod's labels describe Consul.
    /// </summary>
    public static bool IsMain(JsonElement podSpec) => podSpec.Items("containers").Take(IndexOf(podSpec)).All(IsProxy);

    private static bool IsProxy(JsonElement container)
    {
        string imageName = ImageReference.Parse(container.Text("image")).Name;
        return imageName.Contains("proxy") || imageName.Contains("envoy");
    }

    /// <summary>Returns the references to ConfigMaps that the Consul container mounts, or reads as variables.</summary>
    public static IEnumerable<JsonElement> GetConfigMapReferences(JsonElement podSpec)
    {
        JsonElement container = Find(podSpec);
        HashSet<string> mountedVolumes =
        [
            .. container.Items("volumeMounts").Select(static mount => mount.Text("name")),
        ];
        return podSpec
            .Items("volumes")
            .Where(volume => mountedVolumes.Contains(volume.Text("name")))
            .SelectMany(static volume => volume.Items("projected", "sources").Prepend(volume))
            .Select(static source => source.Find("configMap"))
            .Concat(container.Items("env").Select(static variable => variable.Find("valueFrom", "configMapKeyRef")))
            .Concat(container.Items("envFrom").Select(static source => source.Find("configMapRef")))
            .OfType<JsonElement>();
    }

    /// <summary>
    /// Returns the files and folders that Consul reads at its start and at each reload. The entry point of the image
    /// adds the first one.
    /// </summary>
    public static IEnumerable<string> GetConfigurationPaths(JsonElement container) =>
        ConfigurationPathRegex()
            .Matches(container.CommandLine())
            .Select(static path => path.Value.TrimEnd('/'))
            .Prepend("/consul/config")
            .Distinct();

    public static bool DeclaresPort(JsonElement container, int number) =>
        container.Items("ports").Any(port => port.Number("containerPort") == number);

    /// <summary>Returns whether a probe of the container waits for the vote of its server.</summary>
    public static bool IsReadyWhenVoting(JsonElement container) =>
        container
            .Texts("readinessProbe", "exec", "command")
            .Concat(container.Texts("startupProbe", "exec", "command"))
            .Any(static word => word.Contains(VoterMarker, StringComparison.Ordinal));

    [GeneratedRegex("""(?<=-config-(?:dir|file)[= ]["']?)/[\w./-]+""", RegexOptions.CultureInvariant)]
    private static partial Regex ConfigurationPathRegex();

    /// <summary>
    /// Returns the lowest memory limit that applies. During a resize, the status still has the previous one.
    /// </summary>
    public static MemoryLimit? FindMemoryLimit(JsonElement pod, JsonElement container, ContainerStatus status)
    {
        string?[] limits =
        [
            container.TextOrNull("resources", "limits", "memory"),
            status.MemoryLimit,
            pod.TextOrNull("spec", "resources", "limits", "memory"),
        ];
        long? lowestLimit = limits.Min(Quantity.ParseBytes);
        return lowestLimit is null ? null : MemoryLimit.FromEnvironment(lowestLimit.Value, ReadVariable);

        string ReadVariable(string name) =>
            container.Items("env").LastOrDefault(variable => variable.Text("name") == name).Text("value");
    }
}
