using static System.FormattableString;

namespace ConsulPets.Observing;

/// <summary>Whether the healthy servers of a set hold the same services and config entries.</summary>
internal sealed record DataComparison
{
    private const int MostNamed = 3;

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

    /// <summary>Returns whether a server lacks data, or has other virtual IP addresses.</summary>
    public bool Differs(string server) => Gaps.Any(gap => gap.Server == server);

    /// <summary>Returns what a server lacks: <c>consul-2 lacks the current version of service-intentions 'db' and 4 other items</c>.</summary>
    public string Describe(string server)
    {
        IEnumerable<DataGap> gaps = Incomplete.Contains(server) ? Losses : Gaps;
        string[] items = [.. gaps.Where(gap => gap.Server == server).Select(static gap => gap.Item.ToString()).Order(StringComparer.Ordinal)];
        string[] named = items.Length > MostNamed + 1 ? [.. items[..MostNamed], Invariant($"{items.Length - MostNamed} other items")] : items;
        return $"{server} lacks the current version of {Phrases.List(named)}";
    }
}
