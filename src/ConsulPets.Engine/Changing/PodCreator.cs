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

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <returns>False if a Pod with this name exists.</returns>
    /// <exception cref="ConsulPetsException">KubernetesForbidden, KubernetesInvalid, and others.</exception>
    public async Task<bool> TryCreateAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        var adjuster = new PodAdjuster(pod);
        long startedAt = cluster.Clock.GetTimestamp();
        long lastHelperSeenAt = startedAt;
        while (true)
        {
            try
            {
                return await cluster.Api.TryCreateAsync(KubernetesResource.Pods, pod, cancellationToken);
            }
            catch (ConsulPetsException exception) when (InjectorExemption.MentionsInjector(exception.FailedWebhook))
            {
                if (!await TryExemptAsync(pod, exception, cancellationToken))
                {
                    throw;
                }
            }
            catch (ConsulPetsException exception) when (AdmissionRejection.FromException(exception) is { } rejection)
            {
                IReadOnlyList<JsonElement> helperPods =
                    rejection.Quota.Count == 0 ? [] : await ListActiveHelpersAsync(cancellationToken);
                if (helperPods.Any(helperPod => helperPod.Name() == pod.Name()))
                {
                    return false;
                }

                // A Pod that has run for long, for example because of a sidecar, does not end soon.
                bool waitsForHelper =
                    cluster.Clock.GetElapsedTime(startedAt) < TemporaryPod.StartTimeout && helperPods.Any(IsRecent);
                if (!waitsForHelper && adjuster.TryChange(rejection))
                {
                    continue;
                }

                if (rejection.Quota.Count == 0)
                {
                    throw;
                }

                if (waitsForHelper)
                {
                    lastHelperSeenAt = cluster.Clock.GetTimestamp();
                }

                if (cluster.Clock.GetElapsedTime(lastHelperSeenAt) >= QuotaDelay)
                {
                    throw CreateQuotaError(pod.Name(), rejection, exception);
                }

                cluster.OnWaiting?.Invoke($"{pod.Name()}: waiting for room in the quota");
                await Task.Delay(RetryInterval, cluster.Clock, cancellationToken);
            }
        }
    }

    /// <summary>Returns the Pods of checks and backups that use the quota now, and will end.</summary>
    public async Task<IReadOnlyList<JsonElement>> ListActiveHelpersAsync(CancellationToken cancellationToken)
    {
        ReadAhead.DiscardPrefetchedResponses();
        string selector = $"{PetSetLabels.ManagedBy}={PetSetLabels.Manager}";
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            selector,
            null,
            cancellationToken
        );
        return [.. pods.Where(IsActiveHelper)];
    }

    // The label comes only after a rejection, because NetworkPolicies and other tools can select it too.
    private async Task<bool> TryExemptAsync(
        JsonObject pod,
        ConsulPetsException rejection,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, string> labels = JsonSerializer.SerializeToElement(pod).Labels();
        if (labels.ContainsKey(InjectorExemption.Key))
        {
            return false;
        }

        InjectorExemption? exemption = await cluster.TryAsync("cannot exempt the Pod from the injector", () =>
            new InjectorExemptionReader(cluster, namespaceName).ReadAsync(cancellationToken)
        );
        if (exemption is null)
        {
            return false;
        }

        if (exemption.FindConflict(labels) is { } conflict)
        {
            string message = $"{rejection.Message} {conflict}";
            throw new ConsulPetsException(rejection.ErrorId, message, rejection.Advice, rejection.Target, rejection);
        }

        pod["metadata"]!["labels"]![InjectorExemption.Key] = exemption.Value;
        return true;
    }

    private static bool IsActiveHelper(JsonElement pod)
    {
        bool hasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed";
        return !hasEnded && pod.Owners().All(static owner => !owner.Is("controller") || owner.Text("kind") == "Job");
    }

    private bool IsRecent(JsonElement pod) =>
        pod.Created() is { } createdAt && cluster.Clock.GetUtcNow() - createdAt < TemporaryPod.StartTimeout;

    private ConsulPetsException CreateQuotaError(
        string name,
        AdmissionRejection rejection,
        ConsulPetsException cause
    ) =>
        new(
            cause.ErrorId,
            $"The quota of the namespace has no room for the short-lived Pod '{name}': {rejection.Reason}.",
            Advice
                .Run("Raise the quota, then retry. To show it", $"kubectl describe resourcequota")
                .Format(cluster.Api.Connection.GetCommandScope(namespaceName)),
            $"{namespaceName}/{name}",
            cause
        );
}
