using ConsulPets.Backups;

namespace ConsulPets;

/// <summary>A snapshot that a scheduled backup saved in the cluster or at its destination.</summary>
public sealed record ConsulBackup : ClusterObject
{
    /// <summary>The name of the file.</summary>
    public required string Name { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>When the snapshot was taken.</summary>
    public required DateTime Time { get; init; }

    /// <summary>The size of the file in bytes.</summary>
    public required long Size { get; init; }

    /// <summary>Whether a temporary server restored it without an error.</summary>
    public required bool IsTested { get; init; }

    /// <summary>The destination that has the backup. Null if it is on the volume.</summary>
    public string? Destination => Remote?.Path;

    /// <summary>
    /// The folder at the destination: the original namespace, and one life of the data. Null if the backup is on the
    /// volume.
    /// </summary>
    public string? Series { get; init; }

    /// <inheritdoc cref="ClusterObject.Namespace"/>
    public new string? Namespace
    {
        get => base.Namespace;
        init => base.Namespace = value;
    }

    /// <inheritdoc cref="ClusterObject.Context"/>
    public new string? Context
    {
        get => base.Context;
        init => base.Context = value;
    }

    /// <inheritdoc cref="ClusterObject.KubeConfig"/>
    public new string? KubeConfig
    {
        get => base.KubeConfig;
        init => base.KubeConfig = value;
    }

    /// <summary>Whether the destination has the backup. Null if no run has reported that.</summary>
    public bool? IsUploaded { get; init; }

    internal BackupDestination? Remote { get; init; }

    /// <summary>
    /// The name of the object with the manifest of the set. Null if the destination has none for this backup.
    /// </summary>
    internal string? Manifest { get; init; }

    /// <summary>The pet set with its namespace.</summary>
    internal PetSetReference Source => new($"{Namespace}/{PetSet}");

    /// <inheritdoc/>
    public override string ToString() => Name;
}
