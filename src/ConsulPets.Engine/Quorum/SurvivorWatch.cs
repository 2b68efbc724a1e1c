using System.Text.Json;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>Remembers the survivors of a repair, so that an error can say if one of them has died.</summary>
internal sealed class SurvivorWatch(ClusterConnection cluster, ObservedWorkload workload)
{
    // Kubernetes reports the end of a container after a moment.
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(3);
    private readonly Dictionary<string, ObservedPod> survivors = new(StringComparer.Ordinal);

    public void Add(PetSetObservation set)
    {
        foreach (ObservedPod pod in set.Pods)
        {
            if (set.Servers.Any(server => server.HasData && server.Pod == pod.Name))
            {
                survivors.TryAdd(pod.Name, pod);
            }
        }
    }

    /// <summary>
    /// Returns the error with a first sentence that says how a survivor has died. Null if all still run.
    /// </summary>
    /// <param name="isRestarting">Whether the repair has asked a server to stop.</param>
    public async Task<ConsulPetsException?> ExplainAsync(
        ConsulPetsException error,
        bool isRestarting,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        string? exitReason = null;
        var waiter = new ClusterWaiter(cluster.Clock, timeout < ReportDelay ? timeout : ReportDelay)
        {
            PollInterval = static () => TimeSpan.FromSeconds(1),
        };
        await cluster.TryAsync("cannot read the Pods of the survivors", () =>
            waiter.TryWaitAsync(CheckAsync, cancellationToken)
        );
        if (exitReason is null)
        {
            return null;
        }

        return new ConsulPetsException(
            error.ErrorId,
            $"{exitReason} {error.Message}",
            error.Advice,
            error.Target,
            error
        )
        {
            HasCause = error.HasCause,
        };

        async Task<string?> CheckAsync()
        {
            foreach (ObservedPod previousPod in survivors.Values)
            {
                JsonElement? json = await cluster.Api.FindInListAsync(
                    KubernetesResource.Pods,
                    workload.Namespace,
                    previousPod.Name,
                    cancellationToken
                );
                if (exitReason is null)
                {
                    ObservedPod? currentPod = json is null
                        ? null
                        : WorkloadReader.ParsePod(json.Value, previousPod.Container);
                    exitReason = SurvivorTermination.Describe(previousPod, currentPod, isRestarting);
                }
            }

            return exitReason is null && survivors.Count > 0 ? "all survivors run" : null;
        }
    }
}
