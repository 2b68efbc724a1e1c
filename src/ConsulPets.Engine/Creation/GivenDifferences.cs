using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>Finds the values that a user specified for a new set, and that the existing set with this name does not have.</summary>
/// <param name="workload">The existing set. For a suspended set or during a resize, with its final size.</param>
/// <param name="set">The set's objects.</param>
internal sealed class GivenDifferences(ObservedWorkload workload, PetSetObjects set)
{
    private readonly JsonObject live = JsonObject.Create(set.Workload.Json)!.DeepClone().AsObject();

    /// <summary>Compares parameters.</summary>
    public IReadOnlyList<GivenDifference> Of(GivenSettings given)
    {
        var found = new List<GivenDifference>();
        Add("Replicas", workload.Kind == PetSetKind.StatefulSet && given.Replicas is { } size && size != workload.Replicas, given.Replicas);
        AddVolumes(given, found);
        JsonObject configuration = Configuration();
        Add("Datacenter", given.Datacenter is { } datacenter && datacenter != ServerConfiguration.Datacenter(configuration.ToJsonString()), given.Datacenter);
        Add("Tls", given.Tls is { } tls && tls == (ConsulContainer.TlsPort(Container) is null));
        Add("Acl", given.Acl is { } acls && acls != (workload.TokenSecret is not null || (bool?)configuration["acl"]?["enabled"] == true));
        Add("LicenseSecret", given.License is { } license && license != ServerLicense.Of(Container));
        found.AddRange(given.Template.ServerConfigJson is { } settings ? Settings(configuration, settings) : []);
        found.AddRange(Parts(given.Template).Where(part => Changes(part.Change)).Select(static part => new GivenDifference(part.Parameter, part.Value)));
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
        JsonObject normalized = ObjectNormalizer.Normalize(resource, desired, forComparing: true);
        string[] fields =
        [
            .. FieldDifference
                .Between(ObjectNormalizer.Normalize(resource, existing, forComparing: true), normalized)
                .Where(field =>
                    field.Desired is not null
                    && !field.Path.StartsWith("metadata.", StringComparison.Ordinal)
                    && !ServerConfigMaps.IsFromUpdate($"{field.Live}", workload.Name)
                )
                .Select(static field => field.Path),
        ];
        const string File = $"data['{ServerConfigMaps.File}']";
        if (resource.Kind == "ConfigMap" && fields.Length > 0 && fields.All(static field => field.StartsWith(File, StringComparison.Ordinal)))
        {
            return [.. Settings(Configuration(), (string)desired["data"]![ServerConfigMaps.File]!)];
        }

        (string Parameter, string Path, JsonNode? Value)[] parameters = resource.Kind is "StatefulSet" or "DaemonSet" ? [.. Parameters(normalized)] : [];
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
        JsonNode template = desired["spec"]!["template"]!;
        string? name = Container.Text("name");
        JsonObject? container = desired.ObjectsAt("spec.template.spec.containers[]").FirstOrDefault(one => (string?)one["name"] == name);
        JsonNode? claim = desired.ObjectsAt("spec.volumeClaimTemplates[].spec").FirstOrDefault();
        yield return ("Replicas", "spec.replicas", desired["spec"]!["replicas"]);
        yield return ("Image", $"spec.template.spec.containers[{name}].image", container?["image"]);
        yield return ("Resources", $"spec.template.spec.containers[{name}].resources", container?["resources"]);
        yield return ("NodeSelector", "spec.template.spec.nodeSelector", template["spec"]!["nodeSelector"]);
        yield return ("Toleration", "spec.template.spec.tolerations", template["spec"]!["tolerations"]);
        yield return ("PriorityClass", "spec.template.spec.priorityClassName", template["spec"]!["priorityClassName"]);
        yield return ("Label", "spec.template.metadata.labels", template["metadata"]?["labels"]);
        yield return ("Annotation", "spec.template.metadata.annotations", template["metadata"]?["annotations"]);
        yield return ("StorageClass", "spec.volumeClaimTemplates[0].spec.storageClassName", claim?["storageClassName"]);
        yield return ("StorageSize", "spec.volumeClaimTemplates[0].spec.resources", claim?["resources"]?["requests"]?["storage"]);
    }

    private JsonElement Container => ConsulContainer.Find(set.Workload.Json.Find("spec", "template", "spec") ?? default);

    private void AddVolumes(GivenSettings given, List<GivenDifference> found)
    {
        JsonElement template = set.Workload.Json.Items("spec", "volumeClaimTemplates").FirstOrDefault();
        bool isEphemeral = template.ValueKind == JsonValueKind.Undefined;
        if (workload.Kind == PetSetKind.DaemonSet || (given.Ephemeral == true && isEphemeral))
        {
            return;
        }

        if ((given.Ephemeral ?? isEphemeral) != isEphemeral || (isEphemeral && (given.StorageSize ?? given.StorageClass) is not null))
        {
            found.Add(new GivenDifference("Ephemeral"));
            return;
        }

        if (given.StorageSize is { } size && Quantity.Parse(size) != Quantity.Parse(template.Text("spec", "resources", "requests", "storage")))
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
        foreach (string text in set.Objects.Where(static item => item.Resource.Kind == "ConfigMap").SelectMany(static item => item.Json.Map("data").Values))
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

    private IEnumerable<(string Parameter, TemplateChange Change, JsonNode? Value)> Parts(TemplateChange given)
    {
        // A new set has its own labels, whatever the user specifies.
        Dictionary<string, string> own = PetSetLabels.All(workload.Name);
        Dictionary<string, string?> labels = new(given.Labels.Where(label => !own.ContainsKey(label.Key)), StringComparer.Ordinal);
        (string Parameter, bool IsGiven, TemplateChange Change, JsonNode? Value)[] parts =
        [
            ("Image", given.Image is not null, new() { Image = given.Image }, given.Image),
            ("Resources", given.ResourcesJson is not null, new() { ResourcesJson = given.ResourcesJson }, Parse(given.ResourcesJson)),
            ("NodeSelector", given.NodeSelector is not null, new() { NodeSelector = given.NodeSelector }, Map(given.NodeSelector)),
            ("Toleration", given.TolerationsJson is not null, new() { TolerationsJson = given.TolerationsJson }, Parse(given.TolerationsJson)),
            ("Label", labels.Count > 0, new() { Labels = labels }, Map(labels)),
            ("Annotation", given.Annotations.Count > 0, new() { Annotations = given.Annotations }, Map(given.Annotations)),
            ("PriorityClass", given.PriorityClass is not null, new() { PriorityClass = given.PriorityClass }, given.PriorityClass),
            (
                "ImagePullSecret",
                given.ImagePullSecrets is not null,
                new() { ImagePullSecrets = given.ImagePullSecrets },
                new JsonArray([.. (given.ImagePullSecrets ?? []).Select(static name => (JsonNode)name)])
            ),
        ];
        return parts.Where(static part => part.IsGiven).Select(static part => (part.Parameter, part.Change, part.Value));
    }

    // Returns whether Update-ConsulPetSet would change the template, for which 500m equals 0.5.
    private bool Changes(TemplateChange change)
    {
        JsonObject changed = live.DeepClone().AsObject();
        changed["spec"]!["template"] = PodTemplateEditor.Apply(live["spec"]!["template"]!.AsObject(), change, null).Template;
        return FieldDifference
            .Between(
                ObjectNormalizer.Normalize(set.Workload.Resource, live, forComparing: true),
                ObjectNormalizer.Normalize(set.Workload.Resource, changed, forComparing: true)
            )
            .Any();
    }

    private static JsonNode? Parse(string? json) => json is null ? null : JsonNode.Parse(json);

    private static JsonObject Map<T>(IEnumerable<KeyValuePair<string, T>>? entries) =>
        new((entries ?? []).Select(static entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value?.ToString())));
}
