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
        foreach (
            ObservedPod pod in set.Pods.Where(pod =>
                set.Servers.Any(server => server.HasData && server.Pod == pod.Name)
            )
        )
        {
            survivors.TryAdd(pod.Name, pod);
        }
    }

    /// <summary>Returns the error with the end of a survivor before its message. Null if none has ended.</summary>
    /// <param name="isRestarting">Whether the repair has asked a server to stop.</param>
    public async Task<ConsulPetsException?> ExplainAsync(
        ConsulPetsException error,
        bool isRestarting,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        string? end = null;
        var waiter = new ClusterWaiter(cluster.Clock, timeout < ReportDelay ? timeout : ReportDelay)
        {
            Pause = static () => TimeSpan.FromSeconds(1),
        };
        await cluster.TryAsync("cannot read the Pods of the survivors", () =>
            waiter.TryWaitAsync(CheckAsync, cancellationToken)
        );
        return end is null
            ? null
            : new(error.ErrorId, $"{end} {error.Message}", error.Advice, error.Target, error)
            {
                HasCause = error.HasCause,
            };

        async Task<string?> CheckAsync()
        {
            foreach (ObservedPod before in survivors.Values)
            {
                JsonElement? json = await cluster.Api.FindInListAsync(
                    KubernetesResource.Pods,
                    workload.Namespace,
                    before.Name,
                    cancellationToken
                );
                end ??= SurvivorEnd.Describe(
                    before,
                    json is { } now ? WorkloadReader.Pod(now, before.Container) : null,
                    isRestarting
                );
            }

            return end is null && survivors.Count > 0 ? "all survivors run" : null;
        }
    }
}
