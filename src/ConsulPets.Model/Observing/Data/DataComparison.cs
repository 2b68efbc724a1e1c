namespace ConsulPets.Observing;

/// <summary>Whether the healthy servers of a set hold the same services and config entries.</summary>
internal sealed record DataComparison
{
    /// <summary>The servers that were compared since they last started.</summary>
    public IReadOnlyCollection<string> Compared { get; init; } = [];

    /// <summary>Why the other healthy servers are not compared yet. Null if there are none.</summary>
    public string? Waiting { get; init; }

    /// <summary>Why the servers cannot be compared, for example a missing permission. Null if they can.</summary>
    public string? Obstacle { get; init; }

    public IReadOnlyList<DataGap> Gaps { get; init; } = [];

    /// <inheritdoc cref="ServerData.HasMeshData"/>
    public bool HasMeshData { get; init; }

    /// <summary>The servers that lack data. A server that has only assigned other virtual IP addresses is not among them.</summary>
    public IReadOnlyList<string> Incomplete => [.. Losses.Select(static gap => gap.Server).Distinct().Order(PetNameOrder.Instance)];

    private IEnumerable<DataGap> Losses => Gaps.Where(static gap => gap.Item.Kind != DataItem.VirtualAddress);

    /// <summary>Returns whether a server lacks data, has other virtual IP addresses, or is outvoted.</summary>
    public bool Differs(string server) => Gaps.Any(gap => gap.Server == server) || IsOutvoted(server);

    /// <summary>Returns whether a server has an item that most servers lack. They can all have dropped it, or this server has missed its deletion.</summary>
    public bool IsOutvoted(string server) => Extras(server).Any();

    /// <summary>Returns how a server differs: <c>consul-2 lacks the current version of service-intentions 'db'</c>.</summary>
    public string Describe(string server)
    {
        if (!Incomplete.Contains(server) && IsOutvoted(server))
        {
            return $"{server} has what most servers lack: {Names(Extras(server))}";
        }

        IEnumerable<DataGap> gaps = Incomplete.Contains(server) ? Losses : Gaps;
        return $"{server} lacks the current version of {Names(gaps.Where(gap => gap.Server == server).Select(static gap => gap.Item))}";
    }

    private static string Names(IEnumerable<DataItem> items) =>
        Phrases.List([.. items.OrderByDescending(static item => item.IsConfigEntry).Select(static item => item.ToString())]);

    private IEnumerable<DataItem> Extras(string server) =>
        from gap in Losses
        where gap.Own is null && Compared.Contains(server)
        group gap.Server by gap.Item into lacking
        where lacking.Count() * 2 > Compared.Count && !lacking.Contains(server)
        select lacking.Key;
}
