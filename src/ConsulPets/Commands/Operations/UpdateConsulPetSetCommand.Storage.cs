using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Operations;
using ConsulPets.Storage;

namespace ConsulPets.Commands;

/// <content>Changes the volumes.</content>
public sealed partial class UpdateConsulPetSetCommand
{
    /// <summary>Specifies the size of each volume.</summary>
    [Parameter(ParameterSetName = StorageSet)]
    [ValidateNotNullOrEmpty]
    public string? StorageSize { get; set; }

    /// <summary>Specifies the storage class.</summary>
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

        CheckInput(PetSet);
        PetSetReference reference = RequirePetSet(PetSet);
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = NamespaceOf(cluster, reference);
        if (!await CreateMissingStatefulSetAsync(cluster, namespaceName, reference.Name))
        {
            return;
        }

        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(namespaceName, reference.Name, StopToken);
        string target = $"{namespaceName}/{workload.Name}";
        string activity = $"Changing the volumes of {target}";
        var updater = new StorageUpdater(Show(cluster, activity), workload, StorageSize, StorageClass);
        (StorageSettings wanted, StorageObservation storage, ManagingTool? tool) = await updater.PlanAsync(StopToken);
        IReadOnlyList<string> servers = StoragePlanner.ToReplace(wanted, storage.Volumes);
        OperationRequest reset = Reset(servers);
        (OperationObservation observation, OperationDecision first) = await new OperationRunner(cluster).PlanAsync(
            workload,
            reset,
            new OperationWriter(cluster),
            StopToken
        );
        IReadOnlyList<string>? unfinished = observation.State is { Kind: OperationKind.Reset } state ? state.Pets : null;

        // New volumes need a new StatefulSet, and an unfinished operation needs the present one.
        PlanRefusal? refusal = observation.State is { Kind: not OperationKind.Reset } other ? OperationPlanner.RefuseOther(workload, other) : first.Refusal;
        if (unfinished is not null)
        {
            reset = Reset(unfinished);
        }
        else if (refusal is not null && (reset.Pets!.Count > 0 || refusal.ErrorId == ErrorId.PetSetIsSuspended))
        {
            throw refusal.ToException(target);
        }

        // Without a leader or during an operation, volumes can still be expanded. A full one can be the reason.
        PlanRefusal? busy = unfinished is null && refusal?.ErrorId == ErrorId.OperationInProgress ? refusal : null;
        if (StoragePlanner.Decide(wanted, storage).IsDone && reset.Pets!.Count == 0)
        {
            if (busy is not null)
            {
                throw busy.ToException(target);
            }

            await NotifyAsync($"Nothing to do: the volumes of {target} already have these settings.");
            return;
        }

        ConsulPetPlan? replacement = reset.Pets!.Count == 0 ? null : OperationPreview.Of(reset, observation);
        replacement?.ThrowIfRefused(target);
        if (tool is not null)
        {
            await WarnAsync(
                $"'{workload.Name}' belongs to {tool.Name}. Also change the size or class there (in HashiCorp's chart: server.storage, "
                    + "server.storageClass). Otherwise, its next update fails."
            );
        }

        string question =
            $"Change the volumes of pet set '{workload.Name}' {LocationOf(cluster, namespaceName)}?"
            + (
                replacement is null
                    ? string.Empty
                    : $" These servers restart with an empty volume, one at a time: {string.Join(", ", reset.Pets.Union(servers))}."
            );
        if (
            !await ConfirmAsync(
                TableText.Plan(
                    target,
                    StorageOutline.Of(workload.Name, wanted, storage, replacement, unfinished is null || StopAfter is not null ? [] : servers)
                ),
                question
            )
        )
        {
            return;
        }

        var timeout = TimeSpan.FromSeconds(TimeoutSeconds);
        await this.RecordAsync(cluster, namespaceName, workload.Name, ChangeAsync);
        if (busy is not null)
        {
            await WarnAsync($"New volumes of {target} still get the previous size. Run this command again after the other operation. {busy.RecommendedAction}");
        }

        await FinishAsync(cluster, workload, PassThru, $"Changed the volumes of {target}.");

        async Task ChangeAsync()
        {
            await updater.RunAsync(timeout, StopToken);
            if (unfinished is not null && StopAfter is null)
            {
                await ReplaceAsync();

                // The interrupted run can have replaced some volumes with other settings, or not all of them.
                (wanted, storage, _) = await updater.PlanAsync(StopToken);
                reset = Reset(StoragePlanner.ToReplace(wanted, storage.Volumes));
            }

            if (reset.Pets!.Count > 0)
            {
                await ReplaceAsync();
            }
        }

        async Task ReplaceAsync()
        {
            workload = await cluster.Observer.GetWorkloadAsync(namespaceName, workload.Name, StopToken);
            await new OperationProgress(this, activity, current => OperationPreview.Of(reset, current))
                .CreateRunner(cluster)
                .RunAsync(workload, reset, new OperationWriter(cluster), timeout, StopToken);
        }
    }

    /// <summary>Creates the StatefulSet that an interrupted run has deleted.</summary>
    /// <returns>False if the user declined.</returns>
    private async Task<bool> CreateMissingStatefulSetAsync(ClusterConnection cluster, string namespaceName, string name)
    {
        var copy = new StatefulSetCopy(cluster.Api, namespaceName, name);
        if ((await cluster.Observer.FindWorkloadsAsync(namespaceName, name, StopToken)).Count > 0 || await copy.FindAsync(StopToken) is null)
        {
            return true;
        }

        string target = $"{namespaceName}/{name}";
        if (!await ConfirmAsync($"{target}: create the StatefulSet that an interrupted command has deleted", $"Create {target} again?"))
        {
            return false;
        }

        await this.RecordAsync(cluster, namespaceName, name, () => copy.CreateStatefulSetAsync(StopToken));
        Detail($"{target}: written: {StorageStep.CreateStatefulSet} {name}");
        return true;
    }

    private OperationRequest Reset(IReadOnlyList<string> servers) =>
        new()
        {
            Kind = OperationKind.Reset,
            Run = Guid.NewGuid().ToString("n"),
            Pets = StopAfter is { } canary && servers.Contains(canary, StringComparer.OrdinalIgnoreCase) ? [canary] : servers,
            Force = Force,
            AcceptChanges = Force,
        };
}
