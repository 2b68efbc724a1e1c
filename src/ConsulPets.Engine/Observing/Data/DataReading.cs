namespace ConsulPets.Engine.Observing;

/// <summary>
/// Reads the same pieces from the healthy servers, until it knows which differences no write can explain. It holds one
/// piece at a time.
/// </summary>
internal sealed class DataReading(ClusterConnection cluster, PetSetObservation set, LargeReader reader)
{
    public const string Unverifiable = "Consul does not report whether ACLs hide data from this token";

    private const int MostReadings = 4;
    private const int MostAttempts = 10;

    // The guess for servers without metrics.
    private const long BytesOfNode = 100_000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ShortestWatch = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Server, DataItem Item), DataGap> gaps = [];
    private readonly long created = cluster.Clock.GetTimestamp();
    private bool hasMeshData;
    private long? firstIndex;

    public LargeReader Reader => reader;

    public ObservedPod[] Pods { get; } = ReadOrder.Healthy(set);

    public IEnumerable<ConsulClient> Agents => Pods.Select(pod => cluster.Agent(set.Workload, pod));

    public bool HasNamespaces => set.Consul!.Members.All(static member => !member.IsServer || member.IsEnterprise);

    public Version? OldestVersion =>
        set.Consul!.Members.Where(static member => member.IsServer)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);

    /// <summary>How long a server can take to apply what the others have applied.</summary>
    public required TimeSpan LongestCatchUp { get; init; }

    /// <summary>
    /// How many readings in a row must show a gap. More than two are for a result that can lead to a reset.
    /// </summary>
    public int FewestReadings { get; init; } = 1;

    /// <summary>The config entries that the only server of a set had before it restarted.</summary>
    public ServerData? Earlier { get; init; }

    /// <summary>The config entries that the first server has now.</summary>
    public ServerData? Entries { get; private set; }

    /// <summary>Null if the servers report no metrics.</summary>
    public DataSizes? Sizes { get; private set; }

    /// <summary>The number of items that were compared so far.</summary>
    public int Items { get; private set; }

    public DataComparison Result =>
        new()
        {
            Compared = [.. set.Pods.Where(Pods.Contains).Select(static pod => pod.Name)],
            Gaps = [.. gaps.Values],
            HasMeshData = hasMeshData,
            EntriesIndex = set.Workload.Replicas == 1 ? Entries?.ConfigIndex : null,
        };

    /// <summary>Returns whether ACLs can hide data from the token without a sign in the response.</summary>
    public async Task<bool> CanBeFilteredAsync(CancellationToken cancellationToken) =>
        !await Agents.First().ReportsHidingAsync(set.Consul!.Members, cancellationToken)
        && await Agents.First().DeniesByDefaultAsync(cancellationToken);

    /// <summary>Waits until the servers have applied the same writes, and estimates their lists.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Task<DataSizes?> sizes = reader.SizesAsync(Pods, cancellationToken);
        await Task.WhenAll(CatchUpAsync(cancellationToken), sizes);
        Sizes = await sizes;
    }

    /// <summary>
    /// Returns whether clients have changed a service, a check, or a config entry since the reading began.
    /// </summary>
    public async Task<bool> SeesChangeAsync(CancellationToken cancellationToken)
    {
        TimeSpan rest = ShortestWatch - cluster.Clock.GetElapsedTime(created);
        await Task.Delay(rest > TimeSpan.Zero ? rest : TimeSpan.Zero, cluster.Clock, cancellationToken);
        return await Agents.First().LastMeshChangeAsync(cancellationToken) > firstIndex;
    }

    public ReadSize SizeOf(DataList list) => new(Sizes is null ? 0 : list.Bytes(Sizes));

    /// <summary>Returns the names of the items that any server has in a list, in ordinal order.</summary>
    public async Task<string[]> NamesAsync(DataList list, CancellationToken cancellationToken)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        await reader.ReadEachAsync(
            Pods,
            SizeOf(list),
            agent => agent.OwnListAsync(list, inAllNamespaces: false, Add, cancellationToken),
            cancellationToken
        );
        return [.. names.Order(StringComparer.Ordinal)];

        void Add(ReadOnlyMemory<byte> json) => Array.ForEach(list.Items(json), one => names.Add(one.Item.Name));
    }

    /// <summary>Compares the catalog and the config entries. If the catalog is small, both are one piece.</summary>
    /// <param name="catalog">A list of nodes with their instances.</param>
    public async Task CompareCatalogAsync(DataList catalog, DataList[] entries, CancellationToken cancellationToken)
    {
        string[] nodes =
            Sizes?.Catalog <= NodePieces.FirstPiece ? [] : await NamesAsync(DataKinds.Nodes, cancellationToken);
        Random.Shared.Shuffle(nodes);
        var pieces = new NodePieces(nodes, Sizes?.Catalog ?? nodes.Length * BytesOfNode);
        bool isSmall = pieces.Expected <= NodePieces.FirstPiece;
        bool hasPeers = Sizes?.Counts.Peerings is { } peerings
            ? peerings > 0
            : !isSmall && OldestVersion >= new Version(1, 13);
        string[] local = hasPeers ? ["PeerName == ``"] : [];
        if (isSmall)
        {
            await CompareAsync(
                [catalog.Where(local), .. entries],
                new(pieces.Expected + SizeOf(entries[0]).Bytes),
                cancellationToken
            );
        }
        else
        {
            while (pieces.Done < nodes.Length)
            {
                IReadOnlyList<string> next = pieces.Next();
                await CompareAsync(
                    [catalog.Where([NodePieces.Filter(next), .. local]).Cached()],
                    pieces.SizeOf(next.Count),
                    cancellationToken
                );
                pieces = pieces.After(next.Count, reader.Received);
            }

            await CompareAsync(entries, SizeOf(entries[0]), cancellationToken);
        }

        // Consul neither counts nor lists the nodes that it has imported from peers.
        if (hasPeers)
        {
            await CompareAsync(
                [catalog.Where("PeerName != ``")],
                new(Sizes?.Uncounted ?? 0, pieces.Expected / 2),
                cancellationToken
            );
        }
    }

    /// <summary>Compares one piece, and reads it again only if it differs.</summary>
    /// <returns>The lists that were not compared, because a server rejects the name of a key in their path.</returns>
    /// <exception cref="ConsulPetsException">
    /// A server has no room, does not return a list, or does not catch up.
    /// </exception>
    public async Task<IReadOnlyCollection<DataList>> CompareAsync(
        DataList[] lists,
        ReadSize size,
        CancellationToken cancellationToken
    )
    {
        var rejected = new HashSet<DataList>();
        IReadOnlyList<DataGap>? remaining = null;
        for (int reading = 1; ; reading++)
        {
            DataList[] accepted = [.. lists.Except(rejected)];
            ServerData[] copies = await reader.ReadEachAsync(
                Pods,
                size,
                agent => CopyAsync(agent, accepted, rejected, cancellationToken),
                cancellationToken
            );
            IReadOnlyList<DataGap> found =
                copies is [var only] && Earlier is not null
                    ? DataGap.Since(Earlier, only)
                    : DataGap.In(copies, Pods[^1].Name);
            (remaining, IReadOnlyList<DataGap> certain) = DataGap.Confirm(remaining, found);

            // An item that is still undecided after the last reading is being rewritten all the time.
            if (
                remaining.Count == 0
                || (certain.Count == remaining.Count && reading >= FewestReadings)
                || reading == MostReadings
            )
            {
                Add(certain, copies);
                return rejected;
            }

            size = size with { Bytes = reader.Received };
            await CatchUpAsync(cancellationToken);
        }
    }

    private void Add(IReadOnlyList<DataGap> certain, ServerData[] copies)
    {
        foreach (DataGap gap in certain)
        {
            gaps[(gap.Server, gap.Item)] = gap;
        }

        Items += copies.Max(static copy => copy.Items.Keys.Count(static item => item.Kind != DataItem.VirtualAddress));
        hasMeshData |= copies.Any(static copy => copy.HasMeshData);
        Entries = copies[0].ConfigIndex is null ? Entries : copies[0];
    }

    // Waits until each server has applied all writes that any server has applied now.
    private Task CatchUpAsync(CancellationToken cancellationToken)
    {
        long? newest = null;
        var lagging = new List<ConsulClient>(Agents);
        return new ClusterWaiter(cluster.Clock, LongestCatchUp) { Pause = static () => Interval }.WaitAsync(
            async () =>
            {
                (long Index, bool IsBusy)[] applied = await Task.WhenAll(
                    lagging.Select(agent => agent.AppliedAsync(cancellationToken))
                );
                newest ??= applied.Max(static one => one.Index);
                firstIndex ??= newest;
                lagging = [.. lagging.Where((_, index) => applied[index].Index < newest || applied[index].IsBusy)];
                return lagging.FirstOrDefault()?.Name;
            },
            static server =>
                new(ErrorId.ConsulBusy, $"{server} has not applied all writes yet.", "Retry in a minute.", server),
            cancellationToken
        );
    }

    private async Task<ServerData> CopyAsync(
        ConsulClient agent,
        DataList[] lists,
        HashSet<DataList> rejected,
        CancellationToken cancellationToken
    )
    {
        var items = new Dictionary<DataItem, DataVersion>();
        long? configIndex = null;
        foreach (DataList[] group in lists.Chunk(LargeReader.ParallelRequests))
        {
            (long? Index, bool IsRejected)[] answers = await Task.WhenAll(group.Select(ListAsync));
            rejected.UnionWith(group.Where((_, index) => answers[index].IsRejected));
            configIndex ??= answers
                .Where((_, index) => group[index].Path == DataKinds.Intentions)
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
                    return await agent.OwnListAsync(
                        list,
                        HasNamespaces,
                        json => Add(list.Items(json)),
                        cancellationToken
                    );
                }
                catch (ConsulPetsException exception)
                    when (exception.ErrorId == ErrorId.ConsulBusy && list.NamesKey && attempt < MostAttempts)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, cancellationToken);
                }
            }
        }

        void Add((DataItem Item, DataVersion Version)[] found)
        {
            lock (items)
            {
                Array.ForEach(found, one => items.TryAdd(one.Item, one.Version));
            }
        }
    }
}
