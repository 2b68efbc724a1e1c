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
internal sealed class GivenDifferences(ObservedWorkload workload, PetSetObjects set)
{
    private readonly JsonObject live = JsonObject.Create(set.Workload.Json)!.DeepClone().AsObject();

    /// <summary>Compares parameters.</summary>
    public IReadOnlyList<GivenDifference> Of(GivenSettings given)
    {
        var found = new List<GivenDifference>();
        Add(
            "Replicas",
            workload.Kind == PetSetKind.StatefulSet && given.Replicas is { } size && size != workload.Replicas,
            given.Replicas
        );
        AddVolumes(given, found);
        JsonObject configuration = Configuration();
        Add(
            "Datacenter",
            given.Datacenter is { } datacenter
                && datacenter != ServerConfiguration.Datacenter(configuration.ToJsonString()),
            given.Datacenter
        );
        Add("Tls", given.Tls is { } tls && tls == (ApiPorts.Of(Container).Tls is null), given.Tls);
        Add(
            "Acl",
            given.Acl is { } acls
                && acls != (workload.TokenSecret is not null || (bool?)configuration["acl"]?["enabled"] == true),
            given.Acl
        );
        Add("LicenseSecret", given.License is { } license && license != ServerLicense.Of(Container));
        found.AddRange(given.Template.ServerConfigJson is { } settings ? Settings(configuration, settings) : []);
        string[] earlier =
        [
            .. PodSettings(given.EarlierTemplate ?? given.Template).Select(static difference => difference.Parameter),
        ];
        found.AddRange(PodSettings(given.Template).Where(difference => earlier.Contains(difference.Parameter)));
        return found;

        void Add(string parameter, bool isDifferent, JsonNode? value = null)
        {
            if (isDifferent)
            {
                found.Add(new GivenDifference(parameter, value));
            }
        }
    }

    /// <summary>Compares an object of a manifest. Only its own fields count.</summary>
    public IReadOnlyList<GivenDifference> Of(KubernetesResource resource, JsonObject desired, JsonElement existing)
    {
        // An export of an earlier version lacks what an update of the settings has added.
        if (resource == set.Workload.Resource && SettingsOverlay.IsIn(existing.PodSpec()))
        {
            desired = desired.DeepClone().AsObject();
            desired.ObjectsAt("spec.template").ToList().ForEach(SettingsOverlay.AddTo);
        }

        JsonObject normalized = ObjectNormalizer.Normalize(resource, desired, forComparing: true);
        string[] fields =
        [
            .. FieldDifference
                .Between(
                    ObjectNormalizer.Normalize(resource, StartGuard.AsIn(desired, existing), forComparing: true),
                    normalized
                )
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
            return [.. Settings(Configuration(), (string)desired["data"]![ServerConfigMaps.File]!)];
        }

        (string Parameter, string Path, JsonNode? Value)[] parameters = resource.Kind is "StatefulSet" or "DaemonSet"
            ? [.. Parameters(normalized)]
            : [];
        return
        [
            .. fields
                .Select(field =>
                    parameters
                        .Where(parameter => field.StartsWith(parameter.Path, StringComparison.Ordinal))
                        .Select(static parameter => new GivenDifference(parameter.Parameter, parameter.Value))
                        .FirstOrDefault(new GivenDifference($"{resource.Kind} {desired["metadata"]!["name"]}, {field}"))
                )
                .DistinctBy(static difference => difference.Parameter),
        ];
    }

    // Returns the parameters that set fields of a workload.
    private IEnumerable<(string Parameter, string Path, JsonNode? Value)> Parameters(JsonObject desired)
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
                $"spec.template.{setting.PathIn(Container.Text("name"))}",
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

    private void AddVolumes(GivenSettings given, List<GivenDifference> found)
    {
        JsonElement template = set.Workload.Json.Items("spec", "volumeClaimTemplates").FirstOrDefault();
        bool isEphemeral = template.ValueKind == JsonValueKind.Undefined;
        if (workload.Kind == PetSetKind.DaemonSet || (given.Ephemeral == true && isEphemeral))
        {
            return;
        }

        if (
            (given.Ephemeral ?? isEphemeral) != isEphemeral
            || (isEphemeral && (given.StorageSize ?? given.StorageClass) is not null)
        )
        {
            found.Add(new GivenDifference("Ephemeral"));
            return;
        }

        if (
            given.StorageSize is { } size
            && Quantity.Parse(size) != Quantity.Parse(template.Text("spec", "resources", "requests", "storage"))
        )
        {
            found.Add(new GivenDifference("StorageSize", size));
        }

        if (given.StorageClass is { } storageClass && storageClass != template.TextOrNull("spec", "storageClassName"))
        {
            found.Add(new GivenDifference("StorageClass", storageClass));
        }
    }

    // Consul merges the files of all ConfigMaps.
    private JsonObject Configuration()
    {
        var configuration = new JsonObject();
        foreach (
            string text in set
                .Objects.Where(static item => item.Resource.Kind == "ConfigMap")
                .SelectMany(static item => item.Json.Map("data").Values)
        )
        {
            ServerConfiguration.Merge(configuration, ServerConfiguration.TryParse(text) ?? []);
        }

        return configuration;
    }

    private static IEnumerable<GivenDifference> Settings(JsonObject configuration, string settings)
    {
        JsonObject given = JsonNode.Parse(settings)!.AsObject();
        JsonObject merged = configuration.DeepClone().AsObject();
        ServerConfiguration.Merge(merged, given);
        JsonObject changes = MergePatch.Between(configuration, JsonNode.Parse(merged.ToJsonString())!.AsObject());
        if (changes["bootstrap_expect"] is { } servers)
        {
            changes.Remove("bootstrap_expect");

            // It follows the size.
            (changes["autopilot"] as JsonObject)?.Remove("min_quorum");
            yield return new GivenDifference("Replicas", servers.DeepClone());
        }

        if (changes["autopilot"] is JsonObject autopilot)
        {
            changes.Remove("autopilot");
            if (autopilot.Count > 0)
            {
                yield return new GivenDifference(ExistingSetRules.Autopilot, autopilot);
            }
        }

        if (changes.Count > 0)
        {
            yield return new GivenDifference("ServerConfig", changes);
        }
    }

    private IEnumerable<GivenDifference> PodSettings(TemplateChange given)
    {
        // A new set has its own labels, whatever the user specifies.
        var own = new JsonObject(
            PetSetLabels.All(workload.Name).Keys.Select(static name => KeyValuePair.Create(name, (JsonNode?)null))
        );
        return from part in given.Ordered
            let value = part.Setting == PodSetting.Label ? TemplateChange.Merged(part.Value, own) : part.Value
            where Changes(new TemplateChange { Values = given.Values.Clear().Add(part.Setting, value) })
            select new GivenDifference(part.Setting.Parameter, value);
    }

    // Returns whether Update-ConsulPetSet would change the template, for which 500m equals 0.5.
    private bool Changes(TemplateChange change)
    {
        JsonObject changed = live.DeepClone().AsObject();
        changed["spec"]!["template"] = PodTemplateEditor.Apply(live["spec"]!["template"]!.AsObject(), change);
        return FieldDifference
            .Between(
                ObjectNormalizer.Normalize(set.Workload.Resource, live, forComparing: true),
                ObjectNormalizer.Normalize(set.Workload.Resource, changed, forComparing: true)
            )
            .Any();
    }
}
