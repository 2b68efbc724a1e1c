using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Turns an object from the cluster into a manifest: without namespace, status, defaults, and other tools' metadata, in
/// a stable order.
/// </summary>
internal static class ObjectNormalizer
{
    // The admission of GKE Autopilot records its adjustments under this prefix.
    private const string GkeAutopilotPrefix = "autopilot.gke.io/";

    // kubectl's copy of the last applied object also contains the values of a Secret.
    private static readonly string[] ToolAnnotations =
    [
        "kubectl.kubernetes.io/last-applied-configuration",
        "deprecated.daemonset.template.generation",
        OperationState.AnnotationName,
        UnfinishedOperation.RestoreAnnotation,
        UpgradeSnapshot.AnnotationName,
        PausedRollout.AnnotationName,
        ObservedWorkload.IncompleteAnnotation,
        ObservedWorkload.GuardRemovedAnnotation,
        ProtectionGoal.AnnotationName,
        UnfinishedOperation.RepairAnnotation,
        UnfinishedOperation.GuardedRepairAnnotation,
        UnfinishedOperation.RepairIndexAnnotation,
        DataLoss.AcceptedAnnotation,
        DataIdentity.AnnotationName,
        TemporarySelector.Annotation,
    ];

    // In these maps, an empty string is a value.
    private static readonly string[] UserMaps =
    [
        "data",
        "stringData",
        "binaryData",
        "labels",
        "annotations",
        "matchLabels",
        "nodeSelector",
    ];

    // For these fields, false and missing have different meanings.
    private static readonly string[] DefaultsToTrue =
    [
        "automountServiceAccountToken",
        "enableServiceLinks",
        "allowPrivilegeEscalation",
        "allocateLoadBalancerNodePorts",
        "hostUsers",
    ];

    private static readonly string[] DefaultsToZero = ["initialDelaySeconds", "minReadySeconds", "partition"];

    private static readonly string[] LeadingKeys = ["apiVersion", "kind", "metadata", "name"];

    /// <param name="resource">The kind, which items of a list do not contain.</param>
    /// <param name="forComparing">Whether to remove all defaults, and to keep the tools' metadata.</param>
    public static JsonObject Normalize(KubernetesResource resource, JsonElement item, bool forComparing = false) =>
        Normalize(resource, JsonObject.Create(item)!, forComparing);

    /// <inheritdoc cref="Normalize(KubernetesResource, JsonElement, bool)"/>
    public static JsonObject Normalize(KubernetesResource resource, JsonObject original, bool forComparing)
    {
        JsonObject item = original.DeepClone().AsObject();
        item["apiVersion"] = resource.ApiVersion;
        item["kind"] = resource.Kind;
        string? managedFields = null;
        bool isFromCluster = item["metadata"]?["resourceVersion"] is not null;
        if (isFromCluster)
        {
            managedFields = item["metadata"]!["managedFields"]?.ToJsonString() ?? string.Empty;
        }
        item["metadata"] = NormalizeMetadata(item["metadata"] as JsonObject, forComparing);
        item.Remove("status");
        switch (resource.Kind)
        {
            case "Service" when item["spec"] is JsonObject spec:
                RemoveAllocatedFields(spec, managedFields);
                break;
            case "Secret" when item["stringData"] is JsonObject texts:
                JsonObject data = item["data"] as JsonObject ?? [];
                foreach ((string key, JsonNode? text) in texts)
                {
                    data[key] = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{text}"));
                }

                item["data"] = data;
                item.Remove("stringData");
                break;
            case "ServiceAccount":
                // The token's Secret, which a controller created before Kubernetes 1.24.
                item.Remove("secrets");
                break;
            case "StatefulSet" or "DaemonSet":
                RemoveObsoleteFields(item);
                RemovePause(item, original["metadata"]?["annotations"]?[OperationAnnotation.Name]?.ToString());
                break;
        }

        ApiDefaults.Remove(item, forComparing);
        if (forComparing)
        {
            RemoveEmptyValues(item);
        }

        // Parsed again, because JsonNode.DeepEquals distinguishes parsed numbers from created ones.
        return JsonNode.Parse(SortKeys(item)!.ToJsonString(), documentOptions: JsonObjects.Deep)!.AsObject();
    }

    // The API server omits empty values, and a manifest can contain them.
    private static void RemoveEmptyValues(JsonNode? node)
    {
        if (node is JsonArray list)
        {
            foreach (JsonNode? item in list)
            {
                RemoveEmptyValues(item);
            }
        }
        else if (node is JsonObject map)
        {
            foreach ((string key, JsonNode? value) in map.ToArray())
            {
                if (!UserMaps.Contains(key))
                {
                    RemoveEmptyValues(value);
                }

                if (IsEmpty(key, value))
                {
                    map.Remove(key);
                }
            }
        }
    }

    private static bool IsEmpty(string key, JsonNode? value) =>
        value switch
        {
            null or JsonObject { Count: 0 } or JsonArray { Count: 0 } => true,
            JsonValue text when text.TryGetValue(out string? content) => content.Length == 0,
            JsonValue flag when flag.TryGetValue(out bool isTrue) => !isTrue && !DefaultsToTrue.Contains(key),
            JsonValue number when DefaultsToZero.Contains(key) && number.TryGetValue(out int amount) => amount == 0,
            _ => false,
        };

    private static JsonObject NormalizeMetadata(JsonObject? original, bool keepTracking)
    {
        var metadata = new JsonObject { ["name"] = original?["name"]?.DeepClone() };
        foreach (string field in (string[])["labels", "annotations"])
        {
            var keptEntries = new JsonObject();
            foreach ((string key, JsonNode? value) in original?[field] as JsonObject ?? [])
            {
                if (ToolAnnotations.Contains(key) || key.StartsWith(GkeAutopilotPrefix, StringComparison.Ordinal))
                {
                    continue;
                }

                if (keepTracking || !ManagingTool.IsTrackingMetadata(key, value?.ToString()))
                {
                    keptEntries[key] = value?.DeepClone();
                }
            }

            if (keptEntries.Count > 0)
            {
                metadata[field] = keptEntries;
            }
        }

        return metadata;
    }

    // Removes the addresses and node ports that the cluster allocated. If a user requested them, managedFields contains
    // them, because the cluster allocates after it records the fields (kubernetes, pkg/registry/core/service/storage).
    // A manifest has no managedFields, and all its fields are requested.
    private static void RemoveAllocatedFields(JsonObject spec, string? managedFields)
    {
        bool IsAllocated(string field) =>
            managedFields is not null && !managedFields.Contains($"\"f:{field}\"", StringComparison.Ordinal);
        if ((string?)spec["clusterIP"] != "None" && IsAllocated("clusterIP"))
        {
            spec.Remove("clusterIP");
        }

        if (IsAllocated("ipFamilies"))
        {
            spec.Remove("ipFamilies");
        }

        if (IsAllocated("ipFamilyPolicy") || (string?)spec["ipFamilyPolicy"] == "SingleStack")
        {
            spec.Remove("ipFamilyPolicy");
        }

        spec.Remove("clusterIPs");
        spec.Remove("healthCheckNodePort");
        if (IsAllocated("nodePort"))
        {
            foreach (JsonObject port in spec.ObjectsAt("ports[]"))
            {
                port.Remove("nodePort");
            }
        }
    }

    private static void RemoveObsoleteFields(JsonObject item)
    {
        // serviceAccount is the deprecated name of serviceAccountName.
        if (item["spec"]?["template"]?["spec"] is JsonObject pod && pod["serviceAccountName"] is not null)
        {
            pod.Remove("serviceAccount");
        }

        foreach (JsonObject claim in item.ObjectsAt("spec.volumeClaimTemplates[]"))
        {
            claim.Remove("status");
        }
    }

    // An unfinished update has paused the rollout. From a manifest, the pause would return with each apply.
    private static void RemovePause(JsonObject item, string? operation)
    {
        bool isStatefulSet = (string?)item["kind"] == "StatefulSet";
        PetSetKind kind = isStatefulSet ? PetSetKind.StatefulSet : PetSetKind.DaemonSet;
        var state = OperationAnnotation.Read<OperationState>(
            OperationAnnotation.Name,
            operation,
            kind,
            $"{item["metadata"]!["name"]}"
        );
        OperationState? update = state?.ReplacedOperation ?? state;
        if (update is null || update.TemplateHash is null)
        {
            return;
        }

        var strategy = new JsonObject { ["type"] = update.OriginalSettings.OnDelete ? "OnDelete" : "RollingUpdate" };
        if (isStatefulSet && !update.OriginalSettings.OnDelete)
        {
            strategy["rollingUpdate"] = new JsonObject { ["partition"] = update.OriginalSettings.Partition };
        }

        item["spec"]!["updateStrategy"] = strategy;
    }

    private static int GetKeyRank(string key)
    {
        int index = Array.IndexOf(LeadingKeys, key);
        return index >= 0 ? index : LeadingKeys.Length;
    }

    private static JsonNode? SortKeys(JsonNode? node) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.Where(static entry => entry.Value is not null)
                    .OrderBy(static entry => GetKeyRank(entry.Key))
                    .ThenBy(static entry => entry.Key, StringComparer.Ordinal)
                    .Select(static entry => KeyValuePair.Create(entry.Key, SortKeys(entry.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(SortKeys)]),
            _ => node?.DeepClone(),
        };
}
