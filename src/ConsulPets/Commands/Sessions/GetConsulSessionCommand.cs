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
        IReadOnlyList<PetSetSession> sessions = PetSetSessions.List(RunspaceId);
        IEnumerable<PetSetSession> selectedSessions = sessions.Where(session => Id is null || Id.Contains(session.Id));
        await WriteAllAsync(selectedSessions.Select(static session => session.ToSession()));
        if (Id is null)
        {
            return;
        }

        IEnumerable<int> openIds = sessions.Select(static session => session.Id);
        foreach (int missingId in Id.Except(openIds))
        {
            await WriteErrorAsync(
                new ConsulPetsException(
                    ErrorId.SessionNotFound,
                    FormattableString.Invariant($"Session {missingId} is not open."),
                    Advice.Run("To list the open sessions", $"Get-ConsulSession"),
                    missingId
                )
            );
        }
    }
}
