using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Decides whether a Pod or a workload is a part of the Consul of a set.</summary>
internal sealed partial class ComponentDetector(ObservedWorkload set)
{
    // The release of an umbrella chart also contains other applications.
    private static readonly string[] ReleaseLabels = ["app", "release"];

    /// <summary>Null if the set lacks the labels of a Helm release.</summary>
    public string? ReleaseSelector { get; } =
        ReleaseLabels.All(set.TemplateLabels.ContainsKey)
            ? string.Join(',', ReleaseLabels.Select(key => $"{key}={set.TemplateLabels[key]}"))
            : null;

    public static string GetRole(JsonElement item) => item.Text("metadata", "labels", "component");

    public static IEnumerable<JsonElement> FindAgents(JsonElement pod) =>
        pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers")).Where(IsClientAgent);

    /// <summary>Returns the command line of a container, followed by its environment variables.</summary>
    public static string GetSettings(JsonElement container)
    {
        IEnumerable<string> variables = container
            .Items("env")
            .Select(static variable => $"{variable.Text("name")}={variable.Text("value")}");
        return string.Join(' ', variables.Prepend(container.CommandLine()));
    }

    /// <summary>Returns whether an object belongs to the release, and not to its servers.</summary>
    public bool IsInRelease(JsonElement item) =>
        ReleaseSelector is not null
        && item.Namespace() == set.Namespace
        && HasReleaseLabels(item)
        && GetRole(item) != set.TemplateLabels.GetValueOrDefault("component", string.Empty)
        && !IsServer(item);

    public bool HasReleaseLabels(JsonElement item) =>
        ReleaseLabels.All(key => item.Text("metadata", "labels", key) == set.TemplateLabels.GetValueOrDefault(key));

    /// <summary>Returns whether a Pod runs only a part of Consul that registers no service for itself.</summary>
    public bool IsInfrastructure(JsonElement pod)
    {
        if (IsInRelease(pod))
        {
            return !GetRole(pod).EndsWith("gateway", StringComparison.Ordinal);
        }

        return pod.Items("spec", "containers").Count() == 1 && FindAgentContainer(pod) is not null;
    }

    /// <summary>Returns the name of the container that runs a client agent for the set.</summary>
    public string? FindAgentContainer(JsonElement pod)
    {
        if (IsServer(pod))
        {
            return null;
        }

        return pod.Items("spec", "containers")
            .Where(IsClientAgent)
            .FirstOrDefault(container => IsInRelease(pod) || JoinsSet(container, pod.Namespace()))
            .TextOrNull("name");
    }

    /// <summary>Returns whether a Pod of any release, such as its catalog sync, names the servers of the set.</summary>
    public bool IsControlPlaneOfSet(JsonElement pod) =>
        pod.Items("spec", "containers")
            .SelectMany(static container => container.Items("env"))
            .Any(item => item.Text("name") == "CONSUL_ADDRESSES" && IsHostOfSet(item.Text("value"), pod.Namespace()));

    private static bool IsClientAgent(JsonElement container) =>
        (AgentCommandPattern().IsMatch(container.CommandLine()) || ConsulDetector.IsClient(container))
        && ConsulDetector.Score(container) >= ConsulDetector.ConclusiveScore
        && !ConsulDetector.IsServer(container);

    private bool IsServer(JsonElement item) =>
        item.Uid() == set.Uid || item.Owners().Any(owner => owner.Text("uid") == set.Uid);

    private bool JoinsSet(JsonElement container, string namespaceName) =>
        JoinPattern()
            .Matches(GetSettings(container))
            .Any(match => IsHostOfSet(match.Groups["host"].Value, namespaceName));

    private bool IsHostOfSet(string host, string namespaceName)
    {
        string[] labels = host.Split('.');
        if (labels.Length > 1 && set.CanHaveServer(labels[0]))
        {
            labels = labels[1..];
        }

        string serviceNamespace = labels.Length > 1 ? labels[1] : namespaceName;
        return labels[0] == (set.ServiceName ?? set.Name) && serviceNamespace == set.Namespace;
    }

    [GeneratedRegex(@"(^|consul\s+|\.sh\s+)agent(\s|$)", RegexOptions.CultureInvariant)]
    private static partial Regex AgentCommandPattern();

    [GeneratedRegex(
        """join(_address)?[\s=:"'\[\\]+(?<host>[\w.-]+)""",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex JoinPattern();
}
