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
        string job = await StartAsync(cancellationToken);
        IsStarted = true;
        JsonElement found = default;
        await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
            .Watch(KubernetesResource.Pods, $"job-name={job}", null)
            .Watch(KubernetesResource.Jobs, null, $"metadata.name={job}");
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events, OnWaiting = cluster.OnWaiting }.WaitAsync(
            async () =>
            {
                found = await api.FindAsync(KubernetesResource.Jobs, workload.Namespace, job, cancellationToken) ?? default;
                if (found.Items("status", "conditions").Any(static condition => condition.Text("type") is "Complete" or "Failed"))
                {
                    return null;
                }

                IReadOnlyList<JsonElement> pods = await api.ListAsync(KubernetesResource.Pods, workload.Namespace, $"job-name={job}", null, cancellationToken);
                ObservedPod? pod = pods.Select(WorkloadReader.Pod).MaxBy(static pod => pod.Created);
                return pod is null ? "there is no Pod yet" : $"{pod.Name} is {pod.Phase}{(pod.PhaseDetail is { } detail ? $": {detail}" : string.Empty)}";
            },
            state => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                FormattableString.Invariant($"The backup of '{target}' did not finish within {timeout.TotalSeconds:0} seconds: {state.TrimEnd('.')}."),
                Advice.Run("Kubernetes continues the backup. To check it", $"kubectl describe job {job}").In(workload.Scope),
                target
            ),
            cancellationToken
        );
        return await ResultAsync(job, found.Count("status", "succeeded") > 0, cancellationToken);
    }

    private async Task<string> StartAsync(CancellationToken cancellationToken)
    {
        (KubernetesResource resource, JsonElement cronJob) = await new BackupReader(api).GetCronJobAsync(workload.Namespace, workload.Name, cancellationToken);

        // A longer name would be too long for the Pods of a CronJob whose name has the maximum length.
        string job = FormattableString.Invariant($"{BackupManifest.NameOf(workload.Name)}-{cluster.Clock.GetUtcNow().ToUnixTimeSeconds()}");
        JsonObject owner = HelperPod.Owner(resource, cronJob);
        owner["controller"] = true;
        var manifest = new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Jobs.ApiVersion,
            ["kind"] = KubernetesResource.Jobs.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = job,
                ["namespace"] = workload.Namespace,
                ["annotations"] = new JsonObject { ["cronjob.kubernetes.io/instantiate"] = "manual" },
                ["ownerReferences"] = new JsonArray(owner),
            },
            ["spec"] = JsonNode.Parse(cronJob.GetProperty("spec").GetProperty("jobTemplate").GetProperty("spec").GetRawText()),
        };
        await api.TryCreateAsync(KubernetesResource.Jobs, manifest, cancellationToken);
        return job;
    }

    private async Task<ConsulBackup> ResultAsync(string job, bool succeeded, CancellationToken cancellationToken)
    {
        BackupReport? report = await new BackupReader(api).ResultAsync(workload.Namespace, workload.Name, job, cancellationToken);
        return succeeded && report?.Backups.FirstOrDefault(static backup => backup.IsTested) is { } made
            ? made
            : throw new ConsulPetsException(
                ErrorId.BackupRunFailed,
                $"The backup of '{target}' failed: {report?.Problem?.TrimEnd('.') ?? "its Pod reported no reason"}.",
                $"Fix the problem, then run: {Advice.Of($"Enable-ConsulBackup {workload.Name} -RunNow").In(workload.Scope)}",
                target
            );
    }
}
