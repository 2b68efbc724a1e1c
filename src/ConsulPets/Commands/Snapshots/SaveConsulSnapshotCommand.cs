using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Saves a verified snapshot of all data of a pet set to a file.</summary>
[Cmdlet(VerbsData.Save, "ConsulSnapshot", SupportsShouldProcess = true, DefaultParameterSetName = ByPetSet)]
[OutputType(typeof(ConsulSnapshot))]
public sealed class SaveConsulSnapshotCommand : ClusterCmdlet
{
    private const string ByPetSet = "PetSet";
    private const string ByBackup = "Backup";

    [Parameter(Position = 0, ValueFromPipeline = true, ParameterSetName = ByPetSet)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = ByBackup)]
    [ValidateNotNull]
    public ConsulBackup? Backup { get; set; }

    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = ".";

    [Parameter(ParameterSetName = ByPetSet)]
    public SwitchParameter Stale { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override object? ErrorTarget => (object?)Backup ?? PetSet;

    private protected override bool ChangesCluster => false;

    protected override async Task ProcessAsync()
    {
        // Restore-ConsulSnapshot takes the file first. With one argument, the default pet set applies.
        bool canSwapArguments = WasSpecified(nameof(PetSet)) && !Path.EndsWith('/') && !MyInvocation.ExpectingInput;
        if (canSwapArguments && PetSet is { IsPath: true } file)
        {
            PetSet = IsBound(nameof(Path)) ? new PetSetReference(Path) : null;
            Path = file.Name;
        }

        Backup = await LocateAsync(Backup);
        ClusterConnection cluster = await OpenAsync();
        string path = await ResolvePathAsync(Path);

        // PowerShell converts a row with only a location to an empty backup.
        if (Backup is { Name: not null } backup)
        {
            var storedBackup = new StoredBackup(WithProgress(cluster, $"Saving {backup.Name}"), backup);
            path = Directory.Exists(path) ? System.IO.Path.Combine(path, backup.Name) : path;
            await SaveAsync($"the backup {backup.Name}", path, async () =>
            {
                ConsulSnapshot snapshot = await storedBackup.SaveAsync(path, Force, StopToken);
                string? manifestPath = await TrySaveManifestAsync(storedBackup, path);
                return snapshot with { ManifestPath = manifestPath };
            });
            return;
        }

        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        string target = workload.FullName;
        var saver = new SnapshotSaver(WithProgress(cluster, $"Saving a snapshot of {target}"), workload, Stale);
        path = SnapshotFile.ResolvePath(path, workload.Name);
        await SaveAsync($"a snapshot of {target}", path, () => saver.SaveAsync(path, Force, StopToken));
    }

    // A failure is only a warning, because the backup is useful without its manifest.
    private async Task<string?> TrySaveManifestAsync(StoredBackup storedBackup, string path)
    {
        try
        {
            return await storedBackup.SaveManifestAsync(path, StopToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            await WarnAsync($"The backup is saved, but the manifest of its pet set is not. {exception.Message}");
            return null;
        }
    }

    private async Task SaveAsync(string description, string path, Func<Task<ConsulSnapshot>> save)
    {
        string action = $"Save {description} to '{path}'";
        if (await ConfirmAsync(action, $"{action}?"))
        {
            await WriteAsync(await save());
        }
    }
}
