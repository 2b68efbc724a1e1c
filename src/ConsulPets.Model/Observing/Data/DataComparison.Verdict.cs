namespace ConsulPets.Observing;

/// <content>Whose data is right. Rollouts, the check 'Data', and Move-ConsulLeader all follow this verdict.</content>
internal sealed partial record DataComparison
{
    /// <summary>
    /// The servers that hold the same data, if they are more than half of those that were compared. Otherwise empty.
    /// </summary>
    public IReadOnlyList<string> Majority
    {
        get
        {
            foreach (string server in ComparedServers)
            {
                IReadOnlyList<string> matchingServers = [.. ComparedServers.Where(other => AreSame(server, other))];
                if (IsMajority(matchingServers.Count))
                {
                    return matchingServers;
                }
            }

            return [];
        }
    }

    /// <summary>
    /// Whether most servers hold the same data, and no other server has more. Then only the others can be wrong.
    /// </summary>
    public bool HasCompleteMajority => Majority is [var first, ..] && !Gaps.Any(gap => gap.Server == first);

    /// <summary>
    /// The servers that lack data. A server that has only assigned other virtual IP addresses is not among them.
    /// </summary>
    public IReadOnlyList<string> IncompleteServers =>
        [.. Losses.Select(static gap => gap.Server).Distinct().Order(PodNameComparer.Instance)];

    /// <summary>The servers that are certainly right: they lack nothing, and cannot have missed a deletion.</summary>
    public IEnumerable<string> CompleteServers =>
        ComparedServers.Except(IncompleteServers).Where(server => !IsOutvoted(server));

    private IEnumerable<DataGap> Losses => Gaps.Where(static gap => gap.Item.Kind != DataItem.VirtualAddress);

    /// <summary>Returns whether a server lacks data, has other virtual IP addresses, or is outvoted.</summary>
    public bool Differs(string server) => Gaps.Any(gap => gap.Server == server) || IsOutvoted(server);

    /// <summary>
    /// Returns whether a server has an item that most servers lack. They can all have dropped it, or this server has
    /// missed its deletion.
    /// </summary>
    public bool IsOutvoted(string server) => FindExtraItems(server).Any();

    /// <summary>
    /// Returns whether a server lacks data that another server has. That is unknown for a server that was not compared.
    /// </summary>
    public bool IsBehind(string server, string other) =>
        (ComparedServers.Contains(other) || LacksMemory) && FindLostItems(server).Except(FindLostItems(other)).Any();

    /// <summary>
    /// Returns a number that is lowest for the best successors: those with all that the leader has, and among them
    /// those of the majority.
    /// </summary>
    public int RankAsSuccessor(string server, string leader)
    {
        if (IsBehind(server, leader))
        {
            return 3;
        }

        // The majority can lack a write too, but then the clients see no change.
        if (Gaps.Count == 0 || Majority.Contains(server))
        {
            return 0;
        }

        return ComparedServers.Contains(server) && !IncompleteServers.Contains(server) ? 1 : 2;
    }

    /// <summary>
    /// Returns how a server differs: <c>consul-2 lacks the current version of service-intentions 'db'</c>.
    /// </summary>
    public string Describe(string server)
    {
        if (!IncompleteServers.Contains(server) && IsOutvoted(server))
        {
            return $"{server} has what most servers lack: {DescribeItems(FindExtraItems(server))}";
        }

        IEnumerable<DataGap> gaps = IncompleteServers.Contains(server) ? Losses : Gaps;
        IEnumerable<DataItem> items = gaps.Where(gap => gap.Server == server).Select(static gap => gap.Item);
        return $"{server} lacks the current version of {DescribeItems(items)}";
    }

    private static string DescribeItems(IEnumerable<DataItem> items)
    {
        var configEntries = new List<string>();
        var otherItems = new List<string>();
        foreach (DataItem item in items)
        {
            List<string> names = item.IsConfigEntry ? configEntries : otherItems;
            names.Add(item.ToString());
        }

        return Phrases.List([.. configEntries, .. otherItems]);
    }

    private bool IsMajority(int serverCount) => serverCount * 2 > ComparedServers.Count;

    private IEnumerable<DataItem> FindLostItems(string server) =>
        Losses.Where(gap => gap.Server == server).Select(static gap => gap.Item);

    private bool AreSame(string server, string other)
    {
        Dictionary<DataItem, DataVersion?> versionByItem = Gaps.Where(gap => gap.Server == server)
            .ToDictionary(static gap => gap.Item, static gap => gap.Actual);
        DataGap[] otherGaps = [.. Gaps.Where(gap => gap.Server == other)];
        return versionByItem.Count == otherGaps.Length
            && otherGaps.All(gap =>
                versionByItem.TryGetValue(gap.Item, out DataVersion? version) && AreSame(version, gap.Actual)
            );
    }

    private static bool AreSame(DataVersion? version, DataVersion? other) =>
        version is { } first && other is { } second ? first.IsSameAs(second) : version == other;

    // Returns the items that a server has, but most servers lack.
    private IEnumerable<DataItem> FindExtraItems(string server)
    {
        if (!ComparedServers.Contains(server))
        {
            return [];
        }

        return Losses
            .Where(gap => gap.Actual is null && ComparedServers.Contains(gap.Server))
            .GroupBy(static gap => gap.Item, static gap => gap.Server)
            .Where(serversWithoutItem => IsMajority(serversWithoutItem.Count()) && !serversWithoutItem.Contains(server))
            .Select(static serversWithoutItem => serversWithoutItem.Key);
    }
}
