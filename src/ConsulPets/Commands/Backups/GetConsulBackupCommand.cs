using System.Management.Automation;
using ConsulPets.Backups;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>
/// Lists the backups that are stored in the cluster or at a destination, also of pet sets that no longer exist.
/// </summary>
[Cmdlet(VerbsCommon.Get, "ConsulBackup", DefaultParameterSetName = InCluster)]
[OutputType(typeof(ConsulBackup))]
public sealed class GetConsulBackupCommand : ClusterCmdlet
{
    private const string InCluster = "Cluster";

    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(ParameterSetName = InCluster)]
    public SwitchParameter FromVolume { get; set; }

    [Parameter(Mandatory = true, ParameterSetName = nameof(Destination))]
    [ArgumentCompleter(typeof(NoCompleter))]
    public string? Destination { get; set; }

    [Parameter(ParameterSetName = nameof(Destination))]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? DestinationSecret { get; set; }

    [Parameter(ParameterSetName = nameof(Destination))]
    [ArgumentCompleter(typeof(ServiceAccountCompleter))]
    [ValidateNotNull]
    public string? ServiceAccount { get; set; }

    [Parameter(ParameterSetName = nameof(Destination))]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? UploadImage { get; set; }

    protected override object? ErrorTarget => PetSet;

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        PetSetReference? reference = Resolver.DefaultToSession(PetSet);
        string namespaceName = Resolver.ResolveNamespace(cluster, reference);
        string? setName =
            reference is null || WildcardPattern.ContainsWildcardCharacters(reference.Name) ? null : reference.Name;
        IReadOnlyList<ObservedBackups> backupsBySet = await new BackupReader(cluster.Api).ReadAsync(
            namespaceName,
            setName,
            StopToken
        );
        var names = new NamePatterns(reference is null ? null : [reference.Name]);
        if (Destination is not null)
        {
            BackupDestination? scheduledDestination = backupsBySet
                .Select(static backups => backups.Schedule.Destination)
                .FirstOrDefault(destination => destination?.Path == Destination.TrimEnd('/'));
            var settings = new DestinationArguments(Destination, DestinationSecret, ServiceAccount, UploadImage);
            await ListUploadsAsync(
                cluster,
                namespaceName,
                BackupDestination.FromArguments(settings, scheduledDestination)!,
                names
            );
            return;
        }

        if (setName is not null && backupsBySet.Count == 0)
        {
            throw BackupStopper.CreateNotEnabledError(namespaceName, setName);
        }

        // Backups outlive their set, so only a namespace that does not exist is an error.
        var explainer = new MissingSetExplainer(cluster, namespaceName);
        if (backupsBySet.Count == 0 && await explainer.FindNamespaceErrorAsync(namespaceName, StopToken) is { } error)
        {
            throw error;
        }

        foreach (ObservedBackups backups in backupsBySet.Where(backups => names.IsMatch(backups.PetSet)))
        {
            if (FromVolume)
            {
                var volume = new BackupVolume(
                    WithProgress(cluster, "Reading the volume"),
                    namespaceName,
                    backups.PetSet
                );
                await ReportErrorsAsync(async () =>
                {
                    IEnumerable<ConsulBackup> storedBackups = await volume.ListAsync(
                        backups.Schedule.Destination,
                        StopToken
                    );
                    await WriteAllAsync(storedBackups);
                });
                continue;
            }

            if (backups.Report?.Problem is { } problem)
            {
                await WarnAsync($"The last backup of '{backups.PetSet}' failed. {problem}");
            }
            else if (backups is { Report: null, LastRun: null, HasActivePod: true })
            {
                await WarnAsync(
                    $"The first backup of '{backups.PetSet}' has not finished yet. "
                        + "To look for older ones, use -FromVolume."
                );
            }
            else if (backups is { Report: null, LastRun: null })
            {
                string runCommand = Location.FormatCommand($"Enable-ConsulBackup {backups.PetSet} -RunNow");
                await WarnAsync(
                    $"No backup of '{backups.PetSet}' has reported a result. "
                        + $"To look for older ones, use -FromVolume. To start one now, run: {runCommand}"
                );
            }
            else if (backups.LacksResult(DateTimeOffset.UtcNow))
            {
                string readCommand = Location.FormatCommand($"Get-ConsulBackup {backups.PetSet} -FromVolume");
                await WarnAsync(
                    $"The last backup of '{backups.PetSet}' has not reported its result, "
                        + $"so newer ones might exist. To read the volume, run: {readCommand}"
                );
            }

            await WriteAllAsync(backups.Report?.Backups ?? []);
        }
    }

    private async Task ListUploadsAsync(
        ClusterConnection cluster,
        string namespaceName,
        BackupDestination destination,
        NamePatterns names
    )
    {
        var remoteBackups = new RemoteBackups(
            WithProgress(cluster, $"Reading {destination.Path}"),
            namespaceName,
            destination
        );
        ConsulBackup[] uploads = [.. await remoteBackups.ListAsync(StopToken)];
        ConsulBackup[] backups = [.. uploads.Where(backup => names.IsMatch(backup.PetSet))];
        if (backups.Length == 0 && uploads.Length > 0)
        {
            string[] sets = [.. uploads.Select(static backup => backup.PetSet).Distinct()];
            await WarnAsync($"{destination.Path} has only backups of {Phrases.List(sets)}. Specify such a name.");
        }
        else if (backups.Length == 0)
        {
            await WarnAsync(
                $"{destination.Path} has no matching backups. Check the path. "
                    + "If the backups are encrypted, also check the password, because a wrong password hides them."
            );
        }

        IEnumerable<IGrouping<string, ConsulBackup>> setsWithSeveralSeries = backups
            .DistinctBy(static backup => (backup.PetSet, backup.Series))
            .GroupBy(static backup => backup.PetSet)
            .Where(static set => set.Count() > 1);
        foreach (IGrouping<string, ConsulBackup> set in setsWithSeveralSeries)
        {
            string lastBackups = string.Join(", ", set.Select(static backup => $"{backup.Name} in {backup.Series}"));
            await WarnAsync(
                $"The backups of '{set.Key}' belong to {set.Count()} series, "
                    + "so the newest backup might be from servers that started without data, "
                    + "or from another cluster. Choose a backup by its property Series. "
                    + $"The last backup of each series is: {lastBackups}. "
                    + "To delete a series with all its backups, first download those that you need. "
                    + "Then delete its folder: "
                    + $"rclone purge {destination.Path}/<series>"
            );
        }

        await WriteAllAsync(backups.Select(WithSeries));
    }

    // Selects the table with the column Series.
    private static PSObject WithSeries(ConsulBackup backup)
    {
        var item = new PSObject(backup);
        item.TypeNames.Insert(0, $"{typeof(ConsulBackup).FullName}#Uploaded");
        return item;
    }
}
