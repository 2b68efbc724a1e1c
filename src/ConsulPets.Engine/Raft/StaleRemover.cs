using ConsulPets.Engine.Storage;
using ConsulPets.Raft;

namespace ConsulPets.Engine.Raft;

/// <summary>
/// Removes dead members, dead Raft peers, and unused volumes, if two observations agree that they are dead or unused.
/// </summary>
internal sealed class StaleRemover(ClusterConnection cluster)
{
    /// <summary>The time between two observations. A server that only missed a probe is alive again by then.</summary>
    public static readonly TimeSpan BetweenObservations = TimeSpan.FromSeconds(5);

    private static readonly ConsulQuestions EveryAgent = new(EveryAgent: true);
    private static readonly ConsulQuestions EveryAgentAndWan = new(Wan: true, EveryAgent: true);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private readonly TimeProvider clock = cluster.Clock;

    /// <summary>
    /// Makes every agent of a set forget a dead member. Gossip does not always spread the removal: on 1.8.7, an agent
    /// that it did not reach listed the member again.
    /// </summary>
    /// <returns>Whether an agent knew the member.</returns>
    public static async Task<bool> ForceLeaveAsync(
        ClusterConnection cluster,
        PetSetObservation observation,
        string member,
        CancellationToken cancellationToken
    )
    {
        bool isKnown = false;
        ConsulPetsException? failure = null;
        foreach (ObservedPod pod in PetSetObserver.AskingOrder(observation.Pods))
        {
            try
            {
                isKnown |= await cluster
                    .Agent(observation.Workload, pod)
                    .ForceLeaveAsync(member, prune: true, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (!exception.EndsCommand && exception.ErrorId != ErrorId.ConsulPermissionDenied)
            {
                failure = exception;
                cluster.OnDetail?.Invoke($"{pod.Name} did not remove {member}: {exception.Message}");
            }
        }

        return isKnown || failure is null ? isKnown : throw failure;
    }

    /// <summary>Returns what two observations agree is stale.</summary>
    public async Task<IReadOnlyList<StalePet>> FindAsync(
        ObservedWorkload workload,
        TimeSpan apart,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation first = await cluster.Observer.ObserveAsync(workload, EveryAgentAndWan, cancellationToken);
        if (
            ConsulPreconditions.Refusal(first)
                is { ErrorId: not (ErrorId.NoConsulLeader or ErrorId.ConsulHealthUnknown) } refusal
            && first.Workload.Replicas > 0
        )
        {
            throw refusal.ToException(workload.Name);
        }

        if (StaleRules.Find(first).Count == 0)
        {
            return [];
        }

        await Task.Delay(apart, clock, cancellationToken);
        PetSetObservation second = await cluster.Observer.ObserveAgainAsync(
            workload,
            EveryAgentAndWan,
            cancellationToken
        );
        return StaleRules.Confirm(first, second);
    }

    public async Task<(PetSetObservation Observation, ConsulPetPlan Plan)> PlanAsync(
        StalePet stale,
        string namespaceName,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(
            namespaceName,
            stale.PetSet,
            cancellationToken
        );
        return await PlanAsync(
            workload,
            EveryAgentAndWan,
            current => RemoveStalePlanner.Plan(stale, current),
            cancellationToken
        );
    }

    /// <summary>Plans the removal of a Raft peer.</summary>
    public async Task<(PetSetObservation Observation, ConsulPetPlan Plan)> PlanAsync(
        ObservedWorkload workload,
        string nodeId,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedNeighbor> neighbors = await new NeighborFinder(cluster).FindAsync(
            workload,
            cancellationToken
        );
        return await PlanAsync(
            workload,
            EveryAgent,
            current => RemoveRaftPeerPlanner.Plan(nodeId, current with { Neighbors = neighbors }),
            cancellationToken
        );
    }

    /// <summary>
    /// Plans again, and removes a stale member or volume. An interrupted removal continues when it is run again.
    /// </summary>
    public async Task RemoveAsync(StalePet stale, ObservedWorkload workload, CancellationToken cancellationToken)
    {
        workload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        (PetSetObservation observation, ConsulPetPlan plan) = await PlanAsync(
            workload,
            EveryAgentAndWan,
            current => RemoveStalePlanner.Plan(stale, current),
            cancellationToken
        );
        plan.Refusal?.Throw(stale);
        if (plan.Steps.Count == 0)
        {
            return;
        }

        if (stale.Kind == StalePetKind.Volume)
        {
            await new PetSetClaims(cluster, workload.Namespace, workload.Name).CheckUnusedAsync(
                [stale.Name],
                cancellationToken
            );
            string? uid = observation.Claims.FirstOrDefault(claim => claim.Name == stale.Name)?.Uid;
            await cluster.Api.DeleteAsync(
                KubernetesResource.Claims,
                workload.Namespace,
                stale.Name,
                uid,
                cancellationToken
            );
            return;
        }

        await RemoveMemberAsync(stale, observation, cancellationToken);
    }

    /// <summary>
    /// Removes a Raft peer if it is still dead 5 seconds after the first observation, and checks that Raft does not add
    /// it again.
    /// </summary>
    public async Task RemoveAsync(PetSetObservation first, string nodeId, CancellationToken cancellationToken)
    {
        TimeSpan age = clock.GetUtcNow() - first.Taken;
        if (age < BetweenObservations)
        {
            await Task.Delay(
                age > TimeSpan.Zero ? BetweenObservations - age : BetweenObservations,
                clock,
                cancellationToken
            );
        }

        ObservedWorkload workload = await cluster.Observer.ReadAgainAsync(first.Workload, cancellationToken);
        (PetSetObservation observation, ConsulPetPlan plan) = await PlanAsync(workload, nodeId, cancellationToken);
        plan.Refusal?.Throw(nodeId);
        if (plan.Steps.Count == 0)
        {
            return;
        }

        await cluster.Agent(observation).RemoveRaftPeerAsync(nodeId, cancellationToken);
        await new ClusterWaiter(cluster.Clock, PeerTimeout) { Pause = static () => Interval }.WaitAsync(
            async () =>
            {
                observation = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
                return observation.Consul is not { PeersAreStale: false, Peers: { } peers }
                        ? $"Cannot check whether the Raft peer {nodeId} was removed, because there is no leader."
                    : peers.Any(peer => peer.Id == nodeId)
                        ? $"Raft still contains the peer {nodeId} after its removal. The server might be running again."
                    : null;
            },
            // The leader adds a server again that is alive in gossip (the comment at RaftRemovePeerByID in Consul's
            // source).
            message => new ConsulPetsException(
                ErrorId.RaftPeerNotRemoved,
                message,
                Advice.Run("To check the peers", $"Get-ConsulRaftPeer -PetSet {workload.Name}"),
                nodeId
            ),
            cancellationToken
        );
    }

    private Task<(PetSetObservation Observation, ConsulPetPlan Plan)> PlanAsync(
        ObservedWorkload workload,
        ConsulQuestions questions,
        Func<PetSetObservation, ConsulPetPlan> plan,
        CancellationToken cancellationToken
    ) =>
        cluster.Observer.CheckWithRetryAsync(
            workload,
            questions,
            plan,
            static (plan, observation) => WaitRules.CanPassSoon(plan.Refusal, observation),
            cancellationToken
        );

    private async Task RemoveMemberAsync(
        StalePet stale,
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = observation.Workload;
        PetSetObservation? known = observation;
        bool hasLeft = false;
        await new ClusterWaiter(cluster.Clock, MemberTimeout) { Pause = static () => Interval }.WaitAsync(
            async () =>
            {
                observation = known
                    ?? await cluster.Observer.RepeatAsync(
                        () => cluster.Observer.ObserveAgainAsync(workload, EveryAgentAndWan, cancellationToken),
                        static current => current.Consul is { Leader: null } && WaitRules.CanRecoverSoon(current),
                        cancellationToken
                    );
                known = null;
                if (RemoveStalePlanner.IsGone(stale, observation))
                {
                    return null;
                }

                if (observation.Consul is not { Leader: not null })
                {
                    throw ConsulPreconditions.Refusal(observation)!.ToException(workload.Name);
                }

                ConsulClient agent = cluster.Agent(observation);
                if (!hasLeft && stale.Kind is StalePetKind.Member or StalePetKind.WanMember)
                {
                    await agent.ForceLeaveAsync(stale.Name, prune: true, cancellationToken);
                    hasLeft = true;
                }
                else if (RemoveStalePlanner.Peer(stale, observation) is { } peer && IsDead(peer.Id, observation.Consul))
                {
                    // The leader removes the Raft peer of a member that left, but old versions can leave a voter behind
                    // (hashicorp/consul#2742).
                    await agent.RemoveRaftPeerAsync(peer.Id, cancellationToken);
                }
                else if (
                    stale.Kind == StalePetKind.Member
                    && observation.Consul.Members.Any(member => RemoveStalePlanner.IsThis(member, stale))
                )
                {
                    // The first request changes the member from failed to left. The next one removes it from the list
                    // of every agent.
                    await ForceLeaveAsync(cluster, observation, stale.Name, cancellationToken);
                }

                return stale.Name;
            },
            name => new ConsulPetsException(
                ErrorId.StaleMemberNotRemoved,
                $"Consul still lists '{name}' after its removal.",
                Advice.Run("Retry. To check what is stale", $"Find-StalePet -PetSet {workload.Name}"),
                stale
            ),
            cancellationToken
        );
    }

    private static bool IsDead(string id, ObservedConsul consul) =>
        !consul.Members.Any(member =>
            member.NodeId == id && member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
        )
        && consul.Health?.Any(server => server.Id == id && server.Healthy) != true;
}
