using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>
/// A command that writes or deletes keys. It first collects all its input, so that it asks once, and so that invalid
/// input changes nothing. It records no Events, because a key is data, and not a part of the set.
/// </summary>
public abstract class KeyEditCmdlet : KeyCmdlet
{
    private readonly Dictionary<DataLocation, List<KeyEdit>> editsByTarget = [];
    private readonly HashSet<DataLocation> origins = [];
    private readonly KeyMemory memory = new();

    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected sealed override bool CollectsInput => true;

    private protected sealed override string Activity => "Changing the keys of";

    private protected abstract KeyEditKind Kind { get; }

    private protected virtual bool WritesResults => false;

    protected sealed override Task ProcessAsync() => Task.CompletedTask;

    protected sealed override async Task EndAsync()
    {
        BeginRecord();
        DescribeStop = () => $"{MyInvocation.MyCommand.Name} was stopped. Nothing was changed.";
        List<KeyEditor> editors = await PlanAsync();
        if (!await ConfirmPlanAsync(editors))
        {
            return;
        }

        await WriteKeysAsync(editors);

        // An error and a later command can stop the pipeline, so both come after the last write.
        foreach (KeyEditor editor in editors)
        {
            await InformAsync(editor.Report.DescribeCount());
        }

        DescribeStop = null;

        foreach (ConsulPetsException error in editors.SelectMany(static editor => editor.Report.CreateErrors()))
        {
            await WriteErrorAsync(error);
        }

        foreach (KeyEditor editor in editors.Where(_ => WritesResults))
        {
            await editor.ForEachResultAsync(WriteAllAsync, StopToken);
        }
    }

    /// <param name="input">The object that the key is from, or null.</param>
    private protected void Add(KeyEdit edit, KeyInput? input)
    {
        memory.Reserve(edit.Name, edit.Value?.Length ?? 0);
        DataLocation target = GetTarget(input);
        if (!editsByTarget.TryGetValue(target, out List<KeyEdit>? edits))
        {
            edits = editsByTarget[target] = [];
        }

        edits.Add(edit);
        if (input?.LiveOrigin is { } origin)
        {
            origins.Add(origin);
        }
    }

    /// <summary>Compares the input with the keys of each target, and writes nothing.</summary>
    private protected virtual async Task<List<KeyEditor>> PlanAsync()
    {
        List<KeyEditor> editors = [];
        foreach ((DataLocation target, List<KeyEdit> edits) in editsByTarget)
        {
            DataSource source = await OpenTargetAsync(target);
            for (int index = 0; index < edits.Count; index++)
            {
                if (edits[index] is { HasExactName: false } edit)
                {
                    edits[index] = edit with { Name = await TrimSlashAsync(source, edit.Name) };
                }
            }

            editors.Add(await PlanEditsAsync(source, target, edits));
        }

        return editors;
    }

    /// <summary>Returns whether the command continues with its writes.</summary>
    private protected virtual async Task<bool> ConfirmPlanAsync(List<KeyEditor> editors)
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

        foreach (DataLocation origin in origins)
        {
            RequireOwnServers(origin, target, source);
        }

        return source;
    }

    private protected async Task<KeyEditor> PlanEditsAsync(
        DataSource source,
        DataLocation target,
        IEnumerable<KeyEdit> edits
    )
    {
        string description = source is { Cluster: { } cluster, Set: { } set }
            ? DescribePetSet(cluster, set.Workload)
            : $"Consul at '{source.Name}'";
        var editor = new KeyEditor(source, description, Kind, LogVerbose);
        try
        {
            await editor.PlanAsync(KeyEdit.GetDistinct(edits), target, Force, StopToken);
        }
        catch (ConsulPetsException exception)
        {
            throw WithResult(exception, "Nothing was changed.", exception.Target);
        }

        return editor;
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
