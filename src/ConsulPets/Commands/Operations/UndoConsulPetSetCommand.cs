using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Rolls a pet set back to an earlier revision, one server at a time.</summary>
[Cmdlet(VerbsCommon.Undo, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class UndoConsulPetSetCommand : OperationCmdlet
{
    private static readonly OperationTerms Terms = new("Rolling back", "Rolled back", "rollback");

    private readonly List<PetSetReference> revisions = [];

    /// <summary>Specifies the number of the revision. The default is the previous one.</summary>
    [Parameter]
    [ValidateRange(1L, long.MaxValue)]
    public long? ToRevision { get; set; }

    /// <summary>Specifies a server to stop after, when it is a healthy voter with the new template. The same command continues from there.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StopAfter { get; set; }

    /// <summary>Replaces the Pods, even if the change does not need new ones.</summary>
    [Parameter]
    public SwitchParameter ReplacePods { get; set; }

    /// <summary>Specifies the file or the folder for the snapshot from before a return to a newer version.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? SnapshotPath { get; set; }

    /// <summary>Returns to a newer version without a snapshot.</summary>
    [Parameter]
    public SwitchParameter SkipSnapshot { get; set; }

    /// <summary>Changes one server, and pauses. A repeated run changes nothing.</summary>
    [Parameter]
    public SwitchParameter Canary { get; set; }

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        CheckCanary(Canary, StopAfter);
        if (PetSet?.Revision is not null)
        {
            revisions.Add(PetSet);
            return;
        }

        await UndoAsync(ToRevision);
    }

    /// <summary>Rolls back to the revisions from the pipeline. All revisions of a pet set, one after another, are never what the user meant.</summary>
    protected override async Task EndAsync()
    {
        foreach (IGrouping<string, PetSetReference> set in revisions.GroupBy(static one => $"{one.KubeConfig} {one.Context} {one}"))
        {
            await ReportErrorsAsync(() =>
            {
                PetSet = set.First();
                UseLocationOf(PetSet.Revision!);
                return set.Count() == 1
                    ? UndoAsync(ToRevision ?? PetSet.Revision!.Revision)
                    : throw new ConsulPetsException(
                        ErrorId.InvalidArgument,
                        $"The pipeline has {Phrases.Count(set.Count(), "revision")} of '{PetSet}', and a pet set can return to only one.",
                        "Select one with Where-Object, or specify -ToRevision.",
                        PetSet
                    );
            });
        }
    }

    private async Task UndoAsync(long? revision)
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        var request = new OperationRequest
        {
            Kind = OperationKind.Undo,
            StopAfter = StopAfter,
            Canary = Canary,
            UnhealthyFirst = true,
            InPlace = !ReplacePods,
        };
        RolloutPreparer preparer = await PreparerAsync(cluster, workload, Terms, SnapshotPath, SkipSnapshot);
        PreparedRollout rollout = await preparer.UndoAsync(workload, request, revision, StopToken);
        string to = rollout.Template!.Revision is { } number ? FormattableString.Invariant($" to revision {number}") : string.Empty;
        string upgrade = rollout.Change.Version is { IsUpgrade: true } ? " This is an upgrade." : string.Empty;
        await RunAsync(cluster, rollout, Terms, $"Roll back {Describe(cluster, workload)}{to}, one server at a time?{upgrade}", showsBackups: true);
    }
}
