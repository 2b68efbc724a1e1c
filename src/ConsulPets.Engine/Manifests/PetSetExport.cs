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
    /// <summary>
    /// A note for each object with a secret that the export does not refuse, such as a password in a URL.
    /// </summary>
    public IReadOnlyList<string> PlainSecrets { get; init; } = [];

    /// <exception cref="ConsulPetsException">
    /// ManifestContainsSecret, if an object other than a Secret contains a secret value.
    /// </exception>
    public static PetSetExport Of(PetSetObjects set, bool withSecrets)
    {
        LiveObject[] exported = [.. set.Objects.Where(item => withSecrets || item.Resource.Kind != "Secret")];
        JsonObject[] objects =
        [
            .. exported.Select(static item => ObjectNormalizer.Normalize(item.Resource, item.Json)),
        ];
        var plain = new List<string>();
        foreach (JsonObject item in withSecrets ? [] : objects)
        {
            FoundSecret[] found = [.. PlaintextSecrets.In(item)];
            if (PlaintextSecrets.Refused(found) is { } setting)
            {
                throw new ConsulPetsException(
                    ErrorId.ManifestContainsSecret,
                    $"The {item["kind"]} '{item["metadata"]!["name"]}' contains the secret value '{setting}' in "
                        + "plain text, and the export would show it.",
                    "Move the value to a Secret. To export it anyway, add -IncludeSecret.",
                    set.Workload.Name
                );
            }

            if (found.Length > 0)
            {
                string names = Phrases.List([.. found.Select(static secret => $"{secret}").Distinct()]);
                plain.Add(
                    $"The {item["kind"]} '{item["metadata"]!["name"]}' contains {names} in plain text. "
                        + "Remove it before you commit or share the export."
                );
            }
        }

        IEnumerable<string> secrets = exported
            .Where(static item => item.Resource.Kind == "Secret")
            .Select(static item => item.Name);
        string namespaceName = set.Workload.Json.Namespace();
        return new PetSetExport(
            objects,
            [.. set.Secrets.Except(secrets)],
            [
                .. objects
                    .Where(item => item.ToJsonString().Contains($".{namespaceName}.svc", StringComparison.Ordinal))
                    .Select(item =>
                        $"The {item["kind"]} '{item["metadata"]!["name"]}' contains the namespace "
                        + $"'{namespaceName}'. Replace '.{namespaceName}.svc' before you apply the export to "
                        + "another namespace. "
                        + $"Otherwise, the new servers can join the servers in '{namespaceName}'."
                    ),
            ]
        )
        {
            PlainSecrets = plain,
        };
    }

    /// <summary>
    /// Returns the manifests for which New-ConsulPetSet creates the keys, certificates, and tokens that the namespace
    /// does not have.
    /// </summary>
    public PetSetExport WithNewSecrets(ObservedWorkload set, PetSetSecurity security)
    {
        JsonObject workload = Objects[^1].DeepClone().AsObject();
        JsonObject annotations = (workload["metadata"]!["annotations"] ??= new JsonObject()).AsObject();
        annotations[PreparedManifest.NewSecretsAnnotation] = PreparedManifest.NewSecrets(security);
        if (security.Tls)
        {
            annotations[SecretNames.CAAnnotation] = SecretNames.CA(set.Name);
        }

        return this with
        {
            Objects =
            [
                .. Objects
                    .SkipLast(1)
                    .Where(item => ((string?)item["kind"], item.Name()) != ("ConfigMap", set.CAConfigMap)),
                workload,
            ],
            MissingSecrets = [.. MissingSecrets.Except(SecretNames.Secrets(set.Name))],
        };
    }

    /// <summary>
    /// Returns the manifests with the strategy OnDelete. The CA certificates go with the Secrets, because a rotation
    /// changes both.
    /// </summary>
    public PetSetExport ForGitOps(ObservedWorkload set, PetSetObjects live, IReadOnlyList<ObservedPod> pods)
    {
        JsonObject workload = Objects[^1].DeepClone().AsObject();
        bool isOnDelete = (string?)workload["spec"]!["updateStrategy"]?["type"] == "OnDelete";
        workload["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" };

        // With an apply on the server, Argo CD reports a set without these defaults as OutOfSync forever
        // (argoproj/argo-cd#11143).
        foreach (JsonObject claim in workload.ObjectsAt("spec.volumeClaimTemplates[]"))
        {
            (claim["apiVersion"], claim["kind"]) = ("v1", KubernetesResource.Claims.Kind);
            (claim["spec"] ??= new JsonObject())["volumeMode"] ??= "Filesystem";
        }

        // The module does not change what Git applies. With this label, a server can leave the Service before it
        // restarts.
        JsonObject[] others = [.. Objects.SkipLast(1).Select(static item => item.DeepClone().AsObject())];
        bool hasLabel = set is { Operation: null } && ServiceLabel.IsOnAll(set, pods);
        if (hasLabel && others.FirstOrDefault(item => ExpectedObjects.IsClientService(item, set)) is { } service)
        {
            service["spec"]!["selector"]![ServiceLabel.Name] = ServiceLabel.Inside;
        }

        // A controller would prune a ConfigMap that it has marked.
        bool lacksCA =
            MissingSecrets.Count > 0
            && live.Find("ConfigMap", set.CAConfigMap ?? string.Empty) is { } ca
            && GitOpsReader.Marked(ca.Json) is null;
        string patch = set.Scope.Locate(
            $"kubectl patch {KubernetesResource.Of(set.Kind).Plural} {set.Name} --type merge -p "
                + $"{ObservedUpdate.OnDeletePatch}"
        );
        return this with
        {
            Objects =
            [
                .. others
                    .Where(item => !lacksCA || ((string?)item["kind"], item.Name()) != ("ConfigMap", set.CAConfigMap))
                    .Append(workload)
                    .Select(Marked),
            ],
            Warnings = isOnDelete
                ? Warnings
                :
                [
                    .. Warnings,
                    "A GitOps controller cannot change the update strategy of the running set to OnDelete. "
                        + $"After you commit the export, run: {patch}",
                ],
        };
    }

    // With the mark, each object differs from the running one. Argo CD then applies it once, and only after that can it
    // notice a deleted field.
    private static JsonObject Marked(JsonObject item)
    {
        JsonObject copy = item.DeepClone().AsObject();
        (copy["metadata"]!["annotations"] ??= new JsonObject())[GitOpsController.Mark] = "true";
        return copy;
    }
}
