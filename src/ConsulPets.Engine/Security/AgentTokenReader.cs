using ConsulPets.Raft;

namespace ConsulPets.Engine.Security;

/// <summary>
/// Finds servers without an ACL token for their agent. A job of HashiCorp's Helm chart creates these tokens, and only
/// during an upgrade.
/// </summary>
internal sealed class AgentTokenReader(ClusterConnection cluster)
{
    /// <returns>The problem; null if all servers have a token, or if that is unknown.</returns>
    public async Task<string?> FindProblemAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (workload.Credentials.Token is null)
        {
            return null;
        }

        // A new agent completes its catalog entry within seconds.
        return await cluster.TryAsync($"{workload.FullName}: cannot check the tokens of the agents", () =>
            cluster.Observer.RepeatAsync(CheckOnceAsync, static problem => problem is not null, cancellationToken)
        );

        async Task<string?> CheckOnceAsync()
        {
            PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
            IReadOnlyList<CatalogNode> nodes = await cluster.Agent(set).ReadCatalogNodesAsync(cancellationToken);
            string[] servers = [.. CatalogRules.FindPodsWithoutAgentToken(set, nodes).Select(static pod => pod.Name)];
            return servers.Length == 0 ? null : CatalogRules.DescribeMissingToken(workload, servers);
        }
    }
}
