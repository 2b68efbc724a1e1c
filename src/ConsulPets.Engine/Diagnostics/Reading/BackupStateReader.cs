using System.Text.Json;
using ConsulPets.Backups;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the scheduled backups of a set, with what can keep the next one from working.</summary>
internal sealed class BackupStateReader(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<IReadOnlyList<ObservedBackups>> ReadAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(cluster.Api);
        IReadOnlyList<JsonElement> cronJobs = await reader.ListCronJobsAsync(
            workload.Namespace,
            workload.Name,
            cancellationToken
        );
        IReadOnlyList<ObservedBackups> schedules = await reader.ReadAsync(cronJobs, cancellationToken);
        if (schedules is not [var backups])
        {
            return schedules;
        }

        backups = await new BackupScheduler(cluster, workload).WithVaultRiskAsync(backups, set, cancellationToken);
        if (!backups.Schedule.IsDisabled)
        {
            Task<bool> isOutdated = backups.Schedule.Destination is null
                ? Task.FromResult(false)
                : new StoredManifest(cluster, workload).IsOutdatedAsync(cancellationToken);
            var admission = new BackupAdmission(cluster, workload);
            Task<Result<string>> injectorAdvice = cluster.ReadEvidenceAsync(
                deadline => new BackupExemption(cluster, workload.Namespace).FindAdviceAsync(cronJobs[0], deadline),
                cancellationToken
            );
            Result<BackupPodRejection> obstacle = backups.HasActivePod
                ? new(ObservedFailure.NotApplicable)
                : await admission.FindObstacleAsync(cronJobs[0], backups.NewestTestedBackup?.Time, cancellationToken);
            backups = backups with
            {
                PodRejection = obstacle,
                HasOutdatedManifest = await isOutdated,
                InjectorAdvice = await injectorAdvice,
            };
        }

        if (backups.Schedule.Destination is not { IsEncrypted: null } destination)
        {
            return [backups];
        }

        destination = await new RemoteBackups(cluster, workload.Namespace, destination).WithEncryptionAsync(
            cancellationToken
        );
        return [backups with { Schedule = backups.Schedule with { Destination = destination } }];
    }
}
