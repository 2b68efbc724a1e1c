using ConsulPets.Engine.Storage;
using ConsulPets.Operations;
using ConsulPets.Storage;

namespace ConsulPets.Engine.Operations;

/// <summary>Another size or StorageClass for the volumes of a set, checked and waiting for confirmation.</summary>
/// <param name="Tool">The tool that also manages the set. Null if there is none.</param>
/// <param name="Rollout">The reset of the servers that need a new volume, which can be none.</param>
internal sealed record VolumeChange(
    StorageUpdater Updater,
    StorageSettings Desired,
    StorageObservation Storage,
    ManagingTool? Tool,
    PreparedRollout Rollout,
    VolumeReplacement Plan
)
{
    /// <summary>A change that waits in the template. A new StatefulSet can give it to any server.</summary>
    public RolloutChange PendingChange => Plan.BusyRefusal is null ? Rollout.Change : RolloutChange.None;

    public IReadOnlyList<ConsulPetStep> Steps
    {
        get
        {
            ConsulPetPlan? reset = Plan.Preview is { } preview
                ? preview with
                {
                    Steps = [.. Rollout.FirstSteps, .. preview.Steps],
                }
                : null;
            return [.. StorageOutline.GetSteps(Rollout.Workload.Name, Desired, Storage, reset, Plan.LaterServers)];
        }
    }

    /// <summary>The sentence that names the servers which lose their volumes. Null if all keep them.</summary>
    public string? Replacement =>
        Plan.Servers.Count == 0
            ? null
            : $"These servers restart with an empty volume, one at a time: {string.Join(", ", Plan.Servers)}.";

    /// <param name="canary">The only server to give a new volume in this run. Null for all.</param>
    public static async Task<VolumeChange> PrepareAsync(
        StorageUpdater updater,
        RolloutPreparer preparer,
        ObservedWorkload workload,
        string? canary,
        CancellationToken cancellationToken
    )
    {
        (StorageSettings desired, StorageObservation storage, ManagingTool? tool) = await updater.PlanAsync(
            cancellationToken
        );
        OperationRequest reset = VolumeReplacement.CreateReset(
            new OperationRequest { Kind = OperationKind.Reset },
            canary,
            StoragePlanner.GetServersToReplace(desired, storage.Volumes)
        );
        PreparedRollout rollout = await preparer.PrepareAsync(workload, reset, null, cancellationToken);
        var plan = VolumeReplacement.Plan(rollout.Operation, canary, desired, storage, rollout.Observation);
        plan.Refusal?.Throw(workload.FullName);
        var change = new VolumeChange(updater, desired, storage, tool, rollout, plan);
        if (!plan.IsDone)
        {
            change.PendingChange.CheckIncompleteUpdate(rollout.View)?.Throw(workload.FullName);
        }

        return change;
    }

    /// <param name="createRunner">Returns the runner for a reset.</param>
    /// <param name="timeout">The longest time without a step.</param>
    public async Task RunAsync(
        ClusterConnection cluster,
        RolloutPreparer preparer,
        Func<PreparedRollout, OperationRunner> createRunner,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = Rollout.Workload;
        PreparedRollout confirmedRollout = await preparer.RefreshAsync(Rollout, cancellationToken);
        if (Plan.BusyRefusal is null)
        {
            confirmedRollout.Change.CheckIncompleteUpdate(confirmedRollout.View)?.Throw(workload.FullName);
        }

        await Updater.RunAsync(timeout, cancellationToken);
        await ReplaceVolumesAsync(Plan.FirstReset);
        if (Plan.ChecksAgain)
        {
            (StorageSettings settings, StorageObservation storage, _) = await Updater.PlanAsync(cancellationToken);
            (OperationRequest remainingResets, PlanRefusal? refusal) = Plan.PlanRemainingReset(settings, storage);
            await ReplaceVolumesAsync(remainingResets);
            refusal?.Throw(workload.FullName);
        }

        async Task ReplaceVolumesAsync(OperationRequest request)
        {
            if (request.NamedServers!.Count == 0)
            {
                return;
            }

            // The StatefulSet can have been replaced.
            ObservedWorkload currentWorkload = await cluster.Observer.GetWorkloadAsync(
                workload.Namespace,
                workload.Name,
                cancellationToken
            );
            PreparedRollout reset = await preparer.PrepareAsync(currentWorkload, request, null, cancellationToken);
            await createRunner(reset).RunAsync(reset, timeout, cancellationToken);
        }
    }
}
