namespace ConsulPets;

/// <summary>Records of a snapshot that belong together, such as the keys with one prefix.</summary>
public sealed record ConsulSnapshotGroup
{
    /// <summary>Key, Service, Check, Node, Token, ConfigEntry, or the name of another type of record.</summary>
    public required string Kind { get; init; }

    /// <summary>
    /// The prefix of the keys, the service, the auth method of the tokens, or the kind of the config entries. Empty for
    /// the other kinds.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>The number of records.</summary>
    public required long Count { get; init; }

    /// <summary>The bytes of the records, before compression.</summary>
    public required long Size { get; init; }

    /// <summary>The part of all bytes, from 0 to 1.</summary>
    public required double Share { get; init; }

    /// <summary>With -Since, the change of the size in bytes.</summary>
    public long? Growth { get; init; }

    /// <summary>With -Since, the change of the number of records.</summary>
    public long? CountGrowth { get; init; }
}
