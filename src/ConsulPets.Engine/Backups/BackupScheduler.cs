using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Backups;

/// <summary>The settings of Enable-ConsulBackup. Null keeps the current value.</summary>
internal sealed record BackupSettings(string? Schedule, int? Keep, string? StorageSize, string? StorageClass)
{
    public GivenDestination Destination { get; init; } = new();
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

    /// <summary>Whether the present uploads are encrypted, or can be, and the planned ones are not.</summary>
    public bool EndsEncryption { get; init; }

    /// <summary>The existing CronJob, if it changes.</summary>
    public JsonElement? Changed { get; init; }

    /// <summary>Whether the CronJob is left to the controller that applies it with the same settings.</summary>
    public bool StaysInGit { get; init; }

    /// <summary>What the rules of the namespace mean for the runs.</summary>
    public required BackupFit Fit { get; init; }

    /// <summary>Whether the backups are enabled with these settings already.</summary>
    public bool IsUnchanged { get; init; }
}

/// <summary>Schedules the backups of a pet set. If it is interrupted, the same command continues.</summary>
internal sealed class BackupScheduler(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string DefaultSchedule = "0 3 * * *";
    private const int DefaultKeep = 7;
    private const string DefaultSize = "10Gi";

    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly KubernetesApi api = cluster.Api;
    private readonly string name = BackupManifest.NameOf(workload.Name);

    /// <summary>Prepares the objects, and validates them with a dry run.</summary>
    public async Task<BackupPlan> PlanAsync(BackupSettings settings, CancellationToken cancellationToken)
    {
        if (settings.StorageSize is { } wantedSize)
        {
            Quantity.CheckVolumeSize(wantedSize);
        }

        KubernetesResource resource = await ResourceAsync(cancellationToken);
        JsonElement? live = await OwnAsync(resource, cancellationToken);
        BackupSchedule? current = live is { } cronJob ? BackupReader.Schedule(cronJob) : null;
        BackupDestination? before = current?.Destination is null
            ? null
            : await Remote(current.Destination).WithEncryptionAsync(cancellationToken);
        BackupDestination? after = BackupDestination.Of(settings.Destination, before);
        var schedule = new BackupSchedule(
            settings.Schedule ?? current?.Cron ?? DefaultSchedule,
            settings.Keep ?? current?.Keep ?? DefaultKeep
        )
        {
            Destination = after is null
                ? null
                : after with
                {
                    IsEncrypted = await Remote(after).IsEncryptedAsync(cancellationToken),
                },
        };
        JsonElement servers = await cluster.GetAsync(workload, cancellationToken);
        JsonElement template = servers.GetProperty("spec").GetProperty("template");
        CheckCA(template);
        ManifestObject wanted = await CronJobAsync(resource, template, schedule, cancellationToken);
        BackupFit fit = await new BackupAdmission(cluster, workload).FitAsync(wanted.Json, live, cancellationToken);
        bool isSame = await TryOutAsync(wanted, live, cancellationToken);

        // The CronJob of an earlier version in Git has only an older script, which can stay unless it does harm.
        bool staysInGit =
            !isSame
            && live is { } old
            && schedule == current! with { Destination = before }
            && HasImageOf(old, template)
            && await RevertingAsync(resource, old, cancellationToken) is not null
            && !await HarmsVaultAsync(old, cancellationToken);
        isSame |= staysInGit;
        JsonElement? claim = await OwnAsync(KubernetesResource.Claims, cancellationToken);
        if (claim is { } found && found.IsDeleting())
        {
            claim = null;
        }

        JsonObject? claimChange = claim is { } existing ? Growth(existing, settings) : NewClaim(settings);
        var steps = new List<ConsulPetStep>();
        bool checks = schedule.Destination is not null && settings.Destination != new GivenDestination();
        if (checks)
        {
            steps.Add(new("write and read a test object in", schedule.Destination!.Path, "before anything changes"));
        }

        if (claimChange is not null)
        {
            string size = (string)claimChange["spec"]!["resources"]!["requests"]!["storage"]!;
            steps.Add(new(claim is null ? "create the volume" : "resize the volume", name, size));
        }

        string action = current is null ? "schedule backups with the CronJob" : "update the CronJob";
        steps.Add(new(action, name, FormattableString.Invariant($"at '{schedule.Cron}', keeps {schedule.Keep}")));
        if ((schedule.Destination ?? current?.Destination) is { } destination)
        {
            bool stops = schedule.Destination is null;
            steps.Add(
                stops
                    ? new("stop the uploads to", destination.Path, "the backups there remain")
                    : new(
                        "upload each backup to",
                        destination.Path,
                        FormattableString.Invariant($"with the manifest of the set, keeps {destination.Keep}")
                    )
            );
        }

        return new BackupPlan(wanted, claimChange, schedule, steps)
        {
            Fit = fit,
            ChecksDestination = checks,
            EndsEncryption =
                schedule.Destination is { IsEncrypted: false }
                && before is not null
                && (before.IsEncrypted ?? before.Path != after!.Path),
            StaysInGit = staysInGit,
            IsUnchanged = isSame && claimChange is null,
            Changed = isSame ? null : live,
        };
    }

    /// <returns>Why the uploads will not have the manifest of the set, or null.</returns>
    public async Task<string?> EnableAsync(BackupPlan plan, CancellationToken cancellationToken)
    {
        JsonElement template = BackupManifest.Template(JsonSerializer.SerializeToElement(plan.CronJob.Json));
        if (plan.ChecksDestination && !await Remote(plan.Schedule.Destination!).CheckAsync(template, cancellationToken))
        {
            cluster.OnWarning?.Invoke(
                $"The storage account cannot delete files in {plan.Schedule.Destination!.Path}, so all backups "
                    + "stay there. To remove old backups, set up a lifecycle rule in the storage service."
            );
        }

        if (await OwnAsync(KubernetesResource.Claims, cancellationToken) is { } old && old.IsDeleting())
        {
            await new PetSetClaims(cluster, workload.Namespace, workload.Name).WaitUntilDeletedAsync(
                [name],
                DeletionTimeout,
                cancellationToken
            );
        }

        if (plan.Claim is { } claim && !await api.TryCreateAsync(KubernetesResource.Claims, claim, cancellationToken))
        {
            var size = new JsonObject
            {
                ["spec"] = new JsonObject { ["resources"] = claim["spec"]!["resources"]!.DeepClone() },
            };
            await api.TryMergeAsync(KubernetesResource.Claims, workload.Namespace, name, size, cancellationToken);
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
    /// <param name="present">The Pod template that the set has.</param>
    /// <param name="template">The new Pod template of the set.</param>
    public Task<ManifestObject?> FollowAsync(
        JsonElement present,
        JsonElement template,
        CancellationToken cancellationToken
    )
    {
        // An account without this right can update the set. Test-ConsulPetSet reports that the images differ.
        return cluster.TryAsync(
            $"{workload.FullName}: cannot check the backups",
            ChangedAsync,
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );

        async Task<ManifestObject?> ChangedAsync()
        {
            if (
                await api.CronJobsAsync(cancellationToken) is not { } resource
                || await api.FindAsync(resource, workload.Namespace, name, cancellationToken) is not { } live
                || !PetSetLabels.IsOurs(live)
            )
            {
                return null;
            }

            BackupSchedule schedule = BackupReader.Schedule(live);
            ManifestObject wanted = await CronJobAsync(resource, template, schedule, cancellationToken);
            var updated = new BackupDryRun(cluster, workload)
            {
                Servers = (
                    ConsulContainer.Find(present.GetProperty("spec")),
                    ConsulContainer.Find(template.GetProperty("spec"))
                ),
            };
            BackupFit fit = await new BackupAdmission(cluster, workload) { DryRun = updated }.FitAsync(
                wanted.Json,
                live,
                cancellationToken
            );
            bool isSame = await TryOutAsync(wanted, live, cancellationToken);
            if (!isSame && await RevertingAsync(resource, live, cancellationToken) is { } controller)
            {
                (HasImageOf(live, template) ? cluster.OnRemark : cluster.OnWarning)?.Invoke(
                    $"The CronJob '{name}' is not updated to match the servers, "
                        + $"because {controller.Title} applies it. Update the CronJob in Git."
                );
                await ReportAsync(
                    (await updated.TryAsync(BackupAdmission.TemplateOf(live), cancellationToken)).Rejection?.Reason
                );
                return null;
            }

            await ReportAsync(fit.Rejection);
            foreach (string note in isSame ? [] : fit.Notes())
            {
                cluster.OnRemark?.Invoke(note);
            }

            return isSame ? null : wanted;

            // Only an update that takes the room of working backups does harm.
            async Task ReportAsync(string? rejection)
            {
                if (rejection is not null && !schedule.IsDisabled)
                {
                    bool isCause =
                        updated.ServersGrow
                        && await new BackupDryRun(cluster, workload).TryAsync(
                            BackupAdmission.TemplateOf(live),
                            cancellationToken
                        )
                            is { Rejection: null };
                    (isCause ? cluster.OnWarning : cluster.OnRemark)?.Invoke(BackupFit.Problem(rejection));
                }
            }
        }
    }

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
                return await RevertingAsync(resource, cronJob, timeoutToken);
            },
            cancellationToken
        );
        return backups with { HarmsVault = true, Controller = controller?.Title };
    }

    private async Task<bool> HarmsVaultAsync(JsonElement cronJob, CancellationToken cancellationToken) =>
        BackupManifest.AllowsHttp(cronJob)
        && await cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Observer.ObserveAsync(workload, new ConsulQuestions(ToleratesRefusal: true), timeoutToken),
            cancellationToken
        )
            is { } set
        && await ReachesVaultAsync(BackupManifest.Container(cronJob).Text("image"), set, cancellationToken);

    // Without a leader, Consul holds the request for 7 s.
    private async Task<bool> ReachesVaultAsync(
        string image,
        PetSetObservation set,
        CancellationToken cancellationToken
    ) =>
        set.Consul is { HasLeader: true }
        && VaultRisk.StartsMesh(image, set)
        && await cluster.ReadOptionalAsync(
            timeoutToken => cluster.Agent(set).VaultAsync(timeoutToken),
            cancellationToken
        )
            is { } vault
        && VaultRisk.CanLogIn(vault);

    private async Task<GitOpsController?> RevertingAsync(
        KubernetesResource resource,
        JsonElement cronJob,
        CancellationToken cancellationToken
    ) =>
        (await new GitOpsReader(api).FindAsync(resource.Kind, cronJob, cancellationToken)).Value
            is { Mode: SyncMode.ByItself } controller
            ? controller
            : null;

    private static bool HasImageOf(JsonElement cronJob, JsonElement template) =>
        ImageReference.AreSame(
            BackupManifest.Container(cronJob).Text("image"),
            ConsulContainer.Find(template.GetProperty("spec")).Text("image")
        );

    // Validates the CronJob with a dry run, and returns whether the existing one would stay the same.
    private async Task<bool> TryOutAsync(ManifestObject wanted, JsonElement? live, CancellationToken cancellationToken)
    {
        JsonElement stored = await api.ApplyAsync(
            wanted.Resource,
            wanted.Json,
            force: true,
            dryRun: true,
            cancellationToken
        );
        return stored.GetProperty("spec").GetRawText() == live?.GetProperty("spec").GetRawText();
    }

    private RemoteBackups Remote(BackupDestination destination) => new(cluster, workload.Namespace, destination);

    private async Task<KubernetesResource> ResourceAsync(CancellationToken cancellationToken) =>
        await api.CronJobsAsync(cancellationToken)
        ?? throw new ConsulPetsException(
            ErrorId.ManifestKindNotServed,
            "The cluster does not serve CronJobs, so it cannot run scheduled backups.",
            Advice.Run("To save a snapshot to a file", $"Save-ConsulSnapshot {workload.Name}").In(workload.Scope),
            "CronJob"
        );

    private async Task<ManifestObject> CronJobAsync(
        KubernetesResource resource,
        JsonElement template,
        BackupSchedule schedule,
        CancellationToken cancellationToken
    )
    {
        string service = await new EndpointReader(api).HeadlessServiceAsync(workload, cancellationToken)
            ?? workload.Name;
        string? licensePath = await ServerLicense.ConfiguredPathAsync(cluster, workload, template, cancellationToken);
        ApiPorts ports = await ApiPorts.ReadAsync(
            cluster,
            workload.Namespace,
            template.GetProperty("spec"),
            cancellationToken
        );
        return new ManifestObject(
            resource,
            BackupManifest.CronJob(resource, workload, template, (service, ports.Port), schedule, licensePath),
            []
        );
    }

    // Vault's agent writes the certificates into the Pods of the servers only.
    private void CheckCA(JsonElement template)
    {
        if (
            workload.Credentials.CACertificate is null
            && template.Text("metadata", "annotations", "vault.hashicorp.com/agent-inject") == "true"
            && ApiPorts.Of(ConsulContainer.Find(template.GetProperty("spec"))).Port.Scheme == Uri.UriSchemeHttps
        )
        {
            throw new ConsulPetsException(
                ErrorId.BackupNotSupported,
                $"The servers of '{workload.Name}' get their certificates from Vault. "
                    + "Backups cannot read the CA there, so each backup would fail.",
                Advice.Run("To save a snapshot to a file", $"Save-ConsulSnapshot {workload.Name}").In(workload.Scope),
                workload.FullName
            );
        }
    }

    // The name is a likely one for a user's own CronJob or volume.
    private async Task<JsonElement?> OwnAsync(KubernetesResource resource, CancellationToken cancellationToken)
    {
        JsonElement? found = await api.FindInListAsync(resource, workload.Namespace, name, cancellationToken);
        return found is not { } item || PetSetLabels.IsOurs(item)
            ? found
            : throw new ConsulPetsException(
                ErrorId.BackupNotManaged,
                $"The {resource.Kind} '{workload.Namespace}/{name}' exists, and ConsulPets did not create it.",
                Advice
                    .Run("Rename or delete it, then retry. To show it", $"kubectl describe {resource.Plural} {name}")
                    .In(workload.Scope),
                $"{workload.Namespace}/{name}"
            );
    }

    private JsonObject NewClaim(BackupSettings settings) =>
        BackupManifest.Claim(workload, settings.StorageSize ?? DefaultSize, settings.StorageClass);

    private JsonObject? Growth(JsonElement claim, BackupSettings settings)
    {
        if (settings.StorageClass is { } wanted && wanted != claim.Text("spec", "storageClassName"))
        {
            string purge = workload.Scope.Locate($"Disable-ConsulBackup {workload.Name} -PurgeVolumes");
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The volume '{name}' has the StorageClass '{claim.Text("spec", "storageClassName")}', "
                    + "which cannot be changed.",
                $"Omit -StorageClass. To delete the volume with all its backups, run: {purge}",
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

        return claim.Text("status", "phase") != "Pending"
            ? NewClaim(settings)
            : throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"The volume '{name}' is not bound yet, so Kubernetes cannot resize it.",
                Advice
                    .Run(
                        "Omit -StorageSize, or retry after the first backup. To check the volume",
                        $"kubectl describe pvc {name}"
                    )
                    .In(workload.Scope),
                name
            );
    }
}
