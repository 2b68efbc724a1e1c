using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Sends each healthy server a write that passes Raft, but changes no key.</summary>
internal sealed class WriteProbe(ClusterConnection cluster, PetSetObservation set)
{
    // A write fails for a moment during an election.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(3);

    /// <summary>Returns the results by the name of each server.</summary>
    public async Task<IReadOnlyDictionary<string, WriteProbeResult>> RunAsync(CancellationToken cancellationToken)
    {
        ObservedPod[] pods = [.. ServingCheck.GetServingPods(set)];
        WriteProbeResult[] results = await Task.WhenAll(pods.Select(pod => ProbeAsync(pod, cancellationToken)));
        return pods.Select(static pod => pod.Name).Zip(results).ToDictionary();
    }

    private async Task<WriteProbeResult> ProbeAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        ConsulClient server = cluster.Agent(set.Workload, pod);
        WriteProbeResult result = await server.ProbeWritesAsync(cancellationToken);
        if (!result.CanRecover)
        {
            return result;
        }

        await Task.Delay(RetryDelay, cluster.Clock, cancellationToken);
        result = await server.ProbeWritesAsync(cancellationToken);
        if (!result.CanRecover)
        {
            return result;
        }

        // The other deep checks can take minutes, so a drain can have evicted the Pod since the observation.
        bool isDeleted = await cluster.TryAsync($"cannot read {pod.Name} again", () =>
            IsDeletedAsync(pod, cancellationToken)
        );
        if (!isDeleted)
        {
            return result;
        }

        string reason = $"{pod.Name} was deleted during the check";
        return new WriteProbeResult([new ProbedWrite(result.Writes[0].Endpoint, WriteResult.Unknown, reason)]);
    }

    private async Task<bool> IsDeletedAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        JsonElement? currentPod = await cluster.Api.FindAsync(
            KubernetesResource.Pods,
            set.Workload.Namespace,
            pod.Name,
            cancellationToken
        );
        return currentPod is null || currentPod.Value.IsDeleting() || currentPod.Value.Uid() != pod.Uid;
    }
}
