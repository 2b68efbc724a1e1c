using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// The objects that New-ConsulPetSet would create for an existing set. Values that a user can choose are read from the
/// set, so only other changes are differences.
/// </summary>
internal static class ExpectedObjects
{
    public static IReadOnlyList<(KubernetesResource Resource, JsonObject Desired)> Of(
        ObservedWorkload workload,
        PetSetObjects set
    )
    {
        LiveObject? configMap = ConfigMap(set);
        PetSetSpecification specification = Specification(workload, set.Workload.Json, Configuration(configMap));
        string policyVersion = set.Objects.FirstOrDefault(static item =>
            item.Resource.Kind == "PodDisruptionBudget"
        )?.Resource.Version
            ?? "v1";
        return
        [
            .. PetSetManifest
                .Build(specification, policyVersion)
                .Select(item => (item.Resource, KeepUserChanges(item, workload, set, configMap?.Name))),
        ];
    }

    /// <summary>Returns whether New-ConsulPetSet created the set from parameters, and not from a manifest.</summary>
    public static bool IsFromParameters(ObservedWorkload workload) =>
        workload.IsOurs
        && workload.Selector.Split(',').ToHashSet().SetEquals(PetSetLabels.SelectorText(workload.Name).Split(','));

    public static bool IsClientService(JsonObject item, ObservedWorkload workload) =>
        (string?)item["kind"] == KubernetesResource.Services.Kind
        && item.Name() == PetSetManifest.ClientServiceName(workload.Name);

    /// <summary>Returns the values of an existing set, for a creation that continues.</summary>
    public static PetSetSpecification SpecificationOf(ObservedWorkload workload, PetSetObjects set)
    {
        string configuration = Configuration(ConfigMap(set));
        PetSetSpecification specification = Specification(workload, set.Workload.Json, configuration) with
        {
            ServerConfigJson = null,
        };

        // Without the module's own settings, so that those for another size or datacenter can follow.
        JsonObject own = MergePatch.Between(
            JsonNode.Parse(NewServerConfiguration.Build(specification))!.AsObject(),
            JsonNode.Parse(configuration)!.AsObject()
        );
        return specification with
        {
            ServerConfigJson = own.Count == 0 || configuration == "{}" ? null : own.ToJsonString(),
        };
    }

    /// <summary>Checks the value of -ServerConfig against the settings that an existing set controls.</summary>
    public static void CheckSettings(
        ObservedWorkload workload,
        string current,
        string settings,
        Action<string>? onRemark
    )
    {
        foreach (
            string remark in NewServerConfiguration.CheckControlled(
                current,
                settings,
                workload.Replicas,
                IsFromParameters(workload)
            )
        )
        {
            onRemark?.Invoke(remark);
        }
    }

    /// <summary>Returns the ConfigMap with the servers' configuration; null if the module does not manage it.</summary>
    public static LiveObject? ConfigMap(PetSetObjects set) =>
        set.Objects.FirstOrDefault(static item =>
            item.Resource.Kind == "ConfigMap" && item.Json.Map("data").ContainsKey(ServerConfigMaps.File)
        );

    private static string Configuration(LiveObject? configMap) =>
        configMap?.Json.Map("data")[ServerConfigMaps.File] ?? "{}";

    private static PetSetSpecification Specification(ObservedWorkload workload, JsonElement item, string configuration)
    {
        JsonElement pod = item.PodSpec();
        JsonElement container = ConsulContainer.Find(pod);
        JsonElement claim = item.Items("spec", "volumeClaimTemplates").FirstOrDefault();
        JsonObject settings = JsonNode.Parse(configuration)!.AsObject();
        settings.Remove("bootstrap_expect");
        return new PetSetSpecification
        {
            Name = workload.Name,
            Namespace = workload.Namespace,
            Kind = workload.Kind,
            Replicas = BootstrapSettings.Read(configuration) ?? workload.Replicas,
            Template = PodTemplateEditor.Read(
                PodTemplate.SetServiceLabel(JsonObject.Create(item.Template())!, isPresent: false)
            ),
            Datacenter = ServerConfiguration.Datacenter(configuration),
            Ephemeral = claim.ValueKind == JsonValueKind.Undefined,
            StorageSize = claim.Text("spec", "resources", "requests", "storage"),
            StorageClass = claim.TextOrNull("spec", "storageClassName"),
            ServerConfigJson = settings.ToJsonString(),
            Security = new PetSetSecurity(
                pod.Items("volumes").Any(static volume => volume.Text("name") == PetSetVolumes.SecretsVolume),
                workload.CAConfigMap is not null,
                workload.TokenSecret is not null
            ),
            ReadyWhenVoting = ConsulContainer.IsReadyWhenVoting(container),
            PrefersZones = PlacementReader
                .Placement(item)
                .Rules.Any(static rule => rule.TopologyKey == PlacementRules.Zone),
            HasGuard = item.Template().Annotations().ContainsKey(ServerStart.Annotation),
            HasOverlay = SettingsOverlay.IsIn(pod),
            HasServiceLabel = item.Template().Labels().ContainsKey(ServiceLabel.Name),
            License = ServerLicense.Of(container),
            HasAssignedUser =
                pod.Is("securityContext", "runAsNonRoot") && pod.Find("securityContext", "runAsUser") is null,
        };
    }

    private static JsonObject KeepUserChanges(
        ManifestObject item,
        ObservedWorkload workload,
        PetSetObjects set,
        string? configMap
    )
    {
        JsonObject desired = item.Json;
        JsonNode metadata = desired["metadata"]!;

        // After an update of the configuration, the ConfigMap has another name.
        if (item.Resource.Kind == "ConfigMap" && configMap is not null)
        {
            metadata["name"] = configMap;
        }

        LiveObject? live = set.Find(item.Resource.Kind, (string)metadata["name"]!);
        Dictionary<string, string> labels = live?.Json.Labels() ?? [];
        foreach ((string label, string value) in PetSetLabels.All(workload.Name))
        {
            labels[label] = value;
        }

        metadata["labels"] = PetSetLabels.Json(labels);

        // An export for Git adds this label.
        if (
            IsClientService(desired, workload)
            && live?.Json.TextOrNull("spec", "selector", ServiceLabel.Name) == ServiceLabel.Inside
        )
        {
            desired["spec"]!["selector"]![ServiceLabel.Name] = ServiceLabel.Inside;
        }

        // An older cluster drops optional fields.
        foreach (string field in item.Optional.Where(field => live?.Json.Find(field.Split('.')) is null))
        {
            int last = field.LastIndexOf('.');
            desired.ObjectsAt(field[..last]).Single().Remove(field[(last + 1)..]);
        }

        if (item.Resource != KubernetesResource.Of(workload.Kind))
        {
            return desired;
        }

        if (workload.Kind == PetSetKind.StatefulSet)
        {
            desired["spec"]!["replicas"] = workload.Replicas;
        }

        JsonElement probe = ConsulContainer.Find(set.Workload.Json.PodSpec()).Find("readinessProbe") ?? default;
        ReadinessProbe.MatchAge(desired.ObjectsAt("spec.template.spec.containers[].readinessProbe").Single(), probe);

        // Before 0.5, a template kept the default ports whatever the settings were.
        ServerPorts.CopyDefaults(
            JsonObject.Create(set.Workload.Json.Template())!,
            desired["spec"]!["template"]!.AsObject()
        );
        if (configMap is not null)
        {
            desired
                .ObjectsAt("spec.template.spec.volumes[]")
                .Single(static volume => (string?)volume["name"] == PetSetVolumes.ConfigVolume)["configMap"]!["name"] =
                configMap;
        }

        return desired;
    }
}
