using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Backups;

// Plans the PersistentVolumeClaim for the backups.
internal sealed partial class BackupScheduler
{
    private JsonObject BuildClaim(BackupSettings settings) =>
        BackupManifest.BuildClaim(workload, settings.StorageSize ?? DefaultSize, settings.StorageClass);

    private JsonObject? PlanResize(JsonElement claim, BackupSettings settings)
    {
        if (settings.StorageClass is { } storageClass && storageClass != claim.Text("spec", "storageClassName"))
        {
            string purgeCommand = workload.Scope.FormatCommand($"Disable-ConsulBackup {workload.Name} -PurgeVolumes");
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The volume '{name}' has the StorageClass '{claim.Text("spec", "storageClassName")}', "
                    + "which cannot be changed.",
                "Omit -StorageClass. For another class, first pipe the backups that you need to Save-ConsulSnapshot. "
                    + $"To delete the volume with all its backups, run: {purgeCommand}",
                name
            );
        }

        if (
            settings.StorageSize is null
            || Quantity.Parse(settings.StorageSize)
                == Quantity.Parse(claim.Text("spec", "resources", "requests", "storage"))
        )
        {
            return null;
        }

        if (claim.Text("status", "phase") != "Pending")
        {
            return BuildClaim(settings);
        }
        throw new ConsulPetsException(
            ErrorId.InvalidArgument,
            $"The volume '{name}' is not bound yet, so Kubernetes cannot resize it.",
            Advice
                .Run(
                    "Omit -StorageSize, or retry after the first backup. To check the volume",
                    $"kubectl describe pvc {name}"
                )
                .Format(workload.Scope),
            name
        );
    }
}
