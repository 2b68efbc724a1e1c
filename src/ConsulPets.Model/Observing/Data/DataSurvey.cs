namespace ConsulPets.Observing;

/// <summary>The comparison of every kind of data, with what the choice of a remedy needs.</summary>
internal sealed record DataSurvey
{
    public DataComparison Comparison { get; init; } = new();

    /// <summary>The number of items that were compared.</summary>
    public int ItemCount { get; init; }

    /// <summary>The index of each server's last Raft snapshot. A restart applies only later writes again.</summary>
    public IReadOnlyDictionary<string, long> SnapshotIndexes { get; init; } = new Dictionary<string, long>();

    /// <summary>A sentence for each list that is optional, and was not compared.</summary>
    public IReadOnlyList<string> OmissionNotes { get; init; } = [];

    /// <summary>Why the comparison ended early. Null if it is complete.</summary>
    public ObservedFailure? Failure { get; init; }

    /// <summary>Returns whether a gap is in the server's snapshot, so that no restart closes it.</summary>
    public bool IsPermanent(DataGap gap) => gap.Expected.Index <= SnapshotIndexes.GetValueOrDefault(gap.Server);
}
