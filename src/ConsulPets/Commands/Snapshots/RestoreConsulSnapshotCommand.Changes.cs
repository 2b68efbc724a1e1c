using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

public sealed partial class RestoreConsulSnapshotCommand
{
    private readonly List<ConsulSnapshotChange> changes = [];
    private readonly List<(string Reason, ConsulSnapshotChange Change)> skippedChanges = [];

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = nameof(Difference))]
    public ConsulSnapshotChange? Difference { get; set; }

    [Parameter(ParameterSetName = nameof(Difference))]
    public SwitchParameter IncludeConfigEntry { get; set; }

    private void CollectChange(ConsulSnapshotChange change)
    {
        if (ChangeSelection.FindSkipReason(change, IncludeConfigEntry) is { } reason)
        {
            skippedChanges.Add((reason, change));
        }
        else
        {
            changes.Add(change);
        }
    }

    // The changes contain no values, so the older snapshot is read again.
    private async Task RestoreChangesAsync()
    {
        if (skippedChanges.Count > 0)
        {
            skippedChanges.ForEach(item => LogVerbose($"Skipped: {ChangeSelection.FormatName(item.Change)}"));
            await NotifyAsync(ChangeSelection.DescribeSkipped(skippedChanges));
        }

        if (changes.Count == 0)
        {
            return;
        }

        ComparedSources sources = changes[0].Sources;
        KeyScope scope = changes[0].Scope;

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
            await RestoreFromFileAsync(sources.Path);
        }
        else
        {
            await new StoredBackup(cluster, sources.Backup).UseTemporaryCopyAsync(RestoreFromFileAsync, StopToken);
        }

        async Task RestoreFromFileAsync(string path)
        {
            using FileStream file = SnapshotFile.Open(path);
            List<ConsulSnapshotChange> keyChanges = changes.FindAll(static change => change.Kind == SnapshotItem.Key);
            List<ConsulSnapshotChange> entryChanges = changes.FindAll(static change => change.Kind != SnapshotItem.Key);
            var keys = new SnapshotKeys(file, sources.Path, [], scope)
            {
                Names = keyChanges.Select(static change => change.Name).ToHashSet(),
            };
            (SnapshotContent snapshot, _) = await keys.VerifyAsync(StopToken);
            (SnapshotContent secondRead, SavedEntries entries) =
                entryChanges.Count > 0
                    ? await SnapshotEntries.ReadAsync(file, entryChanges, scope, StopToken)
                    : (snapshot, SavedEntries.None);
            if (
                secondRead.Problem is not null
                || secondRead.Checksum != snapshot.Checksum
                || snapshot.Index != sources.Index
            )
            {
                throw keys.CreateInvalidError(secondRead.Problem ?? "it was replaced after the comparison");
            }

            if (keyChanges.Count == 0)
            {
                keys = new SnapshotKeys(sources.Path, []);
            }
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
