namespace ConsulPets.Security;

/// <summary>The keys in the set's Secret.</summary>
/// <param name="Current">The key that servers start with.</param>
/// <param name="Next">The new key of an unfinished rotation.</param>
/// <param name="Previous">The key that an unfinished rotation still has to remove.</param>
internal sealed record StoredGossipKeys(string Current, string? Next, string? Previous)
{
    /// <inheritdoc cref="GossipKeyUse.IsKeyringOutdated"/>
    public bool IsKeyringOutdated { get; init; }
}

internal sealed record GossipKeyObservation(
    PetSetObservation Set,
    IReadOnlyList<GossipPool> Pools,
    StoredGossipKeys StoredKeys
)
{
    /// <summary>
    /// The other sets of the Consul cluster that have their own Secret, by their full names. Null for one whose key
    /// cannot be changed.
    /// </summary>
    public IReadOnlyDictionary<string, StoredGossipKeys?> OtherSets { get; init; } =
        new Dictionary<string, StoredGossipKeys?>();

    /// <summary>The entry of the Secret that client agents can mount.</summary>
    public string AgentEntry { get; init; } = string.Empty;

    /// <summary>The key with which all members encrypt. Null if they use several.</summary>
    public string? KeyInUse =>
        Pools.FirstOrDefault()?.PrimaryKeys?.Keys.FirstOrDefault(key => Pools.All(pool => pool.IsPrimaryOnAll(key)));
}
