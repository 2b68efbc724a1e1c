using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Keeps Kubernetes from replacing the servers while Helm writes, and keeps the <see cref="ReleaseChange"/> on them.
/// The caller holds the Lease.
/// </summary>
internal sealed class ReleaseHold(ClusterConnection cluster, ObservedWorkload workload, ReleaseChange change)
{
    private readonly SortedSet<long> incompleteRevisions = [.. workload.IncompleteReleases];

    public ReleaseChange Change { get; private set; } = change;

    /// <summary>Records a fact about the run.</summary>
    public Task RecordAsync(ReleaseChange newChange, CancellationToken cancellationToken)
    {
        Change = newChange;
        return cluster.AnnotateAsync(workload, CreateAnnotations(newChange), cancellationToken);
    }

    /// <summary>
    /// Marks a revision, which the next write stores, as one to which no rollback returns by default.
    /// </summary>
    public void MarkIncomplete(long revision) => incompleteRevisions.Add(revision);

    public void Unmark(Predicate<long> matches) => incompleteRevisions.RemoveWhere(matches);

    /// <summary>Lets Helm 4 change each field that this module has written, instead of reporting a conflict.</summary>
    public async Task GiveUpFieldsAsync(CancellationToken cancellationToken)
    {
        await PatchAsync(static (json, _) => new FieldOwners(json).CreateReleasePatch([]), cancellationToken);
        await new SetSource(cluster, workload).ReleaseFilesAsync(cancellationToken);
    }

    /// <summary>Borrows the update strategy OnDelete, which Helm leaves alone.</summary>
    /// <param name="isStrategyFromHelm">Whether the present strategy is a pause that the new revision ends.</param>
    public Task HoldAsync(bool isStrategyFromHelm, CancellationToken cancellationToken) =>
        PatchAsync(
            (json, current) =>
            {
                bool isOwnedByUser = current.Operation?.OriginalSettings.OnDelete ?? current.IsOnDelete;
                if (!Change.IsHeld && (isStrategyFromHelm || !isOwnedByUser))
                {
                    bool isTemporary = isStrategyFromHelm || current.HasOperation;
                    string? strategy = isTemporary ? null : json.Find("spec", "updateStrategy")?.GetRawText();
                    Change = Change with { IsHeld = true, Strategy = strategy };
                }

                return CreatePatch(json, Change, UpdateStrategy.OnDelete());
            },
            cancellationToken
        );

    /// <summary>Ends the hold if no server is outdated. Helm must have ended.</summary>
    /// <param name="isComplete">Whether to delete the record too.</param>
    /// <param name="hasOwnStrategy">Whether Helm has written an update strategy, which then stays.</param>
    /// <returns>Whether the hold has ended.</returns>
    public async Task<bool> LetGoAsync(bool isComplete, bool hasOwnStrategy, CancellationToken cancellationToken)
    {
        PetSetObservation set = await WaitForControllerAsync(cancellationToken);

        // An unfinished operation can have replaced the hold by a partition, and restores it later.
        bool isHeld = set.Workload is { IsOnDelete: true } or { Operation.OriginalSettings.OnDelete: true };
        bool restores = Change.IsHeld && isHeld && !hasOwnStrategy;
        if (restores && !ReleaseRules.IsRolledOut(set.Workload, set.Pods))
        {
            await RecordAsync(Change, cancellationToken);
            return false;
        }

        JsonObject? strategy = restores ? GetOriginalStrategy(set.Workload) : null;
        ReleaseChange remainder = Change with { IsHeld = false, Strategy = null };
        await PatchAsync((json, _) => CreatePatch(json, isComplete ? null : remainder, strategy), cancellationToken);
        Change = remainder;
        return true;
    }

    // Consul can be down, and only the Pods matter here.
    private async Task<PetSetObservation> WaitForControllerAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload current = workload;
        var waiter = new ClusterWaiter(cluster.Clock, TimeSpan.FromSeconds(10))
        {
            PollInterval = static () => TimeSpan.FromMilliseconds(100),
        };
        await waiter.TryWaitAsync(
            async () =>
            {
                current = WorkloadReader.ParseWorkload(
                    await cluster.GetAsync(workload, cancellationToken),
                    workload.Kind
                );
                return current.ControllerIsCurrent ? null : "waiting for Kubernetes";
            },
            cancellationToken
        );
        return new PetSetObservation
        {
            ObservedAt = cluster.Clock.GetUtcNow(),
            Workload = current,
            Pods = await cluster.Observer.ReadPodsAsync(current, cancellationToken),
        };
    }

    // With OnDelete, Kubernetes before 1.37 records no completed rollout. A Pod that is lost below a partition would
    // then return with the previous template.
    private JsonObject GetOriginalStrategy(ObservedWorkload current)
    {
        JsonObject strategy = JsonNode.Parse(Change.Strategy ?? """{"type":"RollingUpdate"}""")!.AsObject();
        if (current is { Kind: PetSetKind.StatefulSet } && (!current.IsRolledOut || strategy["rollingUpdate"] is null))
        {
            strategy["rollingUpdate"] ??= new JsonObject();
            strategy["rollingUpdate"]!["partition"] = 0;
        }

        return strategy;
    }

    private Task PatchAsync(
        Func<JsonElement, ObservedWorkload, JsonObject?> createPatch,
        CancellationToken cancellationToken
    ) =>
        new SetSource(cluster, workload).PatchAsync(
            KubernetesResource.FromKind(workload.Kind),
            workload.Name,
            json => createPatch(json, WorkloadReader.ParseWorkload(json, workload.Kind)),
            cancellationToken
        );

    private JsonObject CreatePatch(JsonElement workloadJson, ReleaseChange? record, JsonObject? strategy)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = workloadJson.ResourceVersion(),
                ["annotations"] = CreateAnnotations(record),
            },
        };
        if (strategy is not null)
        {
            patch["spec"] = new JsonObject { ["updateStrategy"] = strategy.DeepClone() };
        }

        return patch;
    }

    private JsonObject CreateAnnotations(ReleaseChange? record) =>
        new()
        {
            [ReleaseChange.AnnotationName] = record is null ? null : OperationAnnotation.Write(record),
            [ReleaseChange.IncompleteAnnotation] =
                incompleteRevisions.Count == 0 ? null : OperationAnnotation.Write(incompleteRevisions),
        };
}
