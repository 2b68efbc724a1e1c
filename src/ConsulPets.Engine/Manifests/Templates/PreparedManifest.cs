using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>A user's manifest of a set, ready to apply.</summary>
/// <param name="Objects">The objects in the order in which to apply them. The workload is the last.</param>
internal sealed record PreparedManifest(
    PetSetSpecification Specification,
    IReadOnlyList<string> ClaimTemplates,
    IReadOnlyList<JsonObject> Objects,
    IReadOnlyList<ConsulPetManifestChange> Changes
)
{
    /// <summary>
    /// The annotation of a workload in a manifest that lists the features for which Secrets are created. It does not
    /// reach the cluster.
    /// </summary>
    public const string NewSecretsAnnotation = "consulpets.io/new-secrets";

    /// <summary>Returns the value of <see cref="NewSecretsAnnotation"/>.</summary>
    public static string FormatNewSecrets(PetSetSecurity security) =>
        string.Join(
            ',',
            new[]
            {
                security.GossipEncryption ? nameof(security.GossipEncryption) : null,
                security.Tls ? nameof(security.Tls) : null,
                security.Acl ? nameof(security.Acl) : null,
            }.OfType<string>()
        );

    /// <param name="defaultNamespace">The namespace if neither the overrides nor the manifest specify one.</param>
    /// <exception cref="ConsulPetsException">
    /// ManifestHasNoPetSet, ManifestHasMultiplePetSets, ManifestNamespaceMismatch.
    /// </exception>
    public static PreparedManifest Prepare(
        IReadOnlyList<JsonObject> objects,
        ManifestOverrides overrides,
        string defaultNamespace
    )
    {
        var changes = new ManifestChanges();
        JsonObject[] copies = HelmHooks.SelectInstalledObjects(
            [.. objects.Select(static item => item.DeepClone().AsObject())],
            changes
        );
        JsonObject workload = GetServerWorkload(copies);
        string oldName = GetName(workload);
        string name = overrides.Name ?? oldName;
        string namespaceName = overrides.Namespace ?? (string?)workload["metadata"]!["namespace"] ?? defaultNamespace;
        foreach (JsonObject item in copies)
        {
            CheckNamespace(item, namespaceName);

            // This annotation says that a controller has applied the object.
            (item["metadata"]!["annotations"] as JsonObject)?.Remove(GitOpsController.AnnotationName);
        }

        if (name != oldName)
        {
            new PetSetRenamer(copies, oldName, name, changes).Rename();
        }

        overrides.Apply(copies, workload, changes);
        ManifestCompleter.Complete(copies, workload, changes);
        PetSetSecurity security = ExtractNewSecretsAnnotation(workload);
        string? settings = copies
            .Select(static item => (string?)item["data"]?[ServerConfigMaps.File])
            .FirstOrDefault(static text => text is not null);
        JsonElement json = ToElement(workload);
        JsonElement container = ConsulContainer.Find(
            json.GetProperty("spec").GetProperty("template").GetProperty("spec")
        );
        bool isStatefulSet = GetKind(workload) == "StatefulSet";
        int? replicas = isStatefulSet
            ? (int?)json.Number("spec", "replicas")
            : BootstrapSettings.ReadArgument(container);
        string[] claims = [.. json.Items("spec", "volumeClaimTemplates").Select(static claim => claim.Name())];
        var specification = new PetSetSpecification
        {
            Name = name,
            Namespace = namespaceName,
            Kind = isStatefulSet ? PetSetKind.StatefulSet : PetSetKind.DaemonSet,
            Replicas = replicas ?? 1,
            Image = container.Text("image"),
            StorageClass = overrides.StorageClass,
            Ephemeral = claims.Length == 0,
            Security = security,
            Datacenter = ServerConfiguration.ReadDatacenter(
                security.HasAnyFeature && settings is not null ? settings : "{}"
            ),
        };
        JsonObject[] orderedObjects = [.. copies.Where(item => item != workload), workload];
        return new PreparedManifest(specification, claims, orderedObjects, changes.All);
    }

    /// <summary>
    /// Returns a PodDisruptionBudget for the set; null if the manifest has one, or if the set needs none.
    /// </summary>
    public JsonObject? CreateBudgetIfMissing(string policyVersion)
    {
        var references = new TemplateReferences(ToElement(Objects[^1]));
        if (
            Specification.Kind == PetSetKind.DaemonSet
            || Objects.Any(item => GetKind(item) == "PodDisruptionBudget" && references.Includes(ToElement(item)))
        )
        {
            return null;
        }

        JsonObject budget = CreateDisruptionBudget(
            Specification.Name,
            Specification.Namespace,
            Objects[^1]["spec"]!["selector"]!
        );
        budget["apiVersion"] = $"policy/{policyVersion}";
        return budget;
    }

    internal static JsonObject CreateDisruptionBudget(string setName, string namespaceName, JsonNode selector) =>
        new()
        {
            ["apiVersion"] = null,
            ["kind"] = "PodDisruptionBudget",
            ["metadata"] = new JsonObject
            {
                ["name"] = setName,
                ["namespace"] = namespaceName,
                ["labels"] = PetSetLabels.ToJson(PetSetLabels.GetAll(setName)),
            },
            ["spec"] = new JsonObject { ["maxUnavailable"] = 1, ["selector"] = selector.DeepClone() },
        };

    internal static string GetKind(JsonObject item) => (string)item["kind"]!;

    internal static string GetName(JsonObject item) => item.Name();

    internal static JsonElement ToElement(JsonNode item) => JsonSerializer.SerializeToElement(item);

    /// <summary>
    /// Throws an exception if an object specifies another namespace than its set's. kubectl does the same.
    /// </summary>
    internal static void CheckNamespace(JsonObject item, string namespaceName)
    {
        if ((string?)item["metadata"]!["namespace"] is { } itemNamespace && itemNamespace != namespaceName)
        {
            throw new ConsulPetsException(
                ErrorId.ManifestNamespaceMismatch,
                $"The manifest's {GetKind(item)} '{GetName(item)}' belongs to the namespace '{itemNamespace}', "
                    + $"but the set belongs to '{namespaceName}'.",
                $"Add -Namespace {itemNamespace} to the command, or remove the namespace from the manifest.",
                GetName(item)
            );
        }
    }

    private static PetSetSecurity ExtractNewSecretsAnnotation(JsonObject workload)
    {
        JsonObject annotations = workload["metadata"]!["annotations"] as JsonObject ?? [];
        string[] features = $"{annotations[NewSecretsAnnotation]}".Split(',');
        annotations.Remove(NewSecretsAnnotation);
        return new PetSetSecurity(
            features.Contains(nameof(PetSetSecurity.GossipEncryption)),
            features.Contains(nameof(PetSetSecurity.Tls)),
            features.Contains(nameof(PetSetSecurity.Acl))
        );
    }

    private static JsonObject GetServerWorkload(JsonObject[] objects)
    {
        JsonElement[] configMaps = [.. objects.Where(static item => GetKind(item) == "ConfigMap").Select(ToElement)];
        ILookup<ConsulRole, JsonObject> workloads = objects
            .Where(static item => GetKind(item) is "StatefulSet" or "DaemonSet")
            .ToLookup(item => ConsulRoles.Detect(ToElement(item), Enum.Parse<PetSetKind>(GetKind(item)), configMaps));
        JsonObject[] sets = [.. workloads[ConsulRole.Server]];
        if (sets.Length == 1)
        {
            return sets[0];
        }

        if (sets.Length == 0 && workloads[ConsulRole.Agent].FirstOrDefault() is { } agent)
        {
            throw new ConsulPetsException(
                ErrorId.ManifestHasNoPetSet,
                $"The {GetKind(agent)} '{GetName(agent)}' runs Consul, but nothing in the manifest shows that it "
                    + "runs Consul servers.",
                $"If it runs servers, add this label to its metadata: '{PetSetLabels.Component}: server'",
                GetName(agent)
            );
        }

        if (sets.Length == 0)
        {
            throw new ConsulPetsException(
                ErrorId.ManifestHasNoPetSet,
                "The manifest contains no StatefulSet or DaemonSet that runs Consul servers.",
                Advice.Run(
                    "Specify a manifest with Consul servers. To create a set without a manifest",
                    $"New-ConsulPetSet -Name consul"
                ),
                "Manifest"
            );
        }

        throw new ConsulPetsException(
            ErrorId.ManifestHasMultiplePetSets,
            "The manifest contains several sets of Consul servers, and New-ConsulPetSet creates one at a "
                + $"time: {string.Join(", ", sets.Select(GetName))}.",
            "Specify a manifest with one set. To split a manifest into objects, use ConvertFrom-PetSetManifest.",
            "Manifest"
        );
    }
}
