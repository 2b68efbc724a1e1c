using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Operations;
using ConsulPets.Raft;

namespace ConsulPets.Commands;

/// <content>Changes the volumes.</content>
public sealed partial class UpdateConsulPetSetCommand
{
    [Parameter(ParameterSetName = StorageSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StorageSize { get; set; }

    [Parameter(ParameterSetName = StorageSet)]
    [ArgumentCompleter(typeof(StorageClassCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StorageClass { get; set; }

    private async Task UpdateStorageAsync()
    {
        if (StorageSize is not null)
        {
            Quantity.CheckVolumeSize(StorageSize);
        }

        Resolver.CheckInput(PetSet);
        PetSetReference reference = Resolver.RequirePetSet(PetSet);
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(cluster, reference);
        if (!await CreateMissingStatefulSetAsync(cluster, namespaceName, reference.Name))
        {
            return;
        }

        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(namespaceName, reference.Name, StopToken);
        string target = workload.FullName;
        string activity = $"Changing the volumes of {target}";
        var updater = new StorageUpdater(WithProgress(cluster, activity), workload, StorageSize, StorageClass);
        RolloutPreparer preparer = CreatePreparer(cluster, workload, Terms);
        VolumeChange change = await VolumeChange.PrepareAsync(updater, preparer, workload, StopAfter, StopToken);
        VolumeReplacement plan = change.Plan;
        if (plan.IsDone)
        {
            await NotifyAsync($"Nothing to do: the volumes of {target} already have these settings.");
            return;
        }

        if (!await ConfirmStorageChangeAsync(cluster, workload, change))
        {
            return;
        }

        await this.RunWithEventsAsync(cluster, namespaceName, workload.Name, () =>
            change.RunAsync(cluster, preparer, CreateRunner, StepTimeout, StopToken)
        );
        await new StoredManifest(cluster, workload).RefreshAsync(StopToken);
        if (plan.BusyRefusal is { } conflict)
        {
            await WarnAsync(
                $"New volumes of {target} still get the previous size. "
                    + $"Run this command again after the other operation. {conflict.RecommendedAction}"
            );
        }

        string result = $"Changed the volumes of {target}.";
        if (plan.Servers.Count > 0)
        {
            result = CatalogRules.AppendLostTokenNote(result, change.Rollout.Observation.Set);
        }

        await FinishAsync(cluster, workload, result);

        OperationRunner CreateRunner(PreparedRollout reset) =>
            new OperationProgress(this, activity, reset.Plan).CreateRunner(cluster, preparer);
    }

    private async Task<bool> ConfirmStorageChangeAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        VolumeChange change
    )
    {
        PreparedRollout rollout = change.Rollout;
        RolloutChange pendingChange = change.PendingChange;
        bool changesTemplate = change.Storage.Template is { } template && !template.Meets(change.Desired);
        string[] writes = changesTemplate ? ["the volume claim template"] : [];
        string[] gitOpsWarnings = await CheckControllerAsync(cluster, workload, writes, rollout.Waivers.GitOps);
        if (change.Tool is { } tool && workload.GitOpsController is null)
        {
            await WarnAsync(
                $"'{workload.Name}' belongs to {tool.Name}. Also change the size or class there (in HashiCorp's "
                    + "chart: server.storage, server.storageClass). Otherwise, the next update from that tool fails."
            );
        }

        string question = $"Change the volumes of {DescribePetSet(cluster, workload)}? {change.Replacement}".TrimEnd();
        string steps = TableText.FormatPlan(workload.FullName, change.Steps);
        string[] risks = [.. pendingChange.GetWarnings(rollout.View), .. rollout.Findings.Risks, .. gitOpsWarnings];
        return await ConfirmAsync(steps, question, [.. pendingChange.Describe(), .. rollout.Findings.Notes], risks);
    }
}
