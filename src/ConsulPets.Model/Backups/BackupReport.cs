using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Backups;

/// <summary>
/// What a backup run reports in its termination message: a line for each stored backup, and then <c>done</c> or
/// <c>failed: reason</c>.
/// </summary>
/// <param name="Backups">Newest first.</param>
/// <param name="Problem">Why the run failed. Null if it succeeded.</param>
/// <remarks>With this message, a reader of the list needs neither the volume nor a server.</remarks>
internal sealed partial record BackupReport(IReadOnlyList<ConsulBackup> Backups, string? Problem)
{
    /// <summary>
    /// The names of the backups that the destination has, from the line <c>uploaded:</c> of an upload. Null without
    /// this line.
    /// </summary>
    public IReadOnlyList<string>? Uploaded { get; init; }

    /// <returns>The report; null if the message is not from a backup run, but from Kubernetes.</returns>
    public static BackupReport? Parse(string message, string petSet)
    {
        Match result = Result().Match(message);
        return result.Success
            ? new BackupReport(
                [
                    .. Stored()
                        .Matches(message)
                        .Select(stored => Backup(stored, petSet))
                        .OrderByDescending(static backup => backup.Time),
                ],
                result.Groups["problem"].Success ? result.Groups["problem"].Value : null
            )
            {
                Uploaded = UploadedLine().Match(message) is { Success: true } line
                    ? [.. line.Groups["file"].Captures.Select(file => $"{petSet}-{file}")]
                    : null,
            }
            : null;
    }

    /// <summary>Returns whether a backup is at the destination. Null if no run says so.</summary>
    /// <param name="runs">
    /// The reports of the runs with this destination, newest first. Those of version 0.4 know only about their own
    /// backup.
    /// </param>
    public static bool? IsUploaded(ConsulBackup backup, IEnumerable<BackupReport> runs)
    {
        if (!backup.IsTested)
        {
            return false;
        }

        foreach (BackupReport run in runs)
        {
            if (run.Uploaded is { } names)
            {
                return names.Contains(backup.Name);
            }

            if (run is { Problem: null, Backups: [var own, ..] } && own.Name == backup.Name)
            {
                return true;
            }
        }

        return null;
    }

    private static ConsulBackup Backup(Match line, string petSet) =>
        new()
        {
            Name = $"{petSet}-{line.Groups["file"].Value}",
            PetSet = petSet,
            Time = DateTime.ParseExact(
                line.Groups["time"].Value,
                "yyyyMMdd'T'HHmmss'Z'",
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal
            ),
            Size = long.Parse(line.Groups["size"].Value, CultureInfo.InvariantCulture),
            IsTested = !line.Groups["untested"].Success,
        };

    [GeneratedRegex(
        @"^(?<file>(?<time>\d{8}T\d{6}Z)(?<untested>\.untested)?\.snap) +(?<size>\d+)$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex Stored();

    [GeneratedRegex(@"^(done|failed: (?<problem>.*?))\s*\z", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Result();

    [GeneratedRegex(
        @"^uploaded:( (?<file>\S+))*$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex UploadedLine();
}
