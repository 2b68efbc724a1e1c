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
    public static ImportChanges Of(PetSetObjects set, string? tokenSecret)
    {
        JsonElement workload = set.Workload.Json;
        string name = set.Workload.Name;
        ManagingTool? tool = ManagingTool.Of(workload);
        var steps = new List<ConsulPetStep>();
        ImportedObject[] objects =
        [
            .. set
                .Objects.Where(static item => ImportedKinds.Contains(item.Resource.Kind))
                .Select(item => Import(item, name, item == set.Workload ? tokenSecret : null, steps))
                .OfType<ImportedObject>(),
        ];
        bool needsBudget = set.Workload.Resource.Kind == "StatefulSet" && !set.HasBudget;
        JsonObject? budget = needsBudget
            ? PreparedManifest.Budget(
                name,
                workload.Namespace(),
                JsonNode.Parse(workload.Find("spec", "selector")!.Value.GetRawText())!
            )
            : null;
        if (needsBudget)
        {
            steps.Add(new("create the PodDisruptionBudget", name, "one server unavailable at a time"));
        }

        string[] others =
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
        else if (others.Length > 0)
        {
            steps.Add(new("leave unchanged:", string.Join(", ", others), "other workloads can use them"));
        }

        return new ImportChanges(tool, objects, budget, steps);
    }

    /// <summary>
    /// Returns the entries of <c>managedFields</c> from other tools, except those of controllers that write the status.
    /// </summary>
    public static IEnumerable<JsonElement> OtherManagers(JsonElement item) =>
        item.Items("metadata", "managedFields")
            .Where(static entry =>
                entry.Text("manager") != KubernetesApi.FieldManager
                && entry.TextOrNull("subresource") is null
                && entry.Find("fieldsV1", "f:status") is null
            );

    private static ImportedObject? Import(LiveObject item, string set, string? tokenSecret, List<ConsulPetStep> steps)
    {
        var changes = new ManifestChanges();
        JsonObject desired = ObjectNormalizer.Normalize(item.Resource, item.Json);
        if (item.Json.Annotations().ContainsKey(OperationAnnotation.Name))
        {
            // An unfinished update needs its pause.
            desired["spec"]!["updateStrategy"] = JsonObject.Create(
                item.Json.GetProperty("spec").GetProperty("updateStrategy")
            );
        }

        if (item.Resource.Kind == "StatefulSet")
        {
            ManifestCompleter.AddPartition(desired, changes);
        }

        if (tokenSecret is not null)
        {
            JsonObject annotations = desired["metadata"]!["annotations"] as JsonObject ?? [];
            annotations[SecretNames.TokenAnnotation] = tokenSecret;
            desired["metadata"]!["annotations"] = annotations;
            changes.Add(
                desired,
                $"metadata.annotations['{SecretNames.TokenAnnotation}']",
                null,
                tokenSecret,
                "every command finds the token"
            );
        }

        return ManagingTool.Of(item.Json) is null
            ? TakeOver(item, desired, set, changes, steps)
            : Patch(item, desired, tokenSecret, changes, steps);
    }

    // Adds only the fields that the module needs and the tool does not set. Helm, Flux, and Argo CD would overwrite the
    // others.
    private static ImportedObject? Patch(
        LiveObject item,
        JsonObject desired,
        string? tokenSecret,
        ManifestChanges changes,
        List<ConsulPetStep> steps
    )
    {
        if (changes.All.Count == 0)
        {
            return null;
        }

        steps.Add(
            new(
                $"change the {item.Resource.Kind}",
                item.Name,
                $"adds {string.Join(", ", changes.All.Select(static change => $"{change.Path}: {change.To}"))}"
            )
        );
        var patch = new JsonObject();
        if (changes.All.Any(static change => change.Path.StartsWith("spec.", StringComparison.Ordinal)))
        {
            patch["spec"] = new JsonObject { ["updateStrategy"] = desired["spec"]!["updateStrategy"]!.DeepClone() };
        }

        patch["metadata"] = new JsonObject
        {
            ["annotations"] = tokenSecret is null ? [] : new JsonObject { [SecretNames.TokenAnnotation] = tokenSecret },
        };
        return new ImportedObject(item, null, patch);
    }

    private static ImportedObject? TakeOver(
        LiveObject item,
        JsonObject desired,
        string set,
        ManifestChanges changes,
        List<ConsulPetStep> steps
    )
    {
        string[] managers = [.. OtherManagers(item.Json).Select(static entry => entry.Text("manager")).Distinct()];
        ManifestCompleter.AddLabels(desired, set, changes);
        if (changes.All.Count == 0 && managers.Length == 0)
        {
            return null;
        }

        string source = managers.Length == 0 ? "no current owner" : $"from {string.Join(", ", managers)}";
        string added =
            changes.All.Count == 0
                ? string.Empty
                : $", adds {string.Join(", ", changes.All.Select(static change => change.To))}";
        steps.Add(new($"take over the {item.Resource.Kind}", item.Name, source + added));
        return new ImportedObject(item, desired, null);
    }
}
