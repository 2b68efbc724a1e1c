using System.Globalization;

namespace ConsulPets.Snapshots;

/// <summary>
/// The state of a restore. It is an annotation of the workload from just before the request until the follow-up work is
/// done, so the next run can finish it.
/// </summary>
internal sealed record RestoreState
{
    /// <summary>
    /// A key with the value of <see cref="Run"/>. It is written just before the request, and the restore removes it
    /// with all other data. So it shows whether the request had an effect, even if its response was lost.
    /// </summary>
    public const string Marker = "consulpets/restore";

    /// <summary>The command run that sends the request.</summary>
    public required string Run { get; init; }

    /// <summary>The name of the snapshot file.</summary>
    public required string File { get; init; }

    /// <summary>Identifies the snapshot (<see cref="GetSnapshotId"/>).</summary>
    public required string Snapshot { get; init; }

    /// <summary>Where the previous data was saved, as <c>path on computer</c>.</summary>
    public required string Previous { get; init; }

    /// <summary>
    /// The checksum of the snapshot, because an edited copy keeps the ID. Null if version 0.5.0 or an earlier one
    /// started the restore.
    /// </summary>
    public string? Checksum { get; init; }

    /// <summary>True if the snapshot is from after a loss, so that the restore does not end that finding.</summary>
    public bool? KeepsLoss { get; init; }

    /// <summary>The identity of the <see cref="RestoredData"/>. Null if the restore keeps a loss.</summary>
    public string? TrustDomain { get; init; }

    /// <summary>The hash of the management token in the set's Secret, if the restore keeps that token.</summary>
    public string? TokenHash { get; init; }

    /// <summary>Returns whether this is the restore of a snapshot, whatever the name of its file is.</summary>
    public bool IsForSnapshot(SnapshotContent snapshot) =>
        snapshot.Problem is null
        && Snapshot == GetSnapshotId(snapshot)
        && (Checksum is null || Checksum == snapshot.Checksum);

    /// <summary>
    /// Returns the path of the previous data, and its computer only if that is not the specified one.
    /// </summary>
    public string DescribePrevious(string computer)
    {
        const string Separator = " on ";
        int separatorIndex = Previous.LastIndexOf(Separator, StringComparison.Ordinal);
        if (separatorIndex < 0)
        {
            return Previous;
        }

        string path = Previous[..separatorIndex];
        string savingComputer = Previous[(separatorIndex + Separator.Length)..];
        return savingComputer == computer ? path : $"{path} on the computer '{savingComputer}'";
    }

    public static string GetSnapshotId(SnapshotContent snapshot) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{snapshot.Term}-{snapshot.Index}-{snapshot.Time?.ToUnixTimeMilliseconds()}"
        );
}
