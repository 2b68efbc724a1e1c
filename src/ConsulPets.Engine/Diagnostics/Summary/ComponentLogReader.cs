using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>One run of a container of Consul, and its log.</summary>
internal sealed record ComponentLog(InstalledPod Pod, JsonElement Container, bool IsPrevious, ContainerLines Content);

/// <summary>Reads the logs of Consul's own containers, and no others.</summary>
internal sealed class ComponentLogReader(EvidenceStore store)
{
    private const int MaxTailLines = 5000;
    private const int MaxBytes = 4 << 20;

    public async Task<ComponentLog[]> ReadAsync(IEnumerable<InstalledPod> pods) =>
        await Task.WhenAll(pods.SelectMany(pod => pod.Containers.SelectMany(container => ReadRuns(pod, container))));

    private IEnumerable<Task<ComponentLog>> ReadRuns(InstalledPod pod, JsonElement container)
    {
        ContainerStatus status = pod.FindStatus(container);
        bool hasFailed = status.LastEnd is { Code: not 0 };
        bool isFinishedInit = !status.IsRunning && !hasFailed && status.IsReady;
        if (isFinishedInit || status is { IsRunning: false, LastEnd: null })
        {
            yield break;
        }

        if (!pod.IsConsul(container))
        {
            if (!status.IsReady)
            {
                string part = $"Log of '{container.Text("name")}' in {pod.State.Name}";
                store.AddUnread(part, "The container can run other programs than Consul.");
            }

            yield break;
        }

        // For a container that waits for its next start, the node returns the run that has ended.
        yield return ReadRunAsync(pod, container, isPrevious: false, hasFailed: hasFailed && !status.IsRunning);
        if (status is { IsRunning: true, LastEnd: not null })
        {
            yield return ReadRunAsync(pod, container, isPrevious: true, hasFailed);
        }
    }

    // The newest lines come first, so that a timeout loses only the older ones.
    private async Task<ComponentLog> ReadRunAsync(
        InstalledPod pod,
        JsonElement container,
        bool isPrevious,
        bool hasFailed
    )
    {
        string name = container.Text("name");
        string part = $"Log of '{name}' in {pod.State.Name}";
        var request = new LogRequest(pod.State.Namespace, pod.State.Name, name, isPrevious);
        var newestLines = new List<(DateTimeOffset Time, string Text)>();
        var olderLines = new List<(DateTimeOffset Time, string Text)>();
        await store.TryPartAsync(part, async token =>
        {
            await LogStreams.CopyAsync(store.Cluster.Api, request with { MaxLines = MaxTailLines }, newestLines, token);
            if (newestLines.Count >= MaxTailLines)
            {
                await LogStreams.CopyAsync(store.Cluster.Api, request with { MaxBytes = MaxBytes }, olderLines, token);
            }
        });

        if (olderLines is [.., var lastLine] && lastLine.Time < newestLines[0].Time)
        {
            store.AddUnread(part, "Its middle is skipped, because it is too long.");
        }

        // The limit of bytes can end inside a secret, which no pattern then recognizes.
        var lines = olderLines.SkipLast(1).Where(line => line.Time < newestLines[0].Time).Concat(newestLines);
        if (InstalledPod.IsProxy(container))
        {
            lines = lines.Where(static line => LogDigest.IsProxyMessage(line.Text));
        }

        var content = new ContainerLines(pod.State.Name, [.. lines])
        {
            HasFailed = hasFailed,
            IsPodFaulty = pod.Facts.IsFaulty,
        };
        return new ComponentLog(pod, container, isPrevious, content);
    }
}
