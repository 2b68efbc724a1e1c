using ConsulPets.Agents;

namespace ConsulPets.Engine.Agents;

/// <summary>Lets a server that was recently removed enter Raft as soon as it returns.</summary>
/// <remarks>
/// After a member is pruned, gossip keeps its leave message for five minutes, and a member with that name arrives as
/// "leaving" (hashicorp/serf, serf.go, handleNodeJoin). The leader ignores that event. The server's own join message
/// corrects the status without another event, so the leader adds the server only in its next periodic check, up to a
/// minute later. Client agents already use it meanwhile. A join message that arrives first replaces the leave message.
/// </remarks>
internal static class ServerAnnouncer
{
    /// <summary>Sends that join message to the leader. If this fails, the server only enters Raft later.</summary>
    /// <param name="replicas">The size that the set is about to get.</param>
    public static async Task AnnounceAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        int replicas,
        CancellationToken cancellationToken
    )
    {
        if (AgentRules.FindServerToAnnounce(set, replicas) is not { } name)
        {
            return;
        }

        await cluster.TryAsync($"cannot announce {name} to the leader", async () =>
        {
            var questions = new ConsulReadOptions(EveryServer: true);
            PetSetObservation currentSet = await cluster.Observer.ObserveAgainAsync(
                set.Workload,
                questions,
                cancellationToken
            );
            if (
                currentSet.Consul is not { Leader: { } leader } consul
                || AgentReader.GetRespondingServers(currentSet) is not [var pod, ..]
            )
            {
                return false;
            }

            ulong time = await cluster.Agent(set.Workload, pod).ReadGossipTimeAsync(cancellationToken);
            KnownAgent[] recipients =
            [
                .. KnownAgent.FromMembers(consul.Members.Where(member => member.NodeId == leader.Id)),
            ];
            await new AgentReader(cluster).SendAsync(
                currentSet,
                recipients,
                GossipMessage.CreateJoin(name, time),
                cancellationToken
            );
            return true;
        });
    }
}
