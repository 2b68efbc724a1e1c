using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Reads the gossip key that new servers start with, and those in use.</summary>
internal sealed class GossipKeyReader(ClusterConnection cluster)
{
    /// <param name="server">The server to ask. Null for the one that responded.</param>
    /// <returns>
    /// Null if the servers read no key from a Secret, if they do not require it yet, or if none of them responds.
    /// </returns>
    public async Task<Result<GossipKeyUse>?> ReadAsync(
        PetSetObservation set,
        CancellationToken cancellationToken,
        string? server = null
    )
    {
        if (
            set.Workload.Credentials.GossipKey is null
            || set.Consul is null
            || set.Workload.Protection is { Gossip: not ProtectionStage.Required }
        )
        {
            return null;
        }

        try
        {
            (string? storedKey, bool isOutdated) = await new GossipKeySecret(
                cluster.Api,
                set.Workload
            ).ReadCurrentKeyAsync(cancellationToken);
            ConsulClient agent = server is null
                ? cluster.Agent(set)
                : cluster.Agent(set.Workload, set.Pods.First(pod => pod.Name == server));
            IReadOnlyList<GossipPool> pools = await ReadPoolsAsync(agent, cancellationToken);
            return new Result<GossipKeyUse>(new GossipKeyUse(storedKey, pools) { IsKeyringOutdated = isOutdated });
        }
        catch (ConsulPetsException failure) when (!failure.EndsCommand)
        {
            cluster.OnVerbose?.Invoke($"{set.Workload.FullName}: cannot compare the gossip keys: {failure.Message}");
            return new Result<GossipKeyUse>(PetSetObserver.ToFailure(failure));
        }
    }

    /// <summary>Returns the pools of a server's own datacenter. None if it does not encrypt gossip.</summary>
    public static async Task<IReadOnlyList<GossipPool>> ReadPoolsAsync(
        ConsulClient agent,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await agent.ReadGossipPoolsAsync(cancellationToken, isLocal: true);
        }
        catch (ConsulPetsException exception)
            when (exception.Message.Contains("encryption not enabled", StringComparison.Ordinal))
        {
            return [];
        }
    }
}
