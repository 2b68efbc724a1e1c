using ConsulPets.Snapshots;

namespace ConsulPets;

/// <summary>The values of <see cref="ConsulSnapshotChange.Change"/>.</summary>
internal static class SnapshotChange
{
    /// <summary>Only the newer snapshot has the item.</summary>
    public const string Added = nameof(Added);

    /// <summary>Only the older snapshot has the item.</summary>
    public const string Removed = nameof(Removed);

    /// <summary>Both have the item, with different content.</summary>
    public const string Changed = nameof(Changed);
}

/// <summary>An item that differs between two snapshots. It contains no value and no secret.</summary>
public sealed class ConsulSnapshotChange
{
    private readonly SnapshotItem item;

    internal ConsulSnapshotChange(SnapshotItem item, string change, ComparedSources sources)
    {
        this.item = item;
        Change = change;
        Sources = sources;
    }

    /// <summary>Key, Service, ConfigEntry, Intention, Policy, Role, or Token.</summary>
    public string Kind => item.Kind;

    /// <summary>The name. For a token, it is the accessor ID.</summary>
    public string Name => item.Name;

    /// <summary>Added, Removed, or Changed.</summary>
    public string Change { get; }

    /// <summary>The description of a token. Empty for the other kinds.</summary>
    public string Description => item.Description;

    /// <summary>The namespace in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulNamespace => Scope.Namespace;

    /// <summary>The admin partition in Consul Enterprise, otherwise <c>default</c>.</summary>
    public string ConsulPartition => Scope.Partition;

    internal KeyScope Scope => item.KeyScope;

    internal ComparedSources Sources { get; }

    /// <inheritdoc/>
    public override string ToString() => PlainText.Sanitize(Name);
}

/// <summary>Where a restore finds the older values, and the set that they are for.</summary>
/// <param name="Path">The older file, or the name of the backup.</param>
/// <param name="Index">The Raft index of the older snapshot.</param>
/// <param name="Set">The set that was compared, or else that of the older snapshot. Null if there is none.</param>
internal sealed record ComparedSources(
    string Path,
    ConsulBackup? Backup,
    long Index,
    (string Name, ClusterObject Place)? Set
);
