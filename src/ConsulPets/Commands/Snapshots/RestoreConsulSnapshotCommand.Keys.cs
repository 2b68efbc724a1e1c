using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

public sealed partial class RestoreConsulSnapshotCommand
{
    private readonly List<ConsulSnapshotKey> pipedKeys = [];

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = nameof(InputObject))]
    public ConsulSnapshotKey? InputObject { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [KeyNames]
    public string[]? Key { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string ConsulNamespace { get; set; } = KeyScope.Default.Namespace;

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string ConsulPartition { get; set; } = KeyScope.Default.Partition;

    /// <summary>
    /// Restores the keys from the pipeline. They contain their values, so the snapshot is not read again.
    /// </summary>
    protected override async Task EndAsync()
    {
        // PowerShell has taken the name for a file, and so has rejected each item from the pipeline.
        if (MyInvocation.ExpectingInput && PetSet is null && WasSpecified(nameof(Path)) && PetSetName().IsMatch(Path))
        {
            await InformAsync(
                "The first argument is a file. To restore items from the pipeline into a pet set, "
                    + $"specify: -PetSet {Path}"
            );
        }

        await RestoreChangesAsync();
        if (pipedKeys.Count == 0)
        {
            return;
        }

        KeyOrigin origin = pipedKeys[0].Origin;

        RefuseKeyParameters(origin.Path);
        var keys = new SnapshotKeys(origin.Path, KeyRestoreRules.GetDistinctKeys(pipedKeys));
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenTargetAsync(
            origin.Backup is { } backup ? (backup.PetSet, backup) : null
        );
        await RestoreItemsAsync(cluster, workload, origin, keys, pipedKeys[0].Entry.Scope, SavedEntries.None);
    }

    private void RefuseKeyParameters(string source)
    {
        if (Array.Find([nameof(Key), nameof(ConsulNamespace), nameof(ConsulPartition)], WasSpecified) is { } parameter)
        {
            throw ErrorRecords.InvalidArgument(
                $"-{parameter} cannot be used with keys from the pipeline.",
                "Select the keys with Where-Object.",
                source
            );
        }
    }

    // As for a backup from the pipeline, the default target is the set that the keys came from. A session and a pet set
    // object have their own location.
    private async Task<(ClusterConnection Cluster, ObservedWorkload Workload)> OpenTargetAsync(
        (string Name, ClusterObject Location)? sourceSet
    )
    {
        PetSetReference? reference = PetSet;
        if (sourceSet is not null && Session is null)
        {
            (string name, ClusterObject location) = sourceSet.Value;
            bool lacksLocation = PetSet is null or { Text: not null, Context: null, KubeConfig: null };
            if (lacksLocation)
            {
                Namespace ??= location.Namespace;
                Context ??= location.Context;
                KubeConfig ??= location.KubeConfig;
            }

            reference ??= new PetSetReference(name);
        }

        PetSetReference petSet = Resolver.RequirePetSet(reference);
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, petSet);
        return (WithProgress(cluster, $"Restoring into {workload.FullName}"), workload);
    }

    private async Task RestoreKeysAsync(PetSetReference petSet, string path)
    {
        if (Key is null)
        {
            throw ErrorRecords.InvalidArgument(
                "-ConsulNamespace and -ConsulPartition need -Key.",
                "Specify the keys with -Key.",
                path
            );
        }

        // If the property were ignored, the command would replace all data.
        if (!WasSpecified(nameof(Key)))
        {
            throw ErrorRecords.InvalidArgument(
                "Keys from the pipeline cannot be used with a file or a backup.",
                "Pipe the keys from Get-ConsulSnapshotKey, and specify only -PetSet. Or specify the keys with -Key.",
                path
            );
        }

        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, petSet);
        cluster = WithProgress(cluster, $"Restoring into {workload.FullName}");
        if (Backup is null)
        {
            await RestoreKeysFromFileAsync(cluster, workload, path);
        }
        else if (await OnPipelineThreadAsync(IsWhatIf))
        {
            // A Pod must read the backup, and -WhatIf creates none.
            string plan = $"{workload.FullName}: restore the keys '{string.Join("', '", Key)}' from {path}.";
            await ConfirmAsync(
                $"{plan} To see which keys differ, save the backup with Save-ConsulSnapshot, and specify the file.",
                plan
            );
        }
        else
        {
            await new StoredBackup(cluster, Backup).UseTemporaryCopyAsync(
                localPath => RestoreKeysFromFileAsync(cluster, workload, localPath),
                StopToken
            );
        }
    }

    private async Task RestoreKeysFromFileAsync(ClusterConnection cluster, ObservedWorkload workload, string path)
    {
        using FileStream file = SnapshotFile.Open(path);
        var scope = new KeyScope(ConsulPartition, ConsulNamespace);
        var keys = new SnapshotKeys(file, Backup?.Name ?? path, Key!, scope);
        (SnapshotContent snapshot, IReadOnlyList<KeyPattern> unmatchedPatterns) = await keys.VerifyAsync(StopToken);
        if (unmatchedPatterns.Count > 0)
        {
            throw keys.CreateNotFoundError(unmatchedPatterns[0]);
        }

        await RestoreItemsAsync(
            cluster,
            workload,
            new KeyOrigin(path, snapshot, Backup),
            keys,
            scope,
            SavedEntries.None
        );
    }

    private async Task RestoreItemsAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        KeyOrigin origin,
        SnapshotKeys savedKeys,
        KeyScope scope,
        SavedEntries savedEntries
    )
    {
        string previousPath = await ResolvePreviousPathAsync(workload);
        var request = new RestoreRequest(origin.Path, origin.Snapshot, previousPath, Force, SkipTest);
        var target = new RestoreTarget(cluster, workload, request, scope, TimeSpan.FromSeconds(TimeoutSeconds));
        var keys = new KeyRestorer(target, savedKeys);
        var entries = new EntryRestorer(target, savedEntries);
        await target.CheckAsync(StopToken);
        await keys.PlanAsync(StopToken);
        await entries.PlanAsync(StopToken);

        KeyTally[] tallies = [keys.Tally, entries.Entries, entries.Intentions];
        string source = FormattableString.Invariant(
            $"'{request.File}' from {origin.Snapshot.Time?.LocalDateTime:yyyy-MM-dd HH:mm}"
        );
        string[] lines =
        [
            .. tallies.Where(static tally => !tally.IsEmpty).Select(static tally => tally.ToString()),
            .. entries.Notes,
        ];
        string subject = savedEntries.Selected.Count == 0 ? "Keys" : "Items";
        await NotifyAsync($"{subject} in {source}, compared with {workload.FullName}:\n{string.Join('\n', lines)}");
        string missingItems = KeyTally.FormatCount(KeyState.New, tallies);
        string changedItems = KeyTally.FormatCount(KeyState.Changed, tallies);
        if (changedItems.Length > 0)
        {
            RequireNewFile(request.PreviousPath);
        }

        // Items from the pipeline are already the user's selection, so one question is enough.
        bool asksOnce = pipedKeys.Count + changes.Count > 0 && missingItems.Length > 0 && changedItems.Length > 0;
        bool shouldCreate = await AskAsync(
            asksOnce ? $"Save the current data, then overwrite {changedItems} and create" : "Create",
            missingItems
        );
        bool shouldOverwrite = asksOnce
            ? shouldCreate
            : await AskAsync("Save the current data, then overwrite", changedItems);
        if (shouldOverwrite)
        {
            CreateDefaultFolder();
        }

        if (shouldCreate || shouldOverwrite)
        {
            await WriteItemsAsync(target, tallies, shouldOverwrite, async cancellationToken =>
            {
                await keys.WriteAsync(shouldCreate, shouldOverwrite, cancellationToken);
                await entries.WriteAsync(cancellationToken);
            });
        }

        foreach (string line in entries.ResultNotes)
        {
            await NotifyAsync(line);
        }

        IEnumerable<ConsulPetsException> keyErrors = KeyRestoreRules.CreateErrors(keys.Tally, workload.FullName);
        foreach (ConsulPetsException error in keyErrors.Concat(entries.Errors))
        {
            if (await OnPipelineThreadAsync(IsWhatIf))
            {
                await WarnAsync(error.Message);
            }
            else
            {
                await WriteErrorAsync(error);
            }
        }

        async Task<bool> AskAsync(string verb, string items)
        {
            string step = $"{verb} {items} of {DescribePetSet(cluster, workload)}";
            return items.Length > 0 && await ConfirmAsync(step, $"{step}?");
        }
    }

    private async Task WriteItemsAsync(
        RestoreTarget target,
        KeyTally[] tallies,
        bool shouldOverwrite,
        Func<CancellationToken, Task> write
    )
    {
        DescribeStop = () => $"{DescribeResult()}\nThe command was stopped. To restore the rest, run it again.";
        try
        {
            await this.RunWithEventsAsync(target.Cluster, target.Workload, () =>
                target.RunAsync(shouldOverwrite, write, StopToken)
            );
        }
        finally
        {
            Notify(DescribeResult());
        }

        if (PassThru && target.PreviousSnapshot is { } previousSnapshot)
        {
            await WriteAsync(previousSnapshot);
        }

        string DescribeResult()
        {
            string? previousDataNote = target.PreviousSnapshot is { } snapshot
                ? $" The previous data is in {snapshot.Path}"
                : null;
            string counts = KeyTally.FormatCount(KeyState.Restored, tallies);
            string restoredItems = counts.Length > 0 ? counts : "nothing";
            return $"Restored {restoredItems} into {target.Workload.FullName}.{previousDataNote}";
        }
    }
}
