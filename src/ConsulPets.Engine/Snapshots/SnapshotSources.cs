namespace ConsulPets.Engine.Snapshots;

/// <summary>The servers that a snapshot can come from, with the best one first.</summary>
/// <param name="IsStale">Whether a server returns its own data, instead of the leader's.</param>
internal sealed record SnapshotSources(IReadOnlyList<ObservedPod> Pods, bool IsStale)
{
    /// <summary>
    /// After a start, a server loads its last snapshot, and applies its log only when it has a leader.
    /// </summary>
    public bool HasLoadedData { get; init; }

    /// <summary>What these servers lack although another one has it. Null if no gap is known.</summary>
    public string? MissingData { get; init; }

    /// <summary>
    /// Without a leader, the running servers that have not reported their state. One of them may have newer data.
    /// </summary>
    public IReadOnlyList<ObservedPod> SilentPods { get; init; } = [];

    /// <param name="stale">Whether the user accepts the data of any server.</param>
    /// <exception cref="ConsulPetsException">No server runs.</exception>
    public static async Task<SnapshotSources> FindAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        if (!pods.Any(static pod => pod.Running))
        {
            var observation = new PetSetObservation
            {
                ObservedAt = default,
                Workload = workload,
                Pods = pods,
            };
            throw ConsulPreconditions.Check(observation)!.ToException(workload.Name);
        }

        IReadOnlyList<ObservedServer> servers = await cluster.Observer.ReadServersAsync(
            workload,
            pods,
            cancellationToken
        );
        SnapshotSources sources = OrderByData(pods, servers, stale);
        bool areCompared = servers.Count > 1 && servers.Any(static server => server.Leader is not null);
        if (!areCompared || !(stale || servers.Any(static server => server.CanHaveDroppedWrites)))
        {
            return sources;
        }

        // A failed comparison must not prevent the copy.
        SnapshotSources? betterSources = await cluster.TryAsync("cannot compare the servers", async () =>
        {
            var questions = new ConsulReadOptions(ToleratesRefusal: true);
            PetSetObservation set = await cluster.Observer.ObserveAsync(workload, questions, cancellationToken);
            return await sources.PreferCompleteAsync(cluster, set with { Servers = servers }, cancellationToken);
        });
        return betterSources ?? sources;
    }

    // The leader is first, then the server with the newest data. A server without an answer is the last choice.
    private static SnapshotSources OrderByData(
        IReadOnlyList<ObservedPod> pods,
        IReadOnlyList<ObservedServer> servers,
        bool stale
    )
    {
        Dictionary<string, ObservedServer> serverByPod = servers.ToDictionary(static server => server.Pod);
        IEnumerable<ObservedPod> orderedPods = PetSetObserver
            .OrderForQueries(pods)
            .OrderByDescending(pod => serverByPod.GetValueOrDefault(pod.Name) is { IsLeader: true })
            .ThenByDescending(pod => serverByPod.GetValueOrDefault(pod.Name)?.AppliedIndex);

        // Without agent:read, no index is known.
        long? newestIndex = servers.Max(static server => server.AppliedIndex);
        bool hasLeader = servers.Any(static server => server.Leader is not null);
        IEnumerable<ObservedPod> silentPods = pods.Where(pod =>
            pod is { Running: true, Deleting: false } && !serverByPod.ContainsKey(pod.Name)
        );
        return new SnapshotSources([.. orderedPods], stale)
        {
            HasLoadedData = newestIndex is null or > 0,
            SilentPods = stale && !hasLeader ? [.. silentPods] : [],
        };
    }

    private async Task<SnapshotSources> PreferCompleteAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        var history = new DataHistoryReader(cluster, set) { AsksAllServers = IsStale };
        if (await history.FindLossWithSurvivorsAsync(cancellationToken) is { } loss)
        {
            string lostData = $"the leader has started empty, and only -Stale saves the data of {loss.Survivors[0]}";
            return IsStale ? LimitTo(loss.Survivors) : this with { MissingData = lostData };
        }

        DataSurvey? survey = await DataSurveyor.SurveyEntriesAsync(cluster, set, cancellationToken);
        if (survey?.Comparison is not { } comparison || !comparison.IncompleteServers.Contains(Pods[0].Name))
        {
            return this;
        }

        string gap = comparison.Describe(Pods[0].Name);
        string[] completeServers = [.. comparison.ComparedServers.Except(comparison.IncompleteServers)];
        if (completeServers.Length == 0)
        {
            return this with { MissingData = $"{gap}, and no server has all data" };
        }

        cluster.OnVerbose?.Invoke($"{gap}, so the snapshot comes from {completeServers[0]}");
        return LimitTo(completeServers);
    }

    private SnapshotSources LimitTo(IReadOnlyList<string> servers) =>
        this with
        {
            Pods = [.. Pods.Where(pod => servers.Contains(pod.Name))],
            IsStale = true,
        };
}
