using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds out the cheapest way for each server, and tries it without an effect. It checks each Pod once, unless a step fails.</summary>
/// <param name="template">The template that the operation writes. Null if it does not change.</param>
internal sealed class InPlaceReader(ClusterConnection cluster, PreparedTemplate? template)
{
    // A server that does not respond would otherwise delay each step for the others.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, (ObservedPod Pod, PodChange Change)> known = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> unanswered = new(StringComparer.Ordinal);
    private ServerNeed? fallback;

    /// <inheritdoc cref="OperationRequest.OutdatedSettings"/>
    public IReadOnlyList<string> OutdatedSettings { get; set; } = [];

    /// <summary>The new images of init containers, which no running Pod tries.</summary>
    public IEnumerable<string> InitImages =>
        known.Values.Where(static one => one.Change.Update.Way < ChangeWay.NewPod).SelectMany(static one => one.Change.InitImages.Values).Distinct();

    public PodChange ChangeOf(ObservedPod pod) => known[pod.Uid].Change;

    public static bool IsObstacle(ConsulPetsException exception) =>
        exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid or ErrorId.PodCommandFailed or ErrorId.ConsulPermissionDenied;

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
                && !(unanswered.TryGetValue(pod.Uid, out long asked) && cluster.Clock.GetElapsedTime(asked) < RetryInterval)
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
                catch (ConsulPetsException exception) when (IsObstacle(exception))
                {
                    known[pod.Uid] = (pod, new PodChange(ServerUpdate.Of(ChangeWay.NewPod, Reason(exception))));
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

    /// <summary>Forgets the Pods that another command has changed, for example while the user read the prompt.</summary>
    public void ForgetChanged(IEnumerable<ObservedPod> pods)
    {
        foreach (ObservedPod pod in pods.Where(pod => known.TryGetValue(pod.Uid, out (ObservedPod Pod, PodChange) read) && State(read.Pod) != State(pod)))
        {
            known.TryRemove(pod.Uid, out _);
        }

        static (string?, string, string?, bool?) State(ObservedPod pod) => (pod.Revision, pod.Image, pod.Changed?.By, pod.Changed?.IsComplete);
    }

    public void MarkPrepared(ObservedPod pod) => known[pod.Uid] = (pod, ChangeOf(pod) with { Update = ChangeOf(pod).Update with { IsPrepared = true } });

    /// <summary>Chooses the next way after a step has failed although it was tried out.</summary>
    /// <returns>False if no other way helps.</returns>
    public bool FallBack(OperationStep step, ConsulPetsException failure)
    {
        bool isCheap = step.Kind is OperationStepKind.UpdateRunning or OperationStepKind.PrepareRestart;

        // The signal can have arrived, and a repetition would stop the server again.
        if (step.Kind == OperationStepKind.RestartInPlace || (step.Kind == OperationStepKind.PauseCleanup && IsObstacle(failure)))
        {
            // A missing permission must not stop a script that used to get new Pods.
            Action<string>? report = step.Kind == OperationStepKind.PauseCleanup ? cluster.OnRemark : cluster.OnWarning;
            report?.Invoke($"The remaining servers get new Pods, because {Reason(failure)}.");
            fallback = new(ChangeWay.NewPod, Reason(failure));
            known.Clear();
        }
        else if (isCheap && failure.ErrorId is ErrorId.ConsulRequestFailed or ErrorId.ConsulPermissionDenied)
        {
            // A reload stops at its first error, so it would leave the other servers half changed too.
            cluster.OnRemark?.Invoke($"The remaining servers restart, because {Reason(failure)}.");
            fallback = new(ChangeWay.Restart, Reason(failure));
            known.Clear();
        }
        else if (isCheap && IsObstacle(failure))
        {
            cluster.OnRemark?.Invoke($"{step.Target} gets a new Pod, because {Reason(failure)}.");
            known[step.Uid!] = (known[step.Uid!].Pod, known[step.Uid!].Change.With(ChangeWay.NewPod, Reason(failure)));
        }
        else
        {
            // If the server no longer responds, the others go first.
            return isCheap && failure.IsTemporary && known.TryRemove(step.Uid!, out _);
        }

        return true;
    }

    private static string Reason(ConsulPetsException exception) => $"of this error: {exception.Message.TrimEnd('.')}";

    private async Task<Sources> SourcesAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<JsonElement>> pods = cluster.Api.ListAsync(KubernetesResource.Pods, workload.Namespace, workload.Selector, null, cancellationToken);
        Task<IReadOnlyList<JsonElement>> revisions = template is null
            ? Task.FromResult<IReadOnlyList<JsonElement>>([])
            : new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken);
        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        JsonElement next = template?.Template ?? live.Template();
        Task<JsonElement?> admitted = template is null
            ? Task.FromResult<JsonElement?>(null)
            : cluster.TryAsync(
                "cannot try a new Pod",
                () => cluster.Api.TryOutCreateAsync(KubernetesResource.Pods, ReturnReader.Pod(workload, live, next), cancellationToken),
                ErrorId.KubernetesForbidden,
                ErrorId.KubernetesInvalid
            );
        MountedFiles files = await MountedFiles.ReadAsync(cluster, workload, next, await pods, template?.ConfigMap, cancellationToken);
        return new(await pods, await revisions, await admitted, files);
    }

    private async Task<PodChange> TryOutAsync(ObservedWorkload workload, ObservedPod pod, Sources sources, CancellationToken cancellationToken)
    {
        JsonElement json = sources.Pods.FirstOrDefault(one => one.Uid() == pod.Uid);
        PodChange change =
            json.ValueKind == JsonValueKind.Undefined ? new(ServerUpdate.Of(ChangeWay.NewPod, "it was deleted")) : Compare(workload, json, sources);
        if (change.Update.Way == ChangeWay.NewPod)
        {
            return change;
        }

        // The version decides which settings Consul reloads. The request also shows that the server responds.
        ConsulClient agent = cluster.Agent(workload, pod);
        (Version? version, bool? stays) =
            change.Update is { Way: ChangeWay.Restart } or { NeedsFiles: true } || OutdatedSettings.Contains(pod.Uid)
                ? await agent.VersionAndStayingAsync(cancellationToken)
                : default;
        change = version is null ? change : Compare(workload, json, sources, version);
        if (
            change.Update.Way == ChangeWay.Restart
            && (PodComparison.RestartObstacle(json) ?? (stays == true ? null : "skip_leave_on_interrupt is false")) is { } obstacle
        )
        {
            return change.With(ChangeWay.NewPod, obstacle);
        }

        return change.Update.Way == ChangeWay.NewPod || await new InPlaceWriter(cluster, workload, pod, change).TryOutAsync(cancellationToken)
            ? change
            : change.With(ChangeWay.NewPod, "the cluster cannot resize a running Pod");
    }

    private PodChange Compare(ObservedWorkload workload, JsonElement json, Sources sources, Version? version = null)
    {
        ObservedPod pod = WorkloadReader.Pod(json);
        PodChange change = template is null ? new(ServerUpdate.Of(ChangeWay.Restart, "the command restarts it")) : CompareTemplates(workload, json, sources);
        change = sources.Files.Compare(json, change, OutdatedSettings.Contains(pod.Uid), version);
        foreach (ChangeWay way in pod.Changed is { IsComplete: false } interrupted && template is not null ? interrupted.Ways : [])
        {
            change = change.With(way, "an earlier change was interrupted");
        }

        bool isAffected = change.Update.Has(ChangeWay.Reload) || change.Update.Has(ChangeWay.Restart);
        return fallback is not null && isAffected ? change.With(fallback.Way, fallback.Reason) : change;
    }

    private PodChange CompareTemplates(ObservedWorkload workload, JsonElement json, Sources sources)
    {
        string? revision = WorkloadReader.Pod(json).CompleteRevision;
        if (sources.Revisions.Where(one => TemplatePreparer.Revision(one).PodRevision == revision).ToArray() is not [var found, ..])
        {
            return new(ServerUpdate.Of(ChangeWay.NewPod, "its revision is unknown"));
        }

        // Another tool can delete the previous ConfigMap, which the Pod keeps using.
        JsonElement own = found.GetProperty("data").Template();
        (string? before, string? after) = (MountedFiles.OwnMap(own, workload), MountedFiles.OwnMap(template!.Template, workload));
        bool canSwitch = before is not null && after is not null && workload.Tool is null && SettingsOverlay.IsIn(json.GetProperty("spec"));
        return new PodComparison(json, own, template.Template, sources.Admitted) { SwitchedConfigMap = canSwitch ? (before!, after!) : null }.Compare();
    }

    private sealed record Sources(IReadOnlyList<JsonElement> Pods, IReadOnlyList<JsonElement> Revisions, JsonElement? Admitted, MountedFiles Files);
}
