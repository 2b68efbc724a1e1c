using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

public sealed partial class RestoreConsulSnapshotCommand
{
    private readonly List<ConsulSnapshotKey> received = [];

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
        if (received is not [{ Origin: var origin }, ..])
        {
            return;
        }

        RefuseKeyParameters(origin.Path);
        var keys = new SnapshotKeys(origin.Path, KeyRestoreRules.Distinct(received));
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenTargetAsync(
            origin.Backup is { } backup ? (backup.PetSet, backup) : null
        );
        await RestoreItemsAsync(cluster, workload, origin, keys, received[0].Entry.Scope, SavedEntries.None);
    }

    private void RefuseKeyParameters(string source)
    {
        if (Array.Find([nameof(Key), nameof(ConsulNamespace), nameof(ConsulPartition)], WasSpecified) is { } other)
        {
            throw ErrorRecords.InvalidArgument(
                $"-{other} cannot be used with keys from the pipeline.",
                "Select the keys with Where-Object.",
                source
            );
        }
    }

    // As for a backup from the pipeline, the keys are for their own set by default. A session and a pet set object have
    // their own location.
    private async Task<(ClusterConnection Cluster, ObservedWorkload Workload)> OpenTargetAsync(
        (string Name, ClusterObject Place)? own
    )
    {
        if (
            own is { Place: var place }
            && Session is null
            && PetSet is null or { Text: not null, Context: null, KubeConfig: null }
        )
        {
            (Namespace, Context, KubeConfig) = (
                Namespace ?? place.Namespace,
                Context ?? place.Context,
                KubeConfig ?? place.KubeConfig
            );
        }

        PetSetReference petSet = RequirePetSet(
            PetSet ?? (Session is null && own is { Name: var name } ? new PetSetReference(name) : null)
        );
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await FindOnePetSetAsync(cluster, petSet);
        return (Show(cluster, $"Restoring into {workload.FullName}"), workload);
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
        ObservedWorkload workload = await FindOnePetSetAsync(cluster, petSet);
        cluster = Show(cluster, $"Restoring into {workload.FullName}");
        if (Backup is null)
        {
            await CompareKeysAsync(cluster, workload, path);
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
            await new StoredBackup(cluster, Backup).UseAsync(
                copy => CompareKeysAsync(cluster, workload, copy),
                StopToken
            );
        }
    }

    private async Task CompareKeysAsync(ClusterConnection cluster, ObservedWorkload workload, string path)
    {
        using FileStream file = SnapshotFile.Open(path);
        var scope = new KeyScope(ConsulPartition, ConsulNamespace);
        var keys = new SnapshotKeys(file, Backup?.Name ?? path, Key!, scope);
        (SnapshotContent snapshot, IReadOnlyList<KeyPattern> unmatched) = await keys.VerifyAsync(StopToken);
        if (unmatched.Count > 0)
        {
            throw keys.NotFound(unmatched[0]);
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
        var request = new RestoreRequest(
            origin.Path,
            origin.Snapshot,
            await PreviousFileAsync(workload),
            Force,
            SkipTest
        );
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
        await NotifyAsync(
            $"{(savedEntries.Selected.Count == 0 ? "Keys" : "Items")} in {source}, "
                + $"compared with {workload.FullName}:\n{string.Join('\n', lines)}"
        );
        (string missing, string changed) = (
            KeyTally.CountOf(KeyState.New, tallies),
            KeyTally.CountOf(KeyState.Changed, tallies)
        );
        if (changed.Length > 0)
        {
            RequireNewFile(request.PreviousPath);
        }

        // Items from the pipeline are already the user's selection, so one question is enough.
        bool asksOnce = received.Count + changes.Count > 0 && missing.Length > 0 && changed.Length > 0;
        bool creates = await AskAsync(
            asksOnce ? $"Save the current data, then overwrite {changed} and create" : "Create",
            missing
        );
        bool overwrites = asksOnce ? creates : await AskAsync("Save the current data, then overwrite", changed);
        if (creates || overwrites)
        {
            await WriteItemsAsync(target, tallies, overwrites, async running =>
            {
                await keys.WriteAsync(creates, overwrites, running);
                await entries.WriteAsync(running);
            });
        }

        foreach (string line in entries.ResultNotes)
        {
            await NotifyAsync(line);
        }

        foreach (
            ConsulPetsException error in KeyRestoreRules.Errors(keys.Tally, workload.FullName).Concat(entries.Errors)
        )
        {
            await (await OnPipelineThreadAsync(IsWhatIf) ? WarnAsync(error.Message) : WriteErrorAsync(error));
        }

        async Task<bool> AskAsync(string verb, string items)
        {
            string step = $"{verb} {items} of {Describe(cluster, workload)}";
            return items.Length > 0 && await ConfirmAsync(step, $"{step}?");
        }
    }

    private async Task WriteItemsAsync(
        RestoreTarget target,
        KeyTally[] tallies,
        bool overwrites,
        Func<CancellationToken, Task> write
    )
    {
        DescribeStop = () => $"{Result()}\nThe command was stopped. To restore the rest, run it again.";
        try
        {
            await this.RecordAsync(target.Cluster, target.Workload, () =>
                target.RunAsync(overwrites, write, StopToken)
            );
        }
        finally
        {
            Notify(Result());
        }

        if (PassThru && target.Previous is { } data)
        {
            await WriteAsync(data);
        }

        string Result()
        {
            string? previous = target.Previous is { } saved ? $" The previous data is in {saved.Path}" : null;
            string restored = KeyTally.CountOf(KeyState.Restored, tallies) is [_, ..] counts ? counts : "nothing";
            return $"Restored {restored} into {target.Workload.FullName}.{previous}";
        }
    }
}
