using System.Management.Automation;
using ConsulPets.Engine.Keys;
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

    private protected sealed override string Activity => EditActivity;

    private protected abstract KeyEditKind Kind { get; }

    private protected virtual bool WritesResults => false;

    protected sealed override Task ProcessAsync() => Task.CompletedTask;

    protected sealed override async Task EndAsync()
    {
        BeginRecord();
        DescribeStop = DescribeEarlyStop;
        List<KeyEditor> editors = await PlanAsync();
        if (!await ConfirmPlanAsync(editors))
        {
            return;
        }

        await ApplyAsync(editors);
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
    private async Task<List<KeyEditor>> PlanAsync()
    {
        List<KeyEditor> editors = [];
        foreach ((DataLocation target, List<KeyEdit> edits) in editsByTarget)
        {
            DataSource source = await OpenTargetAsync(target);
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

            editors.Add(await PlanEditsAsync(source, target, edits, Kind, Force));
        }

        return editors;
    }
}
