using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Creates a pet set by server-side apply. An interrupted creation continues when it is run again with the same values.
/// </summary>
internal sealed class PetSetCreator(ClusterConnection cluster)
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly KubernetesApi api = cluster.Api;
    private readonly ManifestApplier applier = new(cluster);

    /// <summary>
    /// Reads the cluster and applies all objects as a dry run, so that errors are found before anything is written.
    /// </summary>
    /// <param name="given">The values that the user specified. Only these are compared with a set that exists.</param>
    public Task<CreationPlan> PlanAsync(
        PetSetSpecification specification,
        GivenSettings given,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        PetSetManifest.Check(specification);
        return PlanAsync(specification, given, null, choices, cancellationToken);
    }

    /// <summary>Plans the creation of a set from a user's manifest.</summary>
    public Task<CreationPlan> PlanAsync(
        PreparedManifest manifest,
        CreationChoices choices,
        CancellationToken cancellationToken
    ) => PlanAsync(manifest.Specification, new GivenSettings(), manifest, choices, cancellationToken);

    private async Task<CreationPlan> PlanAsync(
        PetSetSpecification specification,
        GivenSettings given,
        PreparedManifest? manifest,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        string? policyVersion = await BudgetVersionAsync(specification, manifest, cancellationToken);
        ExistingSet? existing = await FindAsync(specification, cancellationToken);

        // An export can move between OpenShift and other clusters.
        if (
            manifest?.Objects[^1] is { } own
            && (string?)own["metadata"]!["labels"]?[PetSetLabels.ManagedBy] == PetSetLabels.Manager
            && own["spec"]?["template"]?["spec"]?["securityContext"] is JsonObject user
        )
        {
            UserRange.Adapt(
                user,
                existing?.HasAssignedUser
                    ?? await UserRange.IsAssignedAsync(cluster, specification.Namespace, cancellationToken)
            );
        }

        IReadOnlyList<ManifestObject> objects = manifest is null
            ? []
            : await ObjectsAsync(manifest, policyVersion, cancellationToken);
        if (manifest is not null)
        {
            await new CopiedCertificate(cluster, manifest).AdjustAsync(
                choices.Authority,
                existing is { IsNew: false },
                cancellationToken
            );
        }

        PlanRefusal? refusal = null;
        if (existing is not null)
        {
            PetSetKind kind = manifest?.Specification.Kind ?? given.Kind ?? existing.Workload.Kind;
            IReadOnlyList<GivenDifference> differences;
            (differences, objects) =
                kind != existing.Workload.Kind ? ([new GivenDifference("Kind")], [])
                : manifest is null
                    ? (
                        await existing.DifferencesAsync(given, cancellationToken),
                        existing.MissingCompanions(policyVersion)
                    )
                : await existing.CompareAsync(objects, cancellationToken);
            IReadOnlyList<string> others = await choices.Shared.DifferencesAsync(api, specification, cancellationToken);
            differences = [.. differences, .. others.Select(static parameter => new GivenDifference(parameter))];
            refusal = ExistingSetRules.Refusal(existing.Workload, differences);
            if (!existing.IsNew || kind != existing.Workload.Kind)
            {
                PodCorrection? correction = existing.Correct(differences, manifest);
                if (refusal is not null && correction is null)
                {
                    throw refusal.ToException(existing.Workload.FullName);
                }

                CreationPlan rest = await CompleteAsync(
                    specification,
                    existing.Workload,
                    objects,
                    choices,
                    cancellationToken
                );
                return correction is null
                    ? rest
                    : await correction.AddToAsync(rest, manifest is not null, cancellationToken);
            }

            specification = manifest is null ? await existing.ContinueAsync(given, cancellationToken) : specification;
        }
        else if (
            specification is
            { StorageClass: { Length: > 0 } storageClass, Ephemeral: false, Kind: PetSetKind.StatefulSet }
        )
        {
            await StorageClassCheck.RunAsync(cluster, storageClass, specification.Name, cancellationToken);
        }

        specification = specification with
        {
            HasAssignedUser =
                manifest is null
                && await UserRange.IsAssignedAsync(cluster, specification.Namespace, cancellationToken),
        };
        IReadOnlyList<string> claimTemplates = manifest?.ClaimTemplates ?? [PetSetVolumes.DataVolume];
        var volumes = new LeftoverVolumes(cluster, specification);
        (IReadOnlyList<string> leftovers, IReadOnlyList<string> deleting) =
            existing is null || choices.AdoptVolumes
                ? await volumes.FindAsync(claimTemplates, choices, cancellationToken)
                : ([], []);
        IReadOnlyList<string> risks = [];
        if (choices.AdoptVolumes && leftovers.Count > 0)
        {
            // A creation that continues has its image already.
            string? specified = manifest is null && existing is null ? given.Template.Image : specification.Image;
            Func<string, IReadOnlyList<ManifestObject>> build = image =>
                manifest is null ? PetSetManifest.Build(specification with { Image = image }, policyVersion) : objects;
            (string chosen, risks) = await volumes.ChooseImageAsync(
                claimTemplates,
                leftovers,
                specified,
                build,
                choices,
                cancellationToken
            );
            specification = specification with { Image = chosen };
        }

        objects = manifest is null
            ? PetSetManifest.Build(specification, policyVersion)
            : await ObjectsAsync(manifest, policyVersion, cancellationToken);
        bool startsAnew = choices.PurgeVolumes && leftovers.Count > 0;
        IReadOnlyList<string> secrets = await new PetSetSecrets(api).FindAsync(
            specification,
            choices.Authority ?? choices.Shared.CA,
            startsAnew,
            cancellationToken
        );
        await choices.Shared.CheckAsync(
            api,
            specification,
            startsAnew ? [] : secrets,
            choices.Authority is not null,
            cancellationToken
        );
        bool takesOver = false;
        try
        {
            try
            {
                await TryOutAsync(objects, specification.Namespace, choices, cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.OwnFieldConflict)
            {
                // Another command changed the set since its creation, and it has not started yet. The latest values
                // apply.
                takesOver = true;
                await TryOutAsync(objects, specification.Namespace, choices with { Force = true }, cancellationToken);
            }
        }
        catch (ConsulPetsException exception)
            when (refusal is not null && exception.ErrorId == ErrorId.KubernetesInvalid)
        {
            // Kubernetes cannot change the volumes.
            throw refusal.ToException($"{specification.Namespace}/{specification.Name}");
        }

        return new CreationPlan(
            specification,
            null,
            objects,
            refusal is not null,
            takesOver,
            leftovers,
            deleting,
            secrets,
            CreationOutline.Of(specification, objects, leftovers, choices.PurgeVolumes, deleting, secrets)
        )
        {
            Risks = risks,
            Notes = NewServerConfiguration.JoinNote(specification) is { } note ? [note] : [],
            Rejection = await new AdmissionTrial(
                cluster,
                specification,
                existing?.Workload,
                manifest is not null
            ).NoteAsync(objects[^1].Json, objects, cancellationToken),
        };
    }

    // Returns the version of a new disruption budget. Null if another one selects the Pods already, because Kubernetes
    // evicts no Pod with two budgets.
    private async Task<string?> BudgetVersionAsync(
        PetSetSpecification specification,
        PreparedManifest? manifest,
        CancellationToken cancellationToken
    )
    {
        if (await api.DisruptionBudgetsAsync(cancellationToken) is not { } budgets)
        {
            return null;
        }

        JsonNode workload = manifest?.Objects[^1] ?? PetSetManifest.Build(specification, null)[^1].Json;
        var pods = new TemplateReferences(JsonSerializer.SerializeToElement(workload));
        string? other = (await api.ListAsync(budgets, specification.Namespace, null, null, cancellationToken))
            .Where(budget => budget.Name() != specification.Name && pods.IsLimitedBy(budget, budgets.Version))
            .Select(KubernetesJson.Name)
            .FirstOrDefault();
        if (other is not null)
        {
            cluster.OnDetail?.Invoke($"no new disruption budget, because '{other}' selects the Pods too");
        }

        return other is null ? budgets.Version : null;
    }

    private async Task<ExistingSet?> FindAsync(PetSetSpecification specification, CancellationToken cancellationToken)
    {
        (string place, string name) = (specification.Namespace, specification.Name);
        if (
            (await cluster.Observer.FindWorkloadsAsync(place, name, cancellationToken)).FirstOrDefault() is { } workload
        )
        {
            return await ExistingSet.ReadAsync(cluster, workload, cancellationToken);
        }

        KubernetesResource kind = KubernetesResource.Of(specification.Kind);
        return await api.FindInListAsync(kind, place, name, cancellationToken) is null
            ? null
            : throw new ConsulPetsException(
                ErrorId.PetSetExists,
                $"'{place}/{name}' is a {kind.Kind} that does not run Consul servers.",
                "Choose another name for the new set.",
                $"{place}/{name}"
            );
    }

    // Returns the plan for a set that has data.
    private async Task<CreationPlan> CompleteAsync(
        PetSetSpecification specification,
        ObservedWorkload running,
        IReadOnlyList<ManifestObject> missing,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        await TryOutAsync(missing, specification.Namespace, choices, cancellationToken);
        IReadOnlyList<ConsulPetStep> steps = CreationOutline.Of(
            specification with
            {
                Security = default,
            },
            missing,
            [],
            arePurged: false,
            [],
            []
        );
        return new CreationPlan(specification, running, missing, IsChanged: false, TakesOver: false, [], [], [], steps);
    }

    private async Task TryOutAsync(
        IReadOnlyList<ManifestObject> objects,
        string place,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        bool bringsNamespace = objects.Any(item =>
            item.Resource.Kind == "Namespace" && (string?)item.Json["metadata"]!["name"] == place
        );
        foreach (ManifestObject item in objects)
        {
            try
            {
                await applier.ApplyAsync(item, choices.Force, dryRun: true, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (exception.ErrorId == ErrorId.KubernetesNotFound && bringsNamespace)
            {
                cluster.OnDetail?.Invoke(
                    $"no dry run for {item.Resource.Kind} '{item.Json["metadata"]!["name"]}', "
                        + "because the manifest creates its namespace"
                );
            }
        }
    }

    private async Task<IReadOnlyList<ManifestObject>> ObjectsAsync(
        PreparedManifest manifest,
        string? policyVersion,
        CancellationToken cancellationToken
    )
    {
        var objects = new List<ManifestObject>();
        foreach (
            JsonObject item in manifest.Objects.OrderByDescending(static item => (string?)item["kind"] == "Namespace")
        )
        {
            KubernetesResource resource = await api.ResourceAsync(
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

        if (policyVersion is not null && manifest.MissingBudget(policyVersion) is { } budget)
        {
            objects.Insert(
                objects.Count - 1,
                new ManifestObject(KubernetesResource.DisruptionBudgets(policyVersion), budget, [])
            );
        }

        return objects;
    }

    public async Task<ObservedWorkload> CreateAsync(
        CreationPlan plan,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        PetSetSpecification specification = plan.Specification;
        if (plan.Running is { } running)
        {
            await ApplyAsync(plan.Objects, [], choices, cancellationToken);
            return plan.Correction is null ? running : await plan.Correction.WriteAsync(cancellationToken);
        }

        string[] purged = choices.PurgeVolumes ? [.. plan.LeftoverClaims] : [];
        if (purged.Length > 0)
        {
            // Before the volumes: if the command is interrupted, the remaining volumes make the next run delete both.
            await new PetSetSecrets(api).DeleteAsync(specification.Namespace, plan.LeftoverSecrets, cancellationToken);
        }

        var claims = new PetSetClaims(cluster, specification.Namespace, specification.Name);
        await claims.DeleteAsync(purged, DeletionTimeout, cancellationToken);
        await claims.WaitUntilDeletedAsync([.. plan.DeletingClaims, .. purged], DeletionTimeout, cancellationToken);

        // The Pods mount these objects. The token must be stored before a server uses it.
        string? authority = await new PetSetSecrets(api)
        {
            OnWritten = cluster.OnWritten,
            Shared = choices.Shared,
        }.EnsureAsync(specification, choices.Authority, cluster.Clock.GetUtcNow(), cancellationToken);
        JsonElement workload = await ApplyAsync(
            authority is null ? plan.Objects : [PetSetManifest.CAConfigMap(specification, authority), .. plan.Objects],
            choices.AdoptVolumes ? plan.LeftoverClaims : [],
            choices with
            {
                Force = choices.Force || plan.TakesOver,
            },
            cancellationToken
        );

        PetSetKind kind =
            plan.Objects[^1].Resource.Kind == "StatefulSet" ? PetSetKind.StatefulSet : PetSetKind.DaemonSet;
        ObservedWorkload created = WorkloadReader.Workload(workload, kind) with
        {
            Scope = api.Connection.ScopeOf(specification.Namespace),
        };
        if (choices.AdoptVolumes)
        {
            await new VolumeImages(cluster, created.Namespace, created.Name).RecordAsync(
                created.ClaimTemplates,
                created.Image,
                cancellationToken
            );
        }

        if (plan.IsChanged)
        {
            await DeleteStuckPodsAsync(created, cancellationToken);
        }

        return created;
    }

    // Returns the last object.
    private async Task<JsonElement> ApplyAsync(
        IReadOnlyList<ManifestObject> objects,
        IReadOnlyList<string> adopted,
        CreationChoices choices,
        CancellationToken cancellationToken
    )
    {
        JsonElement written = default;
        foreach (ManifestObject item in objects)
        {
            if (item == objects[^1] && adopted.Count > 0)
            {
                // The Pods for this need the set's service account.
                JsonElement template = JsonSerializer.SerializeToElement(item.Json["spec"]!["template"]);
                await new VolumeAccepter(cluster).AcceptAsync(
                    (string)item.Json["metadata"]!["namespace"]!,
                    template,
                    adopted,
                    cancellationToken
                );
            }

            written = await applier.ApplyAsync(item, choices.Force, dryRun: false, cancellationToken);
            cluster.OnWritten?.Invoke($"{item.Resource.Kind} {item.Json["metadata"]!["name"]}");
        }

        return written;
    }

    // After a correction of the image, the controller still waits for the Pods with the wrong one
    // (kubernetes/kubernetes#67250). Deleting Pods that do not run is safe. But before the controller has seen the new
    // template, it would create them from the old one. Pods that run without data can hold the quota that the missing
    // ones need.
    private async Task DeleteStuckPodsAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        PetSetObservation observation = await new PetSetWaiter(cluster).WaitForControllerAsync(
            workload,
            cancellationToken
        );
        bool blocksOthers =
            WaitRules.LacksPods(observation)
            && observation.Consul is not null
            && BootstrapRules.HasNothingToLose(observation);
        foreach (
            ObservedPod pod in observation.Pods.Where(pod =>
                !pod.Deleting
                && (!pod.Running || blocksOthers)
                && (pod.Image != workload.Image || PetSetHealth.IsUpToDate(observation.Workload, pod) == false)
            )
        )
        {
            cluster.OnDetail?.Invoke(
                $"deleting {pod.Name}, which is outdated, so that Kubernetes creates it from the new template"
            );
            try
            {
                await api.DeleteAsync(
                    KubernetesResource.Pods,
                    workload.Namespace,
                    pod.Name,
                    pod.Uid,
                    cancellationToken
                );
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesConflict)
            {
                cluster.OnDetail?.Invoke($"the controller has replaced {pod.Name} already");
            }
        }
    }
}
