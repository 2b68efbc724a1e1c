using System.Text.Json;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

// Checks whether the CronJob of an earlier version can harm a Vault.
internal sealed partial class BackupScheduler
{
    /// <summary>
    /// Adds whether scheduled runs can harm a Vault. It sends requests only for an enabled CronJob of an earlier
    /// version.
    /// </summary>
    public async Task<ObservedBackups> WithVaultRiskAsync(
        ObservedBackups backups,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        if (
            backups is not { AllowsHttp: true, Schedule.IsDisabled: false }
            || !await ReachesVaultAsync(backups.Image, set, cancellationToken)
        )
        {
            return backups;
        }

        GitOpsController? controller = await cluster.ReadOptionalAsync(
            async timeoutToken =>
            {
                (KubernetesResource resource, JsonElement cronJob) = await new BackupReader(api).GetCronJobAsync(
                    workload.Namespace,
                    workload.Name,
                    timeoutToken
                );
                return await FindRevertingControllerAsync(resource, cronJob, timeoutToken);
            },
            cancellationToken
        );
        return backups with { HarmsVault = true, Controller = controller?.Title };
    }

    private async Task<bool> HarmsVaultAsync(JsonElement cronJob, CancellationToken cancellationToken)
    {
        if (!BackupManifest.AllowsHttp(cronJob))
        {
            return false;
        }

        PetSetObservation? set = await cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Observer.ObserveAsync(workload, new ConsulReadOptions(ToleratesRefusal: true), timeoutToken),
            cancellationToken
        );
        string image = BackupManifest.GetContainer(cronJob).Text("image");
        return set is not null && await ReachesVaultAsync(image, set, cancellationToken);
    }

    // Without a leader, Consul holds the request for 7 s.
    private async Task<bool> ReachesVaultAsync(string image, PetSetObservation set, CancellationToken cancellationToken)
    {
        if (set.Consul is not { HasLeader: true } || !VaultRisk.RestoreTestStartsMeshCA(image, set))
        {
            return false;
        }

        var vaultSettings = await cluster.ReadOptionalAsync(
            timeoutToken => cluster.Agent(set).FindVaultAsync(timeoutToken),
            cancellationToken
        );
        return vaultSettings is { } vault && VaultRisk.CanLogIn(vault);
    }
}
