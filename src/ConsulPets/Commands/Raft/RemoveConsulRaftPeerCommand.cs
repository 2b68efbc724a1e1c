using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Stale;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Removes a dead server from the Raft configuration.</summary>
[Cmdlet(
    VerbsCommon.Remove,
    "ConsulRaftPeer",
    DefaultParameterSetName = ById,
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High
)]
[OutputType(typeof(ConsulRaftPeer))]
public sealed class RemoveConsulRaftPeerCommand : ClusterCmdlet
{
    private const string ById = "NodeId";
    private const string ByObject = "InputObject";

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = ById)]
    [Alias("Id")]
    [ArgumentCompleter(typeof(LostPeerCompleter))]
    [ValidateNotNullOrEmpty]
    public string[] NodeId { get; set; } = [];

    [Parameter(ParameterSetName = ById)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, Position = 0, ParameterSetName = ByObject, ValueFromPipeline = true)]
    [ValidateNotNull]
    public ConsulRaftPeer InputObject { get; set; } = null!;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => ParameterSetName == ByObject ? InputObject : NodeId;

    protected override async Task ProcessAsync()
    {
        PetSetReference? reference = ParameterSetName == ByObject ? GetPetSet(InputObject) : PetSet;
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload set = await Resolver.FindOnePetSetAsync(cluster, reference);
        foreach (string id in ParameterSetName == ByObject ? [InputObject.NodeId] : NodeId)
        {
            await ReportErrorsAsync(() => RemoveAsync(cluster, set, id));
        }
    }

    private static PetSetReference GetPetSet(ConsulRaftPeer peer)
    {
        if (peer.PetSet is { } set)
        {
            return new PetSetReference(peer.Namespace is null ? set : $"{peer.Namespace}/{set}");
        }

        throw new ConsulPetsException(
            ErrorId.RaftPeerHasNoPetSet,
            $"Raft peer {peer.NodeId} was read with -Address instead of from a pet set, "
                + "so the command cannot check whether its Pod exists.",
            "Read the peer from its pet set, for example with: Get-ConsulRaftPeer -PetSet consul",
            peer
        );
    }

    private async Task RemoveAsync(ClusterConnection cluster, ObservedWorkload set, string id)
    {
        var remover = new StaleRemover(cluster);
        (PetSetObservation observation, ConsulPetPlan plan) = await remover.PlanAsync(set, id, StopToken);
        // The user can specify the name of a peer instead of its ID.
        ConsulRaftPeer[] peersWithName =
        [
            .. observation.ToRaftPeers().Where(candidate => candidate.Name == id && candidate.NodeId != id),
        ];
        if (peersWithName.Length == 1)
        {
            id = peersWithName[0].NodeId;
            (observation, plan) = await remover.PlanAsync(set, id, StopToken);
        }

        plan.Refusal?.Throw(id);
        if (plan.Steps.Count == 0 && ParameterSetName == ByObject)
        {
            LogVerbose($"Raft peer {id} is already removed.");
            return;
        }

        // An ID that the user typed can be wrong.
        ConsulRaftPeer peer = observation.ToRaftPeers().FirstOrDefault(candidate => candidate.NodeId == id)
            ?? throw new ConsulPetsException(
                ErrorId.RaftPeerNotFound,
                $"The Raft configuration of '{plan.Target}' has no peer {id}.",
                Advice.Run("To list the peers", $"Get-ConsulRaftPeer -PetSet {set.Name}"),
                id
            );
        string question = $"Remove Raft peer {id} ({peer.Name}) of {DescribePetSet(cluster, set)}?";
        if (!await ConfirmAsync(TableText.FormatPlan(plan.Target, plan.Steps), question))
        {
            return;
        }

        ShowProgress($"Removing Raft peer {id}", "checking again that the server is dead");
        await this.RunWithEventsAsync(cluster, set, () => remover.RemoveAsync(observation, id, StopToken), id);
        if (PassThru)
        {
            await WriteAsync(peer);
        }
    }
}
