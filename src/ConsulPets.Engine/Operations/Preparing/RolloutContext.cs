using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// The input of <see cref="RolloutChecks"/>: an operation, the set before it, and the change for its servers.
/// </summary>
/// <param name="FirstDecision">The planner's first decision.</param>
/// <param name="Template">Null if the operation keeps the template.</param>
internal sealed record RolloutContext(
    OperationView View,
    OperationDecision FirstDecision,
    PreparedTemplate? Template,
    RolloutChange Change
)
{
    /// <inheritdoc cref="OperationObserver.History"/>
    public required ReadHistory History { get; init; }

    public Waivers Waivers => View.Operation.Waivers;

    /// <summary>
    /// A ConfigMap that a controller has changed, if this operation is not the rollout of that change.
    /// </summary>
    public string? PendingConfigMap { get; private init; }

    /// <summary>Whether the operation rolls out what another tool has written.</summary>
    public bool IsExternalChange { get; private init; }

    /// <summary>Null if no server gets a lower memory limit.</summary>
    public LowerMemoryLimit? Memory { get; private init; }

    /// <summary>
    /// Whether any server stops or starts. A reset without servers stands for a change of the volumes that only expands
    /// them.
    /// </summary>
    public bool ChangesServers =>
        DecisionAfterRestore.Kind != OperationDecisionKind.Done
        && View.Operation is not { Kind: OperationKind.Reset, NamedServers.Count: 0 };

    public ConsulPetPlan CreatePlan() =>
        OperationPreview.CreatePlan(View.Operation, View.Observation, updatedRevision: Template?.PodRevision);

    // Restoring the selector of the Service or a CPU limit changes no server.
    private OperationDecision DecisionAfterRestore
    {
        get
        {
            if (View.Observation.Selector is null && View.Set.Pods.All(static pod => pod.CpuLoan is null))
            {
                return FirstDecision;
            }

            ObservedPod[] pods = [.. View.Set.Pods.Select(static pod => pod with { CpuLoan = null })];
            OperationObservation restored = View.Observation with
            {
                Selector = null,
                Set = View.Set with { Pods = pods },
            };
            return OperationPlanner.Decide(View.Operation, restored);
        }
    }

    public static async Task<RolloutContext> ReadAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        InPlaceReader inPlace,
        DataComparer comparer,
        CancellationToken cancellationToken
    )
    {
        // Git has written the template, and may have changed the settings too.
        bool isExternalChange =
            request is { Kind: OperationKind.Update, Purpose: not RunPurpose.Protection }
            && template is { Patch.Count: 0 };
        (string? changedMap, ObservedPod[] outdatedPods) = await FindPendingSettingsAsync(
            cluster,
            workload,
            cancellationToken
        );
        OperationRequest operation = request with
        {
            TemplateHash = template?.Hash,
            ReplacedTemplate = template?.ReplacedHash,
            MutatedTemplate = template?.Mutation?.TemplateHash,
            Image = template?.Image,
            HasStartGuard = template?.Template.Annotations().ContainsKey(ServerStart.Annotation),
            WipingContainer = template is null
                ? null
                : DataWipeDetector.FindWipingContainer(template.Template.GetProperty("spec")),
            OutdatedSettings = isExternalChange ? [.. outdatedPods.Select(static pod => pod.Uid)] : [],
        };
        inPlace.OutdatedSettings = operation.OutdatedSettings;
        var observer = OperationObserver.Create(cluster, operation, template, inPlace, comparer);
        (OperationObservation observation, OperationDecision firstDecision) = await cluster.Observer.RepeatAsync(
            async () =>
            {
                (OperationObservation observation, _) = await observer.ObserveAsync(workload, cancellationToken);
                return (Observation: observation, Decision: OperationPlanner.Decide(operation, observation));
            },
            static attempt =>
                WaitRules.IsTransientRefusal(attempt.Decision.Refusal, attempt.Observation.Set)
                || attempt.Observation.DataComparison?.WaitReason is not null,
            cancellationToken
        );

        // Any update method can fall back to a restart.
        Task<ObservedServices>? servicesTask = operation.InPlace
            ? new ClientServices(cluster, workload).ReadAsync(observation.Set, cancellationToken)
            : null;
        RolloutChange change = await new RevisionReader(cluster, workload).ReadChangeAsync(
            observation.Set,
            template,
            cancellationToken
        );
        observation = observation with { Services = servicesTask is null ? null : await servicesTask };
        if (isExternalChange && changedMap is not null)
        {
            change = change.With(changedMap, outdatedPods);
        }
        else if (
            template is not null
            && workload.Release is not null
            && change.Differences.Any(static difference => difference.Key == SetupKey.Checksum)
        )
        {
            change = await WithHelmSettingsAsync(cluster, workload, template, change, cancellationToken);
        }

        LowerMemoryLimit? memory = template is null
            ? null
            : await MemoryReader.ReadAsync(cluster, observation.Set, change, cancellationToken);
        var view = new OperationView(
            operation with
            {
                HasAmpleMemory = memory is { IsAmple: true },
                NeedsLowerSoftLimit = memory is not null && memory.NeedsRestart(observation.Set),
                RaisesMemory = MemoryReader.IsLimitRaised(change),
                LimitsConnections = ServingPrecondition.LimitsConnections(change),
            },
            observation
        );
        return new RolloutContext(
            view,
            firstDecision,
            template,
            change with
            {
                SpecifiedKeys = template?.SpecifiedKeys ?? [],
            }
        )
        {
            PendingConfigMap = isExternalChange ? null : changedMap,
            History = observer.History,
            IsExternalChange = isExternalChange,
            Memory = memory,
        };
    }

    // The checksum stays in the change unless the history of Helm explains it for each server.
    private static async Task<RolloutChange> WithHelmSettingsAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        PreparedTemplate template,
        RolloutChange change,
        CancellationToken cancellationToken
    )
    {
        string[] servers =
        [
            .. change
                .Differences.Where(static difference => difference.Key == SetupKey.Checksum)
                .SelectMany(static difference => difference.Servers),
        ];
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        MountedFiles files = await MountedFiles.ReadAsync(
            cluster,
            workload,
            template.Template,
            pods,
            null,
            cancellationToken
        );
        var loadedSettings = new Dictionary<string, ServerSetup>();
        foreach (JsonElement pod in pods)
        {
            ServerSetup? settings = files.FindLoadedSettings(pod);
            if (settings is not null && SetupDifference.FindBetween(settings, files.TemplateSettings).Any())
            {
                loadedSettings.Add(pod.Name(), settings);
            }
        }

        return servers.All(loadedSettings.ContainsKey) ? change.With(loadedSettings, files.TemplateSettings) : change;
    }

    // Without the permission to read ConfigMaps, a restart still works.
    private static async Task<(string? ConfigMap, ObservedPod[] Pods)> FindPendingSettingsAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (!workload.IsOnDelete)
        {
            return (null, []);
        }

        ConfigMapChange? change = await cluster.TryAsync(
            "cannot read the settings",
            async () =>
            {
                JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
                return await new GitOpsReader(cluster.Api).FindLastSettingsChangeAsync(workloadJson, cancellationToken);
            },
            ErrorId.KubernetesForbidden
        );
        if (change is null)
        {
            return (null, []);
        }

        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        ObservedPod[] outdatedPods = [.. change.FindOutdatedPods(pods)];
        return (outdatedPods.Length == 0 ? null : change.ConfigMap, outdatedPods);
    }
}
