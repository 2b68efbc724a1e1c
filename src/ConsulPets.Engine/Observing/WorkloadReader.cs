using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>Parses workloads, Pods, and PersistentVolumeClaims.</summary>
internal static class WorkloadReader
{
    /// <summary>The time that new sets give a server to become a voter, for rollouts without this module.</summary>
    public const int MinReadySeconds = 15;

    private static readonly string[] TemporaryVolumeKinds =
    [
        "emptyDir",
        "ephemeral",
        "configMap",
        "secret",
        "downwardAPI",
        "projected",
    ];

    /// <param name="workload">
    /// A workload that runs Consul servers. <see cref="ConsulRoles"/> decides whether it does.
    /// </param>
    public static ObservedWorkload ParseWorkload(JsonElement workload, PetSetKind kind)
    {
        JsonElement podSpec = workload.PodSpec();
        JsonElement container = ConsulContainer.Find(podSpec);
        bool isStatefulSet = kind == PetSetKind.StatefulSet;
        GitOpsController? controller = GitOpsReader.FindInMetadata(workload);
        return new ObservedWorkload
        {
            Name = workload.Name(),
            Namespace = workload.Namespace(),
            Uid = workload.Uid(),
            Kind = kind,
            Replicas = isStatefulSet
                ? (int)(workload.Number("spec", "replicas") ?? 1)
                : workload.Count("status", "desiredNumberScheduled"),
            FirstOrdinal = workload.Count("spec", "ordinals", "start"),
            UpdateRevision = isStatefulSet ? workload.TextOrNull("status", "updateRevision") : null,
            CompletedRevision = workload.TextOrNull("status", "currentRevision"),
            UpdatedPods = isStatefulSet ? null : workload.Count("status", "updatedNumberScheduled"),
            Partition = workload.Count("spec", "updateStrategy", "rollingUpdate", "partition"),
            ControllerIsCurrent = HasObservedLatestGeneration(workload),
            IsRolledOut =
                workload.TextOrNull("status", "currentRevision") is { } currentRevision
                && currentRevision == workload.Text("status", "updateRevision"),
            // A set from the output of "helm template" has Helm's labels too.
            DeploymentTool = WasAppliedByModule(workload) ? controller?.Tool : ManagingTool.Identify(workload)?.Name,
            GitOpsController = controller,
            Release = workload.TextOrNull("metadata", "annotations", "meta.helm.sh/release-name"),
            HostNetwork = podSpec.Is("hostNetwork"),
            Image = container.Text("image"),
            Resources = container.Find("resources")?.GetRawText() ?? "{}",
            ExtraSecrets = [.. CredentialLocator.FindExtraSecrets(workload)],
            SettingsConfigMap = VisibleSettings.FindConfigMapName(podSpec, workload.Name()),
            IsReadyWhenVoting = ConsulContainer.IsReadyWhenVoting(container),
            HasStartGuard =
                workload.Find("spec", "template", "metadata", "annotations", ServerStart.Annotation) is not null,
            EmptiedBy = DataWipeDetector.FindWipingContainer(podSpec),
            ChoosesNodeId = DataWipeDetector.ChoosesNodeId(podSpec),
            WaitsOnlyForVote = workload.Count("spec", "minReadySeconds") == MinReadySeconds,
            IsOnDelete = PlacementReader.ParseUpdateStrategy(workload).IsOnDelete,
            StrategyRisk = PlacementReader.ParseUpdateStrategy(workload).Risk,
            StartsInOrder = isStatefulSet && workload.Text("spec", "podManagementPolicy") == "OrderedReady",
            ServiceName = workload.TextOrNull("spec", "serviceName"),
            ClaimTemplates = [.. workload.Items("spec", "volumeClaimTemplates").Select(static claim => claim.Name())],
            DeletesClaimsWhenScaled =
                workload.TextOrNull("spec", "persistentVolumeClaimRetentionPolicy", "whenScaled") == "Delete",
            Selector = $"{PlacementReader.ParseSelector(workload.Find("spec", "selector") ?? default)}",
            TemplateLabels = workload.Template().Labels(),
            Credentials = CredentialLocator.Locate(workload),
            TokenSecret = workload.Annotations().GetValueOrDefault(SecretNames.TokenAnnotation),
            CAConfigMap = SecretNames.FindCAConfigMap(workload.Annotations()),
            Protection = ParseProtection(workload),
            RecordedIdentity = FindRecordedIdentity(workload),
            RestoredIdentity = OperationAnnotation
                .TryRead<RestoredData>(workload.Annotations().GetValueOrDefault(UnfinishedOperation.RestoreAnnotation))
                ?.TrustDomain,
            AcceptedLoss = workload.Time("metadata", "annotations", DataLoss.AcceptedAnnotation),
            PendingProtection = ProtectionGoal.Parse(
                workload.TextOrNull("metadata", "annotations", ProtectionGoal.AnnotationName)
            ),
            UpgradeSnapshot = workload.TextOrNull("metadata", "annotations", UpgradeSnapshot.AnnotationName)
                is { } snapshotText
                ? OperationAnnotation.TryRead<UpgradeSnapshot>(snapshotText)
                : null,
            ReleaseChange = workload.TextOrNull("metadata", "annotations", ReleaseChange.AnnotationName)
                is { } changeText
                ? OperationAnnotation.TryRead<ReleaseChange>(changeText)
                : null,
            IncompleteReleases = workload.TextOrNull("metadata", "annotations", ReleaseChange.IncompleteAnnotation)
                is { } revisionsText
                ? OperationAnnotation.TryRead<long[]>(revisionsText) ?? []
                : [],
            Restore = workload.Annotations().GetValueOrDefault(UnfinishedOperation.RestoreAnnotation),
            Operation = OperationAnnotation.TryRead<OperationState>(
                workload.Annotations().GetValueOrDefault(OperationAnnotation.Name)
            ),
            HasOperation = workload.Annotations().ContainsKey(OperationAnnotation.Name),
            RepairSurvivor = workload.Annotations().GetValueOrDefault(UnfinishedOperation.RepairAnnotation),
            IsCreatedByModule = PetSetLabels.IsManagedByModule(workload),
            Created = workload.Created() ?? DateTimeOffset.UtcNow,
            ChangedAt = workload
                .Items("metadata", "managedFields")
                .Where(static entry => entry.Find("fieldsV1", "f:spec") is not null)
                .Max(static entry => entry.Time("time")),
            IncompleteRevisions = workload
                .Text("metadata", "annotations", ObservedWorkload.IncompleteAnnotation)
                .Split(',', StringSplitOptions.RemoveEmptyEntries),
            IsGuardRemoved = workload.Annotations().ContainsKey(ObservedWorkload.GuardRemovedAnnotation),
            Deleting = workload.IsDeleting(),
        };
    }

    /// <inheritdoc cref="DataIdentity.Parse"/>
    public static string? FindRecordedIdentity(JsonElement workload) =>
        DataIdentity.Parse(workload.TextOrNull("metadata", "annotations", DataIdentity.AnnotationName), workload.Uid());

    /// <param name="owner">A workload, or the data of a revision.</param>
    public static ProtectionStages? ParseProtection(JsonElement owner) =>
        ProtectionStages.Parse(
            owner.TextOrNull("spec", "template", "metadata", "annotations", ProtectionStages.AnnotationName)
        );

    public static ObservedPod ParsePod(JsonElement pod) => ParsePod(pod, ConsulContainer.Find(pod.GetProperty("spec")));

    /// <param name="container">The name of the container whose state counts.</param>
    public static ObservedPod ParsePod(JsonElement pod, string container) =>
        ParsePod(pod, pod.Items("spec", "containers").FirstOrDefault(candidate => candidate.Text("name") == container));

    private static ObservedPod ParsePod(JsonElement pod, JsonElement container)
    {
        string containerName = container.Text("name");
        var status = ContainerStatus.Read(pod, containerName);
        bool isDeleting = pod.IsDeleting();
        (string phase, string? detail) = DescribePhase(pod, status, isDeleting);
        (string? dataFolder, string? dataClaim) = FindDataVolume(pod, container);
        var ports = ApiPorts.FromContainer(container);
        JsonElement readyCondition = pod.Items("status", "conditions")
            .FirstOrDefault(static condition => condition.Text("type") == "Ready");
        CpuLoan? loan = OperationAnnotation.TryRead<CpuLoan>(
            pod.TextOrNull("metadata", "annotations", CpuLoan.AnnotationName)
        );
        string resources = container.Find("resources")?.GetRawText() ?? "{}";
        JsonObject? ownResources = loan?.RemoveFrom(JsonNode.Parse(resources)!);
        return new ObservedPod
        {
            Name = pod.Name(),
            Uid = pod.Uid(),
            Phase = phase,
            PhaseDetail = detail,
            Problem = isDeleting ? null : PodProblemReader.Read(pod),
            Ready = !isDeleting && readyCondition.Text("status") == "True",
            ReadyChanged = readyCondition.Time("lastTransitionTime"),
            Containers = [.. PodProblemReader.ParseContainers(pod)],
            Running = status.IsRunning,
            Deleting = isDeleting,
            DeletionDue = pod.Time("metadata", "deletionTimestamp"),
            Finalizers = [.. pod.Texts("metadata", "finalizers")],
            Restarts = status.Restarts,
            LastExit = FindLastExit(status),
            LastStopped = status.PreviousEnd?.Finished,
            ContainerId = status.Id,
            StartedImage = $"{status.Image} {status.ImageId}",
            LastInPlaceRestart = OperationAnnotation.TryRead<InPlaceRestart>(
                pod.TextOrNull("metadata", "annotations", InPlaceRestart.AnnotationName)
            ),
            LastInPlaceChange = OperationAnnotation.TryRead<InPlaceChange>(
                pod.TextOrNull("metadata", "annotations", InPlaceChange.AnnotationName)
            ),
            ResourcesChanged = pod.Items("metadata", "managedFields")
                .Where(static entry => entry.Text("subresource") == "resize")
                .Where(static entry => entry.Text("manager") != CpuLoan.FieldManager)
                .Max(static entry => entry.Time("time")),
            Node = pod.TextOrNull("spec", "nodeName"),
            PodIP = pod.TextOrNull("status", "podIP"),
            Addresses = [.. pod.Items("status", "podIPs").Select(static address => address.Text("ip"))],
            Image = container.Text("image"),
            Container = containerName,
            Resources = ownResources?.ToJsonString() ?? resources,
            CpuLoan = loan,
            HasLentCpu = ownResources is not null,
            MemoryLimit = ConsulContainer.FindMemoryLimit(pod, container, status),
            HasStartGuard = pod.Find("metadata", "annotations", ServerStart.Annotation) is not null,
            DataFolder = dataFolder ?? PetSetVolumes.DataFolder,
            DataClaim = dataClaim,
            KeepsData = container.ValueKind != JsonValueKind.Object || KeepsData(pod, container),
            HasTemporaryFolder = HasTemporaryDataFolder(pod, container),
            Revision = pod.Labels().GetValueOrDefault("controller-revision-hash"),
            HasServingLabel = pod.Labels().GetValueOrDefault(ServiceLabel.Name) is { } label
                ? label == ServiceLabel.ServingValue
                : null,
            IsOutsideService = pod.Annotations().ContainsKey(ServiceLabel.OutsideAnnotation),
            Claims =
            [
                .. pod.Items("spec", "volumes")
                    .Select(static volume => volume.TextOrNull("persistentVolumeClaim", "claimName"))
                    .OfType<string>(),
            ],
            Waiting = [.. ParseWaitingContainers(pod)],
            ConsulPort = ports.Port,
            TlsPort = ports.Tls,
            Created = pod.Created() ?? DateTimeOffset.UtcNow,
        };
    }

    public static ObservedClaim ParseClaim(JsonElement claim, ObservedWorkload workload) =>
        ParseClaim(claim, workload.Name, workload.ClaimTemplates);

    public static ObservedClaim ParseClaim(JsonElement claim, string set, IReadOnlyList<string> templates)
    {
        string name = claim.Name();
        return new ObservedClaim(
            name,
            templates
                .Select(template => PodNaming.ParseClaimOrdinal(name, template, set))
                .FirstOrDefault(static ordinal => ordinal is not null),
            claim.Text("status", "phase"),
            claim.IsDeleting(),
            claim.Uid()
        )
        {
            StorageClass = claim.TextOrNull("spec", "storageClassName"),
            Created = claim.Created(),
            IsGrowing = claim
                .Items("status", "conditions")
                .Any(static condition => condition.Text("type") is "Resizing" or "FileSystemResizePending"),
            IsOwnedByPod = claim.Owners().Any() && claim.Owners().All(static owner => owner.Text("kind") == "Pod"),
            IsSupplied = IsSupplied(claim),
            HasSource = ((string[])["dataSource", "dataSourceRef", "selector"]).Any(field =>
                claim.Find("spec", field) is not null
            ),
            Volume = claim.TextOrNull("spec", "volumeName"),
            AgentRecord = claim.TextOrNull("metadata", "annotations", AgentRecord.AnnotationName) is { } record
                ? OperationAnnotation.TryRead<AgentRecord>(record)
                : null,
        };
    }

    // The controller manager has another name in some distributions, but it is always the one that binds a claim.
    private static bool IsSupplied(JsonElement claim)
    {
        string? creator = FindManager("f:spec", "f:accessModes");
        string? binder = FindManager("f:status", "f:phase");
        return creator is not null && binder is not null && creator != binder;

        string? FindManager(string part, string field) =>
            claim
                .Items("metadata", "managedFields")
                .FirstOrDefault(entry => entry.Find("fieldsV1", part, field) is not null)
                .TextOrNull("manager");
    }

    /// <summary>Returns whether a volume disappears with its Pod.</summary>
    public static bool IsTemporary(JsonElement volume) =>
        TemporaryVolumeKinds.Any(kind => volume.Find(kind) is not null);

    public static string? FindOwnerUid(JsonElement item) =>
        item.Owners()
            .Where(static owner => owner.Is("controller"))
            .Select(static owner => owner.TextOrNull("uid"))
            .FirstOrDefault();

    // The Pod does not show a folder from a configuration file. Then the first mounted claim has the data.
    private static (string? Folder, string? ParseClaim) FindDataVolume(JsonElement pod, JsonElement container)
    {
        string? folder = DataFolder.Find(container, []);
        (string Folder, string ParseClaim)[] claims =
        [
            .. from mount in container.Items("volumeMounts")
            join volume in pod.Items("spec", "volumes") on mount.Text("name") equals volume.Text("name")
            where volume.Find("persistentVolumeClaim") is not null
            select (mount.Text("mountPath"), volume.Text("persistentVolumeClaim", "claimName")),
        ];
        string? dataMountPath = folder is null ? null : DataFolder.FindMount(container, folder)?.Text("mountPath");
        foreach ((string mountPath, string claim) in claims)
        {
            if (mountPath == dataMountPath)
            {
                return (folder, claim);
            }
        }

        return claims.Length > 0 ? claims[0] : (folder, null);
    }

    // Returns false if all volumes of the servers disappear with the Pod.
    private static bool KeepsData(JsonElement pod, JsonElement container) =>
        (
            from mount in container.Items("volumeMounts")
            join volume in pod.Items("spec", "volumes") on mount.Text("name") equals volume.Text("name")
            select volume
        ).Any(static volume => !IsTemporary(volume));

    // Another image than Consul's can take the folder from a configuration file, which the Pod does not show. The Raft
    // folder can have a volume of its own.
    private static bool HasTemporaryDataFolder(JsonElement pod, JsonElement container)
    {
        if (!ImageReference.Parse(container.Text("image")).IsConsul || DataFolder.Find(container, []) is not { } folder)
        {
            return false;
        }

        string? name = DataFolder.FindMount(container, $"{folder}/raft")?.Text("name");
        return name is null
            || pod.Items("spec", "volumes").Any(volume => volume.Text("name") == name && IsTemporary(volume));
    }

    // Returns the image of the specification, because the node can report another name in the status.
    private static IEnumerable<ObservedWaiting> ParseWaitingContainers(JsonElement pod)
    {
        foreach (ContainerStatus status in ContainerStatus.ReadAll(pod))
        {
            if (status.WaitingReason is not { } reason)
            {
                continue;
            }

            string image = pod.Items("spec", status.IsInit ? "initContainers" : "containers")
                .Where(container => container.Text("name") == status.Name)
                .Select(static container => container.Text("image"))
                .FirstOrDefault(status.Image);
            yield return new ObservedWaiting(status.Name, image, reason, status.WaitingMessage ?? string.Empty);
        }
    }

    // Returns the reason why the container waits, which is more useful than the phase.
    private static (string DescribePhase, string? Detail) DescribePhase(
        JsonElement pod,
        ContainerStatus status,
        bool isDeleting
    )
    {
        if (isDeleting)
        {
            return ("Terminating", null);
        }

        if (status.WaitingReason is { } waitingReason)
        {
            if (waitingReason is "ContainerCreating" or "PodInitializing")
            {
                return (waitingReason, null);
            }

            string message = status.WaitingMessage ?? waitingReason;
            int? exitCode = status.PreviousEnd?.Code;
            string suffix = waitingReason == "CrashLoopBackOff" ? string.Empty : $", {message}";
            return (
                waitingReason,
                exitCode is null
                    ? message
                    : FormattableString.Invariant($"the container exited with code {exitCode}{suffix}")
            );
        }

        JsonElement schedulingFailure = pod.Items("status", "conditions")
            .FirstOrDefault(static condition =>
                condition.Text("type") == "PodScheduled" && condition.Text("status") == "False"
            );
        return schedulingFailure.ValueKind == JsonValueKind.Object
            ? (schedulingFailure.TextOrNull("reason") ?? "Unschedulable", schedulingFailure.TextOrNull("message"))
            : (pod.TextOrNull("status", "phase") ?? "Unknown", null);
    }

    // While the container waits for its next run, the state contains only the reason.
    private static ContainerExit? FindLastExit(ContainerStatus status)
    {
        if (status.LastEnd is not { Started: { } startedAt, Finished: { } finishedAt } end)
        {
            return null;
        }

        TimeSpan runTime = finishedAt - startedAt;
        bool hasOutlastedLastRun = status.RunningSince is { } start && DateTimeOffset.UtcNow - start > runTime;
        return hasOutlastedLastRun ? null : new ContainerExit(end.Code, runTime);
    }

    private static bool HasObservedLatestGeneration(JsonElement workload)
    {
        long? observedGeneration = workload.Number("status", "observedGeneration");
        long? generation = workload.Number("metadata", "generation");
        return observedGeneration is not null && generation is not null && observedGeneration.Value >= generation.Value;
    }

    private static bool WasAppliedByModule(JsonElement workload) =>
        workload
            .Items("metadata", "managedFields")
            .Any(static entry =>
                entry.Text("manager") == KubernetesApi.FieldManager && entry.Text("operation") == "Apply"
            );
}
