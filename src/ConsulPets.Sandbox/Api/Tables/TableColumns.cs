using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Tables;

/// <summary>The columns of each kind, after the name.</summary>
internal static class TableColumns
{
    private static readonly TableColumn Age = new("Age", static json => AgeOf(json, "metadata", "creationTimestamp"));
    private static readonly TableColumn Role = new("Role", static json =>
        $"{json.Text("roleRef", "kind")}/{json.Text("roleRef", "name")}"
    );

    private static readonly Dictionary<ResourceKind, TableColumn[]> Known = new()
    {
        [ResourceKinds.Namespaces] = [Text("Status", "status", "phase"), Age],
        [ResourceKinds.Nodes] =
        [
            new("Status", NodeStatus),
            Age,
            Text("Version", "status", "nodeInfo", "kubeletVersion"),
        ],
        [ResourceKinds.Pods] =
        [
            new("Ready", static pod => $"{Containers(pod).Count(IsReady)}/{pod.Items("spec", "containers").Count()}"),
            new("Status", PodStatus),
            new("Restarts", static pod =>
                Containers(pod).Sum(static container => container.Number("restartCount") ?? 0)
            ),
            Age,
            Text("IP", "status", "podIP") with
            {
                IsWide = true,
            },
            Text("Node", "spec", "nodeName") with
            {
                IsWide = true,
            },
        ],
        [ResourceKinds.Services] =
        [
            Text("Type", "spec", "type"),
            Text("Cluster-IP", "spec", "clusterIP"),
            new("Port(s)", Ports),
            Age,
        ],
        [ResourceKinds.Endpoints] = [new("Endpoints", Addresses), Age],
        [ResourceKinds.ConfigMaps] = [Count("Data", "data"), Age],
        [ResourceKinds.Secrets] = [Text("Type", "type"), Count("Data", "data"), Age],
        [ResourceKinds.Claims] =
        [
            Text("Status", "status", "phase"),
            Text("Volume", "spec", "volumeName"),
            Text("Capacity", "status", "capacity", "storage"),
            Text("StorageClass", "spec", "storageClassName"),
            Age,
        ],
        [ResourceKinds.Volumes] =
        [
            Text("Capacity", "spec", "capacity", "storage"),
            Text("Reclaim Policy", "spec", "persistentVolumeReclaimPolicy"),
            Text("Status", "status", "phase"),
            Text("Claim", "spec", "claimRef", "name"),
            Text("StorageClass", "spec", "storageClassName"),
            Age,
        ],
        [ResourceKinds.StorageClasses] =
        [
            Text("Provisioner", "provisioner"),
            Text("ReclaimPolicy", "reclaimPolicy"),
            Age,
        ],
        [ResourceKinds.Events] =
        [
            new("Last Seen", static json =>
                AgeOf(json, json.Text("lastTimestamp") is null ? "eventTime" : "lastTimestamp")
            ),
            Text("Type", "type"),
            Text("Reason", "reason"),
            new("Object", static json =>
                $"{json.Text("involvedObject", "kind")?.ToLowerInvariant()}/{json.Text("involvedObject", "name")}"
            ),
            Text("Message", "message"),
        ],
        [ResourceKinds.StatefulSets] =
        [
            new("Ready", static set =>
                $"{set.Number("status", "readyReplicas") ?? 0}/{set.Number("spec", "replicas") ?? 0}"
            ),
            Age,
            Image(),
        ],
        [ResourceKinds.DaemonSets] =
        [
            Number("Desired", "status", "desiredNumberScheduled"),
            Number("Current", "status", "currentNumberScheduled"),
            Number("Ready", "status", "numberReady"),
            Number("Up-to-date", "status", "updatedNumberScheduled"),
            Number("Available", "status", "numberAvailable"),
            Age,
            Image(),
        ],
        [ResourceKinds.ControllerRevisions] = [Number("Revision", "revision"), Age],
        [ResourceKinds.DisruptionBudgets] =
        [
            new("Min Available", static json => json.At("spec", "minAvailable")?.ToString() ?? "N/A"),
            new("Max Unavailable", static json => json.At("spec", "maxUnavailable")?.ToString() ?? "N/A"),
            Number("Allowed Disruptions", "status", "disruptionsAllowed"),
            Age,
        ],
        [ResourceKinds.Leases] = [Text("Holder", "spec", "holderIdentity"), Age],
        [ResourceKinds.RoleBindings] = [Role, Age],
        [ResourceKinds.ClusterRoleBindings] = [Role, Age],
    };

    public static TableColumn[] Of(ResourceKind kind) => Known.GetValueOrDefault(kind, [Age]);

    private static TableColumn Text(string name, params string[] path) =>
        new(name, json => json.Text(path) is { Length: > 0 } text ? text : "<none>");

    private static TableColumn Number(string name, params string[] path) => new(name, json => json.Number(path) ?? 0);

    private static TableColumn Count(string name, string map) => new(name, json => json.Part(map)?.Count ?? 0);

    private static TableColumn Image() =>
        new(
            "Images",
            static json =>
                string.Join(
                    ',',
                    json.Items("spec", "template", "spec", "containers")
                        .Select(static container => container.Text("image"))
                ),
            IsWide: true
        );

    private static string AgeOf(JsonObject json, params ReadOnlySpan<string> path)
    {
        if (!DateTimeOffset.TryParse(json.Text(path), CultureInfo.InvariantCulture, out DateTimeOffset since))
        {
            return "<unknown>";
        }

        TimeSpan age = DateTimeOffset.UtcNow - since;
        return age.TotalMinutes < 2 ? $"{Math.Max(0, (int)age.TotalSeconds)}s"
            : age.TotalHours < 3 ? $"{(int)age.TotalMinutes}m"
            : age.TotalDays < 2 ? $"{(int)age.TotalHours}h"
            : $"{(int)age.TotalDays}d";
    }

    private static IEnumerable<JsonObject> Containers(JsonObject pod) => pod.Items("status", "containerStatuses");

    private static bool IsReady(JsonObject container) => container.Truth("ready") == true;

    // What keeps a container from running says more than the phase.
    private static JsonNode? PodStatus(JsonObject pod)
    {
        if (pod.Text("metadata", "deletionTimestamp") is not null)
        {
            return "Terminating";
        }

        string? initial = pod.Items("status", "initContainerStatuses")
            .Select(StateOf)
            .FirstOrDefault(static state => state is not (null or "Completed"));
        return initial is not null
            ? $"Init:{initial}"
            : Containers(pod).Select(StateOf).FirstOrDefault(static state => state is not null)
                ?? pod.Text("status", "reason")
                ?? pod.Text("status", "phase");
    }

    private static string? StateOf(JsonObject container) =>
        container.Text("state", "waiting", "reason") ?? container.Text("state", "terminated", "reason");

    private static JsonNode? NodeStatus(JsonObject node)
    {
        string status = PodState.IsReady(node) ? "Ready" : "NotReady";
        return node.Truth("spec", "unschedulable") == true ? $"{status},SchedulingDisabled" : status;
    }

    private static JsonNode? Ports(JsonObject service) =>
        string.Join(
            ',',
            service
                .Items("spec", "ports")
                .Select(static port => $"{port.Number("port")}/{port.Text("protocol") ?? "TCP"}")
        );

    private static JsonNode? Addresses(JsonObject endpoints) =>
        string.Join(
            ',',
            endpoints
                .Items("subsets")
                .SelectMany(static subset => subset.Items("addresses"))
                .Select(static address => address.Text("ip"))
        );
}
