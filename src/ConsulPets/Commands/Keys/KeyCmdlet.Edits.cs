using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <content>The steps of a change to keys.</content>
public abstract partial class KeyCmdlet
{
    private protected const string EditActivity = "Changing the keys of";

    private protected string DescribeEarlyStop() => $"{MyInvocation.MyCommand.Name} was stopped. Nothing was changed.";

    private protected async Task<DataSource> OpenTargetAsync(DataLocation target)
    {
        DataSource source = await OpenSourceAsync(target, SpecifiedPetSet, ReadOrder.PreferLeader);
        bool isDefaultSet = source.Set is not null && target.PetSet is null;
        if (isDefaultSet && Resolver.At(target).FindDefaultAddress(null) is not null)
        {
            throw new ConsulPetsException(
                ErrorId.PetSetAmbiguous,
                $"The target can be the pet set {source.Name}, or the address in CONSUL_HTTP_ADDR.",
                $"Specify either -PetSet {source.Location.PetSet} or -Address $env:CONSUL_HTTP_ADDR.",
                source.Name
            );
        }

        return source;
    }

    private protected async Task<KeyEditor> PlanEditsAsync(
        DataSource source,
        DataLocation target,
        IEnumerable<KeyEdit> edits,
        KeyEditKind kind,
        bool force
    )
    {
        string description = source is { Cluster: { } cluster, Set: { } set }
            ? DescribePetSet(cluster, set.Workload)
            : $"Consul at '{source.Name}'";
        var editor = new KeyEditor(source, description, kind, LogVerbose);
        try
        {
            await editor.PlanAsync(KeyEdit.GetDistinct(edits), target, force, StopToken);
        }
        catch (ConsulPetsException exception)
        {
            throw WithResult(exception, "Nothing was changed.", exception.Target);
        }

        return editor;
    }

    /// <summary>Returns whether the command continues with its writes.</summary>
    private protected async Task<bool> ConfirmPlanAsync(List<KeyEditor> editors)
    {
        bool hasPendingKeys = editors.Exists(static editor => editor.Report.HasPendingKeys);
        bool needsPlan = hasPendingKeys || (editors.Count > 0 && await OnPipelineThreadAsync(IsWhatIf));
        if (!needsPlan)
        {
            return true;
        }

        string plan = string.Join('\n', editors.Select(static editor => editor.Report.DescribePlan()));
        return await ConfirmAsync(plan, $"{plan}\nContinue?");
    }

    /// <summary>Writes and deletes the keys, and then reports their number and each key that was skipped.</summary>
    private protected async Task ApplyAsync(List<KeyEditor> editors)
    {
        DataSource[] changedSources =
        [
            .. editors.Where(static editor => editor.Report.HasPendingKeys).Select(static editor => editor.Source),
        ];
        await WriteKeysAsync(editors);
        foreach (DataSource source in changedSources)
        {
            await IdentityRecorder.RecordAfterKeysAsync(source, Resolver.FindToken() is not null, StopToken);
        }

        // An error and a later command can stop the pipeline, so both come after the last write.
        foreach (KeyEditor editor in editors)
        {
            await InformAsync(editor.Report.DescribeCount(), isLogged: editor.Report.NamesDeletedKeys);
        }

        DescribeStop = null;
        foreach (ConsulPetsException error in editors.SelectMany(static editor => editor.Report.CreateErrors()))
        {
            await WriteErrorAsync(error);
        }
    }

    private async Task WriteKeysAsync(List<KeyEditor> editors)
    {
        DescribeStop = () => $"{MyInvocation.MyCommand.Name} was stopped. {DescribeResult()}";
        try
        {
            foreach (KeyEditor editor in editors)
            {
                await editor.WriteAsync(StopToken);
                editor.Report.ThrowIfBlocked();
            }
        }
        catch (ConsulPetsException exception)
        {
            string[] remainingNames =
            [
                .. editors.SelectMany(static editor =>
                    editor.Report.GetNames(static state => !KeyEditReport.IsDone(state))
                ),
            ];
            throw WithResult(exception, DescribeResult(), remainingNames);
        }

        string DescribeResult() => string.Join('\n', editors.Select(static editor => editor.Report.DescribeResult()));
    }

    // The writer reports a request that Consul refuses with the ID for a restore.
    private static ConsulPetsException WithResult(ConsulPetsException error, string result, object? target)
    {
        ErrorId id = error.ErrorId == ErrorId.SnapshotKeyNotRestored ? ErrorId.KeyNotChanged : error.ErrorId;
        return new ConsulPetsException(id, $"{error.Message} {result}", error.Advice, target, error)
        {
            EndsCommand = error.EndsCommand,
        };
    }
}
