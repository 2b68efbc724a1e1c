using System.Text;
using System.Text.Unicode;
using ConsulPets.Snapshots;

namespace ConsulPets;

/// <summary>A key in a snapshot. Its value can be a secret.</summary>
public sealed class ConsulSnapshotKey
{
    private readonly KeyEntry entry;

    internal ConsulSnapshotKey(KeyEntry entry, KeyOrigin origin)
    {
        this.entry = entry;
        Origin = origin;
    }

    /// <summary>The full name.</summary>
    public string Key => entry.Name;

    /// <summary>The value as text. Null if it is not UTF-8.</summary>
    public string? Value => Utf8.IsValid(entry.Value) ? Encoding.UTF8.GetString(entry.Value) : null;

    /// <summary>The size of the value in bytes.</summary>
    public int Size => entry.Value.Length;

    /// <summary>The number that a client stored with the value.</summary>
    public ulong Flags => entry.Flags;

    /// <summary>The Raft index of the last change.</summary>
    public long ModifyIndex => entry.Index;

    /// <summary>Whether a session held the key as a lock.</summary>
    public bool IsLocked => entry.IsLocked;

    /// <summary>The namespace in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulNamespace => entry.Scope.Namespace;

    /// <summary>The admin partition in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulPartition => entry.Scope.Partition;

    internal KeyEntry Entry => entry;

    internal KeyOrigin Origin { get; }

    /// <summary>Returns the exact value.</summary>
    public byte[] GetBytes() => [.. entry.Value];

    /// <summary>Returns the name with escaped control characters.</summary>
    public override string ToString() => entry.ToString();
}

/// <summary>The verified snapshot that a key was read from.</summary>
/// <param name="Path">The file, or the name of the backup.</param>
internal sealed record KeyOrigin(string Path, SnapshotContent Snapshot, ConsulBackup? Backup);
