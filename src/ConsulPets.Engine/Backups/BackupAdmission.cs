using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Backups;

namespace ConsulPets.Engine.Backups;

/// <summary>Lets the backups of a set meet the rules of their namespace, and finds out if they do not.</summary>
/// <remarks>Kubernetes accepts a CronJob whose Pods it rejects, so the Pod is tried in a dry run.</remarks>
internal sealed class BackupAdmission(ClusterConnection cluster, ObservedWorkload workload)
{
    // The Pod ends long before its Job, whose deadline would delete the Pod with its result.
    private const int PodDeadline = 55 * 60;
    private const int JobDeadline = 120 * 60;

    /// <summary>The dry run, which knows how an update changes the servers.</summary>
    public BackupDryRun DryRun { get; init; } = new(cluster, workload);

    /// <summary>Changes a CronJob so that its Pods are admitted and end.</summary>
    /// <param name="live">The existing CronJob, or null.</param>
    public async Task<BackupFit> FitAsync(JsonObject cronJob, JsonElement? live, CancellationToken cancellationToken)
    {
        JsonNode job = cronJob["spec"]!["jobTemplate"]!["spec"]!;
        JsonObject template = job["template"]!.AsObject();
        string? wanted = MemoryLimit(template);

        // Before 1.29, a native sidecar is an init container that never ends.
        if (await cluster.Api.MinorVersionAsync(cancellationToken) is not < 29)
        {
            Sidecars.AskForNative(template);
        }

        DryRunResult result = await FitResourcesAsync(template, live, cancellationToken);
        string[] sidecars = result.Admitted is { } pod ? BackupManifest.SidecarsOf(pod) : [];
        bool hadSidecars =
            live is { } old && BackupManifest.Template(old).Find("spec", "activeDeadlineSeconds") is not null;
        if (result.Admitted is null ? hadSidecars : sidecars.Length > 0)
        {
            template["spec"]!["activeDeadlineSeconds"] = PodDeadline;
            (job["activeDeadlineSeconds"], job["backoffLimit"]) = (JobDeadline, 0);
        }

        string? limit = MemoryLimit(template);
        return new(result.Rejection?.Reason, Quantity.Parse(limit) == Quantity.Parse(wanted) ? null : limit, sidecars);
    }

    /// <summary>
    /// Returns why the next run of a CronJob would get no Pod. Null if it would, or if that is unknown.
    /// </summary>
    /// <param name="newest">The time of the newest backup, or null.</param>
    public async Task<BackupObstacle?> ObstacleAsync(
        JsonElement cronJob,
        DateTimeOffset? newest,
        CancellationToken cancellationToken
    )
    {
        JsonObject template = TemplateOf(cronJob);
        DryRunResult result = await DryRun.TryAsync(template, cancellationToken);
        if (result.Rejection is { Quota.Count: > 0 })
        {
            await Task.Delay(PodCreator.QuotaDelay, cluster.Clock, cancellationToken);
            result = await DryRun.TryAsync(template, cancellationToken);
        }

        if (result.Rejection is { } rejection)
        {
            return new(
                rejection.Reason,
                CanFit: (await FitResourcesAsync(template, null, cancellationToken)).Rejection is null
            );
        }

        // An account that cannot create Pods learns it from the first run that has failed.
        return
            result.Admitted is null
            && await RejectedRunAsync(null, cancellationToken) is { } run
            && !(newest > run.Time)
            ? new(run.Reason, CanFit: false)
            : null;
    }

    /// <summary>
    /// Returns the latest rejection of a backup's Pod that Kubernetes has reported. It keeps these Events for an hour.
    /// </summary>
    /// <param name="job">Null for all Jobs of the backups.</param>
    public async Task<(string Reason, DateTimeOffset? Time)?> RejectedRunAsync(
        string? job,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement>? events = await cluster.ReadOptionalAsync(
            timeoutToken =>
                cluster.Api.ListAsync(
                    KubernetesResource.Events,
                    workload.Namespace,
                    null,
                    "reason=FailedCreate,involvedObject.kind=Job",
                    timeoutToken
                ),
            cancellationToken
        );
        JsonElement[] own = [.. (events ?? []).Where(IsOwn).OrderBy(static item => item.Time("lastTimestamp"))];
        return own is [.., var last]
            ? (AdmissionRejection.OfText(last.Text("message")).Reason, last.Time("lastTimestamp"))
            : null;

        bool IsOwn(JsonElement item) =>
            item.Text("involvedObject", "name") is var name
            && (job is null ? BackupManifest.IsJobOf(workload.Name, name) : name == job);
    }

    public static JsonObject TemplateOf(JsonElement cronJob) => JsonObject.Create(BackupManifest.Template(cronJob))!;

    private async Task<DryRunResult> FitResourcesAsync(
        JsonObject template,
        JsonElement? live,
        CancellationToken cancellationToken
    )
    {
        var fit = new PodFit(template);
        while (true)
        {
            DryRunResult result = await DryRun.TryAsync(template, cancellationToken);

            // Other Pods can fill the quota for a moment. That is no reason for an update to take memory from the
            // backups.
            if (
                result.Rejection is { Quota.Count: > 0 }
                && DryRun is { Servers: not null, ServersGrow: false }
                && live is { } old
            )
            {
                fit.Use(JsonObject.Create(BackupManifest.Container(old).GetProperty("resources"))!);
                return result with { Rejection = null };
            }

            if (result.Rejection is null || !fit.TryChange(result.Rejection))
            {
                return result;
            }
        }
    }

    private static string? MemoryLimit(JsonObject template) =>
        template["spec"]!["containers"]![0]!["resources"]?["limits"]?["memory"]?.ToString();
}
