namespace ConsulPets;

/// <summary>A snapshot file: everything that Consul's servers store, with secrets. Treat it like a Secret.</summary>
public sealed record ConsulSnapshot : ClusterObject
{
    /// <summary>The full path of the file.</summary>
    public required string Path { get; init; }

    /// <summary>
    /// The file with the manifest of the pet set. Only an uploaded backup that was just saved has one.
    /// </summary>
    public string? ManifestPath { get; init; }

    /// <summary>
    /// The pet set that the snapshot was saved from, or the one that the names of its servers suggest. Null if unknown.
    /// </summary>
    public string? PetSet { get; init; }

    /// <summary>The Consul datacenter. Null if unknown.</summary>
    public string? Datacenter { get; init; }

    /// <summary>The newest Consul version among the servers that the snapshot contains. Null if unknown.</summary>
    public string? ConsulVersion { get; init; }

    /// <summary>When the snapshot was taken. Null if unknown.</summary>
    public DateTime? Time { get; init; }

    /// <summary>The index of the last Raft log entry in the snapshot.</summary>
    public long Index { get; init; }

    /// <summary>The Raft term of that entry.</summary>
    public long Term { get; init; }

    /// <summary>The size of the file in bytes.</summary>
    public long Size { get; init; }

    /// <summary>The number of keys.</summary>
    public int Keys { get; init; }

    /// <summary>The number of service instances.</summary>
    public int Services { get; init; }

    /// <summary>The number of ACL tokens.</summary>
    public int Tokens { get; init; }

    /// <summary>The number of records of each type, named as <c>consul snapshot inspect</c> does.</summary>
    public IReadOnlyDictionary<string, int> Records
    {
        get;
        init => field = new ResultDictionary<int>(value);
    } = new ResultDictionary<int>(null);

    /// <summary>Whether the file is complete and its checksums are correct.</summary>
    public required bool IsValid { get; init; }

    /// <summary>Why the file is not valid. Null if it is.</summary>
    public string? Problem { get; init; }

    /// <summary>What a snapshot that was just saved can lack, because no server that responded had all data.</summary>
    public string? MissingData { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Path;
}
