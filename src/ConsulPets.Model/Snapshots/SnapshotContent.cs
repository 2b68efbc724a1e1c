namespace ConsulPets.Snapshots;

/// <summary>What a snapshot contains, as far as it could be read.</summary>
internal sealed record SnapshotContent
{
    public const string BuiltInCA = "consul";

    public long Index { get; init; }

    public long Term { get; init; }

    public DateTimeOffset? Time { get; init; }

    /// <summary>The SHA-256 of its records.</summary>
    public string? Checksum { get; init; }

    public string? Datacenter { get; init; }

    /// <summary>The newest Consul version among the servers in the catalog.</summary>
    public Version? ConsulVersion { get; init; }

    /// <summary>The names of the Consul servers in the catalog.</summary>
    public IReadOnlyCollection<string> Servers { get; init; } = [];

    /// <summary>The node IDs of the servers in its Raft configuration.</summary>
    public IReadOnlyCollection<string> ServerIds { get; init; } = [];

    /// <summary>The name that the first leader gave to the service mesh. Null if the mesh was never on.</summary>
    public string? TrustDomain { get; init; }

    /// <summary>The number of records by type.</summary>
    public IReadOnlyDictionary<byte, int> Records { get; init; } = new Dictionary<byte, int>();

    /// <summary>The kinds of its configuration entries.</summary>
    public IReadOnlyCollection<string> EntryKinds { get; init; } = [];

    /// <summary>The number of service instances.</summary>
    public int Services { get; init; }

    /// <summary>
    /// The provider of the service mesh's CA: <see cref="BuiltInCA"/>, <c>vault</c>, or <c>aws-pca</c>. Null if there
    /// is none.
    /// </summary>
    public string? CAProvider => CASettings?.Provider;

    public MeshCASettings? CASettings { get; init; }

    /// <summary>Why the snapshot cannot be used, as part of a sentence. Null if it is complete and unchanged.</summary>
    public string? Problem { get; init; }

    public int Count(byte type) => Records.GetValueOrDefault(type);

    /// <summary>Returns the names of the record types on which a server would crash.</summary>
    public string[] GetUnreadableTypes(ConsulBuild build)
    {
        IEnumerable<string> recordTypes = Records
            .Keys.Order()
            .Where(type => !ConsulVersions.CanRead(build, type) && !IsReadableCommunityRecord(build, type))
            .Select(SnapshotRecordType.GetName);
        IEnumerable<string> newerEntryKinds = ConsulVersions
            .Entries.Where(row => row.Series > build.Series && !IsFromSameOrOlderSeries(build))
            .SelectMany(static row => row.Kinds);
        return [.. recordTypes, .. newerEntryKinds.Intersect(EntryKinds)];
    }

    /// <summary>Returns the object that users see.</summary>
    /// <param name="path">The full path of the file.</param>
    /// <param name="size">Its size in bytes.</param>
    public ConsulSnapshot ToSnapshot(string path, long size) =>
        new()
        {
            Path = path,
            PetSet = PodNaming.FindSetName(Servers),
            Datacenter = Datacenter,
            ConsulVersion = ConsulVersion?.ToString(),
            Time = Time?.LocalDateTime,
            Index = Index,
            Term = Term,
            Size = size,
            Keys = Count(SnapshotRecordType.Key),
            Services = Services,
            Tokens = Count(SnapshotRecordType.Token),
            Records = Records
                .OrderBy(static pair => pair.Key)
                .ToDictionary(static pair => SnapshotRecordType.GetName(pair.Key), static pair => pair.Value),
            IsValid = Problem is null,
            Problem = Problem,
        };

    // Whatever the tables say, a series reads what it or an earlier one has written.
    private bool IsFromSameOrOlderSeries(ConsulBuild build) =>
        ConsulVersion is { } snapshotVersion && new ConsulBuild(snapshotVersion).Series <= build.Series;

    // Only its records show that a snapshot is from Consul Enterprise. The highest bit of a type is a flag.
    private bool IsReadableCommunityRecord(ConsulBuild build, byte type) =>
        IsFromSameOrOlderSeries(build) && type % 128 < ConsulVersions.FirstEnterpriseRecord;
}
