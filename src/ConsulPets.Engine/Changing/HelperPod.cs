using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Builds Pods that do one task for a set. They use the image of the servers, and can run wherever the servers can.
/// </summary>
internal static class HelperPod
{
    private static readonly string[] InheritedFields =
    [
        "runtimeClassName",
        "securityContext",
        "serviceAccountName",
        .. PodSetting.All.Where(static setting => setting.Owner == "spec").Select(static setting => setting.Field),
    ];

    /// <param name="owner">Kubernetes deletes the Pod together with this object. Null if there is none yet.</param>
    /// <param name="serverPod">The Pod of a server, or the template.</param>
    public static JsonObject Build(
        string name,
        string namespaceName,
        JsonObject? owner,
        JsonElement serverPod,
        JsonObject spec
    ) =>
        new()
        {
            ["apiVersion"] = KubernetesResource.Pods.ApiVersion,
            ["kind"] = KubernetesResource.Pods.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = name,
                ["namespace"] = namespaceName,

                // Not the labels of the set, whose Services and controller select Pods by them.
                ["labels"] = Sidecars.CreateLabels(
                    serverPod,
                    new() { [PetSetLabels.ManagedBy] = PetSetLabels.Manager }
                ),
                ["annotations"] = Sidecars.CreateAnnotations(serverPod),
                ["ownerReferences"] = owner is null ? [] : new JsonArray(owner),
            },
            ["spec"] = spec,
        };

    /// <param name="serverPod">The Pod of a server, or the template.</param>
    /// <param name="consulContainer">Its Consul container.</param>
    /// <param name="container">What the new container has instead of the server's settings, or in addition.</param>
    public static JsonObject BuildSpec(
        JsonElement serverPod,
        JsonElement consulContainer,
        JsonObject container,
        params JsonNode[] volumes
    )
    {
        JsonElement source = serverPod.GetProperty("spec");
        JsonObject spec = source.Copy(InheritedFields);

        // Rules about other Pods would keep it away from the nodes of the servers.
        spec.Remove(PodSetting.TopologySpread.Field);
        if (source.Find("affinity", "nodeAffinity") is not null)
        {
            spec["affinity"] = source.GetProperty("affinity").Copy("nodeAffinity");
        }

        foreach (
            (string field, JsonNode? value) in consulContainer.Copy(
                "image",
                "imagePullPolicy",
                "resources",
                "securityContext"
            )
        )
        {
            container[field] ??= value!.DeepClone();
        }

        spec["automountServiceAccountToken"] = false;
        spec["restartPolicy"] = "Never";
        spec["containers"] = new JsonArray(container);
        spec["volumes"] = new JsonArray(volumes);
        return spec;
    }

    /// <summary>Returns a Pod that runs one small command to its end, for <see cref="TemporaryPod"/>.</summary>
    /// <param name="serverPod">The Pod of a server, or the template.</param>
    /// <param name="consulContainer">Its Consul container.</param>
    /// <param name="command">What it writes to <c>/dev/termination-log</c> is the result.</param>
    /// <param name="volumes">
    /// The volumes, for example <see cref="CreateClaimVolume"/>, each with its <see cref="CreateMount"/>.
    /// </param>
    public static JsonObject BuildForCommand(
        string name,
        string namespaceName,
        JsonObject? owner,
        JsonElement serverPod,
        JsonElement consulContainer,
        IEnumerable<string> command,
        params (JsonObject Volume, JsonObject CreateMount)[] volumes
    )
    {
        var container = new JsonObject
        {
            ["name"] = "task",
            ["command"] = new JsonArray([.. command.Select(static argument => (JsonNode)argument)]),
            ["resources"] = HelperResources.CreateForShell(consulContainer),
            ["terminationMessagePolicy"] = "FallbackToLogsOnError",
            ["volumeMounts"] = new JsonArray([.. volumes.Select(static volume => volume.CreateMount)]),
        };
        JsonObject spec = BuildSpec(
            serverPod,
            consulContainer,
            container,
            [.. volumes.Select(static volume => volume.Volume)]
        );

        // A deletion then does not wait for the kubelet, and the next command can use the name at once.
        spec["terminationGracePeriodSeconds"] = 0;
        return Build(name, namespaceName, owner, serverPod, spec);
    }

    /// <summary>Copies the license of the servers. Consul Enterprise does not start without one.</summary>
    /// <param name="configuredPath">The result of <see cref="ServerLicense.FindConfiguredPathAsync"/>.</param>
    public static void AddLicense(
        JsonObject spec,
        JsonElement serverPod,
        JsonElement consulContainer,
        string? configuredPath = null
    )
    {
        JsonNode container = spec["containers"]![0]!;
        JsonObject[] variables =
        [
            .. consulContainer
                .Items("env")
                .Where(static variable => variable.Text("name") is ServerLicense.Variable or ServerLicense.PathVariable)
                .Select(static variable => JsonObject.Create(variable)!),
        ];
        string? path = ServerLicense.FindPath([
            .. consulContainer.Items("env").Select(static variable => variable.Text("value")),
            .. consulContainer.Texts("command"),
            .. consulContainer.Texts("args"),
        ]) ?? configuredPath;

        // Consul prefers the variables to license_path.
        if (variables.Length == 0 && path is not null)
        {
            variables = [CreateVariable(ServerLicense.PathVariable, path)];
        }

        foreach (JsonObject variable in variables)
        {
            container["env"]!.AsArray().Add(variable);
            IEnumerable<(JsonElement, JsonElement)> licenseMounts =
                from mount in consulContainer.Items("volumeMounts")
                join volume in serverPod.Items("spec", "volumes") on mount.Text("name") equals volume.Text("name")
                where IsInFolder($"{variable["value"]}", mount.Text("mountPath")) && volume.Find("emptyDir") is null
                select (mount, volume);
            foreach ((JsonElement mount, JsonElement volume) in licenseMounts)
            {
                container["volumeMounts"]!.AsArray().Add(JsonObject.Create(mount));
                spec["volumes"]!.AsArray().Add(JsonObject.Create(volume));
            }
        }
    }

    public static JsonObject CreateOwnerReference(KubernetesResource resource, JsonElement item) =>
        CreateOwnerReference(resource, item.Name(), item.Uid());

    public static JsonObject CreateOwnerReference(ObservedWorkload workload) =>
        CreateOwnerReference(KubernetesResource.FromKind(workload.Kind), workload.Name, workload.Uid);

    public static JsonObject CreateOwnerReference(KubernetesResource resource, string name, string uid) =>
        new()
        {
            ["apiVersion"] = resource.ApiVersion,
            ["kind"] = resource.Kind,
            ["name"] = name,
            ["uid"] = uid,
        };

    public static JsonObject CreateMount(string volume, string folder) =>
        new() { ["name"] = volume, ["mountPath"] = folder };

    public static JsonObject CreateVariable(string name, string value) => new() { ["name"] = name, ["value"] = value };

    /// <summary>Returns a volume of a PersistentVolumeClaim, which no Pod needs to use.</summary>
    public static JsonObject CreateClaimVolume(string name, string claim) =>
        new()
        {
            ["name"] = name,
            ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = claim },
        };

    public static JsonObject CreateEmptyVolume(string name) =>
        new() { ["name"] = name, ["emptyDir"] = new JsonObject() };

    private static bool IsInFolder(string path, string folder) =>
        $"{path}/".StartsWith($"{folder.TrimEnd('/')}/", StringComparison.Ordinal);
}
