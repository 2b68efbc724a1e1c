namespace ConsulPets.Consul;

/// <summary>The keys of one gossip pool, as Consul's keyring API reports them.</summary>
/// <param name="Keys">How many members have each key. Secret.</param>
/// <param name="PrimaryKeys">How many members encrypt with each key. Null before Consul 1.8. Secret.</param>
/// <param name="Problem">The errors of members that did not report their keys.</param>
internal sealed record GossipPool(
    bool IsWan,
    string Datacenter,
    int Nodes,
    IReadOnlyDictionary<string, int> Keys,
    IReadOnlyDictionary<string, int>? PrimaryKeys,
    string? Problem
)
{
    /// <summary>The admin partition (Consul Enterprise). Empty for the default one.</summary>
    public string Partition { get; init; } = string.Empty;

    /// <summary>The network segment (Consul Enterprise). Empty for the default one.</summary>
    public string Segment { get; init; } = string.Empty;

    /// <summary>Whether the pool is a partition or a segment, whose members a server lists only on request.</summary>
    public bool IsSeparate => Partition.Length > 0 || Segment.Length > 0;

    /// <summary>The members of a separate pool.</summary>
    public IReadOnlyList<ObservedMember> Members { get; init; } = [];

    public bool IsInstalledOnAll(string key) => Keys.GetValueOrDefault(key) >= Nodes;

    public bool IsPrimaryOnAll(string key) => PrimaryKeys is not null && PrimaryKeys.GetValueOrDefault(key) >= Nodes;

    public string Name =>
        this switch
        {
            { IsWan: true } => "the WAN pool",
            { Segment.Length: > 0 } => $"the segment '{Segment}'",
            { Partition.Length: > 0 } => $"the partition '{Partition}'",
            _ => "the LAN pool",
        };
}
