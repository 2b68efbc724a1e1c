using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads what each server needs, and finds out with dry runs which update methods its Pod allows. It reads each Pod
/// once, unless a step fails.
/// </summary>
/// <param name="template">The template that the operation writes. Null if it does not change.</param>
internal sealed class InPlaceReader(ClusterConnection cluster, PreparedTemplate? template)
{
    // A server that does not respond would otherwise delay each step for the others.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(3);

    // How long a failure must last before it can cost a server its Pod. A follower learns of a new token late.
    private static readonly TimeSpan ConfirmationTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ConfirmationPause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, (ObservedPod Pod, PodChange Change)> changesByUid = new(
        StringComparer.Ordinal
    );
    private readonly ConcurrentDictionary<string, long> failureTimesByUid = new(StringComparer.Ordinal);

    // The Pods that have to move to a larger node, which another new Pod can take first.
    private readonly ConcurrentQueue<ObservedPod> movingPods = new();

    /// <inheritdoc cref="OperationRequest.OutdatedSettings"/>
    public IReadOnlyList<string> OutdatedSettings { get; set; } = [];

    public PodChange GetChange(ObservedPod pod) => changesByUid[pod.Uid].Change;

    /// <returns>What each server that responded needs, by the UID of its Pod.</returns>
    public async Task<IReadOnlyDictionary<string, ServerUpdate>> ReadAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        if (pods.Any(ShouldRead))
        {
            while (movingPods.TryDequeue(out ObservedPod? movingPod))
            {
                Forget(movingPod);
            }
        }

        ObservedPod[] unreadPods = [.. pods.Where(ShouldRead)];
        if (unreadPods.Length > 0)
        {
            Task<Sources> sourcesTask = ReadSourcesAsync(workload, cancellationToken);
            await Task.WhenAll(unreadPods.Select(pod => ReadPodAsync(workload, pod, sourcesTask, cancellationToken)));
        }

        return changesByUid.ToDictionary(static entry => entry.Key, static entry => entry.Value.Change.Update);
    }

    /// <summary>
    /// Forgets the Pods that another command has changed, for example while the user read the prompt.
    /// </summary>
    public void ForgetChanged(IEnumerable<ObservedPod> pods)
    {
        foreach (ObservedPod pod in pods)
        {
            if (
                changesByUid.TryGetValue(pod.Uid, out (ObservedPod Pod, PodChange) entry)
                && GetFingerprint(entry.Pod) != GetFingerprint(pod)
            )
            {
                Forget(pod);
            }
        }

        static (string?, string, string?, bool?) GetFingerprint(ObservedPod pod) =>
            (pod.Revision, pod.Image, pod.LastInPlaceChange?.ChangedBy, pod.LastInPlaceChange?.IsComplete);
    }

    public void Forget(ObservedPod pod) => changesByUid.TryRemove(pod.Uid, out _);

    private bool ShouldRead(ObservedPod pod)
    {
        if (!pod.Running || pod.Deleting || changesByUid.ContainsKey(pod.Uid))
        {
            return false;
        }

        bool hasFailed = failureTimesByUid.TryGetValue(pod.Uid, out long failedAt);
        return !hasFailed || cluster.Clock.GetElapsedTime(failedAt) >= RetryInterval;
    }

    private async Task ReadPodAsync(
        ObservedWorkload workload,
        ObservedPod pod,
        Task<Sources> sourcesTask,
        CancellationToken cancellationToken
    )
    {
        try
        {
            Sources sources = await sourcesTask;
            PodChange change = await DetermineWithRetriesAsync(workload, pod, sources, cancellationToken);
            changesByUid[pod.Uid] = (pod, change);
        }
        catch (ConsulPetsException exception)
            when (PodRefusals.Classify(exception) is RefusalKind.NodeTooSmall or RefusalKind.Unknown)
        {
            changesByUid[pod.Uid] = (pod, new PodChange(new ServerUpdate([]) { Rejection = exception.Message }));
        }
        catch (ConsulPetsException exception) when (IsObstacle(exception, pod))
        {
            bool isDenied = exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.ConsulPermissionDenied;
            var update = new ServerUpdate([])
            {
                PodObstacle = FailedSteps.FormatReason(exception.Message),
                Denial = isDenied ? exception.Message : null,
            };
            changesByUid[pod.Uid] = (pod, new PodChange(update));
        }
        catch (ConsulPetsException exception) when (IsAboutServer(exception))
        {
            failureTimesByUid[pod.Uid] = cluster.Clock.GetTimestamp();
            cluster.OnVerbose?.Invoke($"{pod.Name}: {exception.Message}");
        }
    }

    private async Task<PodChange> DetermineWithRetriesAsync(
        ObservedWorkload workload,
        ObservedPod pod,
        Sources sources,
        CancellationToken cancellationToken
    )
    {
        long? failingSince = null;
        while (true)
        {
            try
            {
                return await DetermineChangeAsync(workload, pod, sources, cancellationToken);
            }
            catch (ConsulPetsException exception) when (NeedsConfirmation(exception, pod))
            {
                failingSince ??= cluster.Clock.GetTimestamp();
                if (cluster.Clock.GetElapsedTime(failingSince.Value) >= ConfirmationTime)
                {
                    throw;
                }

                cluster.OnVerbose?.Invoke($"{pod.Name}: trying again: {exception.Message}");
            }

            await Task.Delay(ConfirmationPause, cluster.Clock, cancellationToken);
        }
    }

    // Returns whether a failure would lead to a new Pod although it can pass. A server that is starting, or that has
    // failed before, must not delay the others.
    private bool NeedsConfirmation(ConsulPetsException exception, ObservedPod pod)
    {
        if (!pod.Ready || failureTimesByUid.ContainsKey(pod.Uid))
        {
            return false;
        }

        // In the middle of a change, the planner itself waits for a server that does not respond.
        bool hasNotResponded = IsCommandLost(exception) || (exception.IsTemporary && IsAboutServer(exception));
        return exception.ErrorId == ErrorId.ConsulPermissionDenied
            || (hasNotResponded && pod.LastInPlaceChange is not { IsComplete: false });
    }

    private static bool IsCommandLost(ConsulPetsException exception) =>
        exception is { ErrorId: ErrorId.PodCommandFailed, ExitCode: null or 137 };

    // In the middle of a change, a command also fails without an exit code if the change has stopped the container.
    private static bool IsObstacle(ConsulPetsException exception, ObservedPod pod)
    {
        if (IsCommandLost(exception) && pod.LastInPlaceChange is { IsComplete: false })
        {
            return false;
        }

        return PodRefusals.Classify(exception) is not null || FailedSteps.IsObstacle(exception.ErrorId);
    }

    // A server that does not respond gets a new Pod, so a failure of the API server must not count as that.
    private static bool IsAboutServer(ConsulPetsException exception) =>
        !exception.EndsCommand
        && exception.ErrorId != ErrorId.KubernetesBusy
        && exception.Request is null or { Resource: "pods/exec" or "pods/proxy" or "pods/portforward" };

    private async Task<Sources> ReadSourcesAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<JsonElement>> podsTask = cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        Task<IReadOnlyList<JsonElement>> revisionsTask = template is null
            ? Task.FromResult<IReadOnlyList<JsonElement>>([])
            : new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(workload, cancellationToken);
        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        JsonElement desiredTemplate = template?.Template ?? workloadJson.Template();
        Task<JsonElement?> dryRunTask = template is null
            ? Task.FromResult<JsonElement?>(null)
            : cluster.TryAsync(
                "cannot try a new Pod",
                () =>
                    cluster.Api.DryRunCreateAsync(
                        KubernetesResource.Pods,
                        StartPrerequisiteReader.CreateDryRunPod(workload, workloadJson, desiredTemplate),
                        cancellationToken
                    ),
                ErrorId.KubernetesForbidden,
                ErrorId.KubernetesInvalid
            );
        MountedFiles files = await MountedFiles.ReadAsync(
            cluster,
            workload,
            desiredTemplate,
            await podsTask,
            template?.ConfigMap,
            cancellationToken
        );
        return new Sources(await podsTask, await revisionsTask, await dryRunTask, files);
    }

    private async Task<PodChange> DetermineChangeAsync(
        ObservedWorkload workload,
        ObservedPod pod,
        Sources sources,
        CancellationToken cancellationToken
    )
    {
        JsonElement podJson = sources.Pods.FirstOrDefault(candidate => candidate.Uid() == pod.Uid);
        if (podJson.ValueKind == JsonValueKind.Undefined)
        {
            return new PodChange(ServerUpdate.Create(UpdateMethod.NewPod, "it was deleted"));
        }

        PodChange change = Compare(workload, podJson, sources);
        if (change.Update.Requires(UpdateMethod.Resources))
        {
            JsonElement newPod = sources.DryRunPod ?? template!.Template;
            NodeRoom room = await new NodeRoomReader(cluster, workload, pod).ReadAsync(newPod, cancellationToken);
            if (room == NodeRoom.OtherNode)
            {
                movingPods.Enqueue(pod);
            }

            var resourceWriter = new PodResourceWriter(cluster, workload, pod);
            if (await resourceWriter.DryRunAsync(change, room, cancellationToken) is { } refusedUpdate)
            {
                return change with { Update = refusedUpdate };
            }
        }

        if (change.Update.Method == UpdateMethod.NewPod)
        {
            return change;
        }

        // The version decides which settings Consul reloads. The request also shows that the server responds.
        bool canRestart =
            change.Update.Requires(UpdateMethod.Restart)
            || (change.Update.LimitsMemory && pod is { HasStartGuard: true, MemoryLimit: not null });
        bool usesConsul = change.Update.NeedsFiles || canRestart || OutdatedSettings.Contains(pod.Uid);
        (Version? version, bool? skipsLeave) = usesConsul
            ? await cluster.Agent(workload, pod).ReadVersionAndSkipLeaveAsync(cancellationToken)
            : default;
        if (version is not null)
        {
            change = Compare(workload, podJson, sources, version);
        }

        if (change.Update.Method == UpdateMethod.NewPod)
        {
            return change;
        }

        // A loan would overwrite the amounts that the update sets.
        bool keepsResources = !change.Update.Requires(UpdateMethod.Resources);
        Task<CpuLoan?> loanTask =
            change.Update.Method == UpdateMethod.Restart && keepsResources
                ? new CpuLoanWriter(cluster, workload, pod).DryRunAsync(podJson, cancellationToken)
                : Task.FromResult<CpuLoan?>(null);
        Task<(string?, string?)> obstaclesTask = new InPlaceWriter(cluster, workload, pod, change).DryRunAsync(
            usesConsul,
            cancellationToken
        );
        await Task.WhenAll(obstaclesTask, loanTask);
        (string? restartObstacle, string? podObstacle) = await obstaclesTask;
        if (skipsLeave is false or null)
        {
            restartObstacle = "skip_leave_on_interrupt is false";
        }

        restartObstacle = PodComparison.FindRestartObstacle(podJson) ?? restartObstacle;
        return change with
        {
            Update = change.Update with
            {
                RestartObstacle = usesConsul ? restartObstacle : null,
                PodObstacle = podObstacle,
                CpuLoan = await loanTask,
            },
        };
    }

    private PodChange Compare(ObservedWorkload workload, JsonElement podJson, Sources sources, Version? version = null)
    {
        ObservedPod pod = WorkloadReader.ParsePod(podJson);
        PodChange change = template is null
            ? new PodChange(ServerUpdate.Create(UpdateMethod.Restart, "the command restarts it"))
            : CompareTemplates(workload, podJson, sources);
        change = sources.Files.Compare(podJson, change, OutdatedSettings.Contains(pod.Uid), version);
        return template is null
            ? change
            : change with
            {
                Update = change.Update.WithInterruptedChange(pod.LastInPlaceChange),
            };
    }

    private PodChange CompareTemplates(ObservedWorkload workload, JsonElement podJson, Sources sources)
    {
        string? revision = WorkloadReader.ParsePod(podJson).CompleteRevision;
        JsonElement revisionJson = sources.Revisions.FirstOrDefault(candidate =>
            TemplatePreparer.ParseRevision(candidate).PodRevision == revision
        );
        if (revisionJson.ValueKind == JsonValueKind.Undefined)
        {
            return new PodChange(ServerUpdate.Create(UpdateMethod.NewPod, "its revision is unknown"));
        }

        // Another tool can delete the previous ConfigMap, which the Pod keeps using.
        JsonElement currentTemplate = revisionJson.GetProperty("data").Template();
        string? currentMap = MountedFiles.FindManagedMap(currentTemplate, workload);
        string? desiredMap = MountedFiles.FindManagedMap(template!.Template, workload);
        bool canSwitch =
            currentMap is not null
            && desiredMap is not null
            && workload.DeploymentTool is null
            && SettingsOverlay.IsIn(podJson.GetProperty("spec"));
        return new PodComparison(podJson, currentTemplate, template.Template, sources.DryRunPod)
        {
            SwitchedConfigMap = canSwitch ? (currentMap!, desiredMap!) : null,
        }.Compare();
    }

    private sealed record Sources(
        IReadOnlyList<JsonElement> Pods,
        IReadOnlyList<JsonElement> Revisions,
        JsonElement? DryRunPod,
        MountedFiles Files
    );
}
