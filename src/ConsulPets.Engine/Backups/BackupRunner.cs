using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>Runs a scheduled backup now, as <c>kubectl create job --from</c> does.</summary>
internal sealed class BackupRunner(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly KubernetesApi api = cluster.Api;
    private readonly string target = workload.FullName;

    /// <summary>Whether Kubernetes has the Job, which continues if the command is stopped.</summary>
    public bool IsStarted { get; private set; }

    /// <returns>The new backup.</returns>
    /// <exception cref="ConsulPetsException">BackupRunFailed, WaitTimedOut.</exception>
    public async Task<ConsulBackup> RunAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        string jobName = await StartAsync(cancellationToken);
        IsStarted = true;
        bool succeeded = false;
        bool hasWarned = false;
        await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
            .Watch(KubernetesResource.Pods, $"job-name={jobName}", null)
            .Watch(KubernetesResource.Jobs, null, $"metadata.name={jobName}");
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events, OnWaiting = cluster.OnWaiting }.WaitAsync(
            FindWaitReasonAsync,
            state => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The backup of '{target}' did not finish within {timeout.TotalSeconds:0} seconds: "
                        + $"{state.TrimEnd('.')}."
                ),
                Advice
                    .Run("Kubernetes continues the backup. To check it", $"kubectl describe job {jobName}")
                    .Format(workload.Scope),
                target
            ),
            cancellationToken
        );
        return await ReadNewBackupAsync(jobName, succeeded, cancellationToken);

        async Task<string?> FindWaitReasonAsync()
        {
            JsonElement liveJob = await api.FindAsync(
                KubernetesResource.Jobs,
                workload.Namespace,
                jobName,
                cancellationToken
            ) ?? default;
            bool hasEnded = liveJob
                .Items("status", "conditions")
                .Any(static condition => condition.Text("type") is "Complete" or "Failed");
            if (hasEnded)
            {
                succeeded = liveJob.Count("status", "succeeded") > 0;
                return null;
            }

            IReadOnlyList<JsonElement> pods = await api.ListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                $"job-name={jobName}",
                null,
                cancellationToken
            );
            if (pods.Count == 0)
            {
                var admission = new BackupAdmission(cluster, workload);
                return await admission.FindRejectedRunAsync(jobName, cancellationToken) is { } rejection
                    ? $"Kubernetes rejects its Pod: {rejection.Reason}"
                    : "there is no Pod yet";
            }

            hasWarned = hasWarned || WarnAboutFailedAttempt(liveJob, pods);
            JsonElement pod = pods.MaxBy(static pod => pod.Created());
            string lastContainer =
                DestinationPod.GetUploadPath(pod).Length > 0
                    ? DestinationPod.UploadContainer
                    : BackupManifest.BackupContainer;
            int? exitCode = ContainerStatus.Read(pod, lastContainer).End?.Code;
            if (BackupManifest.GetSidecarNames(pod).Length > 0 && exitCode is not null)
            {
                succeeded = exitCode == 0;
                await EndSidecarsAsync(liveJob, pod, cancellationToken);
                return null;
            }

            return $"{pod.Name()} is {TemporaryPod.DescribeState(WorkloadReader.ParsePod(pod, lastContainer))}";
        }
    }

    // The second attempt can take minutes. It can also succeed, for example after a drain, so the command continues.
    private bool WarnAboutFailedAttempt(JsonElement job, IReadOnlyList<JsonElement> pods)
    {
        JsonElement[] failedPods = [.. pods.Where(static pod => pod.Text("status", "phase") == "Failed")];
        if (failedPods is not [var pod] || job.Number("spec", "backoffLimit") == 0)
        {
            return false;
        }

        string problem = DescribeProblem(BackupReader.FindReport(pod, workload.Name));
        cluster.OnWarning?.Invoke(
            $"The first attempt to back up '{target}' failed: {problem}. Kubernetes tries once more."
        );
        return true;
    }

    private static string DescribeProblem(BackupReport? report) =>
        report?.Problem?.TrimEnd('.') ?? "its Pod reported no reason";

    // At its deadline, a Pod frees the quota and the volume, and keeps its result. A Job with a second attempt would
    // then save another backup.
    private async Task EndSidecarsAsync(JsonElement job, JsonElement pod, CancellationToken cancellationToken)
    {
        if (job.Number("spec", "backoffLimit") == 0)
        {
            var patch = new JsonObject { ["spec"] = new JsonObject { ["activeDeadlineSeconds"] = 1 } };
            await cluster.TryAsync($"cannot end the sidecars of {pod.Name()}", () =>
                api.TryMergeAsync(KubernetesResource.Pods, workload.Namespace, pod.Name(), patch, cancellationToken)
            );
        }
    }

    private async Task<string> StartAsync(CancellationToken cancellationToken)
    {
        (KubernetesResource resource, JsonElement cronJob) = await new BackupReader(api).GetCronJobAsync(
            workload.Namespace,
            workload.Name,
            cancellationToken
        );

        // A longer name would be too long for the Pods of a CronJob whose name has the maximum length.
        string jobName = FormattableString.Invariant(
            $"{BackupManifest.GetName(workload.Name)}-{cluster.Clock.GetUtcNow().ToUnixTimeSeconds()}"
        );
        JsonObject owner = HelperPod.CreateOwnerReference(resource, cronJob);
        owner["controller"] = true;
        var manifest = new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Jobs.ApiVersion,
            ["kind"] = KubernetesResource.Jobs.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = jobName,
                ["namespace"] = workload.Namespace,
                ["annotations"] = new JsonObject { ["cronjob.kubernetes.io/instantiate"] = "manual" },
                ["ownerReferences"] = new JsonArray(owner),
            },
            ["spec"] = JsonNode.Parse(
                cronJob.GetProperty("spec").GetProperty("jobTemplate").GetProperty("spec").GetRawText()
            ),
        };
        await api.TryCreateAsync(KubernetesResource.Jobs, manifest, cancellationToken);
        return jobName;
    }

    private async Task<ConsulBackup> ReadNewBackupAsync(
        string jobName,
        bool succeeded,
        CancellationToken cancellationToken
    )
    {
        BackupReport? report = await new BackupReader(api).FindJobReportAsync(
            workload.Namespace,
            workload.Name,
            jobName,
            cancellationToken
        );
        ConsulBackup? newBackup = report?.Backups.FirstOrDefault(static backup => backup.IsTested);
        if (succeeded && newBackup is not null)
        {
            return newBackup;
        }

        throw new ConsulPetsException(
            ErrorId.BackupRunFailed,
            $"The backup of '{target}' failed: {DescribeProblem(report)}.",
            "Fix the problem, then run: "
                + $"{workload.Scope.FormatCommand($"Enable-ConsulBackup {workload.Name} -RunNow")}",
            target
        );
    }
}
