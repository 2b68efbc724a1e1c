using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Keys;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>Makes the keys in Consul equal to a folder or a file.</summary>
[Cmdlet(VerbsData.Import, "ConsulKey", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class ImportConsulKeyCommand : KeyEditCmdlet
{
    [Parameter(Mandatory = true, Position = 0)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    [ArgumentCompleter(typeof(LiteralKeyCompleter))]
    public string? Prefix { get; set; }

    [Parameter]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public override PetSetReference? PetSet { get; set; }

    [Parameter]
    public SwitchParameter Prune { get; set; }

    private protected override KeyEditKind Kind => KeyEditKind.Import;

    private protected override async Task<List<KeyEditor>> PlanAsync()
    {
        RefusePipelineInput();
        KeySource source = KeySourceReader.Read(await ResolvePathAsync(Path), Prefix, LogVerbose, StopToken);
        if (Prune)
        {
            KeyImportRules.RequireCanPrune(source);
        }

        DataLocation location = await OnPipelineThreadAsync(() => SpecifiedLocation);
        DataSource target = await OpenTargetAsync(location);
        var comparer = new KeyComparer(target, source);
        KeyDifference[] differences = Prune
            ? await comparer.CompareAllAsync(StopToken)
            : await comparer.FindWritesAsync(StopToken);
        KeyImportRules.RequireFilledFolders(source, differences);

        KeyEditor editor = await PlanEditsAsync(target, location, KeyImportRules.OrderEdits(differences));
        foreach (string name in source.Keys.Keys.Except(differences.Select(static key => key.Edit.Name)))
        {
            editor.AddEqualKey(name);
        }

        return [editor];
    }

    // Only deletions have a high impact. Without them, the command asks as rarely as Set-ConsulKey does.
    private protected override async Task<bool> ConfirmPlanAsync(List<KeyEditor> editors)
    {
        KeyEditReport report = editors.Single().Report;
        bool needsPlan = report.HasPendingDeletions || await OnPipelineThreadAsync(IsWhatIfOrConfirm);

        // A blocked import has no plan. It writes nothing, and ends with the error for its key.
        return report.IsBlocked || !needsPlan || await base.ConfirmPlanAsync(editors);
    }
}
