using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Stops the scheduled backups of a set, which need not exist anymore. The CronJob stays with the volume, because its
/// Pods list the stored backups.
/// </summary>
internal sealed class BackupStopper(ClusterConnection cluster, string namespaceName, string setName)
{
    /// <summary>The annotation of the CronJob with the time at which the user purged the data of the set.</summary>
    public const string PurgedAnnotation = "consulpets.io/data-purged";

    private readonly KubernetesApi api = cluster.Api;

    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly string name = BackupManifest.GetName(setName);

    /// <summary>Returns the CronJob; null if backups are not enabled.</summary>
    public async Task<(RemovalTarget CronJob, bool IsDisabled)?> FindAsync(CancellationToken cancellationToken)
    {
        if (await api.FindCronJobResourceAsync(cancellationToken) is not { } resource)
        {
            return null;
        }

        if (await FindAsync(resource, cancellationToken) is not { } cronJob)
        {
            return null;
        }

        return (new RemovalTarget(resource, name, cronJob.Uid()), cronJob.Is("spec", "suspend"));
    }

    /// <summary>Returns the steps, and the CronJob if it exists. Without steps, there is nothing to do.</summary>
    /// <param name="purgesVolume">Whether to delete the stored backups too.</param>
    public async Task<(IReadOnlyList<ConsulPetStep> Steps, JsonElement? CronJob)> PlanAsync(
        bool purgesVolume,
        CancellationToken cancellationToken
    )
    {
        JsonElement? cronJob = await api.FindCronJobResourceAsync(cancellationToken) is { } resource
            ? await FindAsync(resource, cancellationToken)
            : null;
        JsonElement? claim = await FindAsync(KubernetesResource.Claims, cancellationToken);
        if (cronJob is null && claim is null)
        {
            throw CreateNotEnabledError(namespaceName, setName);
        }

        if (!purgesVolume)
        {
            bool isEnabled = cronJob is not null && !cronJob.Value.Is("spec", "suspend");
            return (isEnabled ? [PauseStep] : [], cronJob);
        }

        var steps = new List<ConsulPetStep>();
        if (cronJob is not null)
        {
            steps.Add(new("delete the CronJob", name, "no more backups are saved"));
        }

        if (claim is not null)
        {
            steps.Add(new("delete the volume", name, "with all stored backups"));
        }

        return (steps, cronJob);
    }

    /// <summary>
    /// Returns the places that can have backups, as parts of a sentence: the volume, and the destination.
    /// </summary>
    public async Task<IReadOnlyList<string>> DescribeLocationsAsync(CancellationToken cancellationToken)
    {
        JsonElement? cronJob = await api.FindCronJobResourceAsync(cancellationToken) is { } resource
            ? await FindAsync(resource, cancellationToken)
            : null;
        var locations = new List<string>();
        if (await FindAsync(KubernetesResource.Claims, cancellationToken) is not null)
        {
            locations.Add($"the volume {name}");
        }

        if (cronJob is not null && DestinationPod.FindDestination(cronJob.Value) is { } destination)
        {
            locations.Add(destination.Path);
        }

        return locations;
    }

    public ConsulPetStep PauseStep =>
        new(
            "pause the CronJob",
            name,
            $"the stored backups remain until you run Disable-ConsulBackup {setName} -PurgeVolumes"
        );

    /// <param name="deletesAccount">
    /// Whether the service account of the set is deleted. A Pod that needs it could not list the backups.
    /// </param>
    public static Task PauseAsync(
        KubernetesApi api,
        string namespaceName,
        RemovalTarget cronJob,
        bool deletesAccount,
        CancellationToken cancellationToken
    )
    {
        var spec = new JsonObject { ["suspend"] = true };
        if (deletesAccount)
        {
            var pod = new JsonObject { ["serviceAccountName"] = null, ["serviceAccount"] = null };
            spec["jobTemplate"] = new JsonObject
            {
                ["spec"] = new JsonObject { ["template"] = new JsonObject { ["spec"] = pod } },
            };
        }

        return api.TryMergeAsync(
            cronJob.Resource,
            namespaceName,
            cronJob.Name,
            new JsonObject { ["spec"] = spec },
            cancellationToken
        );
    }

    /// <summary>Records that the stored backups do not show a loss if the next servers start empty.</summary>
    public async Task RecordPurgeAsync(CancellationToken cancellationToken)
    {
        if (await FindAsync(cancellationToken) is not { CronJob: { } cronJob })
        {
            return;
        }

        var annotations = new JsonObject { [PurgedAnnotation] = cluster.Clock.GetUtcNow().UtcDateTime };
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        await api.TryMergeAsync(cronJob.Resource, namespaceName, name, patch, cancellationToken);
    }

    public async Task RunAsync(bool purgesVolume, CancellationToken cancellationToken)
    {
        RemovalTarget? cronJob = (await FindAsync(cancellationToken))?.CronJob;
        if (!purgesVolume)
        {
            await PauseAsync(api, namespaceName, cronJob!, deletesAccount: false, cancellationToken);
            return;
        }

        if (cronJob is not null)
        {
            await api.DeleteAsync(cronJob.Resource, namespaceName, name, cronJob.Uid, cancellationToken);
        }

        if (await FindAsync(KubernetesResource.Claims, cancellationToken) is { } claim)
        {
            // Kubernetes keeps the claim until it has deleted the Pods of earlier runs.
            await api.DeleteAsync(KubernetesResource.Claims, namespaceName, name, claim.Uid(), cancellationToken);
            await new PetSetClaims(cluster, namespaceName, setName).WaitUntilDeletedAsync(
                [name],
                DeletionTimeout,
                cancellationToken
            );
        }
    }

    public static ConsulPetsException CreateNotEnabledError(string namespaceName, string setName) =>
        new(
            ErrorId.BackupNotEnabled,
            $"The pet set '{namespaceName}/{setName}' has no scheduled backups.",
            Advice.Run(
                "To list the backups that a lost cluster has uploaded, use Get-ConsulBackup with -Destination. "
                    + "To enable backups",
                $"Enable-ConsulBackup {setName}"
            ),
            $"{namespaceName}/{setName}"
        );

    private async Task<JsonElement?> FindAsync(KubernetesResource resource, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> matches = await api.ListAsync(
            resource,
            namespaceName,
            BackupManifest.Selector,
            $"metadata.name={name}",
            cancellationToken
        );
        return matches is [{ } item] ? item : null;
    }
}
