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
    /// <param name="set">The name of the set; null for all in the namespace.</param>
    public async Task<IReadOnlyList<ObservedBackups>> ReadAsync(
        string namespaceName,
        string? set,
        CancellationToken cancellationToken
    ) => await ReadAsync(await CronJobsAsync(namespaceName, set, cancellationToken), cancellationToken);

    /// <param name="cronJobs">The result of <see cref="CronJobsAsync"/>.</param>
    public async Task<IReadOnlyList<ObservedBackups>> ReadAsync(
        IReadOnlyList<JsonElement> cronJobs,
        CancellationToken cancellationToken
    )
    {
        if (cronJobs is not [var first, ..])
        {
            return [];
        }

        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            first.Namespace(),
            BackupManifest.Selector,
            null,
            cancellationToken
        );
        return [.. cronJobs.Select(cronJob => Backups(cronJob, pods))];
    }

    /// <summary>
    /// Returns the result of a Job: the backups after its last attempt, and the problem. Null if no Pod has reported.
    /// </summary>
    public async Task<BackupReport?> ResultAsync(
        string namespaceName,
        string set,
        string job,
        CancellationToken cancellationToken
    )
    {
        (_, JsonElement cronJob) = await GetCronJobAsync(namespaceName, set, cancellationToken);
        return Backups(
            cronJob,
            await api.ListAsync(KubernetesResource.Pods, namespaceName, $"job-name={job}", null, cancellationToken)
        ).Report;
    }

    /// <param name="set">The name of the set; null for all in the namespace.</param>
    public async Task<IReadOnlyList<JsonElement>> CronJobsAsync(
        string namespaceName,
        string? set,
        CancellationToken cancellationToken
    )
    {
        string? name = set is null ? null : $"metadata.name={BackupManifest.NameOf(set)}";
        return await api.CronJobsAsync(cancellationToken) is { } resource
            ? await api.ListAsync(resource, namespaceName, BackupManifest.Selector, name, cancellationToken)
            : [];
    }

    /// <summary>Returns the Pod template of a CronJob, without an account that was deleted with the set.</summary>
    public async Task<JsonElement> TemplateAsync(JsonElement cronJob, CancellationToken cancellationToken)
    {
        JsonElement template = BackupManifest.Template(cronJob);
        return
            template.TextOrNull("spec", "serviceAccountName") is { } account
            && await api.FindInListAsync(
                KubernetesResource.ServiceAccounts,
                cronJob.Namespace(),
                account,
                cancellationToken
            )
                is null
            ? BackupManifest.WithoutAccount(JsonObject.Create(template)!)
            : template;
    }

    /// <exception cref="ConsulPetsException">BackupNotEnabled.</exception>
    public async Task<(KubernetesResource Resource, JsonElement CronJob)> GetCronJobAsync(
        string namespaceName,
        string set,
        CancellationToken cancellationToken
    ) =>
        await api.CronJobsAsync(cancellationToken) is { } resource
        && await api.FindAsync(resource, namespaceName, BackupManifest.NameOf(set), cancellationToken) is { } cronJob
            ? (resource, cronJob)
            : throw BackupStopper.NotEnabled(namespaceName, set);

    public static BackupSchedule Schedule(JsonElement cronJob) =>
        new(
            cronJob.Text("spec", "schedule"),
            int.Parse(Variable(cronJob, BackupManifest.KeepVariable), CultureInfo.InvariantCulture),
            cronJob.Is("spec", "suspend")
        )
        {
            Destination = DestinationPod.Read(cronJob),
        };

    private ObservedBackups Backups(JsonElement cronJob, IReadOnlyList<JsonElement> pods)
    {
        string set = Variable(cronJob, BackupManifest.SetVariable);
        BackupSchedule schedule = Schedule(cronJob);
        JsonElement[] runs =
        [
            .. pods.Where(pod => pod.Labels().GetValueOrDefault("app.kubernetes.io/instance") == cronJob.Name())
                .OrderByDescending(static pod =>
                    Status(pod, BackupManifest.BackupContainer).Time("state", "terminated", "finishedAt")
                ),
        ];
        BackupReport? report = runs.Select(pod => Report(pod, set)).FirstOrDefault(static found => found is not null);
        BackupReport[] uploads =
        [
            .. runs.Where(pod => DestinationPod.PathOf(pod) == schedule.Destination?.Path)
                .Select(pod => Report(pod, set))
                .OfType<BackupReport>(),
        ];
        return new ObservedBackups
        {
            PetSet = set,
            CronJob = cronJob.Name(),
            Schedule = schedule,
            NextRun = CronSchedule.Next(schedule.Cron, cronJob.TextOrNull("spec", "timeZone"), DateTimeOffset.UtcNow),
            HasActivePod = runs.Any(static pod => pod.Text("status", "phase") is "Pending" or "Running"),
            Image = BackupManifest.Container(cronJob).Text("image"),
            AllowsHttp = BackupManifest.AllowsHttp(cronJob),
            IsRunning = cronJob.Items("status", "active").Any(),
            LastRun = cronJob.Time("status", "lastScheduleTime"),
            LastSuccess = cronJob.Time("status", "lastSuccessfulTime"),
            Report = report is null ? null : report with { Backups = [.. report.Backups.Select(Completed)] },
        };

        ConsulBackup Completed(ConsulBackup backup) =>
            Located(backup, api, cronJob.Namespace()) with
            {
                IsUploaded = schedule.Destination is null ? false : BackupReport.IsUploaded(backup, uploads),
            };
    }

    public static ConsulBackup Located(ConsulBackup backup, KubernetesApi api, string namespaceName) =>
        backup with
        {
            Namespace = namespaceName,
            Context = api.Connection.Context,
            KubeConfig = api.Connection.Choice.KubeConfig,
        };

    // An upload that still runs has no result, so the report of the previous run counts.
    private static BackupReport? Report(JsonElement pod, string set)
    {
        JsonElement backup = Status(pod, BackupManifest.BackupContainer);
        BackupReport? report = BackupReport.Parse(backup.Text("state", "terminated", "message"), set);
        if (report is { Problem: not null } && backup.Text("state", "terminated", "reason") == "OOMKilled")
        {
            return report with
            {
                Problem =
                    "It has exceeded its memory limit. Raise the limit of the servers, "
                    + "or the quota if that has lowered it",
            };
        }

        JsonElement upload = Status(pod, DestinationPod.UploadContainer);
        return report is not { Problem: null } || upload.ValueKind == JsonValueKind.Undefined ? report
            : upload.Find("state", "terminated") is { } end
                ? report with
                {
                    Uploaded = BackupReport.Parse(end.Text("message"), set)?.Uploaded,
                    Problem = BackupReport.Parse(end.Text("message"), set) is { } result
                        ? result.Problem
                        : $"The upload was interrupted ({end.Text("reason")}): {end.Text("message").Trim().Split('\n')[^1]}".TrimEnd(
                            ':',
                            ' '
                        ),
                }
            : upload.TextOrNull("state", "waiting", "message") is { } reason
                ? report with
                {
                    Problem = $"The upload does not start: {reason}",
                }
            : null;
    }

    public static JsonElement Status(JsonElement pod, string container) =>
        pod.Items("status", "initContainerStatuses")
            .Concat(pod.Items("status", "containerStatuses"))
            .FirstOrDefault(status => status.Text("name") == container);

    private static string Variable(JsonElement cronJob, string name) =>
        BackupManifest.Variable(BackupManifest.Container(cronJob), name);
}
