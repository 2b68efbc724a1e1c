using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>The manifests of an existing set.</summary>
/// <param name="Objects">The objects without a namespace, in the order in which to apply them.</param>
/// <param name="MissingSecrets">The Secrets that the set needs and the export does not contain.</param>
internal sealed record PetSetExport(
    IReadOnlyList<JsonObject> Objects,
    IReadOnlyList<string> MissingSecrets,
    IReadOnlyList<string> Warnings
)
{
    public static PetSetExport Create(PetSetObjects set, bool withSecrets)
    {
        LiveObject[] exportedObjects = [.. set.Objects.Where(item => withSecrets || item.Resource.Kind != "Secret")];
        JsonObject[] objects =
        [
            .. exportedObjects.Select(static item => ObjectNormalizer.Normalize(item.Resource, item.Json)),
        ];
        IEnumerable<string> exportedSecrets = exportedObjects
            .Where(static item => item.Resource.Kind == "Secret")
            .Select(static item => item.Name);
        string[] missingSecrets = [.. set.Secrets.Except(exportedSecrets)];
        List<string> warnings = CheckNamespaceReferences(objects, set.Workload.Json.Namespace());
        return new PetSetExport(objects, missingSecrets, warnings);
    }

    /// <summary>Returns a sentence about the first secret outside a Secret. Null if there is none.</summary>
    public string? DescribePlaintextSecret()
    {
        foreach (JsonObject item in Objects)
        {
            if (PlaintextSecrets.Find(item).FirstOrDefault() is { } secret)
            {
                return $"The {item["kind"]} '{item.Name()}' contains {secret} in plain text.";
            }
        }

        return null;
    }

    private static List<string> CheckNamespaceReferences(JsonObject[] objects, string namespaceName)
    {
        var warnings = new List<string>();
        foreach (JsonObject item in objects)
        {
            if (item.ToJsonString().Contains($".{namespaceName}.svc", StringComparison.Ordinal))
            {
                warnings.Add(
                    $"The {item["kind"]} '{item["metadata"]!["name"]}' contains the namespace "
                        + $"'{namespaceName}'. Replace '.{namespaceName}.svc' before you apply the export to "
                        + "another namespace. "
                        + $"Otherwise, the new servers can join the servers in '{namespaceName}'."
                );
            }
        }

        return warnings;
    }

    /// <summary>
    /// Returns the manifests for which New-ConsulPetSet creates the keys, certificates, and tokens that the namespace
    /// does not have.
    /// </summary>
    public PetSetExport WithNewSecrets(ObservedWorkload set, PetSetSecurity security)
    {
        JsonObject workload = Objects[^1].DeepClone().AsObject();
        JsonObject annotations = GetOrAddAnnotations(workload);
        annotations[PreparedManifest.NewSecretsAnnotation] = PreparedManifest.FormatNewSecrets(security);
        if (security.Tls)
        {
            annotations[SecretNames.CAAnnotation] = SecretNames.CA(set.Name);
        }

        return this with
        {
            Objects = [.. Objects.SkipLast(1).Where(item => !IsCAConfigMap(item, set)), workload],
            MissingSecrets = [.. MissingSecrets.Except(SecretNames.GetAll(set.Name))],
        };
    }

    /// <summary>
    /// Returns the manifests with the strategy OnDelete. The CA certificates go with the Secrets, because a rotation
    /// changes both.
    /// </summary>
    public PetSetExport ForGitOps(ObservedWorkload set, PetSetObjects liveObjects, IReadOnlyList<ObservedPod> pods)
    {
        JsonObject workload = Objects[^1].DeepClone().AsObject();
        bool isOnDelete = (string?)workload["spec"]!["updateStrategy"]?["type"] == "OnDelete";
        workload["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" };

        // With an apply on the server, Argo CD reports a set without these defaults as OutOfSync forever
        // (argoproj/argo-cd#11143).
        foreach (JsonObject claim in workload.ObjectsAt("spec.volumeClaimTemplates[]"))
        {
            claim["apiVersion"] = "v1";
            claim["kind"] = KubernetesResource.Claims.Kind;
            claim["spec"] ??= new JsonObject();
            claim["spec"]!["volumeMode"] ??= "Filesystem";
        }

        // The module does not change what Git applies. With this label, a server can leave the Service before it
        // restarts.
        JsonObject[] otherObjects = [.. Objects.SkipLast(1).Select(static item => item.DeepClone().AsObject())];
        bool hasLabel = set is { Operation: null } && ServiceLabel.IsOnAllRevisions(set, pods);
        if (hasLabel && otherObjects.FirstOrDefault(item => ExpectedObjects.IsClientService(item, set)) is { } service)
        {
            service["spec"]!["selector"]![ServiceLabel.Name] = ServiceLabel.ServingValue;
        }

        // A controller would prune a ConfigMap that it has marked.
        LiveObject? caConfigMap = liveObjects.Find("ConfigMap", set.CAConfigMap ?? string.Empty);
        if (
            MissingSecrets.Count > 0
            && caConfigMap is not null
            && GitOpsReader.FindInMetadata(caConfigMap.Json) is null
        )
        {
            otherObjects = [.. otherObjects.Where(item => !IsCAConfigMap(item, set))];
        }
        string patchCommand = set.Scope.FormatCommand(
            $"kubectl patch {KubernetesResource.FromKind(set.Kind).Plural} {set.Name} --type merge -p "
                + $"{ObservedUpdate.OnDeletePatch}"
        );
        List<string> warnings = [.. Warnings];
        if (!isOnDelete)
        {
            warnings.Add(
                "A GitOps controller cannot change the update strategy of the running set to OnDelete. "
                    + $"After you commit the export, run: {patchCommand}"
            );
        }

        return this with
        {
            Objects = [.. otherObjects.Append(workload).Select(WithGitOpsAnnotation)],
            Warnings = warnings,
        };
    }

    // With this annotation, each object differs from the running one. Argo CD then applies it once, and only after that
    // can it notice a deleted field.
    private static JsonObject WithGitOpsAnnotation(JsonObject item)
    {
        JsonObject copy = item.DeepClone().AsObject();
        GetOrAddAnnotations(copy)[GitOpsController.AnnotationName] = "true";
        return copy;
    }

    private static JsonObject GetOrAddAnnotations(JsonObject item)
    {
        JsonNode metadata = item["metadata"]!;
        metadata["annotations"] ??= new JsonObject();
        return metadata["annotations"]!.AsObject();
    }

    private static bool IsCAConfigMap(JsonObject item, ObservedWorkload set) =>
        (string?)item["kind"] == "ConfigMap" && item.Name() == set.CAConfigMap;
}
