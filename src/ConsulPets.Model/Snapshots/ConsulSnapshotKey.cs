using ConsulPets.Snapshots;

namespace ConsulPets;

/// <summary>A key in a snapshot.</summary>
public sealed class ConsulSnapshotKey : ConsulKeyValue
{
    internal ConsulSnapshotKey(KeyEntry entry, KeyOrigin origin)
        : base(entry) => Origin = origin;

    internal KeyOrigin Origin { get; }
}

/// <summary>The verified snapshot that a key was read from.</summary>
/// <param name="Path">The file, or the name of the backup.</param>
internal sealed record KeyOrigin(string Path, SnapshotContent Snapshot, ConsulBackup? Backup);
