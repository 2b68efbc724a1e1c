using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Compares a set with what its tool has applied last, and releases the ownership of the fields that this module has
/// written.
/// </summary>
internal sealed class SetSource(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly KubernetesResource resource = KubernetesResource.FromKind(workload.Kind);

    /// <summary>
    /// Whether an image or a size that this module has written counts as a difference if the source is not readable.
    /// </summary>
    public bool InfersFromFieldOwners { get; init; }

    /// <param name="template">The Pod template that an operation will write. Null for the present one.</param>
    /// <param name="replicas">The size that an operation will write. Null for the present one.</param>
    /// <returns>Null if no tool applies the set.</returns>
    public async Task<SourceDifferences?> CompareAsync(
        JsonElement? template,
        int? replicas,
        CancellationToken cancellationToken
    )
    {
        if (workload.DeploymentTool is null)
        {
            return null;
        }

        JsonElement liveWorkload = await cluster.GetAsync(workload, cancellationToken);
        var release = await ReadHelmReleaseAsync(HelmRevision.Deployed, cancellationToken);
        SourceDifferences differences = Compare(liveWorkload, release, template, replicas);
        if (release.Workload is null || differences.Values.Count == 0)
        {
            return differences;
        }

        // What a later attempt has applied is no drift, whether Helm is still running or has failed.
        var attempt = await ReadHelmReleaseAsync(HelmRevision.Incomplete, cancellationToken);
        if (attempt.Workload is null || attempt.Revision!.Number < release.Revision!.Number)
        {
            return differences;
        }

        SourceDifferences fromAttempt = Compare(liveWorkload, attempt, template, replicas);
        return differences with { Values = [.. differences.Values.Intersect(fromAttempt.Values)] };
    }

    /// <summary>
    /// Lets the tool change all fields again, except for an image or a size that its source does not have.
    /// </summary>
    /// <returns>False if that has failed. A warning gives the reason.</returns>
    public async Task<bool> ReleaseFieldsAsync(CancellationToken cancellationToken)
    {
        if (workload.DeploymentTool is null)
        {
            return true;
        }

        try
        {
            (JsonObject? helmWorkload, _) = await ReadHelmReleaseAsync(HelmRevision.Deployed, cancellationToken);
            await PatchAsync(
                resource,
                workload.Name,
                liveWorkload => CreateReleasePatch(liveWorkload, helmWorkload),
                cancellationToken
            );

            // A GitOps controller takes fields by force, and the owners of a file show whether it has changed.
            if (workload.GitOpsController is { Kind: not GitOpsController.HelmRelease })
            {
                return true;
            }

            await ReleaseFilesAsync(cancellationToken);
            return true;
        }
        catch (ConsulPetsException exception)
        {
            cluster.OnWarning?.Invoke(
                $"The next update of {workload.DeploymentTool} can fail, because ConsulPets still owns fields "
                    + $"of the set. {exception.Message}"
            );
            return false;
        }
    }

    /// <summary>Patches the set or another object in its namespace, and repeats that after a conflict.</summary>
    /// <param name="createPatch">Returns the patch for the object as it is now. Null to leave the object.</param>
    public Task PatchAsync(
        KubernetesResource kind,
        string name,
        Func<JsonElement, JsonObject?> createPatch,
        CancellationToken cancellationToken
    )
    {
        return ConflictRetry.RunAsync(kind, name, async () =>
        {
            JsonElement? item = await cluster.Api.FindAsync(kind, workload.Namespace, name, cancellationToken);
            JsonObject? patch = item is null ? null : createPatch(item.Value);
            return patch is null || await SendAsync(patch);
        });

        Task<bool> SendAsync(JsonObject patch) =>
            kind == resource
                ? new WorkloadWriter(cluster, workload).PatchAsync(patch, cancellationToken)
                : cluster.Api.TryMergeAsync(kind, workload.Namespace, name, patch, cancellationToken);
    }

    /// <summary>Releases the ownership of the files in the ConfigMaps of a set that another tool applies.</summary>
    public async Task ReleaseFilesAsync(CancellationToken cancellationToken)
    {
        JsonElement liveWorkload = await cluster.GetAsync(workload, cancellationToken);
        foreach (string name in new TemplateReferences(liveWorkload).ConfigMaps)
        {
            await PatchAsync(
                KubernetesResource.ConfigMaps,
                name,
                static map => ManagingTool.Identify(map) is null ? null : new FieldOwners(map).CreateReleasePatch([]),
                cancellationToken
            );
        }
    }

    /// <summary>
    /// Gives the partition back to a tool that pauses rollouts itself, so that it also works after a killed command.
    /// </summary>
    public Task ReleasePartitionAsync(CancellationToken cancellationToken)
    {
        return cluster.TryAsync("cannot give the partition back", async () =>
        {
            await ConflictRetry.RunAsync(resource, workload.Name, TryReleaseAsync);
            return true;
        });

        async Task<bool> TryReleaseAsync()
        {
            JsonElement liveWorkload = await cluster.GetAsync(workload, cancellationToken);
            JsonObject? patch = CreateReleasePatch(liveWorkload, helmWorkload: null);
            return patch is null || await new WorkloadWriter(cluster, workload).PatchAsync(patch, cancellationToken);
        }
    }

    private SourceDifferences Compare(
        JsonElement liveWorkload,
        (JsonObject? Workload, HelmRevision? Revision) release,
        JsonElement? template,
        int? replicas
    )
    {
        (JsonObject? helmWorkload, HelmRevision? revision) = release;
        JsonObject source = helmWorkload
            ?? (InfersFromFieldOwners ? InferSource(liveWorkload) : JsonObject.Create(liveWorkload)!);
        JsonObject plannedWorkload = JsonObject.Create(liveWorkload)!;
        foreach (JsonObject set in (JsonObject[])[source, plannedWorkload])
        {
            // Ignore the annotations, because the operation state in them can be unreadable. Fill in a missing storage
            // class, because the comparison would otherwise accept any class.
            set["metadata"]!.AsObject().Remove("annotations");
            foreach (JsonObject claim in set.ObjectsAt("spec.volumeClaimTemplates[].spec"))
            {
                claim["storageClassName"] ??= "null";
            }
        }

        plannedWorkload["spec"]!["template"] = JsonObject.Create(
            template ?? liveWorkload.GetProperty("spec").GetProperty("template")
        );
        if (replicas is not null)
        {
            plannedWorkload["spec"]!["replicas"] = replicas;
        }

        IEnumerable<ConsulPetSetDifference> differences = ObjectDifferences.Between(
            (workload.Namespace, workload.Name),
            resource,
            JsonSerializer.SerializeToElement(plannedWorkload),
            source
        );
        // Admission policies often add spread constraints, so these count only if the operation changes them.
        if (!ChangesTopologySpread(liveWorkload.Template(), template))
        {
            differences = differences.Where(static difference =>
                !difference.Path.Contains(PodSetting.TopologySpread.Field, StringComparison.Ordinal)
            );
        }

        IReadOnlyList<string> valuesToSet = HelmValues.GetValuesToSet(
            differences,
            GetConsulContainer(liveWorkload).Text("name"),
            workload.IsFromChart,
            revision?.Values ?? default
        );
        bool isSourceReadable = helmWorkload is not null;
        bool hasFieldsToRelease = CreateReleasePatch(liveWorkload, helmWorkload) is not null;
        return new SourceDifferences(workload.DeploymentTool!, valuesToSet, isSourceReadable, hasFieldsToRelease)
        {
            IsOfChart = workload.IsFromChart,
            ChartVersion = revision?.ChartVersion,
        };
    }

    // The image and the size stay with this module until the tool's source has the same value. The conflict keeps the
    // tool from reverting them. An unfinished operation needs its pause and its size. But a tool that pauses rollouts
    // itself must be able to correct one that failed, and each tool must be able to follow a rollback.
    private JsonObject? CreateReleasePatch(JsonElement liveWorkload, JsonObject? helmWorkload)
    {
        JsonObject source = helmWorkload ?? InferSource(liveWorkload);
        JsonElement container = GetConsulContainer(liveWorkload);
        var keptFields = new List<string[]>();
        string? sourceReplicas = source["spec"]!["replicas"]?.ToString();
        string? liveReplicas = liveWorkload.Find("spec", "replicas")?.ToString();
        if (sourceReplicas != liveReplicas)
        {
            keptFields.Add(FieldOwners.ReplicasPath);
        }

        string sourceImage = GetConsulContainer(JsonSerializer.SerializeToElement(source)).Text("image");
        if (sourceImage != container.Text("image"))
        {
            keptFields.Add(FieldOwners.GetImagePath(container.Text("name")));
        }

        ObservedWorkload currentWorkload = WorkloadReader.ParseWorkload(liveWorkload, workload.Kind);
        bool isPausedByTool = currentWorkload.Operation is { TemplateHash: not null, OriginalSettings.Partition: > 0 };
        bool isRollback = currentWorkload.Operation is { Kind: OperationKind.Undo };
        if (currentWorkload.HasOperation && !isPausedByTool && !isRollback)
        {
            return null;
        }

        return new FieldOwners(liveWorkload).CreateReleasePatch(keptFields);
    }

    private static bool ChangesTopologySpread(JsonElement liveTemplate, JsonElement? newTemplate)
    {
        return newTemplate is { } template && ReadConstraints(template) != ReadConstraints(liveTemplate);

        static string? ReadConstraints(JsonElement template) =>
            template.Find("spec", PodSetting.TopologySpread.Field)?.GetRawText();
    }

    private static JsonElement GetConsulContainer(JsonElement set) => ConsulContainer.Find(set.PodSpec());

    // Without access to the source, the owners show what the tool has not applied.
    private static JsonObject InferSource(JsonElement liveWorkload)
    {
        JsonObject source = JsonObject.Create(liveWorkload)!;
        var owners = new FieldOwners(liveWorkload);
        string containerName = GetConsulContainer(liveWorkload).Text("name");
        if (owners.IsOwnedOnlyByModule(FieldOwners.ReplicasPath))
        {
            source["spec"]!["replicas"] = -1;
        }

        if (owners.IsOwnedOnlyByModule(FieldOwners.GetImagePath(containerName)))
        {
            JsonObject consulContainer = source
                .ObjectsAt("spec.template.spec.containers[]")
                .First(container => (string?)container["name"] == containerName);
            consulContainer["image"] = "unknown:0";
        }

        return source;
    }

    private async Task<(JsonObject? Workload, HelmRevision? Revision)> ReadHelmReleaseAsync(
        string status,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<HelmRevision> revisions = await HelmRevision.ListAsync(
            cluster,
            workload,
            status,
            cancellationToken
        );
        if (revisions is not [.., var revision])
        {
            return (null, null);
        }

        return (revision.Find(resource.Kind, workload.Name), revision);
    }
}
