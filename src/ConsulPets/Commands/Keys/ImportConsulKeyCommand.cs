using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Reports;
using ConsulPets.Hosting;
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

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? PreviousPath { get; set; }

    [Parameter]
    public SwitchParameter SkipCopy { get; set; }

    private protected override string Activity => EditActivity;

    protected override async Task ProcessAsync()
    {
        if (SkipCopy && PreviousPath is not null)
        {
            throw ErrorRecords.InvalidArgument(
                "-PreviousPath and -SkipCopy cannot be used together.",
                "Omit one of the two parameters.",
                PreviousPath
            );
        }

        DescribeStop = DescribeEarlyStop;
        (KeyEditor editor, DataSource target) = await PlanAsync();
        KeyCopies? copies = await PlanCopyAsync(editor.Report, target);

        // Only deletions have a high impact. Without them, the command asks as rarely as Set-ConsulKey does.
        bool needsPlan =
            editor.Report.HasPendingDeletions
            || ContextSwitch is not null
            || await OnPipelineThreadAsync(IsWhatIfOrConfirm);

        // A blocked import has no plan. It writes nothing, and ends with the error for its key.
        if (!editor.Report.IsBlocked && needsPlan && !await ConfirmPlanAsync([editor]))
        {
            return;
        }

        if (copies is null)
        {
            await ApplyAsync([editor]);
            return;
        }

        string copyPath = await SaveCopyAsync(copies, editor, target);
        await ApplyAsync([editor]);
        copies.DeleteOldCopies(copyPath, LogVerbose);
    }

    // Returns null if the import saves no copy.
    private async Task<KeyCopies?> PlanCopyAsync(KeyEditReport report, DataSource target)
    {
        if (SkipCopy || report.IsBlocked || !report.GetNames(KeyEditReport.IsReplaced).Any())
        {
            return null;
        }

        string? path = PreviousPath is null ? null : await ResolvePathAsync(PreviousPath);
        var copies = new KeyCopies(target, Prefix, path);
        copies.CheckDestination();
        AddPlanNote($"The keys that the import overwrites or deletes are first saved to {copies.Destination}");
        return copies;
    }

    // The line comes before the first write, so that a log also has it if the import fails or is killed.
    private async Task<string> SaveCopyAsync(KeyCopies copies, KeyEditor editor, DataSource target)
    {
        (string path, int count) = await copies.SaveAsync(editor.ReadReplacedKeysAsync(StopToken));
        List<string> sentences =
        [
            $"Saved the keys that the import overwrites or deletes ({Phrases.Count(count, "key")}).",
        ];
        if (PreviousPath is null && CIJob.IsRunning)
        {
            sentences.Add("A hosted CI runner deletes the copy after the job, unless you keep it with -PreviousPath.");
        }

        if (Token is not null)
        {
            sentences.Add("Add your -Token to the following command.");
        }

        string undo = KeyImportRules.FormatUndo(path, target.Location, editor.UndoNeedsForce);
        sentences.Add($"To put them back, run: {undo}");
        await NotifyAsync(string.Join(' ', sentences));
        return path;
    }

    private async Task<(KeyEditor Editor, DataSource Target)> PlanAsync()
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

        return (editor, target);
    }
}
