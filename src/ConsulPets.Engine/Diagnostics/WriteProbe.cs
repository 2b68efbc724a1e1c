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
        return await server.ProbeWritesAsync(cancellationToken);
    }
}
