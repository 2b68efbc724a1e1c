namespace ConsulPets.Engine.Observing;

/// <summary>
/// Reads the same batches from the healthy servers, until it knows which differences no write can explain. It holds one
/// batch at a time.
/// </summary>
internal sealed class DataBatchReader(ClusterConnection cluster, PetSetObservation set, LargeReader reader)
{
    public const string UnverifiableAclsReason = "Consul does not report whether ACLs hide data from this token";

    private const int MaxReads = 4;
    private const int MaxAttempts = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // A small set is read so fast that a busy mesh could seem idle. The command waits for this time, so it is short.
    private static readonly TimeSpan MinWatchTime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Server, DataItem Item), DataGap> gaps = [];
    private readonly long createdAt = cluster.Clock.GetTimestamp();
    private bool hasMeshData;
    private long? firstIndex;

    public LargeReader Reader => reader;

    public ObservedPod[] Pods { get; init; } = ReadOrder.GetHealthyPods(set);

    public IEnumerable<ConsulClient> Agents => Pods.Select(pod => cluster.Agent(set.Workload, pod));

    public bool HasNamespaces => set.Consul!.Members.All(static member => !member.IsServer || member.IsEnterprise);

    public Version? OldestVersion =>
        set.Consul!.Members.Where(static member => member.IsServer)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);

    /// <summary>How long a server can take to apply what the others have applied.</summary>
    public required TimeSpan CatchUpTimeout { get; init; }

    /// <summary>
    /// How many readings in a row must show a gap. More than two are for a result that can lead to a reset.
    /// </summary>
    public int MinReads { get; init; } = 1;

    /// <summary>The config entries that the only server of a set had before it restarted.</summary>
    public ServerData? PreviousEntries { get; init; }

    /// <summary>The config entries that the first server has now.</summary>
    public ServerData? Entries { get; private set; }

    /// <summary>Null if the servers report no metrics.</summary>
    public DataSizes? Sizes { get; private set; }

    /// <summary>The number of items that were compared so far.</summary>
    public int ItemCount { get; private set; }

    public DataComparison Result =>
        new()
        {
            ComparedServers = [.. set.Pods.Where(Pods.Contains).Select(static pod => pod.Name)],
            Gaps = [.. gaps.Values],
            HasMeshData = hasMeshData,
            EntriesIndex = set.Workload.Replicas == 1 ? Entries?.ConfigIndex : null,
        };

    /// <summary>Returns whether ACLs can hide data from the token without a sign in the response.</summary>
    public async Task<bool> CanBeFilteredAsync(CancellationToken cancellationToken) =>
        !await Agents.First().CanDetectFilteringAsync(set.Consul!.Members, cancellationToken)
        && await Agents.First().DeniesByDefaultAsync(cancellationToken);

    /// <summary>Waits until the servers have applied the same writes, and estimates their lists.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Task<DataSizes?> sizesTask = reader.EstimateSizesAsync(Pods, cancellationToken);
        await Task.WhenAll(WaitForCatchUpAsync(cancellationToken), sizesTask);
        Sizes = await sizesTask;
    }

    /// <summary>
    /// Returns whether clients have changed a service, a check, or a config entry since the reading began.
    /// </summary>
    public async Task<bool> HasMeshChangedAsync(CancellationToken cancellationToken)
    {
        TimeSpan remainingTime = MinWatchTime - cluster.Clock.GetElapsedTime(createdAt);
        await Task.Delay(
            remainingTime > TimeSpan.Zero ? remainingTime : TimeSpan.Zero,
            cluster.Clock,
            cancellationToken
        );
        long? lastChangeIndex = await Agents.First().ReadLastMeshChangeAsync(cancellationToken);
        return lastChangeIndex is not null && firstIndex is not null && lastChangeIndex.Value > firstIndex.Value;
    }

    public ReadSize EstimateSize(DataList list) => new(Sizes is null ? 0 : list.EstimateBytes(Sizes));

    /// <summary>Returns the names of the items that any server has in a list, in ordinal order.</summary>
    public async Task<string[]> ReadNamesAsync(DataList list, CancellationToken cancellationToken)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        await reader.ReadEachAsync(
            Pods,
            EstimateSize(list),
            agent => agent.ReadLocalListAsync(list, inAllNamespaces: false, Add, cancellationToken),
            cancellationToken
        );
        return [.. names.Order(StringComparer.Ordinal)];

        void Add(ReadOnlyMemory<byte> json) =>
            Array.ForEach(list.ParseItems(json), entry => names.Add(entry.Item.Name));
    }

    /// <summary>Compares the catalog and the config entries. If the catalog is small, both are one batch.</summary>
    /// <param name="catalog">A list of nodes with their instances.</param>
    public async Task CompareCatalogAsync(DataList catalog, DataList[] entries, CancellationToken cancellationToken)
    {
        bool isKnownToBeSmall = Sizes is { Catalog: <= NodeBatches.FirstBatchBytes };
        string[] nodes = isKnownToBeSmall ? [] : await ReadNamesAsync(DataKinds.Nodes, cancellationToken);
        var batches = NodeBatches.Create(nodes, Sizes);
        bool isSmall = batches.ExpectedBytes <= NodeBatches.FirstBatchBytes;
        bool supportsPeering = OldestVersion is { } version && version >= new Version(1, 13);
        bool hasPeers = Sizes?.Counts.Peerings is { } peerings ? peerings > 0 : !isSmall && supportsPeering;
        string[] localFilters = hasPeers ? ["PeerName == ``"] : [];
        if (isSmall)
        {
            var size = new ReadSize(batches.ExpectedBytes + EstimateSize(entries[0]).Bytes);
            await CompareAsync([catalog.Where(localFilters), .. entries], size, cancellationToken);
        }
        else
        {
            while (batches.ReadCount < nodes.Length)
            {
                IReadOnlyList<string> batchNodes = batches.GetNextBatch();
                DataList batch = catalog
                    .Where([NodeBatches.CreateFilter(batchNodes), .. localFilters])
                    .WithParseCache();
                await CompareAsync([batch], batches.EstimateSize(batchNodes.Count), cancellationToken);
                batches = batches.Advance(batchNodes.Count, reader.ReceivedBytes);
            }

            await CompareAsync(entries, EstimateSize(entries[0]), cancellationToken);
        }

        // Consul neither counts nor lists the nodes that it has imported from peers.
        if (hasPeers)
        {
            await CompareAsync(
                [catalog.Where("PeerName != ``")],
                new ReadSize(Sizes?.UncountedList ?? 0, batches.ExpectedBytes / 2),
                cancellationToken
            );
        }
    }

    /// <summary>Compares one batch, and reads it again only if it differs.</summary>
    /// <returns>The lists that were not compared, because a server rejects the name of a key in their path.</returns>
    /// <exception cref="ConsulPetsException">
    /// A server has too little free memory, does not return a list, or does not catch up.
    /// </exception>
    public async Task<IReadOnlyCollection<DataList>> CompareAsync(
        DataList[] lists,
        ReadSize size,
        CancellationToken cancellationToken
    )
    {
        var rejectedLists = new HashSet<DataList>();
        IReadOnlyList<DataGap>? remainingGaps = null;
        for (int reading = 1; ; reading++)
        {
            DataList[] acceptedLists = [.. lists.Except(rejectedLists)];
            ServerData[] copies = await reader.ReadEachAsync(
                Pods,
                size,
                agent => ReadServerDataAsync(agent, acceptedLists, rejectedLists, cancellationToken),
                cancellationToken
            );
            IReadOnlyList<DataGap> currentGaps =
                copies is [var onlyCopy] && PreviousEntries is not null
                    ? DataGap.FindLostSince(PreviousEntries, onlyCopy)
                    : DataGap.FindAll(copies, Pods[^1].Name);
            (remainingGaps, IReadOnlyList<DataGap> confirmedGaps) = DataGap.Confirm(remainingGaps, currentGaps);
            bool areAllConfirmed = confirmedGaps.Count == remainingGaps.Count && reading >= MinReads;

            // An item that is still undecided after the last reading is being rewritten all the time.
            if (remainingGaps.Count == 0 || areAllConfirmed || reading == MaxReads)
            {
                Add(confirmedGaps, copies);
                return rejectedLists;
            }

            size = size with { Bytes = reader.ReceivedBytes };
            await WaitForCatchUpAsync(cancellationToken);
        }
    }

    private void Add(IReadOnlyList<DataGap> confirmedGaps, ServerData[] copies)
    {
        foreach (DataGap gap in confirmedGaps)
        {
            gaps[(gap.Server, gap.Item)] = gap;
        }

        ItemCount += copies.Max(static copy =>
            copy.Items.Keys.Count(static item => item.Kind != DataItem.VirtualAddress)
        );
        hasMeshData |= copies.Any(static copy => copy.HasMeshData);
        if (copies[0].ConfigIndex is not null)
        {
            Entries = copies[0];
        }
    }

    // Waits until each server has applied all writes that any server has applied now.
    private Task WaitForCatchUpAsync(CancellationToken cancellationToken)
    {
        long? targetIndex = null;
        var laggingAgents = new List<ConsulClient>(Agents);
        var waiter = new ClusterWaiter(cluster.Clock, CatchUpTimeout) { PollInterval = static () => Interval };
        return waiter.WaitAsync(FindLaggingServerAsync, CreateTimeoutError, cancellationToken);

        async Task<string?> FindLaggingServerAsync()
        {
            (long Index, bool IsBusy)[] states = await Task.WhenAll(
                laggingAgents.Select(agent => agent.ReadAppliedIndexAsync(cancellationToken))
            );
            targetIndex ??= states.Max(static state => state.Index);
            firstIndex ??= targetIndex;
            laggingAgents =
            [
                .. laggingAgents.Where((_, index) => states[index].Index < targetIndex.Value || states[index].IsBusy),
            ];
            return laggingAgents.FirstOrDefault()?.Name;
        }

        static ConsulPetsException CreateTimeoutError(string server) =>
            new(ErrorId.ConsulBusy, $"{server} has not applied all writes yet.", "Retry in a minute.", server);
    }

    private async Task<ServerData> ReadServerDataAsync(
        ConsulClient agent,
        DataList[] lists,
        HashSet<DataList> rejectedLists,
        CancellationToken cancellationToken
    )
    {
        var items = new Dictionary<DataItem, DataVersion>();
        long? configIndex = null;
        foreach (DataList[] group in lists.Chunk(LargeReader.ParallelRequests))
        {
            (long? Index, bool IsRejected)[] answers = await Task.WhenAll(group.Select(ListAsync));
            rejectedLists.UnionWith(group.Where((_, index) => answers[index].IsRejected));
            configIndex ??= answers
                .Where((_, index) => group[index].Path == DataKinds.IntentionsPath)
                .FirstOrDefault()
                .Index;
        }

        return new(agent.Name, items) { ConfigIndex = configIndex };

        // The keys need so many requests that they can reach a rate limit.
        async Task<(long? Index, bool IsRejected)> ListAsync(DataList list)
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    return await agent.ReadLocalListAsync(
                        list,
                        HasNamespaces,
                        json => Add(list.ParseItems(json)),
                        cancellationToken
                    );
                }
                catch (ConsulPetsException exception)
                    when (exception.ErrorId == ErrorId.ConsulBusy && list.HasKeyInPath && attempt < MaxAttempts)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, cancellationToken);
                }
            }
        }

        void Add((DataItem Item, DataVersion Version)[] newItems)
        {
            lock (items)
            {
                foreach ((DataItem item, DataVersion version) in newItems)
                {
                    items.TryAdd(item, version);
                }
            }
        }
    }
}
