using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Makes servers take a snapshot just before they stop, so that they have almost no log to apply when they start.
/// </summary>
internal sealed class LogCompactor(ClusterConnection cluster)
{
    private static readonly TimeSpan MaxObservationAge = TimeSpan.FromSeconds(3);

    // The containers whose snapshot takes too long to repeat it after the next observation.
    private readonly HashSet<(string Uid, string Container)> slowContainers = [];

    /// <returns>Whether it took so long that the observation is outdated.</returns>
    public async Task<bool> CompactAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods =
        [
            .. set.Pods.Where(pod =>
                step.SnapshotsFirst.Contains(pod.Name) && !slowContainers.Contains((pod.Uid, pod.ContainerId))
            ),
        ];
        if (pods.Length == 0)
        {
            return false;
        }

        // Each write between the snapshot and the stop is one that the server can drop.
        long startedAt = cluster.Clock.GetTimestamp();
        await Task.Delay(step.GetTimeUntilStop(cluster.Clock.GetUtcNow()), cluster.Clock, cancellationToken);
        await Task.WhenAll(pods.Select(TakeSnapshotAsync));
        if (cluster.Clock.GetElapsedTime(startedAt) < MaxObservationAge)
        {
            return false;
        }

        slowContainers.UnionWith(pods.Select(static pod => (pod.Uid, pod.ContainerId)));
        return true;

        Task TakeSnapshotAsync(ObservedPod pod) =>
            cluster.TryAsync($"{pod.Name} cannot take a snapshot before it stops", () =>
                cluster.Agent(set.Workload, pod).SaveSnapshotAsync(stale: true, target: null, null, cancellationToken)
            );
    }
}
