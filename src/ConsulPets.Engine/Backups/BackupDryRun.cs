using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Backups;

/// <param name="Admitted">
/// The Pod as Kubernetes would store it. Null if it is rejected, or if the dry run gives no answer.
/// </param>
/// <param name="Rejection">Why the Pod of a run would be rejected. Null if it would not, or if that is unknown.</param>
internal sealed record DryRunResult(JsonElement? Admitted, AdmissionRejection? Rejection);

/// <summary>
/// Tries the Pod of a backup in a dry run, because Kubernetes accepts a CronJob whose Pods it rejects.
/// </summary>
internal sealed class BackupDryRun(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly string[] QuotaNames = ["requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];

    /// <summary>The Consul container of a server now, and after an update. Null if the servers do not change.</summary>
    public (JsonElement Before, JsonElement After)? Servers { get; init; }

    /// <summary>Whether the update lets the servers ask for more of any resource.</summary>
    public bool ServersGrow => QuotaNames.Any(name => Growth(name) > 0);

    /// <summary>
    /// Returns what happens to a Pod template at the next run: with the updated servers, and without the short-lived
    /// Pods that run now.
    /// </summary>
    public async Task<DryRunResult> TryAsync(JsonObject template, CancellationToken cancellationToken)
    {
        DryRunResult result = await TryAsync(template, withServers: false, cancellationToken);
        if (
            result.Rejection is null
            && ServersGrow
            && await TryAsync(template, withServers: true, cancellationToken)
                is { Rejection: { Quota: [var excess, ..] } later }
        )
        {
            return result with
            {
                Rejection = later with
                {
                    Reason = $"the servers leave too little of '{excess.Name}' in the quota of the namespace",
                },
            };
        }

        return result;
    }

    // Only a rejection has the numbers of a quota. To get them before the servers have grown, the Pod asks for the room
    // of all servers too.
    private async Task<DryRunResult> TryAsync(
        JsonObject template,
        bool withServers,
        CancellationToken cancellationToken
    )
    {
        int servers = withServers ? workload.Replicas : 0;
        try
        {
            return new(
                await cluster.Api.TryOutCreateAsync(
                    KubernetesResource.Pods,
                    PodOf(template, servers),
                    cancellationToken
                ),
                null
            );
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            cluster.OnDetail?.Invoke(
                $"{workload.FullName}: the dry run of a backup's Pod has failed: {exception.Message}"
            );
            if (AdmissionRejection.Of(exception) is not { IsCertain: true } rejection)
            {
                return new(null, null);
            }

            if (rejection.Quota.Count == 0)
            {
                return new(null, rejection);
            }

            IReadOnlyList<JsonElement> helpers = await new PodCreator(cluster, workload.Namespace).HelpersAsync(
                cancellationToken
            );
            QuotaExcess[] left = [.. rejection.Quota.Select(AtNextRun).Where(static excess => excess.Missing > 0)];
            return new(null, left.Length == 0 ? null : rejection with { Quota = left });

            QuotaExcess AtNextRun(QuotaExcess excess) =>
                excess with
                {
                    Requested =
                        excess.Requested - (servers * QuotaExcess.UseOf(excess.Name, Servers?.After ?? default)),
                    Used = excess.Used + Growth(excess.Name) - helpers.Sum(excess.UseOfPod),
                };
        }
    }

    private decimal Growth(string name) =>
        Servers is var (before, after)
            ? workload.Replicas * (QuotaExcess.UseOf(name, after) - QuotaExcess.UseOf(name, before))
            : 0;

    private JsonObject PodOf(JsonObject template, int servers)
    {
        string name = $"{BackupManifest.NameOf(workload.Name)}-dry-run";

        // A policy can forbid Pods without a controller.
        JsonObject owner = HelperPod.Owner(KubernetesResource.Jobs, name, workload.Uid);
        owner["controller"] = true;
        JsonObject pod = template.DeepClone().AsObject();
        (pod["apiVersion"], pod["kind"]) = (KubernetesResource.Pods.ApiVersion, KubernetesResource.Pods.Kind);
        JsonNode metadata = pod["metadata"]!;
        (metadata["name"], metadata["namespace"], metadata["ownerReferences"]) = (
            name,
            workload.Namespace,
            new JsonArray(owner)
        );
        JsonArray containers = pod["spec"]!["containers"]!.AsArray();
        for (int index = 0; index < servers; index++)
        {
            JsonNode copy = containers[0]!.DeepClone();
            copy["name"] = FormattableString.Invariant($"server-{index}");
            copy["resources"] = JsonObject.Create(Servers!.Value.After.GetProperty("resources"));
            containers.Add(copy);
        }

        return pod;
    }
}
