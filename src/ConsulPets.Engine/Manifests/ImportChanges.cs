using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <param name="Desired">The manifest to apply; null for an object that another tool manages.</param>
/// <param name="Patch">The merge patch for an object that another tool manages.</param>
internal sealed record ImportedObject(LiveObject Live, JsonObject? Desired, JsonObject? Patch);

/// <summary>
/// The changes that an import makes to a set of another tool or of a user. They never change the Pod template, so no
/// Pod restarts.
/// </summary>
/// <param name="Budget">The PodDisruptionBudget to create; null if the set has one or needs none.</param>
internal sealed record ImportChanges(
    ManagingTool? ManagingTool,
    IReadOnlyList<ImportedObject> Objects,
    JsonObject? Budget,
    IReadOnlyList<ConsulPetStep> Steps
)
{
    private static readonly string[] ImportedKinds = ["StatefulSet", "DaemonSet", "Service", "PodDisruptionBudget"];

    public bool IsDone => Objects.Count == 0 && Budget is null;

    /// <param name="tokenSecret">
    /// The Secret with the set's ACL token, if the set has no annotation that names it.
    /// </param>
    public static ImportChanges Plan(PetSetObjects set, string? tokenSecret)
    {
        JsonElement workload = set.Workload.Json;
        string name = set.Workload.Name;
        ManagingTool? tool = ManagingTool.Identify(workload);
        var steps = new List<ConsulPetStep>();
        var objects = new List<ImportedObject>();
        foreach (LiveObject item in set.Objects.Where(static item => ImportedKinds.Contains(item.Resource.Kind)))
        {
            ImportedObject? importedObject = PlanObject(item, name, item == set.Workload ? tokenSecret : null, steps);
            if (importedObject is not null)
            {
                objects.Add(importedObject);
            }
        }

        JsonObject? budget = null;
        if (set.Workload.Resource.Kind == "StatefulSet" && !set.HasBudget)
        {
            JsonNode selector = JsonNode.Parse(workload.Find("spec", "selector")!.Value.GetRawText())!;
            budget = PreparedManifest.CreateDisruptionBudget(name, workload.Namespace(), selector);
            steps.Add(new ConsulPetStep("create the PodDisruptionBudget", name, "one server unavailable at a time"));
        }

        string[] unchangedObjects =
        [
            .. set
                .Objects.Where(static item => item.Resource.Kind is "ConfigMap" or "ServiceAccount")
                .Select(static item => $"{item.Resource.Kind} {item.Name}"),
        ];
        if (tool is not null)
        {
            steps.Add(
                new($"leave to {tool.Name}:", "images, sizes, arguments, Services, and configuration", tool.Effect)
            );
        }
        else if (unchangedObjects.Length > 0)
        {
            steps.Add(new("leave unchanged:", string.Join(", ", unchangedObjects), "other workloads can use them"));
        }

        return new ImportChanges(tool, objects, budget, steps);
    }

    /// <summary>
    /// Returns the entries of <c>managedFields</c> from other tools, except those of controllers that write the status.
    /// </summary>
    public static IEnumerable<JsonElement> GetOtherManagers(JsonElement item) =>
        item.Items("metadata", "managedFields")
            .Where(static entry =>
                entry.Text("manager") != KubernetesApi.FieldManager
                && entry.TextOrNull("subresource") is null
                && entry.Find("fieldsV1", "f:status") is null
            );

    private static ImportedObject? PlanObject(
        LiveObject item,
        string set,
        string? tokenSecret,
        List<ConsulPetStep> steps
    )
    {
        var changes = new ManifestChanges();
        JsonObject desiredObject = ObjectNormalizer.Normalize(item.Resource, item.Json);
        if (item.Json.Annotations().ContainsKey(OperationAnnotation.Name))
        {
            // An unfinished update needs its pause.
            desiredObject["spec"]!["updateStrategy"] = JsonObject.Create(
                item.Json.GetProperty("spec").GetProperty("updateStrategy")
            );
        }

        if (item.Resource.Kind == "StatefulSet")
        {
            ManifestCompleter.AddPartition(desiredObject, changes);
        }

        if (tokenSecret is not null)
        {
            JsonObject annotations = desiredObject["metadata"]!["annotations"] as JsonObject ?? [];
            annotations[SecretNames.TokenAnnotation] = tokenSecret;
            desiredObject["metadata"]!["annotations"] = annotations;
            changes.Add(
                desiredObject,
                $"metadata.annotations['{SecretNames.TokenAnnotation}']",
                null,
                tokenSecret,
                "every command finds the token"
            );
        }

        return ManagingTool.Identify(item.Json) is null
            ? PlanTakeover(item, desiredObject, set, changes, steps)
            : PlanPatch(item, desiredObject, tokenSecret, changes, steps);
    }

    // Adds only the fields that the module needs and the tool does not set. Helm, Flux, and Argo CD would overwrite the
    // others.
    private static ImportedObject? PlanPatch(
        LiveObject item,
        JsonObject desiredObject,
        string? tokenSecret,
        ManifestChanges changes,
        List<ConsulPetStep> steps
    )
    {
        if (changes.All.Count == 0)
        {
            return null;
        }

        string additions = string.Join(", ", changes.All.Select(static change => $"{change.Path}: {change.To}"));
        steps.Add(new ConsulPetStep($"change the {item.Resource.Kind}", item.Name, $"adds {additions}"));
        var patch = new JsonObject();
        if (changes.All.Any(static change => change.Path.StartsWith("spec.", StringComparison.Ordinal)))
        {
            patch["spec"] = new JsonObject
            {
                ["updateStrategy"] = desiredObject["spec"]!["updateStrategy"]!.DeepClone(),
            };
        }

        patch["metadata"] = new JsonObject
        {
            ["annotations"] = tokenSecret is null ? [] : new JsonObject { [SecretNames.TokenAnnotation] = tokenSecret },
        };
        return new ImportedObject(item, null, patch);
    }

    private static ImportedObject? PlanTakeover(
        LiveObject item,
        JsonObject desiredObject,
        string set,
        ManifestChanges changes,
        List<ConsulPetStep> steps
    )
    {
        string[] managers = [.. GetOtherManagers(item.Json).Select(static entry => entry.Text("manager")).Distinct()];
        ManifestCompleter.AddLabels(desiredObject, set, changes);
        if (changes.All.Count == 0 && managers.Length == 0)
        {
            return null;
        }

        string reason = managers.Length == 0 ? "no current owner" : $"from {string.Join(", ", managers)}";
        if (changes.All.Count > 0)
        {
            reason += ", adds " + string.Join(", ", changes.All.Select(static change => change.To));
        }

        steps.Add(new ConsulPetStep($"take over the {item.Resource.Kind}", item.Name, reason));
        return new ImportedObject(item, desiredObject, null);
    }
}
