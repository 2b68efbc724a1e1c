using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>
/// Reads which backups are scheduled and stored, from CronJobs and the termination messages of their Pods. The sets
/// need not exist anymore.
/// </summary>
internal sealed class BackupReader(KubernetesApi api)
{
    /// <param name="setName">The name of the set; null for all in the namespace.</param>
    public async Task<IReadOnlyList<ObservedBackups>> ReadAsync(
        string namespaceName,
        string? setName,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> cronJobs = await ListCronJobsAsync(namespaceName, setName, cancellationToken);
        return await ReadAsync(cronJobs, cancellationToken);
    }

    /// <param name="cronJobs">The result of <see cref="ListCronJobsAsync"/>.</param>
    public async Task<IReadOnlyList<ObservedBackups>> ReadAsync(
        IReadOnlyList<JsonElement> cronJobs,
        CancellationToken cancellationToken
    )
    {
        if (cronJobs is not [var firstCronJob, ..])
        {
            return [];
        }

        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            firstCronJob.Namespace(),
            BackupManifest.Selector,
            null,
            cancellationToken
        );
        return [.. cronJobs.Select(cronJob => ParseBackups(cronJob, pods))];
    }

    /// <summary>
    /// Returns the result of a Job: the backups after its last attempt, and the problem. Null if no Pod has reported.
    /// </summary>
    public async Task<BackupReport?> FindJobReportAsync(
        string namespaceName,
        string setName,
        string job,
        CancellationToken cancellationToken
    )
    {
        (_, JsonElement cronJob) = await GetCronJobAsync(namespaceName, setName, cancellationToken);
        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            $"job-name={job}",
            null,
            cancellationToken
        );
        return ParseBackups(cronJob, pods).Report;
    }

    /// <param name="setName">The name of the set; null for all in the namespace.</param>
    public async Task<IReadOnlyList<JsonElement>> ListCronJobsAsync(
        string namespaceName,
        string? setName,
        CancellationToken cancellationToken
    )
    {
        string? fieldSelector = setName is null ? null : $"metadata.name={BackupManifest.GetName(setName)}";
        return await api.FindCronJobResourceAsync(cancellationToken) is { } resource
            ? await api.ListAsync(resource, namespaceName, BackupManifest.Selector, fieldSelector, cancellationToken)
            : [];
    }

    /// <summary>Returns the Pod template of a CronJob, without an account that was deleted with the set.</summary>
    public async Task<JsonElement> ReadTemplateAsync(JsonElement cronJob, CancellationToken cancellationToken)
    {
        JsonElement template = BackupManifest.GetTemplate(cronJob);
        string? accountName = template.TextOrNull("spec", "serviceAccountName");
        if (accountName is null)
        {
            return template;
        }

        JsonElement? account = await api.FindInListAsync(
            KubernetesResource.ServiceAccounts,
            cronJob.Namespace(),
            accountName,
            cancellationToken
        );
        return account is null ? BackupManifest.RemoveServiceAccount(JsonObject.Create(template)!) : template;
    }

    /// <exception cref="ConsulPetsException">BackupNotEnabled.</exception>
    public async Task<(KubernetesResource Resource, JsonElement CronJob)> GetCronJobAsync(
        string namespaceName,
        string setName,
        CancellationToken cancellationToken
    )
    {
        KubernetesResource resource = await api.FindCronJobResourceAsync(cancellationToken)
            ?? throw BackupStopper.CreateNotEnabledError(namespaceName, setName);
        JsonElement cronJob = await api.FindAsync(
            resource,
            namespaceName,
            BackupManifest.GetName(setName),
            cancellationToken
        ) ?? throw BackupStopper.CreateNotEnabledError(namespaceName, setName);
        return (resource, cronJob);
    }

    public static BackupSchedule ParseSchedule(JsonElement cronJob) =>
        new(
            cronJob.Text("spec", "schedule"),
            int.Parse(GetVariable(cronJob, BackupManifest.KeepVariable), CultureInfo.InvariantCulture),
            cronJob.Is("spec", "suspend")
        )
        {
            Destination = DestinationPod.FindDestination(cronJob),
        };

    /// <summary>
    /// Returns the backups of one set that its last Job has listed, newest first, unless they are of purged data.
    /// </summary>
    public async Task<DatedBackup[]> ReadDatesAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> cronJobs = await ListCronJobsAsync(
            workload.Namespace,
            workload.Name,
            cancellationToken
        );
        if (await ReadAsync(cronJobs, cancellationToken) is not [{ Report: { } report }])
        {
            return [];
        }

        DateTimeOffset? purgeTime = cronJobs[0].Time("metadata", "annotations", BackupStopper.PurgedAnnotation);
        return
        [
            .. report
                .Backups.Select(static backup => new DatedBackup(
                    backup.Name,
                    backup.Time,
                    backup.IsTested,
                    backup.IsLastBeforeLoss
                ))
                .Where(backup => purgeTime is null || backup.Time > purgeTime),
        ];
    }

    private ObservedBackups ParseBackups(JsonElement cronJob, IReadOnlyList<JsonElement> pods)
    {
        string setName = GetVariable(cronJob, BackupManifest.SetVariable);
        BackupSchedule schedule = ParseSchedule(cronJob);
        JsonElement[] runs =
        [
            .. pods.Where(pod => pod.Labels().GetValueOrDefault("app.kubernetes.io/instance") == cronJob.Name())
                .OrderByDescending(static pod =>
                    ContainerStatus.Read(pod, BackupManifest.BackupContainer).End?.Finished
                ),
        ];
        BackupReport? report = runs.Select(pod => FindReport(pod, setName))
            .FirstOrDefault(static podReport => podReport is not null);
        BackupReport[] uploads =
        [
            .. runs.Where(pod => DestinationPod.GetUploadPath(pod) == schedule.Destination?.Path)
                .Select(pod => FindReport(pod, setName))
                .OfType<BackupReport>(),
        ];
        string? timeZone = cronJob.TextOrNull("spec", "timeZone");
        DateTimeOffset? lastRun = cronJob.Time("status", "lastScheduleTime");

        // An earlier schedule, or a time in which the backups were disabled, makes no run due.
        DateTimeOffset? scheduleStart = new[] { lastRun, cronJob.Created(), cronJob.LastWriteTime("spec") }.Max();
        return new ObservedBackups
        {
            PetSet = setName,
            CronJob = cronJob.Name(),
            Schedule = schedule,
            NextRun = CronSchedule.FindNextRun(schedule.Cron, timeZone, DateTimeOffset.UtcNow),
            IdleSince = scheduleStart,
            DueTime = scheduleStart is { } start ? CronSchedule.FindDueTime(schedule.Cron, timeZone, start) : null,
            HasActivePod = runs.Any(static pod => pod.Text("status", "phase") is "Pending" or "Running"),
            Image = BackupManifest.GetContainer(cronJob).Text("image"),
            AllowsHttp = BackupManifest.AllowsHttp(cronJob),
            IsRunning = cronJob.Items("status", "active").Any(),
            LastRun = lastRun,
            LastSuccess = cronJob.Time("status", "lastSuccessfulTime"),
            Report = report is null
                ? null
                : report with
                {
                    Backups = [.. report.Backups.Select(WithLocationAndUpload)],
                },
        };

        ConsulBackup WithLocationAndUpload(ConsulBackup backup) =>
            WithLocation(backup, api, cronJob.Namespace()) with
            {
                IsUploaded = schedule.Destination is null ? false : BackupReport.IsUploaded(backup, uploads),
            };
    }

    public static ConsulBackup WithLocation(ConsulBackup backup, KubernetesApi api, string namespaceName) =>
        backup with
        {
            Namespace = namespaceName,
            Context = api.Connection.Context,
            KubeConfig = api.Connection.Choice.KubeConfig,
        };

    public static BackupReport? FindReport(JsonElement pod, string setName)
    {
        BackupReport? report = ParseReport(pod, setName);
        return report?.Problem is { } problem ? report with { Problem = SecretPatterns.Hide(problem) } : report;
    }

    // An upload that still runs has no result, so the report of the previous run counts.
    private static BackupReport? ParseReport(JsonElement pod, string setName)
    {
        ContainerEnd? backup = ContainerStatus.Read(pod, BackupManifest.BackupContainer).End;
        BackupReport? report = BackupReport.Parse(backup?.Message ?? string.Empty, setName);
        if (report is { Problem: not null } && backup is { IsOutOfMemory: true })
        {
            return report with
            {
                Problem =
                    "It has exceeded its memory limit. Raise the limit of the servers, "
                    + "or the quota if that has lowered it",
            };
        }

        var upload = ContainerStatus.Read(pod, DestinationPod.UploadContainer);
        if (report is null || report.Problem is not null || upload == ContainerStatus.Missing)
        {
            return report;
        }

        if (upload.End is { } termination)
        {
            return AddUploadResult(report, termination, setName);
        }

        string? reason = upload.WaitingMessage;
        return reason is null ? null : report with { Problem = $"The upload does not start: {reason}" };
    }

    private static BackupReport AddUploadResult(BackupReport report, ContainerEnd termination, string setName)
    {
        string message = termination.Message;
        if (BackupReport.Parse(message, setName) is { } uploadReport)
        {
            return report with { UploadedNames = uploadReport.UploadedNames, Problem = uploadReport.Problem };
        }

        string lastLine = message.Trim().Split('\n')[^1];
        string problem = $"The upload was interrupted ({termination.Reason}): {lastLine}";
        return report with { UploadedNames = null, Problem = problem.TrimEnd(':', ' ') };
    }

    private static string GetVariable(JsonElement cronJob, string name) =>
        BackupManifest.GetVariable(BackupManifest.GetContainer(cronJob), name);
}
