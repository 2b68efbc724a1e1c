using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Closes sessions and their connections.</summary>
[Cmdlet(VerbsCommunications.Disconnect, "ConsulPetSet", DefaultParameterSetName = BySession)]
[OutputType(typeof(ConsulSession))]
public sealed class DisconnectConsulPetSetCommand : AsyncCmdlet
{
    private const string BySession = "Session";
    private const string ByPetSet = "PetSet";
    private const string AllSessions = "All";

    [Parameter(Position = 0, ParameterSetName = BySession, ValueFromPipeline = true)]
    [ValidateNotNullOrEmpty]
    public ConsulSession[]? Session { get; set; }

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = ByPetSet)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, ParameterSetName = AllSessions)]
    public SwitchParameter All { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => Session;

    protected override async Task ProcessAsync()
    {
        foreach (int id in GetSessionIds())
        {
            PetSetSession? closedSession = PetSetSessions.Close(id);
            if (closedSession is not null && PassThru)
            {
                await WriteAsync(closedSession.ToSession());
            }
        }
    }

    private int[] GetSessionIds()
    {
        if (All || PetSet is not null)
        {
            return
            [
                .. PetSetSessions.List(RunspaceId).Where(IsSelected).Select(static session => session.Id).Reverse(),
            ];
        }

        if (Session is not null)
        {
            return [.. Session.Select(static session => session.Id)];
        }

        return PetSetSessions.FindMostRecent(RunspaceId) is { } session ? [session.Id] : [];
    }

    private bool IsSelected(PetSetSession session)
    {
        if (PetSet is null)
        {
            return true;
        }

        return session.PetSet == PetSet.Name
            && MatchesFilter(session.Namespace, PetSet.Namespace)
            && MatchesFilter(session.Connection.Context, PetSet.Context)
            && MatchesFilter(session.Connection.Choice.KubeConfig, PetSet.KubeConfig);
    }

    private static bool MatchesFilter(string? value, string? filter) => filter is null || value == filter;
}
