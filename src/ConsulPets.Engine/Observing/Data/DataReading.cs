namespace ConsulPets.Engine.Observing;

/// <summary>Reads the same lists from several servers, until it knows which differences no write can explain.</summary>
internal sealed class DataReading(ClusterConnection cluster, PetSetObservation set, ObservedPod[] pods)
{
    private const int MostReadings = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public ConsulClient[] Agents { get; } = [.. pods.Select(pod => cluster.Agent(set.Workload, pod))];

    public bool HasNamespaces { get; } = set.Consul!.Members.All(static member => !member.IsServer || member.IsEnterprise);

    /// <summary>How long a server can take to apply what the others have applied.</summary>
    public required TimeSpan LongestCatchUp { get; init; }

    /// <summary>How many readings in a row must show a gap. More than two are for a result that can lead to a reset.</summary>
    public int FewestReadings { get; init; } = 1;

    /// <summary>What the only server of a set had before it restarted.</summary>
    public ServerData? Earlier { get; init; }

    /// <summary>Returns whether ACLs can hide data from the token without a sign in the response.</summary>
    public async Task<bool> CanBeFilteredAsync(CancellationToken cancellationToken) =>
        !await Agents[0].ReportsHidingAsync(set.Consul!.Members, cancellationToken) && await Agents[0].DeniesByDefaultAsync(cancellationToken);

    /// <summary>Returns the gaps, and the last reading of each server.</summary>
    /// <exception cref="ConsulPetsException">A server does not return a list, or does not catch up.</exception>
    public async Task<(IReadOnlyList<DataGap> Gaps, ServerData[] Copies)> CompareAsync(DataList[] lists, CancellationToken cancellationToken)
    {
        var matcher = new ServerMatcher(set);
        string? leader = pods.FirstOrDefault(pod => matcher.IdOf(pod) == set.Consul!.Leader!.Id)?.Name;
        IReadOnlyList<DataGap>? remaining = null;
        for (int reading = 1; ; reading++)
        {
            ServerData[] copies = await Task.WhenAll(Agents.Select(agent => CopyAsync(agent, lists, cancellationToken)));
            IReadOnlyList<DataGap> gaps = copies is [var only] && Earlier is not null ? DataGap.Since(Earlier, only) : DataGap.In(copies, leader);
            (remaining, IReadOnlyList<DataGap> certain) = DataGap.Confirm(remaining, gaps);

            // An item that is still undecided after the last reading is being rewritten all the time.
            if (remaining.Count == 0 || (certain.Count == remaining.Count && reading >= FewestReadings) || reading == MostReadings)
            {
                return (certain, copies);
            }

            await CatchUpAsync(cancellationToken);
        }
    }

    /// <summary>Waits until each server has applied all writes that any server has applied now.</summary>
    public Task CatchUpAsync(CancellationToken cancellationToken)
    {
        long? newest = null;
        var lagging = new List<ConsulClient>(Agents);
        return new ClusterWaiter(cluster.Clock, LongestCatchUp) { Pause = static () => Interval }.WaitAsync(
            async () =>
            {
                (long Index, bool IsBusy)[] applied = await Task.WhenAll(lagging.Select(agent => agent.AppliedAsync(cancellationToken)));
                newest ??= applied.Max(static one => one.Index);
                lagging = [.. lagging.Where((_, place) => applied[place].Index < newest || applied[place].IsBusy)];
                return lagging.FirstOrDefault()?.Name;
            },
            static server => new(ErrorId.ConsulBusy, $"{server} has not applied all writes yet.", "Retry in a minute.", server),
            cancellationToken
        );
    }

    private async Task<ServerData> CopyAsync(ConsulClient agent, DataList[] lists, CancellationToken cancellationToken)
    {
        var items = new Dictionary<DataItem, DataVersion>();
        long?[] indexes = await Task.WhenAll(lists.Select(list => agent.OwnListAsync(list, HasNamespaces, json => Add(list.Items(json)), cancellationToken)));
        return new(agent.Name, items) { ConfigIndex = indexes.Where((_, place) => lists[place].Path == DataKinds.Intentions).FirstOrDefault() };

        void Add((DataItem Item, DataVersion Version)[] found)
        {
            lock (items)
            {
                Array.ForEach(found, one => items.TryAdd(one.Item, one.Version));
            }
        }
    }
}
