using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>
/// A command that writes or deletes keys. It first collects all its input, so that it asks once, and so that invalid
/// input changes nothing. It records no Events, because a key is data, and not a part of the set.
/// </summary>
public abstract class KeyEditCmdlet(bool deletes) : KeyCmdlet
{
    // The objects for one key, beside its name and its value.
    private const int BytesPerKey = 500;

    private static readonly long MaxInputBytes = Math.Min(1L << 30, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2);

    private readonly Dictionary<DataLocation, List<KeyEdit>> editsByTarget = [];
    private readonly HashSet<DataLocation> origins = [];
    private long inputBytes;

    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected sealed override bool CollectsInput => true;

    private protected sealed override string Activity => "Changing the keys of";

    private protected virtual bool WritesResults => false;

    protected sealed override Task ProcessAsync() => Task.CompletedTask;

    protected sealed override async Task EndAsync()
    {
        BeginRecord();
        DescribeStop = () => $"{MyInvocation.MyCommand.Name} was stopped. Nothing was changed.";
        List<KeyEditor> editors = [];
        foreach ((DataLocation target, List<KeyEdit> edits) in editsByTarget)
        {
            editors.Add(await PlanAsync(target, edits));
        }

        bool needsPlan = editors.Exists(static editor => editor.Report.HasPendingKeys);
        if (needsPlan || (editors.Count > 0 && await OnPipelineThreadAsync(IsWhatIf)))
        {
            string plan = string.Join('\n', editors.Select(static editor => editor.Report.DescribePlan()));
            if (!await ConfirmAsync(plan, $"{plan}\nContinue?"))
            {
                return;
            }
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
        inputBytes += BytesPerKey + (edit.Name.Length * sizeof(char)) + (edit.Value?.Length ?? 0);
        if (inputBytes > MaxInputBytes)
        {
            throw ErrorRecords.InvalidArgument(
                FormattableString.Invariant(
                    $"The keys need more than {MaxInputBytes >> 20} MiB of memory. Nothing was changed."
                ),
                "Split the input, for example by prefix, and run the command for each part.",
                MyInvocation.MyCommand.Name
            );
        }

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

    private async Task<KeyEditor> PlanAsync(DataLocation target, List<KeyEdit> edits)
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

        for (int index = 0; index < edits.Count; index++)
        {
            if (edits[index] is { HasExactName: false } edit)
            {
                edits[index] = edit with { Name = await TrimSlashAsync(source, edit.Name) };
            }
        }

        string description = source is { Cluster: { } cluster, Set: { } set }
            ? DescribePetSet(cluster, set.Workload)
            : $"Consul at '{source.Name}'";
        var editor = new KeyEditor(source, description, deletes, LogVerbose);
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
