using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Creates a helper Pod under the rules of its namespace. If the quota has room for only one such Pod, they run one
/// after another.
/// </summary>
internal sealed class PodCreator(ClusterConnection cluster, string namespaceName)
{
    /// <summary>A quota counts a Pod a moment before it exists, and a moment after it is gone.</summary>
    public static readonly TimeSpan QuotaDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <returns>False if a Pod with this name exists.</returns>
    /// <exception cref="ConsulPetsException">KubernetesForbidden, KubernetesInvalid, and others.</exception>
    public async Task<bool> TryCreateAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        var fit = new PodFit(pod);
        long started = cluster.Clock.GetTimestamp();
        long lastBusy = started;
        while (true)
        {
            try
            {
                return await cluster.Api.TryCreateAsync(KubernetesResource.Pods, pod, cancellationToken);
            }
            catch (ConsulPetsException exception) when (AdmissionRejection.Of(exception) is { } rejection)
            {
                IReadOnlyList<JsonElement> others =
                    rejection.Quota.Count == 0 ? [] : await HelpersAsync(cancellationToken);
                if (others.Any(other => other.Name() == pod.Name()))
                {
                    return false;
                }

                // A Pod that has run for long, for example because of a sidecar, does not end soon.
                bool isBusy =
                    cluster.Clock.GetElapsedTime(started) < ShortPod.StartTimeout
                    && others.Any(other => cluster.Clock.GetUtcNow() - other.Created() < ShortPod.StartTimeout);
                if (!isBusy && fit.TryChange(rejection))
                {
                    continue;
                }

                if (rejection.Quota.Count == 0)
                {
                    throw;
                }

                lastBusy = isBusy ? cluster.Clock.GetTimestamp() : lastBusy;
                if (cluster.Clock.GetElapsedTime(lastBusy) >= QuotaDelay)
                {
                    throw NoRoom(pod.Name(), rejection, exception);
                }

                cluster.OnWaiting?.Invoke($"{pod.Name()}: waiting for room in the quota");
                await Task.Delay(Interval, cluster.Clock, cancellationToken);
            }
        }
    }

    /// <summary>Returns the Pods of checks and backups that use the quota now, and will end.</summary>
    public async Task<IReadOnlyList<JsonElement>> HelpersAsync(CancellationToken cancellationToken)
    {
        ReadAhead.End();
        string selector = $"{PetSetLabels.ManagedBy}={PetSetLabels.Manager}";
        return
        [
            .. (
                await cluster.Api.ListAsync(KubernetesResource.Pods, namespaceName, selector, null, cancellationToken)
            ).Where(static pod =>
                pod.Text("status", "phase") is not ("Succeeded" or "Failed")
                && pod.Owners().All(static owner => !owner.Is("controller") || owner.Text("kind") == "Job")
            ),
        ];
    }

    private ConsulPetsException NoRoom(string name, AdmissionRejection rejection, ConsulPetsException cause) =>
        new(
            cause.ErrorId,
            $"The quota of the namespace has no room for the short-lived Pod '{name}': {rejection.Reason}.",
            Advice
                .Run("Raise the quota, then retry. To show it", $"kubectl describe resourcequota")
                .In(cluster.Api.Connection.ScopeOf(namespaceName)),
            $"{namespaceName}/{name}",
            cause
        );
}
