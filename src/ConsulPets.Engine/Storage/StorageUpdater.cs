using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Storage;

namespace ConsulPets.Engine.Storage;

/// <summary>Changes the size and the StorageClass of the data volumes, as far as no server has to stop.</summary>
/// <param name="size">The size, for example <c>10Gi</c>. Null to keep it.</param>
/// <param name="storageClass">Null to keep it.</param>
internal sealed class StorageUpdater(
    ClusterConnection cluster,
    ObservedWorkload workload,
    string? size,
    string? storageClass
)
    : PlannedChange<StorageStep, (StorageObservation Observation, StorageSettings Desired, JsonObject Set)>(
        cluster,
        workload,
        "The change of the volumes of"
    )
{
    // The reason in the refusal (kubernetes, plugin/pkg/admission/storage/persistentvolume/resize/admission.go).
    private const string NotExpandableMessage = "must support resize";

    private readonly KubernetesApi api = cluster.Api;
    private readonly StatefulSetCopyWriter copyWriter = new(cluster, workload.Namespace, workload.Name);
    private readonly Dictionary<string, bool> canExpandByClaim = new(StringComparer.Ordinal);

    /// <returns>The desired settings, the current state, and the tool that also manages the set.</returns>
    /// <exception cref="ConsulPetsException">PetSetHasNoVolumes, StorageClassNotFound, and others.</exception>
    public async Task<(StorageSettings Desired, StorageObservation Observation, ManagingTool? Tool)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        if (storageClass is not null)
        {
            await StorageClassCheck.RunAsync(Cluster, storageClass, Workload.Name, cancellationToken);
        }

        (StorageObservation observation, StorageSettings desiredSettings, JsonObject set) = await ObserveAsync(
            cancellationToken
        );
        if (observation.Template is { } templateSettings && !templateSettings.Meets(desiredSettings))
        {
            await CheckAdmissionAsync(set, cancellationToken);
        }

        return (desiredSettings, observation, ManagingTool.Identify(JsonSerializer.SerializeToElement(set)));
    }

    protected override Decision<StorageStep> Decide(
        (StorageObservation Observation, StorageSettings Desired, JsonObject Set) state
    ) => StoragePlanner.Decide(state.Desired, state.Observation);

    protected override async Task<StepResult> WriteAsync(
        Decision<StorageStep> decision,
        (StorageObservation Observation, StorageSettings Desired, JsonObject Set) state,
        CancellationToken cancellationToken
    )
    {
        JsonObject set = state.Set;
        switch (decision.Step)
        {
            case StorageStep.SaveStatefulSet:
                await copyWriter.SaveAsync(set, cancellationToken);
                break;
            case StorageStep.DeleteStatefulSet:
                // A policy can refuse a new object that it tolerates once it exists.
                try
                {
                    await api.DryRunCreateAsync(KubernetesResource.StatefulSets, set, cancellationToken);
                }
                catch (ConsulPetsException exception) when (!exception.IsTemporary)
                {
                    await copyWriter.DeleteAsync(cancellationToken);
                    throw;
                }

                await ClaimRetention.ReleaseAsync(Cluster, Workload.Namespace, Workload.Name, cancellationToken);
                await api.DeleteAsync(
                    KubernetesResource.StatefulSets,
                    Workload.Namespace,
                    Workload.Name,
                    null,
                    cancellationToken,
                    keepsDependents: true
                );
                break;
            case StorageStep.CreateStatefulSet:
                await copyWriter.CreateStatefulSetAsync(cancellationToken);
                break;
            case StorageStep.DeleteCopy when !await TryRestoreFieldOwnersAsync(cancellationToken):
                return StepResult.Wait("checking the set again because it changed");
            case StorageStep.DeleteCopy:
                await copyWriter.MoveIdentityAsync(cancellationToken);
                await copyWriter.DeleteAsync(cancellationToken);
                break;
            case StorageStep.ExpandVolume:
                await api.TryMergeAsync(
                    KubernetesResource.Claims,
                    Workload.Namespace,
                    decision.Target!,
                    BuildExpansionPatch(GetDataClaimTemplate(set)),
                    cancellationToken
                );
                break;
        }

        return StepResult.Written;
    }

    /// <returns>The observation, the desired settings, and the StatefulSet as it will be.</returns>
    protected override async Task<(
        StorageObservation Observation,
        StorageSettings Desired,
        JsonObject Set
    )> ObserveAsync(CancellationToken cancellationToken)
    {
        JsonObject? savedSet = await copyWriter.Copy.FindAsync(cancellationToken);
        JsonElement? liveSet = await api.FindAsync(
            KubernetesResource.StatefulSets,
            Workload.Namespace,
            Workload.Name,
            cancellationToken
        );
        if (liveSet is null && savedSet is null)
        {
            throw PetSetObserver.CreateNotFoundError(Workload.Namespace, Workload.Name);
        }

        JsonObject set = liveSet is null ? savedSet!.DeepClone().AsObject() : CopyForRecreation(liveSet.Value);
        JsonObject template = GetDataClaimTemplate(set);
        StorageSettings currentSettings = ParseSettings(template);
        (JsonElement Claim, int Ordinal)[] claims = await ListClaimsAsync(template.Name(), cancellationToken);

        // Volumes that were expanded without the StatefulSet must not shrink.
        JsonNode requests = template["spec"]!["resources"]!["requests"]!;
        requests["storage"] = size
            ?? claims
                .Select(static item => item.Claim.Text("spec", "resources", "requests", "storage"))
                .Prepend((string)requests["storage"]!)
                .MaxBy(Quantity.Parse);

        if (storageClass is not null)
        {
            template["spec"]!["storageClassName"] = storageClass;
        }

        // A rollout needs the status of its StatefulSet, which would be lost. So a later run replaces the StatefulSet.
        StorageSettings desiredSettings = ParseSettings(template) with { StorageClass = storageClass };
        OperationState? operation = liveSet is { } statefulSet
            ? OperationAnnotation.Read(statefulSet.Annotations(), Workload.Kind, Workload.FullName)
            : null;
        bool hasRollout = operation is { Kind: not OperationKind.Reset };
        StorageSettings? templateSettings = null;
        if (liveSet is not null)
        {
            templateSettings = hasRollout ? desiredSettings : currentSettings;
        }

        StatefulSetCopyState copyState = StatefulSetCopyState.Missing;
        if (savedSet is not null && !hasRollout)
        {
            copyState = JsonNode.DeepEquals(savedSet, set)
                ? StatefulSetCopyState.Current
                : StatefulSetCopyState.Outdated;
        }

        bool isDeleting = liveSet is not null && liveSet.Value.IsDeleting();
        IReadOnlyList<DataVolume> volumes = await ObserveVolumesAsync(template, claims, cancellationToken);
        var observation = new StorageObservation(templateSettings, isDeleting, copyState, volumes);
        return (observation, desiredSettings, set);
    }

    // Servers whose volumes are full cannot be updated first.
    private async Task CheckAdmissionAsync(JsonObject set, CancellationToken cancellationToken)
    {
        if (
            await new WorkloadWriter(Cluster, Workload).PreviewCreationAsync(set, cancellationToken)
            is not var (mutation, image)
        )
        {
            return;
        }

        IReadOnlyList<ObservedPod> pods = await Cluster.Observer.ReadPodsAsync(Workload, cancellationToken);
        if (mutation.StartsRollout && image != Workload.Image && pods.All(static pod => pod.Ready))
        {
            throw mutation.ToRefusal(image).ToException(Workload.FullName);
        }

        Cluster.OnPlanNote?.Invoke(mutation.Note);
    }

    // The creator of an object owns all its fields, so that Helm and other tools could no longer change them.
    private async Task<bool> TryRestoreFieldOwnersAsync(CancellationToken cancellationToken)
    {
        JsonObject? savedSet = await copyWriter.Copy.FindAsync(cancellationToken);
        if (savedSet?["metadata"]!["managedFields"] is not JsonArray { Count: > 0 } owners)
        {
            return true;
        }

        JsonElement liveSet = await Cluster.GetAsync(Workload, cancellationToken);
        JsonObject patch = new FieldOwners(liveSet).CreatePatch(owners);
        return await new WorkloadWriter(Cluster, Workload).PatchWithoutRolloutAsync(patch, cancellationToken);
    }

    private async Task<(JsonElement Claim, int Ordinal)[]> ListClaimsAsync(
        string template,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> claims = await api.ListAsync(
            KubernetesResource.Claims,
            Workload.Namespace,
            null,
            null,
            cancellationToken
        );
        return
        [
            .. from claim in claims
            let ordinal = PodNaming.ParseClaimOrdinal(claim.Name(), template, Workload.Name)
            where ordinal is not null && Workload.IncludesOrdinal(ordinal.Value)
            select (claim, ordinal.Value),
        ];
    }

    private async Task<IReadOnlyList<DataVolume>> ObserveVolumesAsync(
        JsonObject template,
        IEnumerable<(JsonElement Claim, int Ordinal)> claims,
        CancellationToken cancellationToken
    )
    {
        var volumes = new List<DataVolume>();
        foreach ((JsonElement claim, int ordinal) in claims)
        {
            string name = claim.Name();
            StorageSettings settings = ParseSettings(JsonObject.Create(claim)!);
            StorageSettings desiredSettings = ParseSettings(template) with { StorageClass = storageClass };
            bool needsExpansion =
                settings.Size < desiredSettings.Size && settings.HasClassOf(new StorageSettings(0, storageClass));
            if (needsExpansion && claim.Text("status", "phase") == "Pending")
            {
                // Kubernetes cannot expand it before a Pod uses it.
                continue;
            }

            if (claim.IsDeleting() && (needsExpansion || settings.Meets(desiredSettings)))
            {
                // The claim that replaces this one gets the desired size. A deleted claim with another class or a
                // larger size is still listed, because its server can keep running on it.
                continue;
            }

            string podName = FormattableString.Invariant($"{Workload.Name}-{ordinal}");
            var capacity = Quantity.Parse(claim.Text("status", "capacity", "storage")) ?? 0;
            bool canExpand =
                settings.Size < desiredSettings.Size && await CanExpandAsync(name, template, cancellationToken);
            volumes.Add(new DataVolume(name, podName, settings, capacity, canExpand));
        }

        return volumes;
    }

    // Asks with a dry run, because many accounts cannot read storage classes.
    private async Task<bool> CanExpandAsync(string claim, JsonObject template, CancellationToken cancellationToken)
    {
        if (!canExpandByClaim.TryGetValue(claim, out bool canExpand))
        {
            try
            {
                await api.DryRunMergeAsync(
                    KubernetesResource.Claims,
                    Workload.Namespace,
                    claim,
                    BuildExpansionPatch(template),
                    cancellationToken
                );
                canExpand = true;
            }
            catch (ConsulPetsException exception)
                when (exception.Message.Contains(NotExpandableMessage, StringComparison.Ordinal))
            {
                canExpand = false;
            }

            canExpandByClaim[claim] = canExpand;
        }

        return canExpand;
    }

    private static JsonObject BuildExpansionPatch(JsonObject template) =>
        new() { ["spec"] = new JsonObject { ["resources"] = template["spec"]!["resources"]!.DeepClone() } };

    private JsonObject GetDataClaimTemplate(JsonObject set)
    {
        IEnumerable<JsonObject> mountedTemplates =
            from mount in set.ObjectsAt("spec.template.spec.containers[].volumeMounts[]")
            join template in set.ObjectsAt("spec.volumeClaimTemplates[]")
                on (string?)mount["name"] equals (string?)template["metadata"]!["name"]
            select template;
        return mountedTemplates.FirstOrDefault()
            ?? throw new ConsulPetsException(
                ErrorId.PetSetHasNoVolumes,
                $"'{Workload.Name}' has no volumeClaimTemplates.",
                "Change the volumes in the source of the set.",
                Workload.FullName
            );
    }

    private static StorageSettings ParseSettings(JsonObject claim) =>
        new(
            Quantity.Parse((string?)claim["spec"]!["resources"]?["requests"]?["storage"]) ?? 0,
            (string?)claim["spec"]!["storageClassName"]
        );

    /// <summary>Returns what is needed to create a StatefulSet again.</summary>
    private static JsonObject CopyForRecreation(JsonElement statefulSet)
    {
        JsonObject set = JsonObject.Create(statefulSet)!.DeepClone().AsObject();
        set.Remove("status");
        set["apiVersion"] = KubernetesResource.StatefulSets.ApiVersion;
        set["kind"] = KubernetesResource.StatefulSets.Kind;
        string[] generatedFields =
        [
            "uid",
            "resourceVersion",
            "generation",
            "creationTimestamp",
            "deletionTimestamp",
            "selfLink",
            "finalizers",
        ];
        foreach (string field in generatedFields)
        {
            set["metadata"]!.AsObject().Remove(field);
        }

        set["metadata"]!["managedFields"] = JsonSerializer.SerializeToNode(
            statefulSet
                .Items("metadata", "managedFields")
                .Where(static entry => entry.Find("fieldsV1", "f:status") is null)
        );

        // A record that was copied from another StatefulSet must not become valid.
        if (WorkloadReader.FindRecordedIdentity(statefulSet) is null)
        {
            (set["metadata"]!["annotations"] as JsonObject)?.Remove(DataIdentity.AnnotationName);
        }

        ClaimRetention.Restore(set);
        return set;
    }
}
