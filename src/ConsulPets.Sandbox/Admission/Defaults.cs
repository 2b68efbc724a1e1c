using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Admission;

/// <summary>
/// Sets the fields that a manifest omits, as the API server does. Controllers rely on them, and
/// <c>Compare-ConsulPetSet</c> expects them.
/// </summary>
internal static class Defaults
{
    public const string DefaultClassAnnotation = "storageclass.kubernetes.io/is-default-class";

    private static readonly string[] Probes = ["livenessProbe", "readinessProbe", "startupProbe"];

    // A path applies only where its parent exists. "[]" stands for each item of a list.
    private static readonly (string Path, JsonNode Value)[] PodSpecDefaults =
    [
        ("dnsPolicy", "ClusterFirst"),
        ("restartPolicy", "Always"),
        ("schedulerName", "default-scheduler"),
        ("securityContext", new JsonObject()),
        ("terminationGracePeriodSeconds", 30),
        .. new[] { "containers[]", "initContainers[]" }.SelectMany(GetContainerDefaults),
        ("volumes[].configMap.defaultMode", 420),
        ("volumes[].secret.defaultMode", 420),
        ("volumes[].projected.defaultMode", 420),
        ("volumes[].projected.sources[].serviceAccountToken.expirationSeconds", 3600),
        ("volumes[].projected.sources[].downwardAPI.items[].fieldRef.apiVersion", "v1"),
        ("volumes[].downwardAPI.defaultMode", 420),
        ("volumes[].downwardAPI.items[].fieldRef.apiVersion", "v1"),
        ("volumes[].hostPath.type", ""),
    ];

    private static readonly Dictionary<string, (string Path, JsonNode Value)[]> DefaultsByKind = new()
    {
        ["Pod"] =
        [
            ("spec.enableServiceLinks", true),
            ("status", new JsonObject { ["phase"] = "Pending" }),
            .. PodSpecDefaults.Select(static field => ($"spec.{field.Path}", field.Value)),
        ],
        ["StatefulSet"] =
        [
            ("spec.podManagementPolicy", "OrderedReady"),
            ("spec.replicas", 1),
            ("spec.revisionHistoryLimit", 10),
            (
                "spec.updateStrategy",
                new JsonObject
                {
                    ["type"] = "RollingUpdate",
                    ["rollingUpdate"] = new JsonObject { ["partition"] = 0 },
                }
            ),
            ("spec.updateStrategy.type", "RollingUpdate"),
            ("spec.updateStrategy.rollingUpdate.partition", 0),
            (
                "spec.persistentVolumeClaimRetentionPolicy",
                new JsonObject { ["whenDeleted"] = "Retain", ["whenScaled"] = "Retain" }
            ),
            ("spec.persistentVolumeClaimRetentionPolicy.whenDeleted", "Retain"),
            ("spec.persistentVolumeClaimRetentionPolicy.whenScaled", "Retain"),
            ("spec.volumeClaimTemplates[].apiVersion", "v1"),
            ("spec.volumeClaimTemplates[].kind", "PersistentVolumeClaim"),
            ("spec.volumeClaimTemplates[].spec.volumeMode", "Filesystem"),
            ("spec.volumeClaimTemplates[].status", new JsonObject { ["phase"] = "Pending" }),
            .. PodSpecDefaults.Select(static field => ($"spec.template.spec.{field.Path}", field.Value)),
        ],
        ["DaemonSet"] =
        [
            ("spec.revisionHistoryLimit", 10),
            (
                "spec.updateStrategy",
                new JsonObject
                {
                    ["type"] = "RollingUpdate",
                    ["rollingUpdate"] = new JsonObject { ["maxUnavailable"] = 1 },
                }
            ),
            ("spec.updateStrategy.type", "RollingUpdate"),
            ("spec.updateStrategy.rollingUpdate.maxUnavailable", 1),
            ("spec.updateStrategy.rollingUpdate.maxSurge", 0),
            .. PodSpecDefaults.Select(static field => ($"spec.template.spec.{field.Path}", field.Value)),
        ],
        ["Service"] =
        [
            ("spec.type", "ClusterIP"),
            ("spec.sessionAffinity", "None"),
            ("spec.internalTrafficPolicy", "Cluster"),
            ("spec.ports[].protocol", "TCP"),
        ],
        ["PersistentVolumeClaim"] =
        [
            ("spec.volumeMode", "Filesystem"),
            ("status", new JsonObject { ["phase"] = "Pending" }),
        ],
        ["PersistentVolume"] =
        [
            ("spec.volumeMode", "Filesystem"),
            ("spec.persistentVolumeReclaimPolicy", "Retain"),
            ("status", new JsonObject { ["phase"] = "Pending" }),
        ],
        ["StorageClass"] = [("reclaimPolicy", "Delete"), ("volumeBindingMode", "Immediate")],
        ["Secret"] = [("type", "Opaque")],
        ["RoleBinding"] = [("roleRef.apiGroup", "rbac.authorization.k8s.io")],
        ["ClusterRoleBinding"] = [("roleRef.apiGroup", "rbac.authorization.k8s.io")],
        ["Endpoints"] = [("subsets[].ports[].protocol", "TCP")],
        ["EndpointSlice"] = [("ports[].name", ""), ("ports[].protocol", "TCP")],
    };

    /// <param name="live">The existing object. Null for a new one.</param>
    /// <exception cref="ApiException">A Pod names a service account that does not exist.</exception>
    public static void Fill(ObjectStore store, ResourceKind kind, JsonObject json, JsonObject? live)
    {
        foreach ((string path, JsonNode value) in DefaultsByKind.GetValueOrDefault(kind.Kind, []))
        {
            SetIfMissing(json, path, value);
        }

        switch (kind.Kind)
        {
            case "Pod":
                FillPodSpec(json.GetOrAddObject("spec"));
                if (live is null)
                {
                    PodAdmission.Admit(store, json);
                }

                break;
            case "StatefulSet" or "DaemonSet":
                FillPodSpec(json.GetOrAddObject("spec", "template", "spec"));
                break;
            case "Service":
                FillService(json.GetOrAddObject("spec"), live);
                break;
            case "Secret":
                EncodeStringData(json);
                break;
            case "PersistentVolumeClaim" when live is null && json.GetNode("spec", "storageClassName") is null:
                json.GetOrAddObject("spec").SetOrRemove("storageClassName", FindDefaultStorageClass(store));
                break;
            case "Namespace":
                FillNamespace(json, live);
                break;
        }
    }

    private static IEnumerable<(string Path, JsonNode Value)> GetContainerDefaults(string container) =>
        [
            ($"{container}.terminationMessagePath", "/dev/termination-log"),
            ($"{container}.terminationMessagePolicy", "File"),
            ($"{container}.resources", new JsonObject()),
            ($"{container}.ports[].protocol", "TCP"),
            ($"{container}.env[].valueFrom.fieldRef.apiVersion", "v1"),
            ($"{container}.lifecycle.postStart.httpGet.scheme", "HTTP"),
            ($"{container}.lifecycle.preStop.httpGet.scheme", "HTTP"),
            .. Probes.SelectMany(probe =>
                new (string, JsonNode)[]
                {
                    ($"{container}.{probe}.timeoutSeconds", 1),
                    ($"{container}.{probe}.periodSeconds", 10),
                    ($"{container}.{probe}.successThreshold", 1),
                    ($"{container}.{probe}.failureThreshold", 3),
                    ($"{container}.{probe}.httpGet.path", "/"),
                    ($"{container}.{probe}.httpGet.scheme", "HTTP"),
                }
            ),
        ];

    private static void SetIfMissing(JsonObject json, string path, JsonNode value)
    {
        string[] segments = path.Split('.', 2);
        if (segments.Length == 1)
        {
            bool isMissing = json[path] is null or JsonObject { Count: 0 } || json.GetString(path) is "";
            if (isMissing)
            {
                json[path] = value.DeepClone();
            }

            return;
        }

        string name = segments[0];
        string remainingPath = segments[1];
        if (json.GetObject(name) is { } child)
        {
            SetIfMissing(child, remainingPath, value);
        }
        else if (name.EndsWith("[]", StringComparison.Ordinal))
        {
            foreach (JsonObject item in json.GetObjects(name[..^2]))
            {
                SetIfMissing(item, remainingPath, value);
            }
        }
    }

    private static void FillPodSpec(JsonObject spec)
    {
        // Kubernetes still writes the old name of this field.
        string? account = spec.GetString("serviceAccountName") ?? spec.GetString("serviceAccount");
        if (!string.IsNullOrEmpty(account))
        {
            spec["serviceAccountName"] = account;
            spec["serviceAccount"] = account;
        }

        foreach (JsonObject container in spec.GetObjects("initContainers").Concat(spec.GetObjects("containers")))
        {
            string image = container.GetString("image") ?? string.Empty;
            container["imagePullPolicy"] ??= IsLatest(image) ? "Always" : "IfNotPresent";
        }

        foreach (JsonObject volume in spec.GetObjects("volumes"))
        {
            bool hasOnlyName = volume.All(static field => field.Key == "name");
            if (hasOnlyName)
            {
                volume["emptyDir"] = new JsonObject();
            }
        }
    }

    // A colon before the last slash belongs to the port of a registry.
    private static bool IsLatest(string image)
    {
        string name = image[(image.LastIndexOf('/') + 1)..];
        return name.EndsWith(":latest", StringComparison.Ordinal) || name.IndexOfAny([':', '@']) < 0;
    }

    private static void FillService(JsonObject spec, JsonObject? live)
    {
        foreach (JsonObject port in spec.GetObjects("ports"))
        {
            port["targetPort"] ??= port["port"]?.DeepClone();
        }

        if (spec.GetString("type") == "LoadBalancer")
        {
            spec["allocateLoadBalancerNodePorts"] ??= true;
        }

        if (spec.GetString("type") is "LoadBalancer" or "NodePort")
        {
            spec["externalTrafficPolicy"] ??= "Cluster";
        }

        foreach (string field in ServiceAddresses.Fields)
        {
            spec.SetOrRemove(field, spec[field] ?? live.GetNode("spec", field));
        }
    }

    private static void EncodeStringData(JsonObject secret)
    {
        foreach ((string key, string text) in secret.GetStringMap("stringData"))
        {
            secret.GetOrAddObject("data")[key] = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        }

        secret.Remove("stringData");
    }

    private static string? FindDefaultStorageClass(ObjectStore store) =>
        store
            .List(ResourceKinds.StorageClasses.Group, ResourceKinds.StorageClasses.Plural)
            .Items.FirstOrDefault(static item =>
                item.Json.GetString("metadata", "annotations", DefaultClassAnnotation) == "true"
            )
            ?.Name;

    // The finalizer keeps a namespace until its content is deleted. Only the namespace controller removes it.
    private static void FillNamespace(JsonObject json, JsonObject? live)
    {
        json.GetOrAddObject("metadata", "labels")["kubernetes.io/metadata.name"] = json.GetString("metadata", "name");
        if (live is null)
        {
            json.GetOrAddObject("spec")["finalizers"] = new JsonArray("kubernetes");
            json.GetOrAddObject("status")["phase"] = "Active";
        }
        else if (live.GetNode("metadata", "deletionTimestamp") is null)
        {
            json.GetOrAddObject("spec").SetOrRemove("finalizers", live.GetNode("spec", "finalizers"));
        }
    }
}
