using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Lists what was added, removed, and changed between two snapshots, or since a snapshot.</summary>
[Cmdlet(VerbsData.Compare, "ConsulSnapshot", DefaultParameterSetName = nameof(PetSet))]
[OutputType(typeof(ConsulSnapshotChange))]
public sealed class CompareConsulSnapshotCommand : SnapshotSourceCmdlet
{
    private const int BatchSize = 500;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true)]
    [ValidateNotNullOrEmpty]
    public object Older { get; set; } = string.Empty;

    [Parameter(Mandatory = true, Position = 1, ParameterSetName = nameof(Newer))]
    [ValidateNotNullOrEmpty]
    public object? Newer { get; set; }

    [Parameter(ParameterSetName = nameof(PetSet))]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    protected override object? ErrorTarget => Older;

    protected override async Task ProcessAsync()
    {
        using SortedItems olderItems = new(),
            newerItems = new();
        var backup = ManifestInput.Unwrap(Older) as ConsulBackup;
        (string name, SnapshotContent olderSnapshot) = await ReadAsync(Older, forComparing: true, olderItems);
        var sources = new ComparedSources(
            name,
            backup,
            olderSnapshot.Index,
            backup is null ? null : (backup.PetSet, backup)
        );
        SnapshotContent newerSnapshot;
        if (Newer is null)
        {
            (ConsulSnapshot liveSnapshot, newerSnapshot) = await ReadSetAsync(
                PetSet ?? backup?.Source,
                forComparing: true,
                newerItems
            );
            sources = sources with { Set = (liveSnapshot.PetSet!, liveSnapshot) };
        }
        else
        {
            (_, newerSnapshot) = await ReadAsync(Newer, forComparing: true, newerItems);
        }

        await CheckOrderAsync(name, olderSnapshot, newerSnapshot);
        ShowProgress("Comparing the snapshots", "comparing the records");
        IEnumerable<ConsulSnapshotChange> changes =
            from pair in SnapshotItem.Pair(olderItems.Read(StopToken), newerItems.Read(StopToken))
            where pair.Change is not null
            select new ConsulSnapshotChange(pair.Item, pair.Change!, sources);
        foreach (ConsulSnapshotChange[] batch in changes.Chunk(BatchSize))
        {
            await WriteAllAsync(batch);
        }
    }
}
