using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

// Plans a creation.
internal sealed partial class PetSetCreator
{
    /// <summary>
    /// Reads the cluster and applies all objects as a dry run, so that errors are found before anything is written.
    /// </summary>
    /// <param name="parameters">
    /// The values that the user specified. Only these are compared with a set that exists.
    /// </param>
    public Task<CreationPlan> PlanAsync(
        PetSetSpecification specification,
        SpecifiedSettings parameters,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        PetSetManifest.Check(specification);
        return PlanAsync(specification, parameters, null, options, cancellationToken);
    }

    /// <summary>Plans the creation of a set from a user's manifest.</summary>
    public Task<CreationPlan> PlanAsync(
        PreparedManifest manifest,
        CreationOptions options,
        CancellationToken cancellationToken
    ) => PlanAsync(manifest.Specification, new SpecifiedSettings(), manifest, options, cancellationToken);

    private async Task<CreationPlan> PlanAsync(
        PetSetSpecification specification,
        SpecifiedSettings parameters,
        PreparedManifest? manifest,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        string? policyVersion = await FindBudgetVersionAsync(specification, manifest, cancellationToken);
        ExistingSet? existingSet = await FindExistingSetAsync(specification, cancellationToken);
        var request = new CreationRequest(specification, parameters, manifest, options, policyVersion, existingSet);

        IReadOnlyList<ManifestObject> objects = [];
        if (manifest is not null)
        {
            await AdaptUserAsync(manifest, existingSet, cancellationToken);
            objects = await ResolveObjectsAsync(manifest, policyVersion, cancellationToken);
            await new CopiedCertificate(cluster, manifest).AdjustAsync(
                options.CA,
                existingSet is { IsNew: false },
                cancellationToken
            );
        }

        if (existingSet is null)
        {
            await CheckStorageClassAsync(specification, cancellationToken);
            return await PlanNewSetAsync(request, objects, null, cancellationToken);
        }

        (IReadOnlyList<SettingDifference> differences, objects) = await CompareAsync(
            request,
            existingSet,
            objects,
            cancellationToken
        );
        PlanRefusal? refusal = ExistingSetRules.CheckDifferences(
            existingSet.Workload,
            differences,
            existingSet.HasNoVolume
        );
        if (!existingSet.IsNew || request.ChangesKind)
        {
            PodCorrection? correction = existingSet.FindCorrection(differences, manifest);
            if (refusal is not null && correction is null)
            {
                throw refusal.ToException(existingSet.Workload.FullName);
            }

            CreationPlan plan = await PlanMissingObjectsAsync(
                specification,
                existingSet.Workload,
                objects,
                options,
                cancellationToken
            );
            return correction is null
                ? plan
                : await correction.AddToAsync(plan, manifest is not null, cancellationToken);
        }

        if (manifest is null)
        {
            specification = await existingSet.MergeSpecificationAsync(parameters, cancellationToken);
        }

        return await PlanNewSetAsync(
            request with
            {
                Specification = specification,
            },
            objects,
            refusal,
            cancellationToken
        );
    }

    private async Task CheckStorageClassAsync(PetSetSpecification specification, CancellationToken cancellationToken)
    {
        if (
            specification is
            { StorageClass: { Length: > 0 } storageClass, Ephemeral: false, Kind: PetSetKind.StatefulSet }
        )
        {
            await StorageClassCheck.RunAsync(cluster, storageClass, specification.Name, cancellationToken);
        }
    }

    private async Task<(
        IReadOnlyList<SettingDifference> Differences,
        IReadOnlyList<ManifestObject> Changes
    )> CompareAsync(
        CreationRequest request,
        ExistingSet existingSet,
        IReadOnlyList<ManifestObject> objects,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<SettingDifference> differences;
        if (request.ChangesKind)
        {
            differences = [new SettingDifference("Kind")];
            objects = [];
        }
        else if (request.Manifest is null)
        {
            differences = await existingSet.FindDifferencesAsync(request.Parameters, cancellationToken);
            objects = existingSet.GetMissingObjects(request.PolicyVersion);
        }
        else
        {
            (differences, objects) = await existingSet.CompareAsync(objects, cancellationToken);
        }

        IReadOnlyList<string> differingSecrets = await request.Options.SharedSecrets.FindDifferencesAsync(
            api,
            request.Specification,
            cancellationToken
        );
        differences =
        [
            .. differences,
            .. differingSecrets.Select(static parameter => new SettingDifference(parameter)),
        ];
        return (differences, objects);
    }

    // Returns the plan for a set that has no data yet. The refusal applies if Kubernetes rejects the changed values.
    private async Task<CreationPlan> PlanNewSetAsync(
        CreationRequest request,
        IReadOnlyList<ManifestObject> objects,
        PlanRefusal? refusal,
        CancellationToken cancellationToken
    )
    {
        var (specification, parameters, manifest, options, policyVersion, existingSet) = request;
        bool hasAssignedUser =
            manifest is null && await UserRange.IsAssignedAsync(cluster, specification.Namespace, cancellationToken);
        specification = specification with { HasAssignedUser = hasAssignedUser };
        IReadOnlyList<string> claimTemplates = manifest?.ClaimTemplates ?? [PetSetVolumes.DataVolume];
        var volumes = new LeftoverVolumes(cluster, specification);
        IReadOnlyList<string> leftoverClaims = [];
        IReadOnlyList<string> deletingClaims = [];
        if (existingSet is null || options.AdoptVolumes)
        {
            (leftoverClaims, deletingClaims) = await volumes.FindAsync(claimTemplates, options, cancellationToken);
        }
        IReadOnlyList<string> risks = [];
        if (options.AdoptVolumes && leftoverClaims.Count > 0)
        {
            // A creation that continues has its image already.
            string? specifiedImage =
                manifest is null && existingSet is null ? parameters.Template.Image : specification.Image;
            Func<string, IReadOnlyList<ManifestObject>> buildObjects = image =>
                manifest is null ? PetSetManifest.Build(specification with { Image = image }, policyVersion) : objects;
            (string chosenImage, risks) = await volumes.ChooseImageAsync(
                claimTemplates,
                leftoverClaims,
                specifiedImage,
                buildObjects,
                options,
                cancellationToken
            );
            specification = specification with { Image = chosenImage };
        }

        objects = manifest is null
            ? PetSetManifest.Build(specification, policyVersion)
            : await ResolveObjectsAsync(manifest, policyVersion, cancellationToken);
        bool deletesData = options.PurgeVolumes && leftoverClaims.Count > 0;
        IReadOnlyList<string> secrets = await FindLeftoverSecretsAsync(
            specification,
            options,
            deletesData,
            cancellationToken
        );
        bool takesOver;
        try
        {
            takesOver = await DryRunWithTakeoverAsync(objects, specification.Namespace, options, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (refusal is not null && exception.ErrorId == ErrorId.KubernetesInvalid)
        {
            // Kubernetes cannot change the volumes.
            throw refusal.ToException($"{specification.Namespace}/{specification.Name}");
        }

        IReadOnlyList<ConsulPetStep> steps = CreationOutline.DescribeSteps(
            specification,
            objects,
            leftoverClaims,
            options.PurgeVolumes,
            deletingClaims,
            secrets
        );
        string? joinNote = NewServerConfiguration.FindJoinNote(specification);
        var admission = new AdmissionDryRun(cluster, specification, existingSet?.Workload, manifest is not null);
        string? rejection = await admission.CheckAsync(objects[^1].Json, objects, cancellationToken);
        return new CreationPlan(
            specification,
            null,
            objects,
            IsChanged: refusal is not null,
            takesOver,
            leftoverClaims,
            deletingClaims,
            secrets,
            steps
        )
        {
            Risks = risks,
            Notes = joinNote is null ? [] : [joinNote],
            Rejection = rejection,
        };
    }

    private async Task<IReadOnlyList<string>> FindLeftoverSecretsAsync(
        PetSetSpecification specification,
        CreationOptions options,
        bool deletesData,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<string> secrets = await new PetSetSecrets(api).FindAsync(
            specification,
            options.CA ?? options.SharedSecrets.CA,
            deletesData,
            cancellationToken
        );
        await options.SharedSecrets.CheckAsync(
            api,
            specification,
            deletesData ? [] : secrets,
            options.CA is not null,
            cancellationToken
        );
        return secrets;
    }

    // An export can move between OpenShift, which assigns the user of a Pod, and other clusters.
    private async Task AdaptUserAsync(
        PreparedManifest manifest,
        ExistingSet? existingSet,
        CancellationToken cancellationToken
    )
    {
        JsonObject workload = manifest.Objects[^1];
        bool isFromModule = (string?)workload["metadata"]!["labels"]?[PetSetLabels.ManagedBy] == PetSetLabels.Manager;
        if (
            !isFromModule
            || workload["spec"]?["template"]?["spec"]?["securityContext"] is not JsonObject securityContext
        )
        {
            return;
        }

        bool hasAssignedUser = existingSet is null
            ? await UserRange.IsAssignedAsync(cluster, manifest.Specification.Namespace, cancellationToken)
            : existingSet.HasAssignedUser;
        UserRange.Adapt(securityContext, hasAssignedUser);
    }

    // Returns whether the apply must take over fields that another command of this module has written.
    private async Task<bool> DryRunWithTakeoverAsync(
        IReadOnlyList<ManifestObject> objects,
        string namespaceName,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await DryRunAsync(objects, namespaceName, options, cancellationToken);
            return false;
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.OwnFieldConflict)
        {
            // Another command changed the set since its creation, and the set has not started yet. The latest values
            // apply.
            await DryRunAsync(objects, namespaceName, options with { Force = true }, cancellationToken);
            return true;
        }
    }

    // Returns the version of a new disruption budget. Null if another one selects the Pods already, because Kubernetes
    // evicts no Pod with two budgets.
    private async Task<string?> FindBudgetVersionAsync(
        PetSetSpecification specification,
        PreparedManifest? manifest,
        CancellationToken cancellationToken
    )
    {
        if (await api.FindBudgetResourceAsync(cancellationToken) is not { } budgets)
        {
            return null;
        }

        JsonNode workload = manifest?.Objects[^1] ?? PetSetManifest.Build(specification, null)[^1].Json;
        var references = new TemplateReferences(JsonSerializer.SerializeToElement(workload));
        IReadOnlyList<JsonElement> existingBudgets = await api.ListAsync(
            budgets,
            specification.Namespace,
            null,
            null,
            cancellationToken
        );
        string? otherBudget = existingBudgets
            .Where(budget => budget.Name() != specification.Name && references.IsLimitedBy(budget, budgets.Version))
            .Select(KubernetesJson.Name)
            .FirstOrDefault();
        if (otherBudget is not null)
        {
            cluster.OnDetail?.Invoke($"no new disruption budget, because '{otherBudget}' selects the Pods too");
        }

        return otherBudget is null ? budgets.Version : null;
    }

    private async Task<ExistingSet?> FindExistingSetAsync(
        PetSetSpecification specification,
        CancellationToken cancellationToken
    )
    {
        (string namespaceName, string name) = (specification.Namespace, specification.Name);
        IEnumerable<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            name,
            cancellationToken
        );
        if (workloads.FirstOrDefault() is { } workload)
        {
            return await ExistingSet.ReadAsync(cluster, workload, cancellationToken);
        }

        KubernetesResource kind = KubernetesResource.FromKind(specification.Kind);
        JsonElement? otherWorkload = await api.FindInListAsync(kind, namespaceName, name, cancellationToken);
        if (otherWorkload is null)
        {
            return null;
        }

        throw new ConsulPetsException(
            ErrorId.PetSetExists,
            $"'{namespaceName}/{name}' is a {kind.Kind} that does not run Consul servers.",
            "Choose another name for the new set.",
            $"{namespaceName}/{name}"
        );
    }

    // Returns the plan for a set that has data.
    private async Task<CreationPlan> PlanMissingObjectsAsync(
        PetSetSpecification specification,
        ObservedWorkload runningSet,
        IReadOnlyList<ManifestObject> missingObjects,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        await DryRunAsync(missingObjects, specification.Namespace, options, cancellationToken);
        IReadOnlyList<ConsulPetStep> steps = CreationOutline.DescribeSteps(
            specification with
            {
                Security = default,
            },
            missingObjects,
            [],
            arePurged: false,
            [],
            []
        );
        return new CreationPlan(
            specification,
            runningSet,
            missingObjects,
            IsChanged: false,
            TakesOver: false,
            [],
            [],
            [],
            steps
        );
    }

    private async Task DryRunAsync(
        IReadOnlyList<ManifestObject> objects,
        string namespaceName,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        bool createsNamespace = objects.Any(item =>
            item.Resource.Kind == "Namespace" && (string?)item.Json["metadata"]!["name"] == namespaceName
        );
        foreach (ManifestObject item in objects)
        {
            try
            {
                await applier.ApplyAsync(item, options.Force, dryRun: true, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (exception.ErrorId == ErrorId.KubernetesNotFound && createsNamespace)
            {
                cluster.OnDetail?.Invoke(
                    $"no dry run for {item.Resource.Kind} '{item.Json["metadata"]!["name"]}', "
                        + "because the manifest creates its namespace"
                );
            }
        }
    }

    private async Task<IReadOnlyList<ManifestObject>> ResolveObjectsAsync(
        PreparedManifest manifest,
        string? policyVersion,
        CancellationToken cancellationToken
    )
    {
        var objects = new List<ManifestObject>();
        IEnumerable<JsonObject> namespaces = manifest.Objects.Where(static item =>
            (string?)item["kind"] == "Namespace"
        );
        IEnumerable<JsonObject> otherObjects = manifest.Objects.Where(static item =>
            (string?)item["kind"] != "Namespace"
        );
        foreach (JsonObject item in namespaces.Concat(otherObjects))
        {
            KubernetesResource resource = await api.GetResourceAsync(
                (string)item["apiVersion"]!,
                (string)item["kind"]!,
                cancellationToken
            );
            item["apiVersion"] = resource.ApiVersion;
            if (resource.IsNamespaced)
            {
                item["metadata"]!["namespace"] = manifest.Specification.Namespace;
            }

            objects.Add(new ManifestObject(resource, item, []));
        }

        if (policyVersion is not null && manifest.CreateBudgetIfMissing(policyVersion) is { } budget)
        {
            objects.Insert(
                objects.Count - 1,
                new ManifestObject(KubernetesResource.DisruptionBudgets(policyVersion), budget, [])
            );
        }

        return objects;
    }

    private sealed record CreationRequest(
        PetSetSpecification Specification,
        SpecifiedSettings Parameters,
        PreparedManifest? Manifest,
        CreationOptions Options,
        string? PolicyVersion,
        ExistingSet? ExistingSet
    )
    {
        public bool ChangesKind
        {
            get
            {
                PetSetKind? kind = Manifest?.Specification.Kind ?? Parameters.Kind;
                return kind is not null && ExistingSet is not null && kind != ExistingSet.Workload.Kind;
            }
        }
    }
}
