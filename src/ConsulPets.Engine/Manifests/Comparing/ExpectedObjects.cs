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
    public static IReadOnlyList<(KubernetesResource Resource, JsonObject Desired)> Build(
        ObservedWorkload workload,
        PetSetObjects set
    )
    {
        LiveObject? configMap = FindServerConfigMap(set);
        PetSetSpecification specification = InferSpecification(
            workload,
            set.Workload.Json,
            ReadConfiguration(configMap)
        );
        LiveObject? budget = set.Objects.FirstOrDefault(static item => item.Resource.Kind == "PodDisruptionBudget");
        string policyVersion = budget?.Resource.Version ?? "v1";
        return
        [
            .. PetSetManifest
                .Build(specification, policyVersion)
                .Select(item => (item.Resource, KeepUserChanges(item, workload, set, configMap?.Name))),
        ];
    }

    /// <summary>Returns whether New-ConsulPetSet created the set from parameters, and not from a manifest.</summary>
    public static bool IsFromParameters(ObservedWorkload workload) =>
        workload.IsCreatedByModule
        && workload.Selector.Split(',').ToHashSet().SetEquals(PetSetLabels.FormatSelector(workload.Name).Split(','));

    public static bool IsClientService(JsonObject item, ObservedWorkload workload) =>
        (string?)item["kind"] == KubernetesResource.Services.Kind
        && item.Name() == ServiceSelectors.GetClientServiceName(workload.Name);

    /// <summary>Returns the values of an existing set, for a creation that continues.</summary>
    public static PetSetSpecification ReadSpecification(ObservedWorkload workload, PetSetObjects set)
    {
        string configuration = ReadConfiguration(FindServerConfigMap(set));
        PetSetSpecification specification = InferSpecification(workload, set.Workload.Json, configuration) with
        {
            ServerConfigJson = null,
            ServesUIByDefault = $"{ServerConfiguration.TryParse(configuration)?["ui"]}" == "true",
        };

        // A secured set without the setting stays without it, so that the same command changes nothing.
        JsonObject settings = ServerConfigText.Parse(configuration);
        bool acceptsAgents = $"{ServerConfiguration.Find(settings, NewServerConfiguration.AgentTlsSetting)}" == "true";
        bool isSecured = specification.Security is { Tls: true, Acl: true };
        specification = specification with { AcceptsAgentsByDefault = acceptsAgents || !isSecured };

        // Keep only the user's settings, so that the defaults can be rebuilt for another size or datacenter.
        JsonObject userSettings = MergePatch.Between(
            JsonNode.Parse(NewServerConfiguration.Build(specification))!.AsObject(),
            JsonNode.Parse(configuration)!.AsObject()
        );
        return specification with
        {
            ServerConfigJson = userSettings.Count == 0 || configuration == "{}" ? null : userSettings.ToJsonString(),
        };
    }

    /// <summary>Checks the value of -ServerConfig against the settings that an existing set controls.</summary>
    public static void CheckSettings(
        ObservedWorkload workload,
        string currentSettings,
        string settings,
        Action<string>? onPlanNote
    )
    {
        IReadOnlyList<string> planNotes = NewServerConfiguration.CheckReservedSettings(
            currentSettings,
            settings,
            workload.Replicas,
            IsFromParameters(workload)
        );
        foreach (string planNote in planNotes)
        {
            onPlanNote?.Invoke(planNote);
        }
    }

    /// <summary>Returns the ConfigMap with the servers' configuration; null if the module does not manage it.</summary>
    public static LiveObject? FindServerConfigMap(PetSetObjects set) =>
        set.Objects.FirstOrDefault(static item =>
            item.Resource.Kind == "ConfigMap" && item.Json.Map("data").ContainsKey(ServerConfigMaps.File)
        );

    private static string ReadConfiguration(LiveObject? configMap) =>
        configMap?.Json.Map("data")[ServerConfigMaps.File] ?? "{}";

    private static PetSetSpecification InferSpecification(
        ObservedWorkload workload,
        JsonElement item,
        string configuration
    )
    {
        JsonElement podSpec = item.PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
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
            Datacenter = ServerConfiguration.ReadDatacenter(configuration),
            Ephemeral = claim.ValueKind == JsonValueKind.Undefined,
            StorageSize = claim.Text("spec", "resources", "requests", "storage"),
            StorageClass = claim.TextOrNull("spec", "storageClassName"),
            ServerConfigJson = settings.ToJsonString(),
            Security = new PetSetSecurity(
                podSpec.Items("volumes").Any(static volume => volume.Text("name") == PetSetVolumes.SecretsVolume),
                workload.CAConfigMap is not null,
                workload.TokenSecret is not null
            ),
            ReadyWhenVoting = ConsulContainer.IsReadyWhenVoting(container),
            PrefersZones = PlacementReader
                .ParsePlacement(item)
                .Rules.Any(static rule => !rule.IsSpreadConstraint && rule.TopologyKey == PlacementRules.ZoneLabel),
            HasGuard = item.Template().Annotations().ContainsKey(ServerStart.Annotation),
            HasSettingsOverlay = SettingsOverlay.IsIn(podSpec),
            HasServiceLabel = item.Template().Labels().ContainsKey(ServiceLabel.Name),
            ServesUIByDefault = false,
            AcceptsAgentsByDefault = false,
            License = ServerLicense.FindReference(container),
            HasAssignedUser =
                podSpec.Is("securityContext", "runAsNonRoot") && podSpec.Find("securityContext", "runAsUser") is null,
        };
    }

    private static JsonObject KeepUserChanges(
        ManifestObject item,
        ObservedWorkload workload,
        PetSetObjects set,
        string? configMap
    )
    {
        JsonObject desiredObject = item.Json;
        JsonNode metadata = desiredObject["metadata"]!;

        // After an update of the configuration, the ConfigMap has another name.
        if (item.Resource.Kind == "ConfigMap" && configMap is not null)
        {
            metadata["name"] = configMap;
        }

        LiveObject? liveObject = set.Find(item.Resource.Kind, (string)metadata["name"]!);
        Dictionary<string, string> labels = liveObject?.Json.Labels() ?? [];
        foreach ((string label, string value) in PetSetLabels.GetAll(workload.Name))
        {
            labels[label] = value;
        }

        metadata["labels"] = PetSetLabels.ToJson(labels);

        // An export for Git adds this label.
        if (
            IsClientService(desiredObject, workload)
            && liveObject?.Json.TextOrNull("spec", "selector", ServiceLabel.Name) == ServiceLabel.ServingValue
        )
        {
            desiredObject["spec"]!["selector"]![ServiceLabel.Name] = ServiceLabel.ServingValue;
        }

        // An older cluster drops optional fields.
        foreach (string field in item.OptionalFields.Where(field => liveObject?.Json.Find(field.Split('.')) is null))
        {
            int lastDot = field.LastIndexOf('.');
            desiredObject.ObjectsAt(field[..lastDot]).Single().Remove(field[(lastDot + 1)..]);
        }

        if (item.Resource != KubernetesResource.FromKind(workload.Kind))
        {
            return desiredObject;
        }

        if (workload.Kind == PetSetKind.StatefulSet)
        {
            desiredObject["spec"]!["replicas"] = workload.Replicas;
        }

        JsonElement probe = ConsulContainer.Find(set.Workload.Json.PodSpec()).Find("readinessProbe") ?? default;
        ReadinessProbe.MatchLegacyScript(
            desiredObject.ObjectsAt("spec.template.spec.containers[].readinessProbe").Single(),
            probe
        );

        // Before 0.5, a template kept the default ports whatever the settings were.
        ServerPorts.CopyDefaults(
            JsonObject.Create(set.Workload.Json.Template())!,
            desiredObject["spec"]!["template"]!.AsObject()
        );
        if (configMap is not null)
        {
            JsonObject configVolume = desiredObject
                .ObjectsAt("spec.template.spec.volumes[]")
                .Single(static volume => (string?)volume["name"] == PetSetVolumes.ConfigVolume);
            configVolume["configMap"]!["name"] = configMap;
        }

        return desiredObject;
    }
}
