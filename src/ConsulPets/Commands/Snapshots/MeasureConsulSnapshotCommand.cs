using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>Shows what fills a snapshot or a pet set, and what has grown.</summary>
[Cmdlet(VerbsDiagnostic.Measure, "ConsulSnapshot", DefaultParameterSetName = nameof(PetSet))]
[OutputType(typeof(ConsulSnapshotGroup))]
public sealed class MeasureConsulSnapshotCommand : SnapshotSourceCmdlet
{
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true, ParameterSetName = nameof(Path))]
    [Alias("FullName")]
    [ValidateNotNullOrEmpty]
    public string? Path { get; set; }

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = nameof(Backup))]
    [ValidateNotNull]
    public ConsulBackup? Backup { get; set; }

    [Parameter(ValueFromPipeline = true, ParameterSetName = nameof(PetSet))]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public object? Since { get; set; }

    protected override object? ErrorTarget => (object?)Backup ?? (object?)Path ?? PetSet;

    protected override async Task ProcessAsync()
    {
        using SortedItems older = new(),
            newer = new();
        (string Name, SnapshotContent Content)? since = Since is null
            ? null
            : await ReadAsync(Since, forComparing: false, older);
        SnapshotContent content =
            ParameterSetName == nameof(PetSet)
                ? (await ReadSetAsync(PetSet, forComparing: false, newer)).Content
                : (
                    await ReadAsync(ParameterSetName == nameof(Path) ? Path! : Backup!, forComparing: false, newer)
                ).Content;
        if (since is var (name, before))
        {
            await CheckOrderAsync(name, before, content);
        }

        ShowProgress("Measuring the snapshot", "grouping the records");
        IEnumerable<ItemPair> items = SnapshotItem.Pair(older.Read(StopToken), newer.Read(StopToken));
        await WriteAllAsync(SnapshotGrouper.Of(items, byGrowth: since is not null).Select(WithView));
    }

    private PSObject WithView(ConsulSnapshotGroup group)
    {
        var item = new PSObject(group);
        if (Since is not null)
        {
            item.TypeNames.Insert(0, $"{typeof(ConsulSnapshotGroup).FullName}#Growth");
        }

        return item;
    }
}
