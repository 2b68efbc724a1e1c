using System.Management.Automation;
using ConsulPets.Engine.Helm;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Checks and runs <c>helm rollback</c>, and rolls the change out to the servers, one at a time.</summary>
[Cmdlet(VerbsCommon.Undo, "ConsulRelease", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class UndoConsulReleaseCommand : ReleaseCmdlet
{
    private static readonly OperationTerms Terms = new("Rolling back", "Rolled back", "rollback");

    [Parameter]
    [ValidateRange(1L, long.MaxValue)]
    public long? ToRevision { get; set; }

    protected override Task ProcessAsync() =>
        RunAsync(Terms, (cluster, release, helm) =>
            new HelmRollback(cluster, release).PrepareAsync(helm, ToRevision, StopToken)
        );
}
