namespace ConsulPets.Engine.Observing;

/// <summary>The memory of the servers of one set, as one command has measured it.</summary>
internal sealed class MemoryWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // A server reports the last full ten seconds. Before that, the request can fail (hashicorp/consul#15061), or show a
    // server that is still loading its data.
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(20);

    private readonly Dictionary<(string Uid, string Container), ServerRoom> rooms = [];
    private readonly Dictionary<(string Uid, string Container), long> asked = [];
    private bool isDenied;

    /// <summary>The server that has failed during a read, until it is clear that the read did not kill it.</summary>
    public ObservedPod? Failed { get; set; }

    /// <summary>The sizes of the lists. Null if no server has reported metrics.</summary>
    public DataSizes? Sizes => Largest?.Sizes;

    private ServerRoom? Largest => rooms.Values.MaxBy(static room => room.Sizes.Heap);

    /// <returns>Null if no server has reported metrics.</returns>
    public ServerRoom? RoomOf(ObservedPod pod) => rooms.GetValueOrDefault(KeyOf(pod));

    public void Add(ObservedPod pod, ReadSize read)
    {
        if (RoomOf(pod) is { } room)
        {
            rooms[KeyOf(pod)] = room.After(read);
        }
    }

    /// <summary>
    /// Reads the metrics of servers, unless they are fresh. A server without metrics counts like the largest other one.
    /// </summary>
    /// <param name="now">The time in the cluster.</param>
    /// <returns>False if nothing is known only because the servers have just started.</returns>
    public async Task<bool> MeasureAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        ObservedPod[] pods,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] settled = [.. pods.Where(pod => !(now - pod.RunningSince < Start))];
        ObservedPod[] due = [.. (settled.Length + rooms.Count > 0 ? settled : pods).Where(IsDue)];
        ObservedLoad?[] loads = await Task.WhenAll(due.Select(LoadAsync));
        foreach ((ObservedPod pod, ObservedLoad? load) in due.Zip(loads))
        {
            asked[KeyOf(pod)] = cluster.Clock.GetTimestamp();
            if (load is not null)
            {
                rooms[KeyOf(pod)] = RoomOf(pod)?.With(load) ?? new(load);
            }
        }

        if (Largest is not { } largest)
        {
            return isDenied || settled.Length > 0;
        }

        Array.ForEach(pods, pod => rooms.TryAdd(KeyOf(pod), largest.ForOther()));
        return true;

        bool IsDue(ObservedPod pod) =>
            !isDenied
            && (!asked.TryGetValue(KeyOf(pod), out long time) || cluster.Clock.GetElapsedTime(time) >= Interval);

        async Task<ObservedLoad?> LoadAsync(ObservedPod pod)
        {
            try
            {
                return await cluster.Agent(workload, pod).LoadAsync(pod, isLeader: false, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (exception.ErrorId is ErrorId.ConsulPermissionDenied or ErrorId.ConsulRequestFailed)
            {
                isDenied |= exception.ErrorId == ErrorId.ConsulPermissionDenied;
                cluster.OnDetail?.Invoke($"cannot read the free memory of {pod.Name}: {exception.Message}");
                return null;
            }
        }
    }

    private static (string Uid, string Container) KeyOf(ObservedPod pod) => (pod.Uid, pod.ContainerId);
}
