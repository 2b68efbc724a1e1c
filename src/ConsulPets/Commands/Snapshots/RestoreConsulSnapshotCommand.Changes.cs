using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

public sealed partial class RestoreConsulSnapshotCommand
{
    private readonly List<ConsulSnapshotChange> changes = [];
    private readonly List<(string Reason, ConsulSnapshotChange Change)> skipped = [];

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = nameof(Difference))]
    public ConsulSnapshotChange? Difference { get; set; }

    [Parameter(ParameterSetName = nameof(Difference))]
    public SwitchParameter IncludeConfigEntry { get; set; }

    private void Receive(ConsulSnapshotChange change)
    {
        if (ChangeSelection.SkipReason(change, IncludeConfigEntry) is { } reason)
        {
            skipped.Add((reason, change));
        }
        else
        {
            changes.Add(change);
        }
    }

    // The changes contain no values, so the older snapshot is read again.
    private async Task RestoreChangesAsync()
    {
        if (skipped.Count > 0)
        {
            skipped.ForEach(item => Detail($"Skipped: {ChangeSelection.NameOf(item.Change)}"));
            await NotifyAsync(ChangeSelection.Describe(skipped));
        }

        if (changes is not [{ Sources: var sources, Scope: var scope }, ..])
        {
            return;
        }

        RefuseKeyParameters(sources.Path);
        if (changes.Any(change => change.Sources != sources || change.Scope != scope))
        {
            throw ErrorRecords.InvalidArgument(
                "The items are from several comparisons, namespaces, or partitions.",
                "Restore the items of one comparison, namespace, and partition at a time.",
                sources.Path
            );
        }

        (ClusterConnection cluster, ObservedWorkload workload) = await OpenTargetAsync(sources.Set);
        if (sources.Backup is null)
        {
            await FromFileAsync(sources.Path);
        }
        else
        {
            await new StoredBackup(cluster, sources.Backup).UseAsync(FromFileAsync, StopToken);
        }

        async Task FromFileAsync(string path)
        {
            using FileStream file = SnapshotFile.Open(path);
            ILookup<bool, ConsulSnapshotChange> areKeys = changes.ToLookup(static change =>
                change.Kind == SnapshotItem.Key
            );
            var keys = new SnapshotKeys(file, sources.Path, [], scope)
            {
                Names = areKeys[true].Select(static change => change.Name).ToHashSet(),
            };
            (SnapshotContent snapshot, _) = await keys.VerifyAsync(StopToken);
            (SnapshotContent again, SavedEntries entries) = areKeys.Contains(false)
                ? await SnapshotEntries.ReadAsync(file, areKeys[false], scope, StopToken)
                : (snapshot, SavedEntries.None);
            if (again.Problem is not null || again.Checksum != snapshot.Checksum || snapshot.Index != sources.Index)
            {
                throw keys.Invalid(again.Problem ?? "it was replaced after the comparison");
            }

            keys = areKeys.Contains(true) ? keys : new SnapshotKeys(sources.Path, []);
            await RestoreItemsAsync(
                cluster,
                workload,
                new KeyOrigin(sources.Path, snapshot, sources.Backup),
                keys,
                scope,
                entries
            );
        }
    }
}
