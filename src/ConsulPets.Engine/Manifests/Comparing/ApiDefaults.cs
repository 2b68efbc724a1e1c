using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// The values that the API server sets for omitted fields. They have not changed since Kubernetes 1.20
/// (pkg/apis/core/v1/defaults.go, pkg/apis/apps/v1/defaults.go).
/// </summary>
/// <remarks>
/// <c>managedFields</c> cannot replace this table, because they are reliable only for server-side apply.
/// </remarks>
internal static class ApiDefaults
{
    private const string Pod = "spec.template.spec";

    // The paths are those of JsonObjects.ObjectsAt, the values are JSON.
    private static readonly (string Path, string Value)[] WorkloadDefaults =
    [
        ("spec.podManagementPolicy", "\"OrderedReady\""),
        ("spec.revisionHistoryLimit", "10"),
        ("spec.minReadySeconds", "0"),
        ("spec.persistentVolumeClaimRetentionPolicy.whenDeleted", "\"Retain\""),
        ("spec.persistentVolumeClaimRetentionPolicy.whenScaled", "\"Retain\""),
        ("spec.persistentVolumeClaimRetentionPolicy", "{}"),
        ("spec.volumeClaimTemplates[].apiVersion", "\"v1\""),
        ("spec.volumeClaimTemplates[].kind", "\"PersistentVolumeClaim\""),
        ("spec.volumeClaimTemplates[].spec.volumeMode", "\"Filesystem\""),
        ($"{Pod}.dnsPolicy", "\"ClusterFirst\""),
        ($"{Pod}.restartPolicy", "\"Always\""),
        ($"{Pod}.schedulerName", "\"default-scheduler\""),
        ($"{Pod}.terminationGracePeriodSeconds", "30"),
        ($"{Pod}.enableServiceLinks", "true"),
        ($"{Pod}.securityContext", "{}"),
        .. GetVolumeDefaults($"{Pod}.volumes[]"),
        .. GetVolumeDefaults($"{Pod}.volumes[].projected.sources[]"),
        ($"{Pod}.volumes[].projected.defaultMode", "420"),
        ($"{Pod}.volumes[].hostPath.type", "\"\""),
        ($"{Pod}.volumes[].projected.sources[].serviceAccountToken.expirationSeconds", "3600"),
        .. GetContainerDefaults($"{Pod}.containers[]"),
        .. GetContainerDefaults($"{Pod}.initContainers[]"),
    ];

    private static readonly (string Path, string Value)[] ServiceDefaults =
    [
        ("spec.type", "\"ClusterIP\""),
        ("spec.sessionAffinity", "\"None\""),
        ("spec.sessionAffinityConfig.clientIP.timeoutSeconds", "10800"),
        ("spec.sessionAffinityConfig.clientIP", "{}"),
        ("spec.sessionAffinityConfig", "{}"),
        ("spec.internalTrafficPolicy", "\"Cluster\""),
        ("spec.externalTrafficPolicy", "\"Cluster\""),
        ("spec.allocateLoadBalancerNodePorts", "true"),
        ("spec.publishNotReadyAddresses", "false"),
    ];

    // Exported manifests keep these. Without a protocol, kubectl merges two ports of the same number
    // (kubernetes/kubernetes#39188). Without a partition, the controller of Kubernetes 1.20 recreates a deleted Pod
    // from the old template (newVersionedStatefulSetPod).
    private static readonly (string Path, string Value)[] ExportedDefaults =
    [
        ("spec.ports[].protocol", "\"TCP\""),
        ($"{Pod}.containers[].ports[].protocol", "\"TCP\""),
        ($"{Pod}.initContainers[].ports[].protocol", "\"TCP\""),
        ("spec.updateStrategy.rollingUpdate.partition", "0"),
        ("spec.updateStrategy.rollingUpdate.maxUnavailable", "1"),
        ("spec.updateStrategy.rollingUpdate.maxSurge", "0"),
        ("spec.updateStrategy.rollingUpdate", "{}"),
        ("spec.updateStrategy.type", "\"RollingUpdate\""),
        ("spec.updateStrategy", "{}"),
    ];

    public static bool AreKnown(string kind) =>
        kind
            is "StatefulSet"
                or "DaemonSet"
                or "Service"
                or "ConfigMap"
                or "Secret"
                or "ServiceAccount"
                or "PodDisruptionBudget";

    /// <summary>Removes fields that have their default value.</summary>
    /// <param name="forComparing">Whether to also remove the defaults that an exported manifest keeps.</param>
    public static void Remove(JsonObject item, bool forComparing)
    {
        string kind = (string?)item["kind"] ?? string.Empty;
        if (kind is "StatefulSet" or "DaemonSet")
        {
            Remove(item, WorkloadDefaults);
            RemovePullPolicies(item, forComparing);
            RemoveHostPorts(item);
        }
        else if (kind == "Service")
        {
            Remove(item, ServiceDefaults);
            RemoveTargetPorts(item);
        }
        else if (kind == "Secret")
        {
            Remove(item, [("type", "\"Opaque\"")]);
        }

        if (forComparing)
        {
            Remove(item, ExportedDefaults);
        }
    }

    private static IEnumerable<(string Path, string Value)> GetVolumeDefaults(string volume) =>
        [
            ($"{volume}.configMap.defaultMode", "420"),
            ($"{volume}.secret.defaultMode", "420"),
            ($"{volume}.downwardAPI.defaultMode", "420"),
            ($"{volume}.downwardAPI.items[].fieldRef.apiVersion", "\"v1\""),
        ];

    private static IEnumerable<(string Path, string Value)> GetContainerDefaults(string container) =>
        [
            ($"{container}.terminationMessagePath", "\"/dev/termination-log\""),
            ($"{container}.terminationMessagePolicy", "\"File\""),
            ($"{container}.resources", "{}"),
            ($"{container}.env[].valueFrom.fieldRef.apiVersion", "\"v1\""),
            ($"{container}.env[].valueFrom.resourceFieldRef.divisor", "\"0\""),
            .. GetProbeDefaults($"{container}.livenessProbe"),
            .. GetProbeDefaults($"{container}.readinessProbe"),
            .. GetProbeDefaults($"{container}.startupProbe"),
            ($"{container}.lifecycle.postStart.httpGet.scheme", "\"HTTP\""),
            ($"{container}.lifecycle.preStop.httpGet.scheme", "\"HTTP\""),
        ];

    private static (string Path, string Value)[] GetProbeDefaults(string probe) =>
        [
            ($"{probe}.timeoutSeconds", "1"),
            ($"{probe}.periodSeconds", "10"),
            ($"{probe}.successThreshold", "1"),
            ($"{probe}.failureThreshold", "3"),
            ($"{probe}.httpGet.scheme", "\"HTTP\""),
            ($"{probe}.httpGet.path", "\"/\""),
        ];

    private static void Remove(JsonObject item, IEnumerable<(string Path, string Value)> defaults)
    {
        foreach ((string path, string value) in defaults)
        {
            int lastDot = path.LastIndexOf('.');
            string key = path[(lastDot + 1)..];
            foreach (JsonObject parent in lastDot < 0 ? [item] : item.ObjectsAt(path[..lastDot]))
            {
                if (parent[key] is { } actualValue && JsonNode.DeepEquals(actualValue, JsonNode.Parse(value)))
                {
                    parent.Remove(key);
                }
            }
        }
    }

    private static void RemovePullPolicies(JsonObject item, bool forComparing)
    {
        foreach (
            JsonObject container in item.ObjectsAt($"{Pod}.containers[]")
                .Concat(item.ObjectsAt($"{Pod}.initContainers[]"))
        )
        {
            bool hasFloatingTag = (string?)container["image"] is { } image && ImageReference.Parse(image).IsFloating;
            string defaultPolicy = hasFloatingTag ? "Always" : "IfNotPresent";
            if (forComparing)
            {
                // The default depends on the image. Two objects with different images can have the same policy, so
                // compare explicit values.
                container["imagePullPolicy"] ??= defaultPolicy;
            }
            else if ((string?)container["imagePullPolicy"] == defaultPolicy)
            {
                container.Remove("imagePullPolicy");
            }
        }
    }

    // Older clusters set the host ports of Pods in the host network.
    private static void RemoveHostPorts(JsonObject item)
    {
        if (item["spec"]?["template"]?["spec"]?["hostNetwork"]?.ToString() != "true")
        {
            return;
        }

        foreach (JsonObject port in item.ObjectsAt($"{Pod}.containers[].ports[]"))
        {
            if (JsonNode.DeepEquals(port["hostPort"], port["containerPort"]))
            {
                port.Remove("hostPort");
            }
        }
    }

    private static void RemoveTargetPorts(JsonObject item)
    {
        foreach (JsonObject port in item.ObjectsAt("spec.ports[]"))
        {
            if (JsonNode.DeepEquals(port["targetPort"], port["port"]))
            {
                port.Remove("targetPort");
            }
        }
    }
}
