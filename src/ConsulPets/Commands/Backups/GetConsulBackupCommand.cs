using System.Management.Automation;
using ConsulPets.Backups;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the backups that are stored in the cluster, also of pet sets that no longer exist.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulBackup")]
[OutputType(typeof(ConsulBackup))]
public sealed class GetConsulBackupCommand : PetSetCmdlet
{
    /// <summary>Specifies the pet sets. The default is all in the namespace.</summary>
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    /// <summary>Reads the list from the volume, through a temporary Pod.</summary>
    [Parameter]
    public SwitchParameter FromVolume { get; set; }

    /// <inheritdoc/>
    protected override object? ErrorTarget => PetSet;

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        PetSetReference? reference = OrSession(PetSet);
        string namespaceName = NamespaceOf(cluster, reference);
        string? set = reference is null || WildcardPattern.ContainsWildcardCharacters(reference.Name) ? null : reference.Name;
        IReadOnlyList<ObservedBackups> all = await new BackupReader(cluster.Api).ReadAsync(namespaceName, set, StopToken);
        if (set is not null && all.Count == 0)
        {
            throw BackupStopper.NotEnabled(namespaceName, set);
        }

        var names = new NamePatterns(reference is null ? null : [reference.Name]);
        foreach (ObservedBackups backups in all.Where(backups => names.Match(backups.PetSet)))
        {
            if (FromVolume)
            {
                var volume = new BackupVolume(Show(cluster, "Reading the volume"), namespaceName, backups.PetSet);
                await ReportErrorsAsync(async () => await WriteAllAsync(await volume.ListAsync(StopToken)));
                continue;
            }

            if (backups.Report?.Problem is { } problem)
            {
                await WarnAsync($"The last backup of '{backups.PetSet}' failed. {problem}");
            }
            else if (backups is { Report: null, LastRun: null })
            {
                // This works without the pet set.
                string run = Location.Cmdlet($"kubectl create job {backups.CronJob}-now --from=cronjob/{backups.CronJob}");
                await WarnAsync(
                    $"No backup of '{backups.PetSet}' has reported a result. To look for older ones, use -FromVolume. To start one now, run: {run}"
                );
            }
            else if (backups.LacksResult(DateTimeOffset.UtcNow))
            {
                string read = Location.Cmdlet($"Get-ConsulBackup {backups.PetSet} -FromVolume");
                await WarnAsync(
                    $"The last backup of '{backups.PetSet}' has not reported its result, so newer ones might exist. To read the volume, run: {read}"
                );
            }

            await WriteAllAsync(backups.Report?.Backups ?? []);
        }
    }
}
