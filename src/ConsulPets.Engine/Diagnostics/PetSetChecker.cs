using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Observes a pet set and its surroundings, and runs all checks.</summary>
internal sealed class PetSetChecker(ClusterConnection cluster)
{
    public async Task<IReadOnlyList<ConsulPetSetCheck>> RunAsync(ObservedWorkload set, CancellationToken cancellationToken)
    {
        (PetSetObservation observation, PetSetSurroundings surroundings) = await ObserveAsync(set, cancellationToken);
        return PetSetChecks.Run(observation, surroundings);
    }

    public async Task<(PetSetObservation Observation, PetSetSurroundings Surroundings)> ObserveAsync(ObservedWorkload set, CancellationToken cancellationToken)
    {
        PetSetObservation observation = await cluster.Observer.RepeatAsync(
            () => cluster.Observer.ObserveAsync(set, new ConsulQuestions(Leader: true, EveryServer: true, ToleratesRefusal: true), cancellationToken),
            WaitRules.CanRecoverSoon,
            cancellationToken
        );
        observation = await new NeighborFinder(cluster).AddAsync(observation, cancellationToken);
        PetSetSurroundings surroundings = await new SurroundingsReader(cluster).ReadAsync(observation, cancellationToken);
        return (await cluster.DiagnoseAsync(observation, cancellationToken), surroundings);
    }
}
