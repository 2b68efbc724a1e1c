using System.Management.Automation;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the open sessions of this runspace.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulSession")]
[OutputType(typeof(ConsulSession))]
public sealed class GetConsulSessionCommand : AsyncCmdlet
{
    [Parameter(Position = 0)]
    [ValidateNotNullOrEmpty]
    public int[]? Id { get; set; }

    protected override object? ErrorTarget => Id;

    protected override async Task ProcessAsync()
    {
        IReadOnlyList<PetSetSession> open = PetSetSessions.Of(RunspaceId);
        await WriteAllAsync(
            open.Where(session => Id is null || Id.Contains(session.Id)).Select(static session => session.ToSession())
        );

        foreach (int missing in (Id ?? []).Except(open.Select(static session => session.Id)))
        {
            await WriteErrorAsync(
                new ConsulPetsException(
                    ErrorId.SessionNotFound,
                    FormattableString.Invariant($"Session {missing} is not open."),
                    Advice.Run("To list the open sessions", $"Get-ConsulSession"),
                    missing
                )
            );
        }
    }
}
