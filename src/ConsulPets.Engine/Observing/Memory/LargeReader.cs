using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Sends each read that grows with the data: to one server, only while that server has room, and to no other server
/// after a read has killed one. A caller awaits each read before it starts the next one.
/// </summary>
internal sealed class LargeReader(ClusterConnection cluster, PetSetObservation set)
{
    /// <summary>The most requests of one read that run at the same time.</summary>
    public const int ParallelRequests = 9;

    // Go collects garbage at least every two minutes, and the metrics show that up to ten seconds later.
    private static readonly TimeSpan LongestCollection = TimeSpan.FromSeconds(135);

    // A busy server has new garbage in each report, so one report after a collection is not enough.
    private static readonly TimeSpan SeveralReports = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly MemoryWatch watch = cluster.MemoryWatches.GetOrAdd(set.Workload.Uid, static _ => new());
    private readonly long created = cluster.Clock.GetTimestamp();
    private bool hasRefused;

    /// <summary>
    /// Whether to wait for a garbage collection that can show more room. That suits a command whose result is the read.
    /// </summary>
    public bool Waits { get; init; }

    /// <summary>The size of the responses of the last read.</summary>
    public long Received { get; private set; }

    /// <summary>
    /// Returns a list that only adds to a plan or a note, from a follower's own copy. Null if it cannot be read.
    /// </summary>
    /// <param name="content">What the list contains, for messages.</param>
    public Task<T?> ReadOptionalAsync<T>(
        string content,
        Func<DataSizes, long> bytes,
        Func<ConsulClient, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken
    )
        where T : class =>
        cluster.ReadOptionalAsync(
            async deadline =>
            {
                try
                {
                    return await ReadAsync(ReadOrder.First(set), bytes, agent => read(agent, deadline), deadline);
                }
                catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ServerLacksMemory)
                {
                    cluster.OnRemark?.Invoke(
                        $"The {content} were not read, because {exception.Target} has too little free memory."
                    );
                    return null;
                }
            },
            cancellationToken
        );

    /// <summary>Reads a list whose size the metrics predict.</summary>
    /// <exception cref="ConsulPetsException">ServerLacksMemory, and the errors of the read.</exception>
    public async Task<T> ReadAsync<T>(
        ObservedPod pod,
        Func<DataSizes, long> bytes,
        Func<ConsulClient, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        DataSizes? sizes = pod.MemoryLimit is null ? null : await SizesAsync([pod], cancellationToken);
        return (await ReadEachAsync([pod], new(sizes is null ? 0 : bytes(sizes)), read, cancellationToken))[0];
    }

    /// <summary>
    /// Reads the same piece from one server after another. It asks none of them unless all have room.
    /// </summary>
    /// <exception cref="ConsulPetsException">ServerLacksMemory, and the errors of the read.</exception>
    public async Task<T[]> ReadEachAsync<T>(
        ObservedPod[] pods,
        ReadSize size,
        Func<ConsulClient, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        await RequireRoomAsync(pods, size, cancellationToken);
        var results = new List<T>();
        Received = 0;
        foreach (ObservedPod pod in pods)
        {
            if (Received > size.Bytes)
            {
                size = size with { Bytes = Received };
                await RequireRoomAsync(pods[results.Count..], size, cancellationToken);
            }

            // A canceled read counts as a failure, because a server near its limit can stall before it is killed.
            watch.Failed = pod;
            ConsulClient agent = cluster.Agent(set.Workload, pod);
            try
            {
                results.Add(await read(agent));
                watch.Failed = null;
            }
            catch (ConsulPetsException exception) when (exception.Kind == ErrorKind.PermissionDenied)
            {
                watch.Failed = null;
                throw;
            }
            finally
            {
                watch.Add(pod, watch.Failed is null ? size with { Bytes = agent.Received } : size);
                Received = Math.Max(Received, agent.Received);
            }
        }

        return [.. results];
    }

    /// <summary>Returns the estimated sizes of the lists. Null if the servers report no metrics.</summary>
    public async Task<DataSizes?> SizesAsync(ObservedPod[] pods, CancellationToken cancellationToken)
    {
        // A repeated command would send a remembered request before it has measured anything.
        ReadAhead.End();
        bool hasLimit = pods.Any(static pod => pod.MemoryLimit is not null);
        await new ClusterWaiter(cluster.Clock, SeveralReports) { Pause = static () => Interval }.TryWaitAsync(
            async () =>
            {
                DateTimeOffset now = set.Taken + cluster.Clock.GetElapsedTime(created);
                return await watch.MeasureAsync(cluster, set.Workload, pods, now, cancellationToken) || !hasLimit
                    ? null
                    : "the first metrics";
            },
            cancellationToken
        );
        return watch.Sizes;
    }

    /// <summary>Checks that a read fits into the memory of each server.</summary>
    /// <exception cref="ConsulPetsException">ServerLacksMemory.</exception>
    public async Task RequireRoomAsync(ObservedPod[] pods, ReadSize size, CancellationToken cancellationToken)
    {
        await CheckFailureAsync(cancellationToken);
        ObservedPod[] limited = [.. pods.Where(static pod => pod.MemoryLimit is not null)];
        long started = cluster.Clock.GetTimestamp();
        while (true)
        {
            await SizesAsync(limited, cancellationToken);
            ObservedPod[] tight =
            [
                .. limited.Where(pod => watch.RoomOf(pod) is not null && SpareOf(pod) < size.Memory),
            ];
            if (tight.Length == 0)
            {
                return;
            }

            TimeSpan waited = cluster.Clock.GetElapsedTime(started);
            foreach (ObservedPod pod in tight)
            {
                ServerRoom room = watch.RoomOf(pod)!;
                if (
                    !Waits
                    || hasRefused
                    || !room.CanFitLater(pod.MemoryLimit!, size)
                    || waited >= (room.HasCollected ? SeveralReports : LongestCollection)
                )
                {
                    hasRefused = true;
                    throw room.Refusal(pod.Name, pod.MemoryLimit!, size).ToException(pod.Name);
                }
            }

            cluster.OnWaiting?.Invoke(
                $"waiting up to two minutes until {tight[0].Name} collects its garbage, "
                    + "to see whether it has memory for a large read"
            );
            await Task.Delay(Interval, cluster.Clock, cancellationToken);
        }
    }

    /// <summary>Returns the memory that a server has for the next piece. Without metrics, that is a guess.</summary>
    public long SpareOf(ObservedPod pod) =>
        pod.MemoryLimit is { } limit ? watch.RoomOf(pod)?.Spare(limit) ?? limit.Bytes / 4 : long.MaxValue;

    // The servers hold the same data, so a read that has killed one of them would kill the next one too.
    private async Task CheckFailureAsync(CancellationToken cancellationToken)
    {
        if (watch.Failed is not { } failed)
        {
            return;
        }

        JsonElement? json = await cluster.Api.FindInListAsync(
            KubernetesResource.Pods,
            set.Workload.Namespace,
            failed.Name,
            cancellationToken
        );
        ObservedPod? pod = json?.Uid() == failed.Uid ? WorkloadReader.Pod(json.Value) : null;
        if (pod is { Running: true } && pod.ContainerId == failed.ContainerId)
        {
            // The kubelet reports the end of a container late, so only an answer shows that the server has survived.
            await cluster.Agent(set.Workload, pod).LeaderAddressAsync(cancellationToken);
        }
        else if (
            pod?.Containers.Any(container =>
                container.Name == pod.Container && container.End is { IsOutOfMemory: true }
            ) == true
        )
        {
            throw new ConsulPetsException(
                ErrorId.ServerLacksMemory,
                $"{pod.Name} ran out of memory during a read, so no other server was asked.",
                "Use Update-ConsulPetSet -Resources to double the memory limit, then retry.",
                pod.Name
            );
        }

        watch.Failed = null;
    }
}
