using System.Text.Json;
using ConsulPets.Creation;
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
        // The command has checked the names of the settings, because that can need a Pod.
        PetSetManifest.Check(specification, areNamesAccepted: true);
        PetSetManifest.CheckReservedSettings(specification);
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
        var resolver = new CreationResolver(cluster);
        string? policyVersion = await resolver.FindBudgetVersionAsync(specification, manifest, cancellationToken);
        ExistingSet? existingSet = await FindExistingSetAsync(specification, cancellationToken);
        var request = new CreationRequest(specification, parameters, manifest, options, policyVersion, existingSet);

        IReadOnlyList<ManifestObject> objects = [];
        if (manifest is null)
        {
            // A manifest is not checked, because it can be the only copy of a lost set.
            SecretRefusals.CheckSettings(specification.ServerConfigJson, existingSet?.Settings, specification.Name);
            SecretRefusals.CheckAnnotations(specification.Template, existingSet?.WorkloadJson);
        }
        else
        {
            await resolver.AdaptUserAsync(manifest, existingSet, cancellationToken);
            objects = await resolver.ResolveObjectsAsync(manifest, policyVersion, cancellationToken);
            await new CopiedCertificate(cluster, manifest).AdjustAsync(
                options.CA,
                existingSet is { IsNew: false },
                cancellationToken
            );
        }

        if (existingSet is null)
        {
            await CheckStorageClassAsync(specification, cancellationToken);
            return await new NewSetPlanner(cluster).PlanAsync(request, objects, null, cancellationToken);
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

        return await new NewSetPlanner(cluster).PlanAsync(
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
        await new CreationDryRun(cluster).RunAsync(missingObjects, specification.Namespace, options, cancellationToken);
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
}
