using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Makes the kubelet run the readiness probe of a restarted server before the probe's period ends. The kubelet does
/// that whenever an unready Pod changes.
/// </summary>
internal sealed class ProbeReminder(ClusterConnection cluster, ObservedWorkload workload)
{
    // The kubelet looks at a Pod once a second.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private (string Uid, long Timestamp)? lastReminder;

    /// <summary>Changes the Pod without an effect, if it has waited for a second since the previous change.</summary>
    public async Task RemindAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        bool hasWaited = lastReminder?.Uid == pod.Uid;
        if (hasWaited && cluster.Clock.GetElapsedTime(lastReminder!.Value.Timestamp) < Interval)
        {
            return;
        }

        lastReminder = (pod.Uid, cluster.Clock.GetTimestamp());
        if (!hasWaited)
        {
            return;
        }

        InPlaceChange record = pod.LastInPlaceChange! with { Reminders = pod.LastInPlaceChange.Reminders + 1 };
        var annotations = new JsonObject { [InPlaceChange.AnnotationName] = OperationAnnotation.Write(record) };
        try
        {
            await new ServerPodWriter(cluster.Api, workload, pod.Name).AnnotateAsync(
                pod.Uid,
                annotations,
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (exception.ErrorId != ErrorId.AdmissionCausedRestart)
        {
            cluster.OnVerbose?.Invoke($"cannot remind the kubelet of {pod.Name}: {exception.Message}");
        }
    }
}
