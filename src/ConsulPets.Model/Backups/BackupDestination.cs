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
    public static BackupDestination? Of(GivenDestination given, BackupDestination? current)
    {
        string path = given.Path ?? current?.Path ?? string.Empty;
        if (path.Length == 0 && given with { Path = null } == new GivenDestination())
        {
            return null;
        }

        if (!Remote().IsMatch(path) || (given.Secret ?? current?.Secret) is not { } secret)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                path.Length == 0 || Remote().IsMatch(path)
                    ? "A destination needs -Destination and -DestinationSecret."
                    : $"The value of -Destination is not a remote with a path: {Mistake(path)}.",
                "Specify remote:path, such as safe:consul, and a Secret that defines this remote. "
                    + "The help of Enable-ConsulBackup has examples.",
                "-Destination"
            );
        }

        BackupDestination known = current ?? new(path, secret);
        return new(path.TrimEnd('/'), secret)
        {
            Image = given.Image ?? known.Image,
            ServiceAccount = (given.ServiceAccount ?? known.ServiceAccount) is { Length: > 0 } account ? account : null,
            Keep = given.Keep ?? known.Keep,
        };
    }

    /// <summary>
    /// Returns the backups in a list of objects with their sizes, with the newest first. Other objects are ignored.
    /// </summary>
    public IEnumerable<ConsulBackup> Backups(string list)
    {
        HashSet<string> objects = [.. list.Split('\n').Select(static line => line.Split(' ')[0])];
        return from line in Listed().Matches(list)
            from backup in BackupReport.Parse($"{line.Groups["rest"]}\ndone", $"{line.Groups["set"]}")!.Backups
            let manifest = System.IO.Path.ChangeExtension(backup.Name, "yaml")
            orderby backup.Time descending
            select backup with
            {
                Series = $"{line.Groups["series"]}",
                IsUploaded = true,
                Remote = this,
                Manifest = objects.Contains($"{line.Groups["series"]}/{manifest}") ? manifest : null,
            };
    }

    // A path with options would put credentials into plans and Pods, so the error does not repeat it.
    private static string Mistake(string path) =>
        path.Split(':') switch
        {
            _ when char.IsWhiteSpace(path[0]) => "it starts with a space",
            [_] => "it has no colon. Local folders are not supported",
            [_, ['/', '/', ..], ..] => "it is a URL. Omit the two slashes after the colon",
            [var name, ..] when name.Length == 0 || name.Contains(',', StringComparison.Ordinal) =>
                "it contains settings, which belong in the Secret",
            [var name, ..]
                when name.FirstOrDefault(static one => !char.IsAsciiLetterOrDigit(one) && one != '_')
                    is not '\0'
                        and var wrong =>
                $"the name of the remote contains '{wrong}'. That name is used in environment variables, "
                    + "so it can have only letters, digits, and underscores",
            _ => "it contains '$' or a control character, such as a line break",
        };

    [GeneratedRegex(@"\A[A-Za-z0-9_]+:(?!//)[^\p{C}$]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex Remote();

    [GeneratedRegex(
        @"^(?<series>[a-z0-9-]+/[0-9a-f-]+)/(?<set>[a-z0-9.-]+)-(?<rest>\d{8}T\d{6}Z\.snap \d+)$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex Listed();
}

/// <summary>
/// The parameters for a destination. Null keeps the present value, and an empty path or account removes it.
/// </summary>
internal sealed record GivenDestination(
    string? Path = null,
    string? Secret = null,
    string? ServiceAccount = null,
    string? Image = null,
    int? Keep = null
);
