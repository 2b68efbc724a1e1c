using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads what each server needs, and tries without an effect which ways its Pod allows. It reads each Pod once, unless
/// a step fails.
/// </summary>
/// <param name="template">The template that the operation writes. Null if it does not change.</param>
internal sealed class InPlaceReader(ClusterConnection cluster, PreparedTemplate? template)
{
    // A server that does not respond would otherwise delay each step for the others.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, (ObservedPod Pod, PodChange Change)> known = new(
        StringComparer.Ordinal
    );
    private readonly ConcurrentDictionary<string, long> unanswered = new(StringComparer.Ordinal);

    /// <inheritdoc cref="OperationRequest.OutdatedSettings"/>
    public IReadOnlyList<string> OutdatedSettings { get; set; } = [];

    public PodChange ChangeOf(ObservedPod pod) => known[pod.Uid].Change;

    /// <returns>What each server that responded needs, by the UID of its Pod.</returns>
    public async Task<IReadOnlyDictionary<string, ServerUpdate>> ReadAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] unknown =
        [
            .. pods.Where(pod =>
                pod is { Running: true, Deleting: false }
                && !known.ContainsKey(pod.Uid)
                && !(
                    unanswered.TryGetValue(pod.Uid, out long asked)
                    && cluster.Clock.GetElapsedTime(asked) < RetryInterval
                )
            ),
        ];
        Task<Sources>? sources = unknown.Length == 0 ? null : SourcesAsync(workload, cancellationToken);
        await Task.WhenAll(
            unknown.Select(async pod =>
            {
                try
                {
                    known[pod.Uid] = (pod, await TryOutAsync(workload, pod, await sources!, cancellationToken));
                }
                catch (ConsulPetsException exception) when (FailedSteps.IsObstacle(exception.ErrorId))
                {
                    known[pod.Uid] = (
                        pod,
                        new PodChange(new ServerUpdate([]) { PodObstacle = FailedSteps.Reason(exception.Message) })
                    );
                }
                catch (ConsulPetsException exception) when (!exception.EndsCommand)
                {
                    unanswered[pod.Uid] = cluster.Clock.GetTimestamp();
                    cluster.OnDetail?.Invoke($"{pod.Name}: {exception.Message}");
                }
            })
        );
        return known.ToDictionary(static one => one.Key, static one => one.Value.Change.Update);
    }

    /// <summary>
    /// Forgets the Pods that another command has changed, for example while the user read the prompt.
    /// </summary>
    public void ForgetChanged(IEnumerable<ObservedPod> pods)
    {
        foreach (
            ObservedPod pod in pods.Where(pod =>
                known.TryGetValue(pod.Uid, out (ObservedPod Pod, PodChange) read) && State(read.Pod) != State(pod)
            )
        )
        {
            Forget(pod);
        }

        static (string?, string, string?, bool?) State(ObservedPod pod) =>
            (pod.Revision, pod.Image, pod.Changed?.By, pod.Changed?.IsComplete);
    }

    public void Forget(ObservedPod pod) => known.TryRemove(pod.Uid, out _);

    private async Task<Sources> SourcesAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<JsonElement>> pods = cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        Task<IReadOnlyList<JsonElement>> revisions = template is null
            ? Task.FromResult<IReadOnlyList<JsonElement>>([])
            : new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken);
        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        JsonElement next = template?.Template ?? live.Template();
        Task<JsonElement?> admitted = template is null
            ? Task.FromResult<JsonElement?>(null)
            : cluster.TryAsync(
                "cannot try a new Pod",
                () =>
                    cluster.Api.TryOutCreateAsync(
                        KubernetesResource.Pods,
                        ReturnReader.Pod(workload, live, next),
                        cancellationToken
                    ),
                ErrorId.KubernetesForbidden,
                ErrorId.KubernetesInvalid
            );
        MountedFiles files = await MountedFiles.ReadAsync(
            cluster,
            workload,
            next,
            await pods,
            template?.ConfigMap,
            cancellationToken
        );
        return new(await pods, await revisions, await admitted, files);
    }

    private async Task<PodChange> TryOutAsync(
        ObservedWorkload workload,
        ObservedPod pod,
        Sources sources,
        CancellationToken cancellationToken
    )
    {
        JsonElement json = sources.Pods.FirstOrDefault(one => one.Uid() == pod.Uid);
        PodChange change =
            json.ValueKind == JsonValueKind.Undefined
                ? new(ServerUpdate.Of(ChangeWay.NewPod, "it was deleted"))
                : Compare(workload, json, sources);
        if (change.Update.Way == ChangeWay.NewPod)
        {
            return change;
        }

        // The version decides which settings Consul reloads. The request also shows that the server responds.
        bool canRestart =
            change.Update.Has(ChangeWay.Restart)
            || (change.Update.LimitsMemory && pod is { HasGuard: true, MemoryLimit: not null });
        bool usesConsul = change.Update.NeedsFiles || canRestart || OutdatedSettings.Contains(pod.Uid);
        (Version? version, bool? stays) = usesConsul
            ? await cluster.Agent(workload, pod).VersionAndStayingAsync(cancellationToken)
            : default;
        change = version is null ? change : Compare(workload, json, sources, version);
        if (change.Update.Way == ChangeWay.NewPod)
        {
            return change;
        }

        (string? restart, string? obstacle) = await new InPlaceWriter(cluster, workload, pod, change).TryOutAsync(
            usesConsul,
            cancellationToken
        );
        restart = PodComparison.RestartObstacle(json) ?? (stays == true ? restart : "skip_leave_on_interrupt is false");
        return change with
        {
            Update = change.Update with { RestartObstacle = usesConsul ? restart : null, PodObstacle = obstacle },
        };
    }

    private PodChange Compare(ObservedWorkload workload, JsonElement json, Sources sources, Version? version = null)
    {
        ObservedPod pod = WorkloadReader.Pod(json);
        PodChange change = template is null
            ? new(ServerUpdate.Of(ChangeWay.Restart, "the command restarts it"))
            : CompareTemplates(workload, json, sources);
        change = sources.Files.Compare(json, change, OutdatedSettings.Contains(pod.Uid), version);
        return template is null ? change : change with { Update = change.Update.After(pod.Changed) };
    }

    private PodChange CompareTemplates(ObservedWorkload workload, JsonElement json, Sources sources)
    {
        string? revision = WorkloadReader.Pod(json).CompleteRevision;
        if (
            sources.Revisions.Where(one => TemplatePreparer.Revision(one).PodRevision == revision).ToArray()
            is not [var found, ..]
        )
        {
            return new(ServerUpdate.Of(ChangeWay.NewPod, "its revision is unknown"));
        }

        // Another tool can delete the previous ConfigMap, which the Pod keeps using.
        JsonElement own = found.GetProperty("data").Template();
        (string? before, string? after) = (
            MountedFiles.OwnMap(own, workload),
            MountedFiles.OwnMap(template!.Template, workload)
        );
        bool canSwitch =
            before is not null
            && after is not null
            && workload.Tool is null
            && SettingsOverlay.IsIn(json.GetProperty("spec"));
        return new PodComparison(json, own, template.Template, sources.Admitted)
        {
            SwitchedConfigMap = canSwitch ? (before!, after!) : null,
        }.Compare();
    }

    private sealed record Sources(
        IReadOnlyList<JsonElement> Pods,
        IReadOnlyList<JsonElement> Revisions,
        JsonElement? Admitted,
        MountedFiles Files
    );
}
