using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Gets the keys and values in a snapshot file or a stored backup.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulSnapshotKey")]
[OutputType(typeof(ConsulSnapshotKey))]
public sealed class GetConsulSnapshotKeyCommand : ClusterCmdlet
{
    private const string ByPath = "Path";
    private const string ByBackup = "Backup";

    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true, ParameterSetName = ByPath)]
    [Alias("FullName")]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = ByBackup)]
    [ValidateNotNull]
    public ConsulBackup? Backup { get; set; }

    [Parameter(Position = 1)]
    [Alias("Name")]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [KeyNames]
    public string[] Key { get; set; } = ["*"];

    protected override object? ErrorTarget => (object?)Backup ?? Path;

    protected override async Task ProcessAsync()
    {
        Backup = await LocateAsync(Backup);
        if (Backup is null)
        {
            await ListAsync(await ResolvePathAsync(Path));
            return;
        }

        ClusterConnection cluster = await OpenAsync();
        var storedBackup = new StoredBackup(WithProgress(cluster, $"Reading {Backup.Name}"), Backup);
        await storedBackup.UseTemporaryCopyAsync(ListAsync, StopToken);
    }

    private async Task ListAsync(string path)
    {
        using FileStream file = SnapshotFile.Open(path);
        var keys = new SnapshotKeys(file, Backup?.Name ?? path, Key);
        (SnapshotContent snapshot, IReadOnlyList<KeyPattern> unmatchedPatterns) = await keys.VerifyAsync(StopToken);
        var origin = new KeyOrigin(Backup?.Name ?? path, snapshot, Backup);
        await keys.ForEachBatchAsync(
            batch => WriteAllAsync(batch.Select(key => new ConsulSnapshotKey(key, origin))),
            StopToken
        );
        foreach (KeyPattern pattern in unmatchedPatterns.Where(static pattern => !pattern.HasWildcard))
        {
            await WriteErrorAsync(keys.CreateNotFoundError(pattern));
        }
    }
}
