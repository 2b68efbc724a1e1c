using ConsulPets.Engine.Storage;
using ConsulPets.Raft;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>
/// Removes dead members, dead Raft peers, and unused volumes, if two observations agree that they are dead or unused.
/// </summary>
internal sealed class StaleRemover(ClusterConnection cluster)
{
    /// <summary>The time between two observations. A server that only missed a probe is alive again by then.</summary>
    public static readonly TimeSpan ConfirmationDelay = TimeSpan.FromSeconds(5);

    private static readonly ConsulReadOptions AskEveryAgent = new(EveryAgent: true);
    private static readonly ConsulReadOptions AskEveryAgentAndWan = new(Wan: true, EveryAgent: true);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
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
        foreach (ObservedPod pod in PetSetObserver.OrderForQueries(observation.Pods))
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
                cluster.OnVerbose?.Invoke($"{pod.Name} did not remove {member}: {exception.Message}");
            }
        }

        if (!isKnown && failure is not null)
        {
            throw failure;
        }

        return isKnown;
    }

    /// <summary>Returns what two observations agree is stale.</summary>
    public async Task<IReadOnlyList<StalePet>> FindAsync(
        ObservedWorkload workload,
        TimeSpan confirmationDelay,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation firstObservation = await cluster.Observer.ObserveAsync(
            workload,
            AskEveryAgentAndWan,
            cancellationToken
        );
        PlanRefusal? refusal = ConsulPreconditions.Check(firstObservation);
        bool isTolerated = refusal is { ErrorId: ErrorId.NoConsulLeader or ErrorId.ConsulHealthUnknown };
        if (refusal is not null && !isTolerated && firstObservation.Workload.Replicas > 0)
        {
            throw refusal.ToException(workload.Name);
        }

        if (StaleRules.Find(firstObservation).Count == 0)
        {
            return [];
        }

        await Task.Delay(confirmationDelay, clock, cancellationToken);
        PetSetObservation secondObservation = await cluster.Observer.ObserveAgainAsync(
            workload,
            AskEveryAgentAndWan,
            cancellationToken
        );
        return StaleRules.Confirm(firstObservation, secondObservation);
    }

    /// <summary>Plans the removal of a stale item with a new observation.</summary>
    public async Task<(PetSetObservation Observation, ConsulPetPlan Plan)> PlanAsync(
        StalePet staleItem,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        workload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        return await PlanAsync(
            workload,
            AskEveryAgentAndWan,
            set => RemoveStalePlanner.Plan(staleItem, set),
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
            AskEveryAgent,
            set => RemoveRaftPeerPlanner.Plan(nodeId, set with { Neighbors = neighbors }),
            cancellationToken
        );
    }

    /// <summary>
    /// Plans again, and removes a stale member or volume. An interrupted removal continues when it is run again.
    /// </summary>
    public async Task RemoveAsync(StalePet staleItem, ObservedWorkload workload, CancellationToken cancellationToken)
    {
        (PetSetObservation observation, ConsulPetPlan plan) = await PlanAsync(staleItem, workload, cancellationToken);
        plan.Refusal?.Throw(staleItem);
        if (plan.Steps.Count == 0)
        {
            return;
        }

        if (staleItem.Kind == StalePetKind.Volume)
        {
            await new PetSetClaims(cluster, workload.Namespace, workload.Name).CheckUnusedAsync(
                [staleItem.Name],
                cancellationToken
            );
            string? uid = observation.Claims.FirstOrDefault(claim => claim.Name == staleItem.Name)?.Uid;
            await cluster.Api.DeleteAsync(
                KubernetesResource.Claims,
                workload.Namespace,
                staleItem.Name,
                uid,
                cancellationToken
            );
            return;
        }

        await RemoveMemberAsync(staleItem, observation, cancellationToken);
    }

    /// <summary>
    /// Removes a Raft peer if it is still dead 5 seconds after the first observation, and checks that Raft does not add
    /// it again.
    /// </summary>
    public async Task RemoveAsync(
        PetSetObservation firstObservation,
        string nodeId,
        CancellationToken cancellationToken
    )
    {
        TimeSpan age = clock.GetUtcNow() - firstObservation.ObservedAt;
        if (age < ConfirmationDelay)
        {
            await Task.Delay(
                age > TimeSpan.Zero ? ConfirmationDelay - age : ConfirmationDelay,
                clock,
                cancellationToken
            );
        }

        ObservedWorkload workload = await cluster.Observer.ReadAgainAsync(firstObservation.Workload, cancellationToken);
        (PetSetObservation observation, ConsulPetPlan plan) = await PlanAsync(workload, nodeId, cancellationToken);
        plan.Refusal?.Throw(nodeId);
        if (plan.Steps.Count == 0)
        {
            return;
        }

        await cluster.Agent(observation).RemoveRaftPeerAsync(nodeId, cancellationToken);
        var waiter = new ClusterWaiter(cluster.Clock, PeerTimeout) { PollInterval = static () => PollInterval };
        if (await waiter.TryWaitAsync(CheckRemovedAsync, cancellationToken) is { } message)
        {
            throw new ConsulPetsException(
                ErrorId.RaftPeerNotRemoved,
                message,
                Advice.Run("To check the peers", $"Get-ConsulRaftPeer -PetSet {workload.Name}"),
                nodeId
            );
        }

        async Task<string?> CheckRemovedAsync()
        {
            PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
            if (set.Consul is not { PeersAreStale: false, Peers: { } peers })
            {
                return $"Cannot check whether the Raft peer {nodeId} was removed, because there is no leader.";
            }

            // The leader adds a server again that is alive in gossip (the comment at RaftRemovePeerByID in Consul's
            // source).
            return peers.Any(peer => peer.Id == nodeId)
                ? $"Raft still contains the peer {nodeId} after its removal. The server might be running again."
                : null;
        }
    }

    private Task<(PetSetObservation Observation, ConsulPetPlan Plan)> PlanAsync(
        ObservedWorkload workload,
        ConsulReadOptions questions,
        Func<PetSetObservation, ConsulPetPlan> plan,
        CancellationToken cancellationToken
    ) =>
        cluster.Observer.CheckWithRetryAsync(
            workload,
            questions,
            plan,
            static (plan, observation) => WaitRules.IsTransientRefusal(plan.Refusal, observation),
            cancellationToken
        );

    private async Task RemoveMemberAsync(
        StalePet staleItem,
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = observation.Workload;
        bool isFirstStep = true;
        bool hasLeft = false;
        var waiter = new ClusterWaiter(cluster.Clock, MemberTimeout) { PollInterval = static () => PollInterval };
        if (await waiter.TryWaitAsync(RunNextStepAsync, cancellationToken) is { } name)
        {
            throw new ConsulPetsException(
                ErrorId.StaleMemberNotRemoved,
                $"Consul still lists '{name}' after its removal.",
                Advice.Run("Retry. To check what is stale", $"Find-StalePet -PetSet {workload.Name}"),
                staleItem
            );
        }

        // Returns the name of the member until Consul no longer lists it.
        async Task<string?> RunNextStepAsync()
        {
            if (!isFirstStep)
            {
                observation = await cluster.Observer.RepeatAsync(
                    () => cluster.Observer.ObserveAgainAsync(workload, AskEveryAgentAndWan, cancellationToken),
                    static set => set.Consul is { Leader: null } && WaitRules.CanRecoverSoon(set),
                    cancellationToken
                );
            }

            isFirstStep = false;
            if (RemoveStalePlanner.IsGone(staleItem, observation))
            {
                return null;
            }

            if (observation.Consul is not { Leader: not null })
            {
                throw ConsulPreconditions.Check(observation)!.ToException(workload.Name);
            }

            ConsulClient agent = cluster.Agent(observation);
            if (!hasLeft && staleItem.Kind is StalePetKind.Member or StalePetKind.WanMember)
            {
                await agent.ForceLeaveAsync(staleItem.Name, prune: true, cancellationToken);
                hasLeft = true;
            }
            else if (
                RemoveStalePlanner.FindPeer(staleItem, observation) is { } peer
                && IsDead(peer.Id, observation.Consul)
            )
            {
                // The leader removes the Raft peer of a member that left, but old versions can leave a voter behind
                // (hashicorp/consul#2742).
                await agent.RemoveRaftPeerAsync(peer.Id, cancellationToken);
            }
            else if (
                staleItem.Kind == StalePetKind.Member
                && observation.Consul.Members.Any(member => RemoveStalePlanner.IsSameMember(member, staleItem))
            )
            {
                // The first request changes the member from failed to left. The next one removes it from the list
                // of every agent.
                await ForceLeaveAsync(cluster, observation, staleItem.Name, cancellationToken);
            }

            return staleItem.Name;
        }
    }

    private static bool IsDead(string nodeId, ObservedConsul consul)
    {
        bool isInGossip = consul.Members.Any(member =>
            member.NodeId == nodeId && member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
        );
        bool isHealthy =
            consul.Health is not null && consul.Health.Any(server => server.Id == nodeId && server.Healthy);
        return !isInGossip && !isHealthy;
    }
}
