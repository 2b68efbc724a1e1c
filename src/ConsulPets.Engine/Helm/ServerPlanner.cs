using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Helm;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Helm;

/// <summary>Runs the checks of the servers' operations on the objects that Helm will write.</summary>
internal sealed class ServerPlanner(
    ClusterConnection cluster,
    InstalledRelease release,
    ReleaseTarget target,
    IReadOnlyList<PlannedObject> objects
)
{
    private readonly ObservedWorkload workload = release.Servers!;

    /// <inheritdoc cref="ReleasePlanner.Force"/>
    public bool Force { get; init; }

    /// <inheritdoc cref="RolloutPreparer.Saver"/>
    public UpgradeSaver? Saver { get; init; }

    /// <param name="servers">The StatefulSet or DaemonSet.</param>
    /// <exception cref="ConsulPetsException">The first refusal.</exception>
    public async Task<ServerPlan> PlanAsync(PlannedObject servers, CancellationToken cancellationToken)
    {
        if (servers is not { Live: { } live, Result: { } result, Target: { } manifest })
        {
            throw servers.Refusal ?? release.History.CreateChangedError();
        }

        ObservedWorkload desired = WorkloadReader.ParseWorkload(result, workload.Kind);
        CheckDrift(servers, desired);
        bool hasOwnStrategy = manifest["spec"]!["updateStrategy"] is not null;
        if (hasOwnStrategy && servers.ChangesTemplate)
        {
            ReleaseRules.CheckStrategy(desired)?.Throw(workload.FullName);
        }

        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        bool isRolledOut = ReleaseRules.IsRolledOut(workload, pods);
        ReleaseRules.CheckSize(workload, desired.Replicas)?.Throw(workload.FullName);

        // Before the first election, there is no Raft configuration to resize, and only a start reads the new size.
        bool isEmpty =
            !pods.Any(static pod => pod.Ready)
            && await FindEmptyTimeAsync(cluster, workload, cancellationToken) is not null;
        var request = new OperationRequest
        {
            Kind = target.RollbackTo is null ? OperationKind.Update : OperationKind.Undo,
            InPlace = !isEmpty,

            // A server that the previous change has harmed needs its correction first.
            UnhealthyFirst = target.RollbackTo is not null || servers.ChangesTemplate,
        };
        var files = new ServerFiles(workload, result, objects);
        var plan = new ServerPlan(workload, servers, files, request)
        {
            Resize = isEmpty ? null : await PrepareResizeAsync(desired.Replicas, isRolledOut, cancellationToken),
            NeedsHold = !hasOwnStrategy,
            IsEmpty = isEmpty,
        };
        plan = await AddVolumesAsync(plan, ServerVolumes.FindLargerSize(live, manifest), cancellationToken);

        // Such an operation would make the checks of the rollout refuse.
        bool continuesSize = workload.Operation is { Kind: OperationKind.Resize or OperationKind.Reset };
        if (continuesSize && (plan.Resize is not null || plan.Volumes is not null))
        {
            return plan with { IsPartial = true };
        }

        if (isRolledOut && !servers.ChangesTemplate)
        {
            return plan;
        }

        string[] createdObjects = await FindCreatedObjectsAsync(result, cancellationToken);
        var rehearser = new RolloutPreparer(files.Preview(cluster), Force) { Saver = Saver };
        var rehearsal = new Rehearsal(files.MountCopies(result.Template()), createdObjects);
        PreparedRollout rollout = await RehearseAsync(result);
        CheckSplit(rollout, files);
        PreparedRollout? guardedRollout = null;
        bool isRollback = target.RollbackTo is not null;
        if (
            !StartGuardRules.RunsScripts(files.Settings)
            && await new GuardChecker(cluster).ShouldAddAsync(rollout, isRollback, cancellationToken)
        )
        {
            JsonObject guardedResult = JsonObject.Create(result)!;
            StartGuard.Enforce(guardedResult["spec"]!["template"]!.AsObject());

            // A policy can reject the guard, and the user has not asked for it.
            guardedRollout = await cluster.TryAsync("cannot add the start guard", () =>
                RehearseAsync(JsonSerializer.SerializeToElement(guardedResult))
            );
        }

        // The trial then shows before Helm starts whether the node of an only server takes its new Pod.
        if (rollout.View.IsOnlyServer)
        {
            guardedRollout = guardedRollout?.WithFallback(rollout);
        }

        bool lacksObjects = new TemplateReferences(result).RequiredEntries.Any(entry =>
            createdObjects.Contains(entry.Name)
        );
        return plan with
        {
            Rehearsal = guardedRollout ?? rollout,
            Rehearser = rehearser,
            RollsOutFirst = !servers.ChangesTemplate && !files.AreChanged && !lacksObjects,
            AddsGuard = guardedRollout is not null,
        };

        Task<PreparedRollout> RehearseAsync(JsonElement next) =>
            rehearser.PrepareAsync(
                workload,
                request,
                TemplatePreparer.PrepareRehearsal(live, next, rehearsal),
                cancellationToken
            );
    }

    /// <summary>Returns when the servers were seen without any data. Null if they can have some.</summary>
    public static async Task<DateTimeOffset?> FindEmptyTimeAsync(
        ClusterConnection cluster,
        ObservedWorkload servers,
        CancellationToken cancellationToken
    )
    {
        var options = new ConsulReadOptions(EveryServer: true, ToleratesRefusal: true);
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(servers, options, cancellationToken);
        return DataEvidence.IsEmpty(set, set.Workload.Operation?.EmptyAt) ? set.ObservedAt : null;
    }

    // Values that stay the same must not take back what a command for pet sets has changed.
    private void CheckDrift(PlannedObject servers, ObservedWorkload desired)
    {
        bool isAfterPlainFailure = release.UnfinishedChange is null && !release.History.Newest.IsDeployed;
        if (isAfterPlainFailure || target.RollbackTo is not null || servers.Original is null)
        {
            return;
        }

        ObservedWorkload before = Parse(servers.Original);
        ObservedWorkload after = Parse(servers.Target!);
        ReleaseRules.CheckDrift(workload, before, after, desired, release.UnfinishedChange)?.Throw(workload.FullName);

        ObservedWorkload Parse(JsonObject manifest) =>
            WorkloadReader.ParseWorkload(JsonSerializer.SerializeToElement(manifest), workload.Kind);
    }

    private void CheckSplit(PreparedRollout rollout, ServerFiles files)
    {
        if (Force || rollout.Observation.Set.Consul?.Leader is null)
        {
            return;
        }

        ServerSetup[] setups =
        [
            .. rollout
                .Observation.Set.Pods.Where(static pod => pod.Ready)
                .Select(pod => rollout.Change.Servers.GetValueOrDefault(pod.Name))
                .OfType<ServerSetup>(),
        ];
        SplitRules.Check(workload, setups, rollout.Change.NextTemplate, files.Settings)?.Throw(workload.FullName);
    }

    private async Task<PreparedRollout?> PrepareResizeAsync(
        int replicas,
        bool isRolledOut,
        CancellationToken cancellationToken
    )
    {
        bool isResizing = workload.Operation is { Kind: OperationKind.Resize };
        if (workload.Kind != PetSetKind.StatefulSet || (replicas == workload.Replicas && !isResizing))
        {
            return null;
        }

        if (!isRolledOut && !isResizing)
        {
            throw ReleaseRules.RefuseSizeDuringRollout(workload, replicas).ToException(workload.FullName);
        }

        var request = new OperationRequest { Kind = OperationKind.Resize, Replicas = replicas };
        return await new RolloutPreparer(cluster, Force).PrepareAsync(workload, request, null, cancellationToken);
    }

    private async Task<ServerPlan> AddVolumesAsync(ServerPlan plan, string? size, CancellationToken cancellationToken)
    {
        // An interrupted run can have given the StatefulSet the size, and not yet all of its volumes.
        bool isResizing = workload.Operation is { Kind: OperationKind.Resize };
        if (isResizing || (size is null && release.UnfinishedChange is not { ChangesVolumes: true }))
        {
            return plan;
        }

        size ??= ServerVolumes.FindSize(JsonObject.Create(plan.Object.Live!.Value)!);
        var updater = new StorageUpdater(cluster, workload, size, null);
        try
        {
            var preparer = new RolloutPreparer(cluster, Force);
            VolumeChange change = await VolumeChange.PrepareAsync(updater, preparer, workload, null, cancellationToken);
            return change.Plan.IsDone ? plan : plan with { VolumeSize = size, Volumes = change };
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.QuorumWouldBeLost && plan.Resize is { Operation.Replicas: >= 3 })
        {
            // The servers that the resize adds keep the data while a volume is replaced.
            return plan with { VolumeSize = size };
        }
    }

    // What a Job creates is unknown. A missing Secret is expected from one, unless the user's values name it.
    private async Task<string[]> FindCreatedObjectsAsync(JsonElement result, CancellationToken cancellationToken)
    {
        List<string> names = [.. objects.Where(static item => item.IsCreated).Select(static item => item.Name)];
        if (!objects.Any(static item => item is { Kind: "Job", Target: not null }))
        {
            return [.. names];
        }

        string values = $"{target.Revision.Values}";
        foreach (string secret in new TemplateReferences(result).Secrets)
        {
            bool isFromUser = values.Contains($"\"{secret}\"", StringComparison.Ordinal);
            if (!isFromUser && await FindSecretAsync(secret) is null)
            {
                names.Add(secret);
            }
        }

        return [.. names];

        Task<JsonElement?> FindSecretAsync(string name) =>
            cluster.Api.FindAsync(KubernetesResource.Secrets, workload.Namespace, name, cancellationToken);
    }
}
