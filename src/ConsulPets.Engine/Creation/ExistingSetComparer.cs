using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Finds the values that a user specified for a new set, and that the existing set with this name does not have.
/// </summary>
/// <param name="workload">The existing set. For a suspended set or during a resize, with its final size.</param>
/// <param name="set">The set's objects.</param>
internal sealed class ExistingSetComparer(ObservedWorkload workload, PetSetObjects set)
{
    private readonly JsonObject liveWorkload = JsonObject.Create(set.Workload.Json)!.DeepClone().AsObject();

    /// <summary>Compares parameters.</summary>
    public IReadOnlyList<SettingDifference> Compare(SpecifiedSettings parameters)
    {
        var differences = new List<SettingDifference>();
        if (
            workload.Kind == PetSetKind.StatefulSet
            && parameters.Replicas is { } replicas
            && replicas != workload.Replicas
        )
        {
            differences.Add(new SettingDifference("Replicas", parameters.Replicas));
        }

        CompareVolumes(parameters, differences);
        JsonObject configuration = ReadConfiguration();
        if (
            parameters.Datacenter is { } datacenter
            && datacenter != ServerConfiguration.ReadDatacenter(configuration.ToJsonString())
        )
        {
            differences.Add(new SettingDifference("Datacenter", datacenter));
        }

        if (parameters.Tls is { } wantsTls)
        {
            bool hasTls = ApiPorts.FromContainer(Container).Tls is not null;
            if (wantsTls != hasTls)
            {
                differences.Add(new SettingDifference("Tls", parameters.Tls));
            }
        }

        if (parameters.Acl is { } wantsAcl)
        {
            bool hasAcl = workload.TokenSecret is not null || (bool?)configuration["acl"]?["enabled"] is true;
            if (wantsAcl != hasAcl)
            {
                differences.Add(new SettingDifference("Acl", parameters.Acl));
            }
        }

        if (parameters.License is { } license && license != ServerLicense.FindReference(Container))
        {
            differences.Add(new SettingDifference("LicenseSecret"));
        }

        if (parameters.Template.ServerConfigJson is { } settings)
        {
            differences.AddRange(CompareServerSettings(configuration, settings));
        }

        // A Pod setting also matches if the set has the value that an earlier version stored for the same argument.
        string[] earlierDifferences =
        [
            .. ComparePodSettings(parameters.EarlierTemplate ?? parameters.Template)
                .Select(static difference => difference.Parameter),
        ];
        differences.AddRange(
            ComparePodSettings(parameters.Template)
                .Where(difference => earlierDifferences.Contains(difference.Parameter))
        );
        return differences;
    }

    /// <summary>Compares an object of a manifest. Only its own fields count.</summary>
    public IReadOnlyList<SettingDifference> Compare(
        KubernetesResource resource,
        JsonObject desired,
        JsonElement liveObject
    )
    {
        // An export of an earlier version lacks what an update of the settings has added.
        if (resource == set.Workload.Resource && SettingsOverlay.IsIn(liveObject.PodSpec()))
        {
            desired = desired.DeepClone().AsObject();
            desired.ObjectsAt("spec.template").ToList().ForEach(SettingsOverlay.AddTo);
        }

        JsonObject normalizedDesired = ObjectNormalizer.Normalize(resource, desired, forComparing: true);
        JsonObject normalizedLive = ObjectNormalizer.Normalize(
            resource,
            StartGuard.AlignWithManifest(desired, liveObject),
            forComparing: true
        );
        string[] fields =
        [
            .. FieldDifference
                .Between(normalizedLive, normalizedDesired)
                .Where(field =>
                    field.Desired is not null
                    && !field.Path.StartsWith("metadata.", StringComparison.Ordinal)
                    && !ServerConfigMaps.IsFromUpdate($"{field.Live}", workload.Name)
                )
                .Select(static field => field.Path),
        ];
        const string File = $"data['{ServerConfigMaps.File}']";
        if (
            resource.Kind == "ConfigMap"
            && fields.Length > 0
            && fields.All(static field => field.StartsWith(File, StringComparison.Ordinal))
        )
        {
            return [.. CompareServerSettings(ReadConfiguration(), (string)desired["data"]![ServerConfigMaps.File]!)];
        }

        (string Parameter, string Path, JsonNode? Value)[] parameters = resource.Kind is "StatefulSet" or "DaemonSet"
            ? [.. GetParameterFields(normalizedDesired)]
            : [];
        var differences = new List<SettingDifference>();
        foreach (string field in fields)
        {
            int index = Array.FindIndex(parameters, parameter =>
                field.StartsWith(parameter.Path, StringComparison.Ordinal)
            );
            if (index >= 0)
            {
                differences.Add(new SettingDifference(parameters[index].Parameter, parameters[index].Value));
            }
            else
            {
                differences.Add(new SettingDifference($"{resource.Kind} {desired["metadata"]!["name"]}, {field}"));
            }
        }

        return [.. differences.DistinctBy(static difference => difference.Parameter)];
    }

    // Returns the parameters that set fields of a workload.
    private IEnumerable<(string Parameter, string Path, JsonNode? Value)> GetParameterFields(JsonObject desired)
    {
        JsonObject pod = desired["spec"]!["template"]!.DeepClone().AsObject();
        StartGuard.RemoveFrom(pod);
        TemplateChange template = PodTemplateEditor.Read(pod);
        JsonNode? claim = desired.ObjectsAt("spec.volumeClaimTemplates[].spec").FirstOrDefault();
        yield return ("Replicas", "spec.replicas", desired["spec"]!["replicas"]);
        foreach (PodSetting setting in PodSetting.All)
        {
            yield return (
                setting.Parameter,
                $"spec.template.{setting.GetPath(Container.Text("name"))}",
                template.Values.GetValueOrDefault(setting)
            );
        }

        yield return ("StorageClass", "spec.volumeClaimTemplates[0].spec.storageClassName", claim?["storageClassName"]);
        yield return (
            "StorageSize",
            "spec.volumeClaimTemplates[0].spec.resources",
            claim?["resources"]?["requests"]?["storage"]
        );
    }

    private JsonElement Container => ConsulContainer.Find(set.Workload.Json.PodSpec());

    private void CompareVolumes(SpecifiedSettings parameters, List<SettingDifference> differences)
    {
        JsonElement template = set.Workload.Json.Items("spec", "volumeClaimTemplates").FirstOrDefault();
        bool isEphemeral = template.ValueKind == JsonValueKind.Undefined;
        if (workload.Kind == PetSetKind.DaemonSet || (parameters.Ephemeral is true && isEphemeral))
        {
            return;
        }

        bool changesEphemeral = parameters.Ephemeral is { } wantsEphemeral && wantsEphemeral != isEphemeral;
        bool specifiesStorage = parameters.StorageSize is not null || parameters.StorageClass is not null;
        if (changesEphemeral || (isEphemeral && specifiesStorage))
        {
            differences.Add(new SettingDifference("Ephemeral"));
            return;
        }

        if (
            parameters.StorageSize is { } size
            && Quantity.Parse(size) != Quantity.Parse(template.Text("spec", "resources", "requests", "storage"))
        )
        {
            differences.Add(new SettingDifference("StorageSize", size));
        }

        if (
            parameters.StorageClass is { } storageClass
            && storageClass != template.TextOrNull("spec", "storageClassName")
        )
        {
            differences.Add(new SettingDifference("StorageClass", storageClass));
        }
    }

    // Consul merges the files of all ConfigMaps.
    private JsonObject ReadConfiguration()
    {
        var configuration = new JsonObject();
        IEnumerable<string> files = set
            .Objects.Where(static item => item.Resource.Kind == "ConfigMap")
            .SelectMany(static item => item.Json.Map("data").Values);
        foreach (string text in files)
        {
            ServerConfiguration.Merge(configuration, ServerConfiguration.TryParse(text) ?? []);
        }

        return configuration;
    }

    private static IEnumerable<SettingDifference> CompareServerSettings(JsonObject configuration, string settings)
    {
        JsonObject desiredSettings = JsonNode.Parse(settings)!.AsObject();
        JsonObject mergedSettings = configuration.DeepClone().AsObject();
        ServerConfiguration.Merge(mergedSettings, desiredSettings);
        JsonObject changes = MergePatch.Between(
            configuration,
            JsonNode.Parse(mergedSettings.ToJsonString())!.AsObject()
        );
        if (changes["bootstrap_expect"] is { } servers)
        {
            changes.Remove("bootstrap_expect");

            // min_quorum depends on the number of servers, so it is not a separate difference.
            (changes["autopilot"] as JsonObject)?.Remove("min_quorum");
            yield return new SettingDifference("Replicas", servers.DeepClone());
        }

        if (changes["autopilot"] is JsonObject autopilot)
        {
            changes.Remove("autopilot");
            if (autopilot.Count > 0)
            {
                yield return new SettingDifference(ExistingSetRules.Autopilot, autopilot);
            }
        }

        if (changes.Count > 0)
        {
            yield return new SettingDifference("ServerConfig", changes);
        }
    }

    private IEnumerable<SettingDifference> ComparePodSettings(TemplateChange change)
    {
        // A new set has its own labels, whatever the user specifies.
        var labelsToIgnore = new JsonObject(
            PetSetLabels.GetAll(workload.Name).Keys.Select(static name => KeyValuePair.Create(name, (JsonNode?)null))
        );
        foreach ((PodSetting setting, JsonNode specifiedValue) in change.OrderedValues)
        {
            JsonNode value =
                setting == PodSetting.Label
                    ? TemplateChange.MergeEntries(specifiedValue, labelsToIgnore)
                    : specifiedValue;
            var singleChange = new TemplateChange { Values = change.Values.Clear().Add(setting, value) };
            if (AddDefaults(singleChange).All(WouldChangeTemplate))
            {
                yield return new SettingDifference(setting.Parameter, value);
            }
        }
    }

    // A topology spread keeps the defaults for the size at which the set got it. Version 0.8 used those for three.
    private IEnumerable<TemplateChange> AddDefaults(TemplateChange change)
    {
        JsonNode selector = liveWorkload["spec"]!["selector"]!;
        return PlacementReader
            .ParsePlacement(set.Workload.Json)
            .Rules.Select(static rule => rule.MinDomains)
            .Append(SpreadConstraints.DefaultMinDomains)
            .Distinct()
            .Select(size => SpreadConstraints.AddDefaults(change, selector, size, workload.FirstOrdinal));
    }

    // Returns whether Update-ConsulPetSet would change the template, for which 500m equals 0.5.
    private bool WouldChangeTemplate(TemplateChange change)
    {
        JsonObject changedWorkload = liveWorkload.DeepClone().AsObject();
        changedWorkload["spec"]!["template"] = PodTemplateEditor.Apply(
            liveWorkload["spec"]!["template"]!.AsObject(),
            change
        );
        return FieldDifference
            .Between(
                ObjectNormalizer.Normalize(set.Workload.Resource, liveWorkload, forComparing: true),
                ObjectNormalizer.Normalize(set.Workload.Resource, changedWorkload, forComparing: true)
            )
            .Any();
    }
}
