using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Raft;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Raft;

namespace ConsulPets.Commands;

/// <summary>Transfers leadership to another server, without a restart.</summary>
[Cmdlet(VerbsCommon.Move, "ConsulLeader", SupportsShouldProcess = true)]
[OutputType(typeof(ConsulPet))]
public sealed class MoveConsulLeaderCommand() : ChangeCmdlet(timeoutSeconds: 30)
{
    [Parameter(Position = 1)]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? To { get; set; }

    protected override object? ErrorTarget => (object?)To ?? PetSet;

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload set) = await OpenSetOfLeaderAsync();
        var mover = new LeaderMover(Show(cluster, $"Transferring leadership of {set.FullName}"));
        (PetSetObservation observation, LeaderTransfer move) = await mover.PlanAsync(set, To, StopToken);
        move.Plan.Refusal?.Throw(To ?? set.Name);
        await new MergeReader(cluster).RefuseAsync(observation, StopToken);
        if (move.Warning is { } warning)
        {
            await WarnAsync(warning);
        }

        if (move.Plan.Steps.Count == 0)
        {
            Detail($"'{To ?? move.To!.Name}' is already the leader.");
        }
        else
        {
            string question = $"Transfer leadership of {Describe(cluster, set)} to {move.To!.Name}?";
            if (
                !await TryChangeAsync(
                    cluster,
                    set,
                    TableText.Plan(move.Plan.Target, move.Plan.Steps),
                    question,
                    async () => observation = await mover.MoveAsync(set, To, StepTimeout, StopToken)
                )
            )
            {
                return;
            }

            // An election can choose another server.
            if (
                observation.Consul is { Leader: { } elected } consul
                && LeaderTransferPlanner.VersionWarning(consul, elected) is { } late
                && late != move.Warning
            )
            {
                await WarnAsync(late);
            }
        }

        if (
            PassThru && observation.ToPets().FirstOrDefault(static pet => pet.RaftRole == RaftRole.Leader) is { } leader
        )
        {
            await WriteAsync(leader);
        }
    }

    // The first argument is the pet set, but users tend to write the new leader there.
    private async Task<(ClusterConnection Cluster, ObservedWorkload Set)> OpenSetOfLeaderAsync()
    {
        try
        {
            return await OpenPetSetAsync(isReading: true);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.PetSetNotFound
                && PetSet is { IsPath: false, Name: var name }
                && To is null
            )
        {
            ClusterConnection cluster = await OpenAsync();
            IReadOnlyList<ObservedWorkload> sets = await cluster.Observer.FindWorkloadsAsync(
                NamespaceOf(cluster, PetSet),
                null,
                StopToken
            );
            if (sets.FirstOrDefault(set => PetName.CanBelongTo(name, set)) is not { } owner)
            {
                throw;
            }

            Advice advice = Advice.Run(
                "To transfer leadership to this server",
                $"Move-ConsulLeader {owner.Name} -To {name}"
            );
            throw new ConsulPetsException(exception.ErrorId, exception.Message, advice, exception.Target);
        }
    }
}
