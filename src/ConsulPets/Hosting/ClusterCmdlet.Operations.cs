using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Reports;
using ConsulPets.Engine.Storage;
using ConsulPets.Operations;
using ConsulPets.Storage;

namespace ConsulPets.Hosting;

/// <content>The steps that the updates of a pet set and of a Helm release have in common.</content>
public abstract partial class ClusterCmdlet
{
    /// <summary>Creates the object that saves a snapshot before the Consul version changes.</summary>
    private protected async Task<UpgradeSaver> CreateSaverAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        string? snapshotPath
    )
    {
        string? planNote = UpgradeRules.CheckSnapshotLocation(snapshotPath, CIJob.IsRunning);
        string? fullPath = snapshotPath is null ? null : await ResolvePathAsync(snapshotPath);
        return new UpgradeSaver(cluster, fullPath)
        {
            PlanNote = planNote,
            OnSaved = path =>
            {
                string message =
                    $"The snapshot of {workload.FullName} from before the update contains secrets, and is in {path}";
                Notify($"{message}\n{planNote}".TrimEnd());
            },
            OnMoved = path => Notify($"The earlier snapshot with this name is now in {path}"),
            OnUnwritable = reason =>
                WarnAsync(
                    $"Cannot save a snapshot before the change of {workload.FullName}. "
                        + $"{Phrases.EndWithPeriod(reason)} Specify a writable -SnapshotPath."
                ),
        };
    }

    /// <summary>Creates the StatefulSet that an interrupted run has deleted.</summary>
    /// <returns>False if the user declined.</returns>
    private protected async Task<bool> CreateMissingStatefulSetAsync(
        ClusterConnection cluster,
        string namespaceName,
        string name
    )
    {
        var copyWriter = new StatefulSetCopyWriter(cluster, namespaceName, name);
        IReadOnlyList<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            name,
            StopToken
        );
        if (workloads.Count > 0 || await copyWriter.Copy.FindAsync(StopToken) is null)
        {
            return true;
        }

        string target = $"{namespaceName}/{name}";
        if (
            !await ConfirmAsync(
                $"{target}: create the StatefulSet that an interrupted command has deleted",
                $"Create {target} again?"
            )
        )
        {
            return false;
        }

        await this.RunWithEventsAsync(cluster, namespaceName, name, () => copyWriter.CreateStatefulSetAsync(StopToken));
        LogVerbose($"{target}: written: {StorageStep.CreateStatefulSet} {name}");
        return true;
    }
}
