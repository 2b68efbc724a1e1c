using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Security;

/// <summary>Makes servers reload their files.</summary>
internal sealed class ServerReloader(ClusterConnection cluster)
{
    private readonly Dictionary<string, DateTimeOffset> reloadTimes = new(StringComparer.Ordinal);
    private int lastOutdatedCount;

    public DateTimeOffset? FindLastReloadTime(ObservedPod pod) =>
        reloadTimes.TryGetValue(pod.Uid, out DateTimeOffset reloadTime) ? reloadTime : null;

    /// <summary>
    /// Makes the kubelet update the files after a write to a Secret. It does so within a second if an annotation of the
    /// Pod changes, and otherwise within 90.
    /// </summary>
    public async Task<StepResult> RefreshAsync(
        PetSetObservation set,
        bool isWritten,
        CancellationToken cancellationToken
    )
    {
        if (!isWritten)
        {
            return StepResult.FromWrite(isWritten);
        }

        var annotations = new JsonObject { ["consulpets.io/refreshed"] = cluster.Clock.GetUtcNow() };
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        foreach (ObservedPod pod in set.Pods)
        {
            try
            {
                await new ServerPodWriter(cluster.Api, set.Workload, pod.Name).PatchAsync(patch, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (exception is { EndsCommand: false, ErrorId: not ErrorId.AdmissionCausedRestart })
            {
                cluster.OnVerbose?.Invoke($"{pod.Name} gets its files up to 90 seconds later: {exception.Message}");
            }
        }

        return StepResult.FromWrite(isWritten);
    }

    /// <param name="outdatedCount">
    /// How many servers still use previous files. Repeated reloads are progress only if this number changes.
    /// </param>
    public async Task<StepResult> ReloadAsync(
        PetSetObservation set,
        string podName,
        int outdatedCount,
        CancellationToken cancellationToken
    )
    {
        ObservedPod pod = set.Pods.First(candidate => candidate.Name == podName);
        await cluster.Agent(set.Workload, pod).ReloadAsync(cancellationToken);
        reloadTimes[pod.Uid] = set.ObservedAt;
        bool isProgress = outdatedCount != lastOutdatedCount;
        lastOutdatedCount = outdatedCount;
        return isProgress ? StepResult.Written : StepResult.Wait($"{podName} is reloading its files");
    }
}
