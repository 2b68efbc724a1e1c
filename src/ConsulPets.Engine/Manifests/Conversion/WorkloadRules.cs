using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Converts a PetSet, StatefulSet, or DaemonSet of an old API version, so that it behaves the same in apps/v1.
/// </summary>
internal static class WorkloadRules
{
    private const string InitializedAnnotation = "pod.alpha.kubernetes.io/initialized";
    private const string AlphaStorageClass = "volume.alpha.kubernetes.io/storage-class";

    // From kubernetes.io/docs/reference/using-api/deprecation-guide, and from the migration of PetSets in version 1.5.
    private static readonly Dictionary<(string ApiVersion, string Kind), (string Kind, string Reason)> Versions = new()
    {
        [("apps/v1alpha1", "PetSet")] = ("StatefulSet", "PetSet became StatefulSet in Kubernetes 1.5"),
        [("apps/v1beta1", "StatefulSet")] = ("StatefulSet", "not available since Kubernetes 1.16"),
        [("apps/v1beta2", "StatefulSet")] = ("StatefulSet", "not available since Kubernetes 1.16"),
        [("apps/v1beta2", "DaemonSet")] = ("DaemonSet", "not available since Kubernetes 1.16"),
        [("extensions/v1beta1", "DaemonSet")] = ("DaemonSet", "not available since Kubernetes 1.16"),
        [("apps/v1", "StatefulSet")] = ("StatefulSet", string.Empty),
        [("apps/v1", "DaemonSet")] = ("DaemonSet", string.Empty),
    };

    // The versions whose default update strategy was OnDelete (SetDefaults_StatefulSet, SetDefaults_DaemonSet). PetSets
    // had no updates.
    private static readonly string[] OnDeleteVersions = ["apps/v1alpha1", "apps/v1beta1", "extensions/v1beta1"];

    // Annotations of Pod templates that became fields.
    private static readonly (string Annotation, string Field, JsonValueKind Kind)[] AnnotatedFields =
    [
        ("pod.alpha.kubernetes.io/init-containers", "initContainers", JsonValueKind.Array),
        ("pod.beta.kubernetes.io/init-containers", "initContainers", JsonValueKind.Array),
        ("scheduler.alpha.kubernetes.io/tolerations", "tolerations", JsonValueKind.Array),
        ("scheduler.alpha.kubernetes.io/affinity", "affinity", JsonValueKind.Object),
    ];

    public static void Convert(EditableObject item)
    {
        ManifestMap root = item.Root;
        ManifestScalar apiVersion = item.FindScalar(root, "apiVersion")!;
        ManifestScalar kind = item.FindScalar(root, "kind")!;
        if (!Versions.TryGetValue((apiVersion.Text, kind.Text), out (string Kind, string Reason) target))
        {
            throw item.Errors.CreateConversionError(
                apiVersion,
                $"the API version '{apiVersion.Text}' never contained the kind {kind.Text}",
                "Specify the API version for which the manifest was written, for example apps/v1alpha1 for a PetSet."
            );
        }

        item.NewKind = target.Kind;
        if (apiVersion.Text != "apps/v1")
        {
            item.Change(apiVersion, "apiVersion", "apps/v1", target.Reason);
        }

        if (kind.Text != target.Kind)
        {
            item.Change(kind, "kind", target.Kind, target.Reason);
        }

        ManifestMap spec = Require(item.FindMap(root, "spec"), root, "spec");
        ManifestMap template = Require(item.FindMap(spec, "template"), spec, "spec.template");
        ManifestMap podSpec = Require(item.FindMap(template, "spec"), template, "spec.template.spec");
        Require(item.FindList(podSpec, "containers"), podSpec, "spec.template.spec.containers");
        ConvertSelector(item, spec, template);
        ConvertUpdateStrategy(item, spec, apiVersion.Text);
        ConvertAnnotations(item, template, podSpec);
        ConvertClaims(item, spec);
        if (kind.Text == "DaemonSet" && EditableObject.Find(spec, "templateGeneration") is { } generation)
        {
            item.Remove(
                generation.FindMap,
                generation.Entry,
                "spec.templateGeneration",
                "apps/v1 does not contain this field of extensions/v1beta1"
            );
        }

        PortNames.Convert(item, podSpec);

        T Require<T>(T? node, ManifestMap parent, string path)
            where T : ManifestNode =>
            node
            ?? throw item.Errors.CreateConversionError(
                parent,
                $"the {kind.Text} has no {path}",
                $"Add {path} to the manifest."
            );
    }

    public static void ConvertSelector(EditableObject item, ManifestMap spec, ManifestMap template)
    {
        const string Path = "spec.selector";
        Dictionary<string, string> labels = item.TemplateLabels;
        if (labels.Count == 0)
        {
            throw item.Errors.CreateConversionError(
                template,
                "the Pods have no labels, so a selector cannot find them",
                "Add spec.template.metadata.labels."
            );
        }

        ManifestMap? selector = item.FindMap(spec, "selector");
        if (selector is null || selector.Entries.Count == 0)
        {
            if (spec.FindEntry("selector") is { } emptySelector)
            {
                throw item.Errors.CreateConversionError(
                    emptySelector.Key,
                    "the selector is empty",
                    "Add the labels of the Pods to the selector, or remove the selector."
                );
            }

            var value = new JsonObject { ["matchLabels"] = PetSetLabels.ToJson(labels) };
            item.Add(
                spec,
                "template",
                "selector",
                value,
                Path,
                "apps/v1 requires a selector, and earlier versions used the labels of the Pods"
            );
            return;
        }

        foreach ((string label, string value) in item.Json.Map("spec", "selector", "matchLabels"))
        {
            if (labels.GetValueOrDefault(label) != value)
            {
                throw item.Errors.CreateConversionError(
                    item.FindMap(selector, "matchLabels")!.FindEntry(label)?.Key ?? (ManifestNode)selector,
                    $"the selector requires the label '{label}: {value}', which the Pods do not have",
                    "Use the same labels in the selector and in the Pod template."
                );
            }
        }
    }

    private static void ConvertUpdateStrategy(EditableObject item, ManifestMap spec, string apiVersion)
    {
        if (
            OnDeleteVersions.Contains(apiVersion)
            && spec.FindEntry("updateStrategy") is null
            && item.FindMap(spec, "updateStrategy") is null
        )
        {
            item.Add(
                spec,
                "template",
                "updateStrategy",
                new JsonObject { ["type"] = "OnDelete" },
                "spec.updateStrategy",
                $"OnDelete was the default in {apiVersion}, while apps/v1 replaces Pods after each change "
                    + "without checking the quorum"
            );
        }
    }

    private static void ConvertAnnotations(EditableObject item, ManifestMap template, ManifestMap podSpec)
    {
        if (
            item.FindMap(template, "metadata") is not { } metadata
            || item.FindMap(metadata, "annotations") is not { } annotations
        )
        {
            return;
        }

        const string Path = "spec.template.metadata.annotations";
        if (EditableObject.Find(annotations, InitializedAnnotation) is { } pauseAnnotation)
        {
            bool isPaused = pauseAnnotation.Entry.Content.Value is ManifestScalar { Text: "false" };
            item.Remove(
                pauseAnnotation.FindMap,
                pauseAnnotation.Entry,
                $"{Path}['{InitializedAnnotation}']",
                isPaused
                    ? "only PetSets used the annotation, which paused the start of Pods. "
                        + "Without it, the Pods start when you apply the manifest"
                    : "only PetSets used the annotation"
            );
        }

        foreach ((string annotation, string field, JsonValueKind kind) in AnnotatedFields)
        {
            if (EditableObject.Find(annotations, annotation) is not { } location)
            {
                continue;
            }

            JsonNode value = ParseAnnotation(item, location.Entry, kind);
            item.Remove(
                location.FindMap,
                location.Entry,
                $"{Path}['{annotation}']",
                $"the field {field} replaced the annotation"
            );
            if (
                podSpec.FindEntry(field) is null
                && item.Changes.All(change => change.Path != $"spec.template.spec.{field}")
            )
            {
                item.Add(
                    podSpec,
                    "containers",
                    field,
                    value,
                    $"spec.template.spec.{field}",
                    $"the field replaces the annotation {annotation}"
                );
            }
        }
    }

    private static JsonNode ParseAnnotation(EditableObject item, ManifestEntry entry, JsonValueKind kind)
    {
        try
        {
            if (
                entry.Content.Value is ManifestScalar scalar
                && JsonNode.Parse(scalar.Text) is { } node
                && node.GetValueKind() == kind
            )
            {
                // Only reading all values shows a repeated key or an invalid escape sequence.
                _ = JsonNode.DeepEquals(node, JsonNode.Parse(node.ToJsonString()));
                return node;
            }
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException or InvalidOperationException)
        {
            // The same error as for JSON of another kind.
        }

        string expectedType = kind == JsonValueKind.Array ? "array" : "object";
        throw item.Errors.CreateConversionError(
            entry.Content,
            $"the annotation '{entry.Key.Text}' must contain a JSON {expectedType}",
            "Correct the value of the annotation."
        );
    }

    private static void ConvertClaims(EditableObject item, ManifestMap spec)
    {
        ManifestMap[] claims = item.GetMaps(spec, "volumeClaimTemplates");
        for (int index = 0; index < claims.Length; index++)
        {
            if (
                item.FindMap(claims[index], "metadata") is { } metadata
                && item.FindMap(metadata, "annotations") is { } annotations
                && EditableObject.Find(annotations, AlphaStorageClass) is { } location
            )
            {
                item.Remove(
                    location.FindMap,
                    location.Entry,
                    FormattableString.Invariant(
                        $"spec.volumeClaimTemplates[{index}].metadata.annotations['{AlphaStorageClass}']"
                    ),
                    "the annotation requested any volume, which is now the default storage class"
                );
            }
        }
    }
}
