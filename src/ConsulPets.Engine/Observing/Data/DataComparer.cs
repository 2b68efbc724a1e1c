namespace ConsulPets.Engine.Observing;

/// <summary>
/// Compares what the healthy servers of a set hold themselves, also while clients write. It compares again only after a
/// server has started.
/// </summary>
internal sealed class DataComparer(ClusterConnection cluster)
{
    private static readonly TimeSpan FirstCatchUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestFailure = TimeSpan.FromSeconds(30);

    private readonly HashSet<(string Uid, string Container)> guarded = [];
    private HashSet<(string Uid, string Container)> covered = [];
    private DataComparison last = new();
    private long? failingSince;
    private bool hasCompared;

    // Why a server had no room. A later attempt would only add garbage.
    private string? lackOfMemory;

    // The config entries that the only server of a set had before it restarted.
    private ServerData? alone;

    /// <summary>Whether a sample is enough for a server that reports a guarded start.</summary>
    public bool TrustsGuard { get; init; }

    /// <summary>Whether to find out <see cref="MeshIsChanging"/>, which can take two seconds.</summary>
    public bool WatchesMesh { get; init; }

    /// <inheritdoc cref="DataComparison.MeshIsChanging"/>
    public bool MeshIsChanging { get; set; }

    public bool LacksMemory => lackOfMemory is not null;

    private TimeSpan Failing => failingSince is { } since ? cluster.Clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Returns what is known about the servers of an observation, without a request.</summary>
    public DataComparison For(PetSetObservation set)
    {
        string[] same = [.. set.Pods.Where(IsCovered).Select(static pod => pod.Name)];
        ObservedPod? unknown = ReadOrder.Healthy(set).FirstOrDefault(pod => !IsCovered(pod));
        return last with
        {
            LacksMemory = LacksMemory,
            MeshIsChanging = MeshIsChanging,
            Guarded = [.. set.Pods.Where(IsGuarded).Select(static pod => pod.Name)],
            Compared = [.. last.Compared.Intersect(same)],
            Gaps = [.. last.Gaps.Where(gap => same.Contains(gap.Server))],
            Waiting = unknown is null ? null : last.Waiting ?? $"{unknown.Name} has just started",
        };
    }

    /// <summary>Compares what Consul can drop at its start, unless that is done.</summary>
    /// <returns>Whether it has sent requests, so that the observation is no longer fresh.</returns>
    public async Task<bool> CompareAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods = ReadOrder.Healthy(set);
        ObservedPod[] started = [.. pods.Where(pod => !IsCovered(pod))];
        if (started.Length == 0)
        {
            failingSince = null;
            return false;
        }

        DataComparison result;
        bool lacksToken = false;
        try
        {
            await ReadStartsAsync(set, started, cancellationToken);
            if (
                TrustsGuard
                && started.All(IsGuarded)
                && last.Gaps.Count == 0
                && await IsSampleSameAsync(set, cancellationToken)
            )
            {
                // A sample has no proxies, so it cannot rule out a mesh.
                last = For(set);
                last = last with
                {
                    Compared = [.. last.Compared, .. started.Select(static pod => pod.Name)],
                    HasMeshData = true,
                    Waiting = null,
                };
                Cover(pods);
                return true;
            }

            result = await ReadAsync(set, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            // A server that has just started can deny a token that it does not know yet.
            bool isDenied =
                exception.ErrorId is ErrorId.ConsulPermissionDenied or ErrorId.ConsulResultsFiltered
                && last.Compared.Count == 0;
            string problem = exception.Message.TrimEnd('.');
            result = isDenied ? new() { Obstacle = problem } : new() { Waiting = problem };

            // While ACLs are turned on, the token does not exist until a restarted server is the leader.
            bool turnsAclsOn = set.Workload.Protection is { Acl: ProtectionStage.Accepted };
            lacksToken = turnsAclsOn && exception.ErrorId == ErrorId.TokenNotYetValid;
        }

        // A guarded server takes no snapshot before it stops, so it can need long for its log.
        bool canBeLoading = covered.Count > 0 && started.All(IsGuarded) && !lacksToken;
        bool givesUp = Failing >= LongestFailure && !canBeLoading;
        result = result.Waiting is not null && givesUp ? new() { Obstacle = result.Waiting } : result;
        if (result.Waiting is null)
        {
            // An obstacle does not undo what is known about the servers that have kept running, and only a comparison
            // disproves a gap. Without memory, none can follow, and the update that raises the limit must go on.
            DataComparison known = For(set);
            last = result.Obstacle is null
                ? result
                : known with
                {
                    Obstacle = result.Obstacle,
                    Waiting = null,
                    Gaps =
                    [
                        .. result.Gaps.UnionBy(LacksMemory ? known.Gaps : last.Gaps, static gap =>
                            (gap.Server, gap.Item)
                        ),
                    ],
                };
            Cover(pods);
        }
        else
        {
            failingSince ??= cluster.Clock.GetTimestamp();
            last = last with { Waiting = result.Waiting };
        }

        return true;
    }

    private bool IsCovered(ObservedPod pod) => covered.Contains((pod.Uid, pod.ContainerId));

    private bool IsGuarded(ObservedPod pod) => guarded.Contains((pod.Uid, pod.ContainerId));

    private void Cover(ObservedPod[] pods)
    {
        covered = [.. pods.Select(static pod => (pod.Uid, pod.ContainerId))];
        failingSince = null;
    }

    private async Task ReadStartsAsync(
        PetSetObservation set,
        ObservedPod[] started,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] pods = [.. started.Where(pod => pod.HasGuard && !IsGuarded(pod))];
        ServerStart[] starts = await Task.WhenAll(
            pods.Select(pod => cluster.Agent(set.Workload, pod).StartAsync(cancellationToken))
        );
        guarded.UnionWith(
            pods.Where((_, index) => starts[index].IsGuarded).Select(static pod => (pod.Uid, pod.ContainerId))
        );
    }

    // Each attempt waits longer, because a server can be behind all the time.
    private DataReading NewReading(PetSetObservation set) =>
        new(cluster, set, new(cluster, set)) { LongestCatchUp = FirstCatchUp + Failing, Earlier = alone };

    // The servers must have applied the same writes. The config entries are the sample, if the token and the memory
    // allow it.
    private async Task<bool> IsSampleSameAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        DataReading reading = NewReading(set);
        await reading.StartAsync(cancellationToken);
        if (last.Obstacle is null)
        {
            await cluster.TryAsync(
                "cannot compare the config entries",
                () =>
                    reading.CompareAsync(
                        DataKinds.DroppableEntries,
                        reading.SizeOf(DataKinds.AllEntries),
                        cancellationToken
                    ),
                ErrorId.ConsulPermissionDenied,
                ErrorId.ConsulResultsFiltered,
                ErrorId.ServerLacksMemory
            );
        }

        alone ??= set.Workload.Replicas == 1 ? reading.Entries : null;
        last = last with { EntriesIndex = reading.Result.EntriesIndex };
        return reading.Result.Gaps.Count == 0;
    }

    private async Task<DataComparison> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        DataReading reading = NewReading(set);
        if (!hasCompared && await reading.CanBeFilteredAsync(cancellationToken))
        {
            return new() { Obstacle = DataReading.Unverifiable };
        }

        // This wait matters without a comparison too, because Consul hangs if it shuts down while it still applies its
        // log.
        await reading.StartAsync(cancellationToken);
        if (lackOfMemory is not null)
        {
            return new() { Obstacle = lackOfMemory };
        }

        try
        {
            await reading.CompareCatalogAsync(
                DataKinds.ServicesAndMeshChecks,
                DataKinds.DroppableEntries,
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ServerLacksMemory)
        {
            lackOfMemory = exception.Message.TrimEnd('.');
            return new() { Obstacle = lackOfMemory, Gaps = reading.Result.Gaps };
        }

        hasCompared = true;
        if (WatchesMesh && covered.Count == 0 && reading is { Result.HasMeshData: true, Pods.Length: > 1 })
        {
            MeshIsChanging = await cluster.TryAsync("cannot watch the service mesh", () =>
                reading.SeesChangeAsync(cancellationToken)
            );
        }

        alone ??= set.Workload.Replicas == 1 ? reading.Entries : null;
        return reading.Result;
    }
}
