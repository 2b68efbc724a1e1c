using ConsulPets.Raft;

namespace ConsulPets.Engine.Raft;

/// <summary>
/// Replaces outdated catalog entries of running servers, one at a time. For use with <see cref="StepRunner"/>.
/// </summary>
internal sealed class CatalogCorrector(ClusterConnection cluster, ObservedWorkload workload)
{
    /// <summary>Receives the name of each server whose entry was replaced.</summary>
    public Action<string>? OnReplaced { get; init; }

    public async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
        ConsulClient agent = cluster.Agent(set);
        IReadOnlyList<CatalogNode> nodes = await agent.ReadCatalogNodesAsync(cancellationToken);
        CatalogRules.Decision decision = CatalogRules.Decide(set.Consul!.Members, nodes);
        if (decision.UnregisteredServer is { } missingServer)
        {
            return StepResult.Wait($"{missingServer} is not registered in the catalog yet");
        }

        if (decision.OutdatedNode is not { } outdatedNode)
        {
            return StepResult.Done;
        }

        await agent.ReplaceNodeAsync(outdatedNode, decision.Server!, cancellationToken);
        OnReplaced?.Invoke(outdatedNode.Name);
        return StepResult.Written;
    }
}
