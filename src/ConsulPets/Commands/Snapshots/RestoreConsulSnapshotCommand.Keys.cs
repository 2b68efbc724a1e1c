using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

public sealed partial class RestoreConsulSnapshotCommand
{
    /// <summary>Specifies the keys to write back. All other data stays as it is.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [KeyNames]
    public string[]? Key { get; set; }

    /// <summary>Specifies the namespace of the keys in Consul Enterprise.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string ConsulNamespace { get; set; } = KeyScope.Default.Namespace;

    /// <summary>Specifies the admin partition of the keys in Consul Enterprise.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string ConsulPartition { get; set; } = KeyScope.Default.Partition;

    private async Task RestoreKeysAsync(PetSetReference petSet, string path)
    {
        if (Key is null)
        {
            throw ErrorRecords.InvalidArgument("-ConsulNamespace and -ConsulPartition need -Key.", "Specify the keys with -Key.", path);
        }

        // If the property were ignored, the command would replace all data.
        if (!WasSpecified(nameof(Key)))
        {
            throw ErrorRecords.InvalidArgument("The command does not take keys from the pipeline.", "Specify the keys with -Key.", path);
        }

        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await FindOnePetSetAsync(cluster, petSet);
        cluster = Show(cluster, $"Restoring keys of {workload.FullName}");
        if (Backup is null)
        {
            await CompareKeysAsync(cluster, workload, path);
        }
        else if (await OnPipelineThreadAsync(IsWhatIf))
        {
            // A Pod must read the backup, and -WhatIf creates none.
            string plan = $"{workload.FullName}: restore the keys '{string.Join("', '", Key)}' from {path}.";
            await ConfirmAsync($"{plan} To see which keys differ, save the backup with Save-ConsulSnapshot, and specify the file.", plan);
        }
        else
        {
            await new StoredBackup(cluster, Backup).UseAsync(copy => CompareKeysAsync(cluster, workload, copy), StopToken);
        }
    }

    private bool IsWhatIf() => LanguagePrimitives.IsTrue(MyInvocation.BoundParameters.GetValueOrDefault("WhatIf") ?? GetVariableValue("WhatIfPreference"));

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

        var request = new RestoreRequest(path, snapshot, await PreviousFileAsync(workload), Force, SkipTest);
        var restorer = new KeyRestorer(cluster, workload, request, keys, scope, TimeSpan.FromSeconds(TimeoutSeconds));
        await restorer.PlanAsync(StopToken);
        KeyTally tally = restorer.Tally;
        string source = FormattableString.Invariant($"'{request.File}' from {snapshot.Time?.LocalDateTime:yyyy-MM-dd HH:mm}");
        await NotifyAsync($"Keys in {source}, compared with {workload.FullName}:\n{tally}");
        if (tally[KeyState.Changed] > 0)
        {
            RequireNewFile(request.PreviousPath);
        }

        bool creates = await AskAsync(KeyState.New, "Create");
        bool overwrites = await AskAsync(KeyState.Changed, "Save the current data, then overwrite");
        if (creates || overwrites)
        {
            await WriteKeysAsync(cluster, workload, restorer, creates, overwrites);
        }

        foreach (ConsulPetsException error in KeyRestoreRules.Errors(tally, workload.FullName))
        {
            await (await OnPipelineThreadAsync(IsWhatIf) ? WarnAsync(error.Message) : WriteErrorAsync(error));
        }

        async Task<bool> AskAsync(KeyState state, string verb)
        {
            string step = $"{verb} {tally.CountOf(state)} of pet set '{workload.Name}' {LocationOf(cluster, workload.Namespace)}";
            return tally[state] > 0 && await ConfirmAsync(step, $"{step}?");
        }
    }

    private async Task WriteKeysAsync(ClusterConnection cluster, ObservedWorkload workload, KeyRestorer restorer, bool creates, bool overwrites)
    {
        try
        {
            await this.RecordAsync(cluster, workload, () => restorer.RunAsync(creates, overwrites, StopToken));
        }
        finally
        {
            string? previous = restorer.Previous is { } saved ? $" The previous data is in {saved.Path}" : null;
            Notify($"Restored {restorer.Tally.CountOf(KeyState.Restored)} into {workload.FullName}.{previous}");
        }

        if (PassThru && restorer.Previous is { } data)
        {
            await WriteAsync(data);
        }
    }
}
