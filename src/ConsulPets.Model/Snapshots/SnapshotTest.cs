namespace ConsulPets.Snapshots;

/// <param name="Restored">The data of the temporary server; null if it could not restore the snapshot.</param>
/// <param name="Problem">Why the snapshot cannot be restored, as part of a sentence; null if it can.</param>
internal sealed record SnapshotTest(SnapshotContent? Restored, string? Problem);
