using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Tables;

/// <summary>The columns of each kind, after the name.</summary>
internal static class TableColumns
{
    private static readonly TableColumn Age = new("Age", static json =>
        FormatAge(json, "metadata", "creationTimestamp")
    );
    private static readonly TableColumn Role = new("Role", static json =>
        $"{json.GetString("roleRef", "kind")}/{json.GetString("roleRef", "name")}"
    );

    private static readonly Dictionary<ResourceKind, TableColumn[]> ColumnsByKind = new()
    {
        [ResourceKinds.Namespaces] = [TextColumn("Status", "status", "phase"), Age],
        [ResourceKinds.Nodes] =
        [
            new("Status", DescribeNodeStatus),
            Age,
            TextColumn("Version", "status", "nodeInfo", "kubeletVersion"),
        ],
        [ResourceKinds.Pods] =
        [
            new("Ready", FormatReadyContainers),
            new("Status", DescribePodStatus),
            new("Restarts", static pod =>
                GetContainerStatuses(pod).Sum(static container => container.GetNumber("restartCount") ?? 0)
            ),
            Age,
            TextColumn("IP", "status", "podIP") with
            {
                IsWide = true,
            },
            TextColumn("Node", "spec", "nodeName") with
            {
                IsWide = true,
            },
        ],
        [ResourceKinds.Services] =
        [
            TextColumn("Type", "spec", "type"),
            TextColumn("Cluster-IP", "spec", "clusterIP"),
            new("Port(s)", FormatPorts),
            Age,
        ],
        [ResourceKinds.Endpoints] = [new("Endpoints", FormatAddresses), Age],
        [ResourceKinds.ConfigMaps] = [CountColumn("Data", "data"), Age],
        [ResourceKinds.Secrets] = [TextColumn("Type", "type"), CountColumn("Data", "data"), Age],
        [ResourceKinds.Claims] =
        [
            TextColumn("Status", "status", "phase"),
            TextColumn("Volume", "spec", "volumeName"),
            TextColumn("Capacity", "status", "capacity", "storage"),
            TextColumn("StorageClass", "spec", "storageClassName"),
            Age,
        ],
        [ResourceKinds.Volumes] =
        [
            TextColumn("Capacity", "spec", "capacity", "storage"),
            TextColumn("Reclaim Policy", "spec", "persistentVolumeReclaimPolicy"),
            TextColumn("Status", "status", "phase"),
            TextColumn("Claim", "spec", "claimRef", "name"),
            TextColumn("StorageClass", "spec", "storageClassName"),
            Age,
        ],
        [ResourceKinds.StorageClasses] =
        [
            TextColumn("Provisioner", "provisioner"),
            TextColumn("ReclaimPolicy", "reclaimPolicy"),
            Age,
        ],
        [ResourceKinds.Events] =
        [
            new("Last Seen", static json =>
                FormatAge(json, json.GetString("lastTimestamp") is null ? "eventTime" : "lastTimestamp")
            ),
            TextColumn("Type", "type"),
            TextColumn("Reason", "reason"),
            new("Object", FormatInvolvedObject),
            TextColumn("Message", "message"),
        ],
        [ResourceKinds.StatefulSets] = [new("Ready", FormatReadyReplicas), Age, ImagesColumn()],
        [ResourceKinds.DaemonSets] =
        [
            NumberColumn("Desired", "status", "desiredNumberScheduled"),
            NumberColumn("Current", "status", "currentNumberScheduled"),
            NumberColumn("Ready", "status", "numberReady"),
            NumberColumn("Up-to-date", "status", "updatedNumberScheduled"),
            NumberColumn("Available", "status", "numberAvailable"),
            Age,
            ImagesColumn(),
        ],
        [ResourceKinds.ControllerRevisions] = [NumberColumn("Revision", "revision"), Age],
        [ResourceKinds.DisruptionBudgets] =
        [
            new("Min Available", static json => json.GetNode("spec", "minAvailable")?.ToString() ?? "N/A"),
            new("Max Unavailable", static json => json.GetNode("spec", "maxUnavailable")?.ToString() ?? "N/A"),
            NumberColumn("Allowed Disruptions", "status", "disruptionsAllowed"),
            Age,
        ],
        [ResourceKinds.Leases] = [TextColumn("Holder", "spec", "holderIdentity"), Age],
        [ResourceKinds.RoleBindings] = [Role, Age],
        [ResourceKinds.ClusterRoleBindings] = [Role, Age],
    };

    public static TableColumn[] GetColumns(ResourceKind kind) => ColumnsByKind.GetValueOrDefault(kind, [Age]);

    private static TableColumn TextColumn(string name, params string[] path) =>
        new(name, json => json.GetString(path) is { Length: > 0 } text ? text : "<none>");

    private static TableColumn NumberColumn(string name, params string[] path) =>
        new(name, json => json.GetNumber(path) ?? 0);

    private static TableColumn CountColumn(string name, string map) =>
        new(name, json => json.GetObject(map)?.Count ?? 0);

    private static TableColumn ImagesColumn() =>
        new(
            "Images",
            static json =>
                string.Join(
                    ',',
                    json.GetObjects("spec", "template", "spec", "containers")
                        .Select(static container => container.GetString("image"))
                ),
            IsWide: true
        );

    private static string FormatAge(JsonObject json, params ReadOnlySpan<string> path)
    {
        if (!DateTimeOffset.TryParse(json.GetString(path), CultureInfo.InvariantCulture, out DateTimeOffset timestamp))
        {
            return "<unknown>";
        }

        TimeSpan age = DateTimeOffset.UtcNow - timestamp;
        return age switch
        {
            { TotalMinutes: < 2 } => $"{Math.Max(0, (int)age.TotalSeconds)}s",
            { TotalHours: < 3 } => $"{(int)age.TotalMinutes}m",
            { TotalDays: < 2 } => $"{(int)age.TotalHours}h",
            _ => $"{(int)age.TotalDays}d",
        };
    }

    private static IEnumerable<JsonObject> GetContainerStatuses(JsonObject pod) =>
        pod.GetObjects("status", "containerStatuses");

    private static JsonNode? FormatReadyContainers(JsonObject pod)
    {
        int readyCount = GetContainerStatuses(pod).Count(IsReady);
        int totalCount = pod.GetObjects("spec", "containers").Count();
        return $"{readyCount}/{totalCount}";
    }

    private static JsonNode? FormatReadyReplicas(JsonObject set)
    {
        long readyReplicas = set.GetNumber("status", "readyReplicas") ?? 0;
        long desiredReplicas = set.GetNumber("spec", "replicas") ?? 0;
        return $"{readyReplicas}/{desiredReplicas}";
    }

    private static JsonNode? FormatInvolvedObject(JsonObject json)
    {
        string? kind = json.GetString("involvedObject", "kind")?.ToLowerInvariant();
        string? name = json.GetString("involvedObject", "name");
        return $"{kind}/{name}";
    }

    private static bool IsReady(JsonObject container) => container.GetBoolean("ready") == true;

    // The reason why a container does not run is more useful than the phase of the Pod.
    private static JsonNode? DescribePodStatus(JsonObject pod)
    {
        if (pod.GetString("metadata", "deletionTimestamp") is not null)
        {
            return "Terminating";
        }

        string? initContainerReason = pod.GetObjects("status", "initContainerStatuses")
            .Select(FindStateReason)
            .FirstOrDefault(static reason => reason is not (null or "Completed"));
        if (initContainerReason is not null)
        {
            return $"Init:{initContainerReason}";
        }

        string? containerReason = GetContainerStatuses(pod)
            .Select(FindStateReason)
            .FirstOrDefault(static reason => reason is not null);
        return containerReason ?? pod.GetString("status", "reason") ?? pod.GetString("status", "phase");
    }

    private static string? FindStateReason(JsonObject container) =>
        container.GetString("state", "waiting", "reason") ?? container.GetString("state", "terminated", "reason");

    private static JsonNode? DescribeNodeStatus(JsonObject node)
    {
        string status = PodState.IsReady(node) ? "Ready" : "NotReady";
        return node.GetBoolean("spec", "unschedulable") == true ? $"{status},SchedulingDisabled" : status;
    }

    private static JsonNode? FormatPorts(JsonObject service) =>
        string.Join(
            ',',
            service
                .GetObjects("spec", "ports")
                .Select(static port => $"{port.GetNumber("port")}/{port.GetString("protocol") ?? "TCP"}")
        );

    private static JsonNode? FormatAddresses(JsonObject endpoints) =>
        string.Join(
            ',',
            endpoints
                .GetObjects("subsets")
                .SelectMany(static subset => subset.GetObjects("addresses"))
                .Select(static address => address.GetString("ip"))
        );
}
