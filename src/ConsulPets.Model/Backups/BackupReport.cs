using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Backups;

/// <summary>
/// What a backup run reports in its termination message: a line for each stored backup, a line for each last backup
/// before a loss, and then <c>done</c> or <c>failed: reason</c>.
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
    public IReadOnlyList<string>? UploadedNames { get; init; }

    /// <returns>The report; null if the message is not from a backup run, but from Kubernetes.</returns>
    public static BackupReport? Parse(string message, string petSet)
    {
        Match result = ResultLine().Match(message);
        if (!result.Success)
        {
            return null;
        }

        ConsulBackup[] listedBackups =
        [
            .. BackupLine().Matches(message).Select(line => ParseBackup(line, petSet, message)),
        ];
        DateTime? firstLoss = listedBackups
            .Where(static backup => backup.IsLastBeforeLoss)
            .Min(static backup => (DateTime?)backup.Time);
        IEnumerable<ConsulBackup> backups = listedBackups
            .Select(backup => backup with { IsAfterLoss = backup.Time > firstLoss })
            .OrderByDescending(static backup => backup.Time);
        Group problem = result.Groups["problem"];
        var report = new BackupReport([.. backups], problem.Success ? problem.Value : null);

        Match uploadedLine = UploadedLine().Match(message);
        if (!uploadedLine.Success)
        {
            return report;
        }

        return report with
        {
            UploadedNames = [.. uploadedLine.Groups["file"].Captures.Select(file => $"{petSet}-{file}")],
        };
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
            if (run.UploadedNames is { } names)
            {
                return names.Contains(backup.Name);
            }

            if (run is { Problem: null, Backups: [var newestBackup, ..] } && newestBackup.Name == backup.Name)
            {
                return true;
            }
        }

        return null;
    }

    private static ConsulBackup ParseBackup(Match line, string petSet, string message) =>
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
            IsLastBeforeLoss = message.Contains(
                $"before a loss: {line.Groups["file"].Value}",
                StringComparison.Ordinal
            ),
        };

    [GeneratedRegex(
        @"^(?<file>(?<time>\d{8}T\d{6}Z)(?<untested>\.untested)?\.snap) +(?<size>\d+)$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex BackupLine();

    [GeneratedRegex(@"^(done|failed: (?<problem>.*?))\s*\z", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex ResultLine();

    [GeneratedRegex(
        @"^uploaded:( (?<file>\S+))*$",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex UploadedLine();
}
