using ConsulPets.Raft;

namespace ConsulPets.Engine.Keys;

/// <summary>Finds servers without an ACL token for their agent. A job of HashiCorp's Helm chart creates these tokens, and only during an upgrade.</summary>
internal sealed class AgentTokenReader(ClusterConnection cluster)
{
    /// <returns>The problem; null if all servers have a token, or if that is unknown.</returns>
    public async Task<string?> ProblemAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        // A new agent completes its entry within seconds.
        return workload.Credentials.Token is null
            ? null
            : await cluster.TryAsync($"{workload.FullName}: cannot check the tokens of the agents", () =>
                cluster.Observer.RepeatAsync(FindAsync, static problem => problem is not null, cancellationToken)
            );

        async Task<string?> FindAsync()
        {
            PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
            IReadOnlyList<CatalogNode> nodes = await cluster.Agent(set).CatalogNodesAsync(cancellationToken);
            string[] servers = [.. CatalogRules.WithoutAgentToken(set, nodes).Select(static pod => pod.Name)];
            return servers.Length == 0 ? null : CatalogRules.DescribeMissingToken(workload, servers);
        }
    }

    /// <summary>Returns the servers with an incomplete entry whose log shows the cause. A rejected agent logs it several times a minute.</summary>
    public async Task<IReadOnlyList<string>> RejectedAsync(PetSetObservation set, IReadOnlyList<CatalogNode> nodes, CancellationToken cancellationToken)
    {
        string?[] servers = await Task.WhenAll(CatalogRules.WithoutAgentToken(set, nodes).Select(pod => cluster.TryAsync(pod.Name, () => FindAsync(pod))));
        return [.. servers.OfType<string>()];

        async Task<string?> FindAsync(ObservedPod pod)
        {
            (string, string?)[] options = [("container", pod.Container), ("sinceSeconds", "300")];
            await foreach (string line in cluster.Api.LogAsync(set.Workload.Namespace, pod.Name, options, cancellationToken))
            {
                if (CatalogRules.IsRejection(line))
                {
                    return pod.Name;
                }
            }

            return null;
        }
    }
}
