using System.Text.RegularExpressions;

namespace ConsulPets.Backups;

/// <summary>The place for backups outside the cluster, and what a Pod needs to reach it.</summary>
/// <param name="Path">A path of rclone, such as <c>s3:bucket/consul</c>.</param>
/// <param name="Secret">The Secret whose entries define the remote, as variables of rclone.</param>
internal sealed partial record BackupDestination(string Path, string Secret)
{
    public string Image { get; init; } = "docker.io/rclone/rclone:1.75.2";

    /// <summary>The account with a cloud identity. Null for that of the servers.</summary>
    public string? ServiceAccount { get; init; }

    /// <summary>The number of backups to keep there.</summary>
    public int Keep { get; init; } = 30;

    /// <summary>
    /// Whether rclone encrypts each backup before the upload. Null if that is unknown, as in a CronJob of version 0.4.
    /// </summary>
    public bool? IsEncrypted { get; init; }

    /// <summary>
    /// Returns whether this destination can get unencrypted backups that the present one does not get.
    /// </summary>
    public bool StartsPlainUploads(BackupDestination? current)
    {
        bool endsEncryption = current?.IsEncrypted is true && IsEncrypted is false;
        return IsEncrypted is not true && ((current?.Path, current?.Secret) != (Path, Secret) || endsEncryption);
    }

    /// <summary>Returns the refusal of such a destination.</summary>
    public PlanRefusal RefusePlainUploads() =>
        new(
            ErrorId.BackupNotEncrypted,
            $"Each backup would be uploaded {Describe()}. Everyone who can read it gets all keys and ACL tokens.",
            $"Add these entries to the Secret '{Secret}', and specify -Destination safe:consul\n"
                + "  RCLONE_CONFIG_SAFE_TYPE=crypt\n"
                + $"  RCLONE_CONFIG_SAFE_REMOTE={Path}\n"
                + "  RCLONE_CONFIG_SAFE_PASSWORD=<the output of 'rclone obscure' for your password>\n"
                + "Keep the password outside the cluster. "
                + "If the storage protects the backups well enough, add -AllowUnencrypted instead."
        );

    /// <summary>Returns "to safe:consul with encryption".</summary>
    public string Describe() =>
        IsEncrypted switch
        {
            true => $"to {Path} with encryption",
            false => $"to {Path} without encryption",
            null => $"to {Path}, with unknown encryption, because this account cannot read the Secret '{Secret}'",
        };

    /// <summary>Returns the present destination with the specified values. Null if there is none.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static BackupDestination? FromArguments(DestinationArguments arguments, BackupDestination? current)
    {
        string path = arguments.Path ?? current?.Path ?? string.Empty;
        bool hasOtherArguments = arguments with { Path = null } != new DestinationArguments();
        if (path.Length == 0 && !hasOtherArguments)
        {
            return null;
        }

        string? secret = arguments.Secret ?? current?.Secret;
        bool isPathValid = RemotePathPattern().IsMatch(path);
        if (!isPathValid || secret is null)
        {
            string message =
                path.Length == 0 || isPathValid
                    ? "A destination needs -Destination and -DestinationSecret."
                    : $"The value of -Destination is not a remote with a path: {DescribePathError(path)}.";
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                message,
                "Specify remote:path, such as safe:consul, and a Secret that defines this remote. "
                    + "The help of Enable-ConsulBackup has examples.",
                "-Destination"
            );
        }

        BackupDestination defaults = current ?? new(path, secret);
        string? account = arguments.ServiceAccount ?? defaults.ServiceAccount;
        return new BackupDestination(path.TrimEnd('/'), secret)
        {
            Image = arguments.Image ?? defaults.Image,
            ServiceAccount = string.IsNullOrEmpty(account) ? null : account,
            Keep = arguments.Keep ?? defaults.Keep,
        };
    }

    /// <summary>
    /// Returns the backups in a list of objects with their sizes, with the newest first. Other objects are ignored.
    /// </summary>
    public IEnumerable<ConsulBackup> ParseListing(string listing)
    {
        HashSet<string> objectNames = [.. listing.Split('\n').Select(static line => line.Split(' ')[0])];
        return ListingLinePattern()
            .Matches(listing)
            .SelectMany(line => ParseLine(line, objectNames))
            .OrderByDescending(static backup => backup.Time);
    }

    private IEnumerable<ConsulBackup> ParseLine(Match line, HashSet<string> objectNames)
    {
        string series = line.Groups["series"].Value;
        BackupReport report = BackupReport.Parse($"{line.Groups["rest"]}\ndone", line.Groups["set"].Value)!;
        foreach (ConsulBackup backup in report.Backups)
        {
            string manifest = System.IO.Path.ChangeExtension(backup.Name, "yaml");
            yield return backup with
            {
                Series = series,
                IsUploaded = true,
                Remote = this,
                Manifest = objectNames.Contains($"{series}/{manifest}") ? manifest : null,
            };
        }
    }

    // A path with options would put credentials into plans and Pods, so the error does not repeat it.
    private static string DescribePathError(string path)
    {
        if (char.IsWhiteSpace(path[0]))
        {
            return "it starts with a space";
        }

        string[] parts = path.Split(':');
        if (parts.Length == 1)
        {
            return "it has no colon. Local folders are not supported";
        }

        if (parts[1].StartsWith("//", StringComparison.Ordinal))
        {
            return "it is a URL. Omit the two slashes after the colon";
        }

        string remoteName = parts[0];
        if (remoteName.Length == 0 || remoteName.Contains(',', StringComparison.Ordinal))
        {
            return "it contains settings, which belong in the Secret";
        }

        char invalidCharacter = remoteName.FirstOrDefault(static character =>
            !char.IsAsciiLetterOrDigit(character) && character != '_'
        );
        if (invalidCharacter != '\0')
        {
            return $"the name of the remote contains '{invalidCharacter}'. That name is used in environment variables, "
                + "so it can have only letters, digits, and underscores";
        }

        return "it contains '$' or a control character, such as a line break";
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_]+:(?!//)[^\p{C}$]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex RemotePathPattern();

    [GeneratedRegex(
        @"^(?<series>[a-z0-9-]+/[0-9a-f-]+)/(?<set>[a-z0-9.-]+)-(?<rest>\d{8}T\d{6}Z\.snap \d+)$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex ListingLinePattern();
}

/// <summary>
/// The parameters for a destination. Null keeps the present value, and an empty path or account removes it.
/// </summary>
internal sealed record DestinationArguments(
    string? Path = null,
    string? Secret = null,
    string? ServiceAccount = null,
    string? Image = null,
    int? Keep = null
);
