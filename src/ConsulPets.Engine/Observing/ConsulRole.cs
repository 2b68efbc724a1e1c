using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>What a workload runs, as far as its objects show it. A higher value is closer to a Consul server.</summary>
internal enum ConsulRole
{
    None,

    /// <summary>There are hints at Consul.</summary>
    Unclear,

    Client,

    /// <summary>Consul runs, but nothing shows whether as a server or a client.</summary>
    Agent,

    Server,
}

/// <summary>Decides whether a workload runs Consul servers.</summary>
internal static class ConsulRoles
{
    private const string ModuleAnnotationPrefix = "consulpets.io/";

    /// <param name="workload">A workload from the cluster or a manifest, or the data of a ControllerRevision.</param>
    /// <param name="configMaps">The known ConfigMaps. Only those that the Consul container uses count.</param>
    public static ConsulRole Detect(JsonElement workload, PetSetKind kind, IReadOnlyList<JsonElement> configMaps)
    {
        JsonElement podSpec = workload.PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
        if (container.ValueKind != JsonValueKind.Object)
        {
            return ConsulRole.None;
        }

        Dictionary<string, string> workloadLabels = workload.Labels();
        if (
            workloadLabels.GetValueOrDefault(PetSetLabels.ManagedBy) == PetSetLabels.Manager
            || workload
                .Annotations()
                .Keys.Any(static key => key.StartsWith(ModuleAnnotationPrefix, StringComparison.Ordinal))
        )
        {
            return ConsulRole.Server;
        }

        Dictionary<string, string> podLabels = workload.Template().Labels();
        bool hasConsulLabel = ConsulDetector.IsNamedConsul(podLabels) || ConsulDetector.IsNamedConsul(workloadLabels);
        int score = ConsulDetector.Score(container) + (hasConsulLabel ? ConsulDetector.ConclusiveScore : 0);
        if (score < ConsulDetector.ConclusiveScore)
        {
            return score == 0 ? ConsulRole.None : ConsulRole.Unclear;
        }

        if (ConsulDetector.IsServer(container) || HasServerSetting(podSpec, configMaps))
        {
            return ConsulRole.Server;
        }

        // Labels and ports can belong to another program, for example Vault with Consul as a sidecar.
        bool isMainProgram =
            hasConsulLabel || (ConsulDetector.IsNamedConsul(container) && ConsulContainer.IsMain(podSpec));
        if (isMainProgram && (HasComponent(workloadLabels, "server") || HasComponent(podLabels, "server")))
        {
            return ConsulRole.Server;
        }

        if (ConsulDetector.IsClient(container) || HasComponent(podLabels, "client"))
        {
            return ConsulRole.Client;
        }

        return
            isMainProgram
            && kind == PetSetKind.StatefulSet
            && ConsulContainer.DeclaresPort(container, ConsulDetector.ServerPort)
            ? ConsulRole.Server
            : ConsulRole.Agent;
    }

    private static bool HasServerSetting(JsonElement podSpec, IReadOnlyList<JsonElement> configMaps)
    {
        HashSet<string> referencedNames =
        [
            .. ConsulContainer.GetConfigMapReferences(podSpec).Select(static reference => reference.Text("name")),
        ];
        return configMaps
            .Where(map => referencedNames.Contains(map.Name()))
            .SelectMany(static map => map.Map("data"))
            .Any(static entry => ConsulDetector.IsServerSetting(entry.Key, entry.Value));
    }

    private static bool HasComponent(Dictionary<string, string> labels, string component) =>
        labels.GetValueOrDefault("component") == component
        || labels.GetValueOrDefault(PetSetLabels.Component) == component;
}
