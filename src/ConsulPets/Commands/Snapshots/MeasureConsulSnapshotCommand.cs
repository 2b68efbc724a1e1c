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
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public object? Since { get; set; }

    protected override object? ErrorTarget => (object?)Backup ?? (object?)Path ?? PetSet;

    protected override async Task ProcessAsync()
    {
        Backup = await LocateAsync(Backup);
        using SortedItems olderItems = new(),
            newerItems = new();
        (string Name, SnapshotContent Content)? baseline = Since is null
            ? null
            : await ReadAsync(Since, forComparing: false, olderItems);
        SnapshotContent content;
        if (ParameterSetName == nameof(PetSet))
        {
            (_, content) = await ReadSetAsync(PetSet, forComparing: false, newerItems);
        }
        else
        {
            object source = ParameterSetName == nameof(Path) ? Path! : Backup!;
            (_, content) = await ReadAsync(source, forComparing: false, newerItems);
        }

        if (baseline is not null)
        {
            await CheckOrderAsync(baseline.Value.Name, baseline.Value.Content, content);
        }

        ShowProgress("Measuring the snapshot", "grouping the records");
        IEnumerable<ItemPair> items = SnapshotItem.Pair(olderItems.Read(StopToken), newerItems.Read(StopToken));
        await WriteAllAsync(SnapshotGrouper.CreateGroups(items, byGrowth: baseline is not null).Select(WithView));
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
