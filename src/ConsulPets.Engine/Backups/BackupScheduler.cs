using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Backups;

/// <summary>The settings of Enable-ConsulBackup. Null keeps the current value.</summary>
internal sealed record BackupSettings(string? Schedule, int? Keep, string? StorageSize, string? StorageClass)
{
    public DestinationArguments Destination { get; init; } = new();
}

/// <param name="Claim">The volume claim to create, or a patch for the existing one. Null if it does not change.</param>
internal sealed record BackupPlan(
    ManifestObject CronJob,
    JsonObject? Claim,
    BackupSchedule Schedule,
    IReadOnlyList<ConsulPetStep> Steps
)
{
    /// <summary>Whether the command tries the destination first.</summary>
    public bool ChecksDestination { get; init; }

    /// <summary>Whether the planned uploads can be unencrypted, and the user has not accepted that before.</summary>
    public bool StartsPlainUploads { get; init; }

    /// <summary>The existing CronJob, if it changes.</summary>
    public JsonElement? ChangedCronJob { get; init; }

    /// <summary>Whether the CronJob is left to the controller that applies it with the same settings.</summary>
    public bool StaysInGit { get; init; }

    /// <summary>What the rules of the namespace mean for the runs.</summary>
    public required BackupAdmissionResult AdmissionResult { get; init; }

    /// <summary>Whether the backups are enabled with these settings already.</summary>
    public bool IsUnchanged { get; init; }
}

/// <summary>Schedules the backups of a pet set. If it is interrupted, the same command continues.</summary>
internal sealed partial class BackupScheduler(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string DefaultSchedule = "0 3 * * *";
    private const int DefaultKeep = 7;
    private const string DefaultSize = "10Gi";

    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly KubernetesApi api = cluster.Api;
    private readonly string name = BackupManifest.GetName(workload.Name);

    /// <summary>Prepares the objects, and validates them with a dry run.</summary>
    public async Task<BackupPlan> PlanAsync(BackupSettings settings, CancellationToken cancellationToken)
    {
        if (settings.StorageSize is { } desiredSize)
        {
            Quantity.CheckVolumeSize(desiredSize);
        }

        KubernetesResource resource = await GetCronJobResourceAsync(cancellationToken);
        JsonElement? liveCronJob = await FindManagedObjectAsync(resource, cancellationToken);
        BackupSchedule? currentSchedule = liveCronJob is { } cronJob ? BackupReader.ParseSchedule(cronJob) : null;
        BackupDestination? currentDestination = currentSchedule?.Destination is null
            ? null
            : await CreateRemote(currentSchedule.Destination).WithEncryptionAsync(cancellationToken);
        BackupDestination? newDestination = BackupDestination.FromArguments(settings.Destination, currentDestination);
        if (newDestination is not null)
        {
            bool isEncrypted = await CreateRemote(newDestination).IsEncryptedAsync(cancellationToken);
            newDestination = newDestination with { IsEncrypted = isEncrypted };
        }

        string cron = settings.Schedule ?? currentSchedule?.Cron ?? DefaultSchedule;
        int keepCount = settings.Keep ?? currentSchedule?.Keep ?? DefaultKeep;
        var schedule = new BackupSchedule(cron, keepCount) { Destination = newDestination };
        JsonElement liveWorkload = await cluster.GetAsync(workload, cancellationToken);
        JsonElement template = liveWorkload.GetProperty("spec").GetProperty("template");
        CheckCA(template);
        ManifestObject desiredCronJob = await BuildCronJobAsync(resource, template, schedule, cancellationToken);
        BackupAdmissionResult fit = await new BackupAdmission(cluster, workload).AdjustAsync(
            desiredCronJob.Json,
            liveCronJob,
            cancellationToken
        );
        bool isSame = await IsUnchangedInDryRunAsync(desiredCronJob, liveCronJob, cancellationToken);

        // The CronJob of an earlier version in Git has only an older script, which can stay unless it does harm.
        bool hasSameSettings =
            currentSchedule is not null && schedule == currentSchedule with { Destination = currentDestination };
        bool staysInGit = false;
        if (!isSame && hasSameSettings && HasSameImage(liveCronJob!.Value, template))
        {
            GitOpsController? controller = await FindRevertingControllerAsync(
                resource,
                liveCronJob.Value,
                cancellationToken
            );
            staysInGit = controller is not null && !await HarmsVaultAsync(liveCronJob.Value, cancellationToken);
        }
        isSame |= staysInGit;
        JsonElement? claim = await FindManagedObjectAsync(KubernetesResource.Claims, cancellationToken);
        if (claim is not null && claim.Value.IsDeleting())
        {
            claim = null;
        }

        JsonObject? claimChange = claim is { } existingClaim
            ? PlanResize(existingClaim, settings)
            : BuildClaim(settings);
        var steps = new List<ConsulPetStep>();
        bool checksDestination = schedule.Destination is not null && settings.Destination != new DestinationArguments();
        if (checksDestination)
        {
            steps.Add(new("write and read a test object in", schedule.Destination!.Path, "before anything changes"));
        }

        if (claimChange is not null)
        {
            string size = (string)claimChange["spec"]!["resources"]!["requests"]!["storage"]!;
            steps.Add(new(claim is null ? "create the volume" : "resize the volume", name, size));
        }

        string action = currentSchedule is null ? "schedule backups with the CronJob" : "update the CronJob";
        steps.Add(new(action, name, FormattableString.Invariant($"at '{schedule.Cron}', keeps {schedule.Keep}")));
        if (schedule.Destination is { } destination)
        {
            string detail = FormattableString.Invariant($"with the manifest of the set, keeps {destination.Keep}");
            steps.Add(new("upload each backup to", destination.Path, detail));
        }
        else if (currentDestination is not null)
        {
            steps.Add(new("stop the uploads to", currentDestination.Path, "the backups there remain"));
        }

        return new BackupPlan(desiredCronJob, claimChange, schedule, steps)
        {
            AdmissionResult = fit,
            ChecksDestination = checksDestination,
            StartsPlainUploads = newDestination?.StartsPlainUploads(currentDestination) is true,
            StaysInGit = staysInGit,
            IsUnchanged = isSame && claimChange is null,
            ChangedCronJob = isSame ? null : liveCronJob,
        };
    }

    /// <returns>Why the uploads will not have the manifest of the set, or null.</returns>
    public async Task<string?> EnableAsync(BackupPlan plan, CancellationToken cancellationToken)
    {
        JsonElement template = BackupManifest.GetTemplate(JsonSerializer.SerializeToElement(plan.CronJob.Json));
        if (
            plan.ChecksDestination
            && !await CreateRemote(plan.Schedule.Destination!).CheckAsync(template, cancellationToken)
        )
        {
            cluster.OnWarning?.Invoke(
                $"The storage account cannot delete files in {plan.Schedule.Destination!.Path}, so all backups "
                    + "stay there. To remove old backups, set up a lifecycle rule in the storage service."
            );
        }

        JsonElement? existingClaim = await FindManagedObjectAsync(KubernetesResource.Claims, cancellationToken);
        if (existingClaim is not null && existingClaim.Value.IsDeleting())
        {
            await new PetSetClaims(cluster, workload.Namespace, workload.Name).WaitUntilDeletedAsync(
                [name],
                DeletionTimeout,
                cancellationToken
            );
        }

        if (plan.Claim is { } claim && !await api.TryCreateAsync(KubernetesResource.Claims, claim, cancellationToken))
        {
            var sizePatch = new JsonObject
            {
                ["spec"] = new JsonObject { ["resources"] = claim["spec"]!["resources"]!.DeepClone() },
            };
            await api.TryMergeAsync(KubernetesResource.Claims, workload.Namespace, name, sizePatch, cancellationToken);
        }

        if (plan.StaysInGit)
        {
            return null;
        }

        JsonElement cronJob = await api.ApplyAsync(
            plan.CronJob.Resource,
            plan.CronJob.Json,
            force: true,
            dryRun: false,
            cancellationToken
        );
        return plan.Schedule.Destination is null
            ? null
            : await new StoredManifest(cluster, workload).StoreAsync(plan.CronJob.Resource, cronJob, cancellationToken);
    }

    /// <summary>
    /// Returns the CronJob for new servers' Pods. Null if there is none, if it does not change, or if a controller
    /// would revert it.
    /// </summary>
    /// <param name="currentTemplate">The Pod template that the set has.</param>
    /// <param name="template">The new Pod template of the set.</param>
    public Task<ManifestObject?> PlanCronJobUpdateAsync(
        JsonElement currentTemplate,
        JsonElement template,
        CancellationToken cancellationToken
    )
    {
        // An account without this right can update the set. Test-ConsulPetSet reports that the images differ.
        return cluster.TryAsync(
            $"{workload.FullName}: cannot check the backups",
            FindChangeAsync,
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );

        async Task<ManifestObject?> FindChangeAsync()
        {
            if (await api.FindCronJobResourceAsync(cancellationToken) is not { } resource)
            {
                return null;
            }

            JsonElement? cronJob = await api.FindAsync(resource, workload.Namespace, name, cancellationToken);
            if (cronJob is not { } liveCronJob || !PetSetLabels.IsManagedByModule(liveCronJob))
            {
                return null;
            }

            BackupSchedule schedule = BackupReader.ParseSchedule(liveCronJob);
            ManifestObject desiredCronJob = await BuildCronJobAsync(resource, template, schedule, cancellationToken);
            var dryRunAfterUpdate = new BackupDryRun(cluster, workload)
            {
                Servers = (
                    ConsulContainer.Find(currentTemplate.GetProperty("spec")),
                    ConsulContainer.Find(template.GetProperty("spec"))
                ),
            };
            BackupAdmissionResult fit = await new BackupAdmission(cluster, workload)
            {
                DryRun = dryRunAfterUpdate,
            }.AdjustAsync(desiredCronJob.Json, liveCronJob, cancellationToken);
            bool isSame = await IsUnchangedInDryRunAsync(desiredCronJob, liveCronJob, cancellationToken);
            if (
                !isSame
                && await FindRevertingControllerAsync(resource, liveCronJob, cancellationToken) is { } controller
            )
            {
                Action<string>? report = HasSameImage(liveCronJob, template) ? cluster.OnPlanNote : cluster.OnWarning;
                report?.Invoke(
                    $"The CronJob '{name}' is not updated to match the servers, "
                        + $"because {controller.Title} applies it. Update the CronJob in Git."
                );
                DryRunResult result = await dryRunAfterUpdate.TryAsync(
                    BackupAdmission.CopyTemplate(liveCronJob),
                    cancellationToken
                );
                await ReportRejectionAsync(result.Rejection?.Reason);
                return null;
            }

            await ReportRejectionAsync(fit.Rejection);
            if (isSame)
            {
                return null;
            }

            foreach (string note in fit.GetNotes())
            {
                cluster.OnPlanNote?.Invoke(note);
            }

            return desiredCronJob;

            // It is only a warning if the backups work now, and the update takes the quota that they need.
            async Task ReportRejectionAsync(string? rejection)
            {
                if (rejection is null || schedule.IsDisabled)
                {
                    return;
                }

                bool isCausedByUpdate = false;
                if (dryRunAfterUpdate.ServersGrow)
                {
                    var dryRun = new BackupDryRun(cluster, workload);
                    DryRunResult currentResult = await dryRun.TryAsync(
                        BackupAdmission.CopyTemplate(liveCronJob),
                        cancellationToken
                    );
                    isCausedByUpdate = currentResult.Rejection is null;
                }

                Action<string>? report = isCausedByUpdate ? cluster.OnWarning : cluster.OnPlanNote;
                report?.Invoke(BackupAdmissionResult.DescribeRejection(rejection));
            }
        }
    }

    private async Task<GitOpsController?> FindRevertingControllerAsync(
        KubernetesResource resource,
        JsonElement cronJob,
        CancellationToken cancellationToken
    )
    {
        var reader = new GitOpsReader(api);
        Result<GitOpsController> lookup = await reader.FindAsync(resource.Kind, cronJob, cancellationToken);
        return lookup.TryGet(out GitOpsController? controller, out _) && controller.Mode == SyncMode.Automatic
            ? controller
            : null;
    }

    private static bool HasSameImage(JsonElement cronJob, JsonElement template) =>
        ImageReference.AreSame(
            BackupManifest.GetContainer(cronJob).Text("image"),
            ConsulContainer.Find(template.GetProperty("spec")).Text("image")
        );

    // Validates the CronJob with a dry run, and returns whether the existing one would stay the same.
    private async Task<bool> IsUnchangedInDryRunAsync(
        ManifestObject desiredCronJob,
        JsonElement? liveCronJob,
        CancellationToken cancellationToken
    )
    {
        JsonElement dryRunResult = await api.ApplyAsync(
            desiredCronJob.Resource,
            desiredCronJob.Json,
            force: true,
            dryRun: true,
            cancellationToken
        );
        return dryRunResult.GetProperty("spec").GetRawText() == liveCronJob?.GetProperty("spec").GetRawText();
    }

    private RemoteBackups CreateRemote(BackupDestination destination) => new(cluster, workload.Namespace, destination);

    private async Task<KubernetesResource> GetCronJobResourceAsync(CancellationToken cancellationToken) =>
        await api.FindCronJobResourceAsync(cancellationToken)
        ?? throw new ConsulPetsException(
            ErrorId.ManifestKindNotServed,
            "The cluster does not serve CronJobs, so it cannot run scheduled backups.",
            Advice.Run("To save a snapshot to a file", $"Save-ConsulSnapshot {workload.Name}").Format(workload.Scope),
            "CronJob"
        );

    private async Task<ManifestObject> BuildCronJobAsync(
        KubernetesResource resource,
        JsonElement template,
        BackupSchedule schedule,
        CancellationToken cancellationToken
    )
    {
        string service = await new EndpointReader(api).FindHeadlessServiceAsync(workload, cancellationToken)
            ?? workload.Name;
        string? licensePath = await ServerLicense.FindConfiguredPathAsync(
            cluster,
            workload,
            template,
            cancellationToken
        );
        ApiPorts ports = await ApiPorts.ReadAsync(
            cluster,
            workload.Namespace,
            template.GetProperty("spec"),
            cancellationToken
        );
        return new ManifestObject(
            resource,
            BackupManifest.BuildCronJob(resource, workload, template, (service, ports.Port), schedule, licensePath),
            []
        );
    }

    // Vault's agent writes the certificates into the Pods of the servers only.
    private void CheckCA(JsonElement template)
    {
        if (
            workload.Credentials.CACertificate is null
            && template.Text("metadata", "annotations", "vault.hashicorp.com/agent-inject") == "true"
            && ApiPorts.FromContainer(ConsulContainer.Find(template.GetProperty("spec"))).Port.Scheme
                == Uri.UriSchemeHttps
        )
        {
            throw new ConsulPetsException(
                ErrorId.BackupNotSupported,
                $"The servers of '{workload.Name}' get their certificates from Vault. "
                    + "Backups cannot read the CA there, so each backup would fail.",
                Advice
                    .Run("To save a snapshot to a file", $"Save-ConsulSnapshot {workload.Name}")
                    .Format(workload.Scope),
                workload.FullName
            );
        }
    }

    // The name is a likely one for a user's own CronJob or volume.
    private async Task<JsonElement?> FindManagedObjectAsync(
        KubernetesResource resource,
        CancellationToken cancellationToken
    )
    {
        JsonElement? liveObject = await api.FindInListAsync(resource, workload.Namespace, name, cancellationToken);
        if (liveObject is null || PetSetLabels.IsManagedByModule(liveObject.Value))
        {
            return liveObject;
        }

        string loss =
            resource == KubernetesResource.Claims
                ? "loses the files on its volume, so first copy those that you need"
                : "affects whatever relies on it, so first create a copy with another name";
        throw new ConsulPetsException(
            ErrorId.BackupNotManaged,
            $"The {resource.Kind} '{workload.Namespace}/{name}' exists, and ConsulPets did not create it.",
            Advice
                .Run(
                    $"Deleting the {resource.Kind} {loss}. Then delete the original, and retry. To show it",
                    $"kubectl describe {resource.Plural} {name}"
                )
                .Format(workload.Scope),
            $"{workload.Namespace}/{name}"
        );
    }
}
