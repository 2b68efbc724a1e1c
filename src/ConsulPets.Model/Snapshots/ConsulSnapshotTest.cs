namespace ConsulPets;

/// <summary>The result of restoring a snapshot into a temporary server.</summary>
public sealed record ConsulSnapshotTest : ClusterObject
{
    /// <summary>The full path of the snapshot file, or the name of the backup.</summary>
    public required string Path { get; init; }

    /// <summary>The pet set whose Consul version was tested.</summary>
    public required string PetSet { get; init; }

    /// <summary>The image of the temporary server.</summary>
    public required string Image { get; init; }

    /// <summary>The number of keys in the snapshot.</summary>
    public int Keys { get; init; }

    /// <summary>The number of service instances in the snapshot.</summary>
    public int Services { get; init; }

    /// <summary>The number of ACL tokens in the snapshot.</summary>
    public int Tokens { get; init; }

    /// <summary>Whether the server restored everything that users wrote.</summary>
    public required bool IsValid { get; init; }

    /// <summary>Why the snapshot cannot be restored. Null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>The number of records of each type.</summary>
    public IReadOnlyList<ConsulRecordCount> Records
    {
        get;
        init => field = value as ResultList<ConsulRecordCount> ?? new(value);
    } = new ResultList<ConsulRecordCount>(null);

    /// <inheritdoc/>
    public override string ToString() => Path;
}

/// <summary>The number of records of one type.</summary>
/// <param name="Type">The type, as <c>consul snapshot inspect</c> names it.</param>
/// <param name="Snapshot">The number in the snapshot.</param>
/// <param name="Restored">
/// The number in the temporary server. It adds records of its own, and removes nodes that it cannot reach.
/// </param>
/// <param name="PetSet">The number in the running pet set. Null if it was not asked.</param>
public sealed record ConsulRecordCount(string Type, int Snapshot, int? Restored, int? PetSet)
{
    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Type} {Snapshot}");
}
