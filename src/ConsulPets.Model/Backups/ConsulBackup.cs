using System.Globalization;
using System.Text.RegularExpressions;
using ConsulPets.Backups;

namespace ConsulPets;

/// <summary>A snapshot that a scheduled backup saved in the cluster or at its destination.</summary>
public sealed partial record ConsulBackup : ClusterObject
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

    /// <summary>Whether the servers started empty after this backup, so that later ones can lack its data.</summary>
    public bool IsLastBeforeLoss { get; init; }

    /// <summary>Whether it is newer than a backup with <see cref="IsLastBeforeLoss"/>.</summary>
    public bool IsAfterLoss { get; init; }

    /// <summary>Whether the destination has the backup. Null if no run has reported that.</summary>
    public bool? IsUploaded { get; init; }

    /// <summary>The destination that has the backup. Null if it is on the volume.</summary>
    public string? Destination
    {
        get => Remote?.Path ?? field;
        // PowerShell converts an object from Import-Clixml only if it can set each property. It turns null into
        // empty text.
        init => field = string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>
    /// The folder at the destination: the original namespace, and a name that changes when the servers start empty.
    /// Null if the backup is on the volume.
    /// </summary>
    public string? Series
    {
        get;
        init => field = string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>Whether the user has specified only its name, so that the command determines its location.</summary>
    internal bool IsOnlyNamed { get; private init; }

    internal BackupDestination? Remote { get; init; }

    /// <summary>
    /// The name of the object with the manifest of the set. Null if the destination has none for this backup.
    /// </summary>
    internal string? Manifest { get; init; }

    /// <summary>The pet set with its namespace.</summary>
    internal PetSetReference Source => new($"{Namespace}/{PetSet}");

    /// <summary>Returns a backup on the volume, without a location. PowerShell converts a name with it.</summary>
    /// <exception cref="FormatException">The text is not the name of a backup.</exception>
    public static ConsulBackup Parse(string name)
    {
        Match match = NamePattern().Match(name);
        if (!match.Success)
        {
            throw new FormatException("Specify a backup from Get-ConsulBackup, or its name.");
        }

        return new ConsulBackup
        {
            Name = name,
            PetSet = match.Groups["set"].Value,
            Time = DateTime.ParseExact(match.Groups["time"].Value, "yyyyMMdd'T'HHmmssK", CultureInfo.InvariantCulture),
            Size = 0,
            IsOnlyNamed = true,
            IsTested = !match.Groups["untested"].Success,
        };
    }

    /// <inheritdoc/>
    public override string ToString() => Name;

    [GeneratedRegex(@"\A(?<set>[a-z0-9.-]+)-(?<time>[0-9]{8}T[0-9]{6}Z)(?<untested>\.untested)?\.snap\z")]
    private static partial Regex NamePattern();
}
