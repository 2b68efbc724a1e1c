using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Makes servers take a snapshot just before they stop, so that they have almost no log to apply when they start.
/// </summary>
internal sealed class LogCompactor(ClusterConnection cluster)
{
    public async Task CompactAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods = [.. set.Pods.Where(pod => step.SnapshotsFirst.Contains(pod.Name))];
        if (pods.Length == 0)
        {
            return;
        }

        // Each write between the snapshot and the stop is one that the server can drop.
        await Task.Delay(step.GetTimeUntilStop(cluster.Clock.GetUtcNow()), cluster.Clock, cancellationToken);
        await Task.WhenAll(pods.Select(TakeSnapshotAsync));

        Task TakeSnapshotAsync(ObservedPod pod) =>
            cluster.TryAsync($"{pod.Name} cannot take a snapshot before it stops", () =>
                cluster.Agent(set.Workload, pod).SaveSnapshotAsync(stale: true, target: null, null, cancellationToken)
            );
    }
}
