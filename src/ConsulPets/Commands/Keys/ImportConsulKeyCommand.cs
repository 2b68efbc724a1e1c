using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Makes the keys in Consul equal to a folder or a file.</summary>
[Cmdlet(VerbsData.Import, "ConsulKey", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class ImportConsulKeyCommand : KeySourceCmdlet
{
    [Parameter]
    public SwitchParameter Prune { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected override string Activity => EditActivity;

    protected override async Task ProcessAsync()
    {
        DescribeStop = DescribeEarlyStop;
        KeyEditor editor = await PlanAsync();

        // Only deletions have a high impact. Without them, the command asks as rarely as Set-ConsulKey does.
        bool needsPlan = editor.Report.HasPendingDeletions || await OnPipelineThreadAsync(IsWhatIfOrConfirm);

        // A blocked import has no plan. It writes nothing, and ends with the error for its key.
        if (editor.Report.IsBlocked || !needsPlan || await ConfirmPlanAsync([editor]))
        {
            await ApplyAsync([editor]);
        }
    }

    private async Task<KeyEditor> PlanAsync()
    {
        KeyComparison comparison = await CompareAsync(Prune, comparer =>
            Prune ? comparer.CompareAllAsync(StopToken) : comparer.FindWritesAsync(StopToken)
        );
        (KeySource source, DataLocation location, DataSource target, KeyDifference[] differences) = comparison;
        IEnumerable<KeyEdit> edits = KeyImportRules.OrderEdits(differences);
        KeyEditor editor = await PlanEditsAsync(target, location, edits, KeyEditKind.Import, Force);
        foreach (string name in source.Keys.Keys.Except(differences.Select(static key => key.Edit.Name)))
        {
            editor.AddEqualKey(name);
        }

        return editor;
    }
}
