using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>What a workload runs, as far as its objects show it. The order is from the least to the most.</summary>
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
    private const string OwnAnnotation = "consulpets.io/";

    /// <param name="workload">A workload from the cluster or a manifest, or the data of a ControllerRevision.</param>
    /// <param name="configMaps">Those that are known. Others than those of the Consul container are ignored.</param>
    public static ConsulRole Of(JsonElement workload, PetSetKind kind, IReadOnlyList<JsonElement> configMaps)
    {
        JsonElement podSpec = workload.PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
        if (container.ValueKind != JsonValueKind.Object)
        {
            return ConsulRole.None;
        }

        Dictionary<string, string> ownLabels = workload.Labels();
        if (
            ownLabels.GetValueOrDefault(PetSetLabels.ManagedBy) == PetSetLabels.Manager
            || workload.Annotations().Keys.Any(static key => key.StartsWith(OwnAnnotation, StringComparison.Ordinal))
        )
        {
            return ConsulRole.Server;
        }

        Dictionary<string, string> podLabels = workload.Template().Labels();
        bool isNamed = ConsulSigns.IsNamed(podLabels) || ConsulSigns.IsNamed(ownLabels);
        int points = ConsulSigns.Points(container) + (isNamed ? ConsulSigns.Proof : 0);
        if (points < ConsulSigns.Proof)
        {
            return points == 0 ? ConsulRole.None : ConsulRole.Unclear;
        }

        HashSet<string> used =
        [
            .. ConsulContainer.ConfigMaps(podSpec).Select(static reference => reference.Text("name")),
        ];
        if (
            ConsulSigns.IsServer(container)
            || configMaps
                .Where(map => used.Contains(map.Name()))
                .SelectMany(static map => map.Map("data"))
                .Any(static entry => ConsulSigns.IsServerSetting(entry.Key, entry.Value))
        )
        {
            return ConsulRole.Server;
        }

        // Labels and ports can belong to another program, for example Vault with Consul as a sidecar.
        bool isMain = isNamed || (ConsulSigns.IsNamed(container) && ConsulContainer.IsMain(podSpec));
        if (isMain && (HasComponent(ownLabels, "server") || HasComponent(podLabels, "server")))
        {
            return ConsulRole.Server;
        }

        if (ConsulSigns.IsClient(container) || HasComponent(podLabels, "client"))
        {
            return ConsulRole.Client;
        }

        return isMain && kind == PetSetKind.StatefulSet && ConsulContainer.Declares(container, ConsulSigns.ServerPort)
            ? ConsulRole.Server
            : ConsulRole.Agent;
    }

    private static bool HasComponent(Dictionary<string, string> labels, string component) =>
        labels.GetValueOrDefault("component") == component
        || labels.GetValueOrDefault(PetSetLabels.Component) == component;
}
