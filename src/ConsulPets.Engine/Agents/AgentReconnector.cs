using System.Net;
using ConsulPets.Agents;

namespace ConsulPets.Engine.Agents;

/// <summary>
/// Connects client agents to servers that all have new addresses. A join with another Consul would merge two clusters,
/// so the servers join only an agent that knows no server, and whose name, address, and node ID the set has known.
/// <see cref="VolumeOrigin"/> decides whether that was this set, or the one that its data was copied from.
/// </summary>
/// <param name="before">The set before the command. It helps if the servers have lost their volumes.</param>
internal sealed class AgentReconnector(ClusterConnection cluster, ObservedWorkload workload, PetSetObservation? before)
{
    // One answer usually lists all agents, and can be large.
    private const int FirstBatchSize = 4;
    private const int LaterBatchSize = 48;

    // An agent accepts the new address of a server that did not leave only 30 seconds after it noticed the failure.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(90);

    // An agent that started without servers tries to join every 30 seconds.
    private static readonly TimeSpan UnprovenAgentTimeout = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan EarlyJoinTimeout = TimeSpan.FromSeconds(10);

    private readonly AgentReader reader = new(cluster);
    private readonly Dictionary<KnownAgent, AgentState> states = [];
    private readonly HashSet<IPEndPoint> joinedAddresses = [];
    private readonly HashSet<string> knownIds = [.. GetNodeIds(AgentRules.GetMembers(before))];
    private readonly HashSet<string> searchedIds = [];
    private bool hasReadHistory;
    private bool hasRun;

    /// <summary>Joins the agents that are proven now, and waits for no others.</summary>
    public async Task JoinEarlyAsync(CancellationToken cancellationToken)
    {
        await cluster.RunOptionalAsync(
            deadline => WaitAsync(EarlyJoinTimeout, () => JoinLostAgentsAsync(deadline), deadline),
            cancellationToken,
            EarlyJoinTimeout
        );

        // The servers that start later can know more, so RunAsync checks all agents again.
        states.Clear();
        searchedIds.Clear();

        async Task<string?> JoinLostAgentsAsync(CancellationToken deadline)
        {
            string? reason = await NextAsync(cluster.Clock.GetTimestamp(), deadline);
            return states.ContainsValue(AgentState.Lost) ? reason : null;
        }
    }

    /// <summary>Reconnects the agents. The caller has waited for a leader. Later calls do nothing.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (hasRun)
        {
            return;
        }

        long startTime = cluster.Clock.GetTimestamp();
        await WaitAsync(JoinTimeout, () => NextAsync(startTime, cancellationToken), cancellationToken);
        if (ReconnectedAgents.Length > 0)
        {
            await WaitAsync(RegistrationTimeout, () => CheckRegistrationsAsync(cancellationToken), cancellationToken);
        }

        hasRun = true;
    }

    /// <summary>Names the agents. A warning can end the script, so the caller releases its Lease first.</summary>
    public void Report()
    {
        if (ReconnectedAgents.Length > 0)
        {
            cluster.OnInformation?.Invoke(
                $"Reconnected these client agents: {AgentRules.Describe(ReconnectedAgents)}."
            );
        }

        KnownAgent[] absentAgents =
        [
            .. GetAgentsInState(AgentState.Gone, AgentState.Foreign).Where(static agent => agent.IsRecent),
        ];
        if (absentAgents.Length > 0)
        {
            cluster.OnInformation?.Invoke(
                "These client agents were not joined, because their addresses do not respond, "
                    + $"or belong to another agent or cluster now: {AgentRules.Describe(absentAgents)}. "
                    + "If one of them still runs, restart it."
            );
        }

        // The set may have no agents at all, so this is not a warning.
        if (hasRun && !hasReadHistory && ReconnectedAgents.Length == 0)
        {
            cluster.OnInformation?.Invoke(
                $"Cannot read from every server of '{workload.FullName}' which client agents have used it, "
                    + "so none was reconnected. A server was down, or your account lacks pods/exec. "
                    + "-Verbose shows the error. "
                    + "Restart each agent that reports \"No known Consul servers\"."
            );
        }

        if (AgentRules.DescribeLostAgents(states, workload) is { } warning)
        {
            cluster.OnWarning?.Invoke(warning);
        }
    }

    private KnownAgent[] PendingAgents =>
        GetAgentsInState(AgentState.Lost, AgentState.KnowsPreviousServer, AgentState.Unproven);

    private KnownAgent[] ReconnectedAgents =>
        [.. GetAgentsInState(AgentState.Connected).Where(agent => joinedAddresses.Contains(agent.Address))];

    // Returns the reason to continue, or null.
    private async Task<string?> NextAsync(long startTime, CancellationToken cancellationToken)
    {
        var questions = new ConsulReadOptions(EveryServer: true);
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, questions, cancellationToken);
        if (AgentReader.GetRespondingServers(set).Length == 0)
        {
            return set.Pods.Any(static pod => pod.Ready) ? "a server must respond" : null;
        }

        if (states.Count == 0)
        {
            KnownAgent[]?[] histories = await Task.WhenAll(
                AgentReader
                    .GetRespondingServers(set)
                    .Select(pod => reader.ReadHistoryAsync(set, pod, cancellationToken))
            );
            hasReadHistory = !histories.Contains(null);
            IEnumerable<KnownAgent> history = histories.SelectMany(static agents => agents ?? []);
            foreach (
                KnownAgent agent in AgentRules.GetCandidates(history.Concat(KnownAgent.FromObservation(before)), set)
            )
            {
                states[agent] = AgentState.Unproven;
            }
        }

        await CheckPendingAsync(set, cancellationToken);
        bool waitsForUnproven = cluster.Clock.GetElapsedTime(startTime) < UnprovenAgentTimeout;
        if (PendingAgents.Any(agent => waitsForUnproven || states[agent] != AgentState.Unproven))
        {
            return $"client agents must reconnect: {AgentRules.Describe(PendingAgents)}";
        }

        return await RejoinLeavingServerAsync(set, cancellationToken);
    }

    private async Task CheckPendingAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedMember[] currentMembers = [.. AgentRules.GetMembers(set)];
        knownIds.UnionWith(GetNodeIds(currentMembers));
        HashSet<KnownAgent> uncheckedAgents = [.. PendingAgents];
        for (int size = FirstBatchSize; uncheckedAgents.Count > 0; size = LaterBatchSize)
        {
            KnownAgent[] batch = [.. uncheckedAgents.Take(size)];
            GossipAnswer[] answers = await reader.AskAsync(set, batch, cancellationToken);
            foreach ((KnownAgent agent, GossipAnswer answer) in batch.Zip(answers))
            {
                if (!uncheckedAgents.Contains(agent))
                {
                    continue;
                }

                AgentState state = AgentRules.Classify(agent, answer, currentMembers, knownIds);
                KnownAgent[] pool = AgentRules.AppliesToPool(agent, answer, state)
                    ? [.. uncheckedAgents.Where(otherAgent => answer.Members.Any(otherAgent.Matches))]
                    : [agent];
                if (state == AgentState.Lost && !AgentRules.HaveUsed(set, pool, answer))
                {
                    state = AgentState.OfOriginal;
                }
                else if (state == AgentState.KnowsPreviousServer && !AgentRules.HaveUsed(set, pool, answer))
                {
                    KnownAgent[] servers = AgentRules.GetServers(answer);
                    GossipAnswer[] serverAnswers = await reader.AskAsync(set, servers, cancellationToken);
                    if (servers.Zip(serverAnswers, AgentRules.IsFromServer).Contains(true))
                    {
                        state = AgentState.UsesOriginal;
                    }
                }
                else if (state == AgentState.Lost)
                {
                    bool hasKnownNodeId = await HasKnownNodeIdAsync(set, pool, answer, cancellationToken);
                    bool isJoined = hasKnownNodeId && await JoinAsync(set, agent.Address.ToString(), cancellationToken);
                    if (isJoined)
                    {
                        joinedAddresses.UnionWith(pool.Select(static member => member.Address));
                    }
                    else
                    {
                        state = AgentState.Unproven;
                    }
                }

                uncheckedAgents.ExceptWith(pool);
                foreach (KnownAgent member in pool)
                {
                    states[member] = state;
                }
            }
        }

        await MarkRunningAgentsUnprovenAsync(cancellationToken);
    }

    private async Task<bool> HasKnownNodeIdAsync(
        PetSetObservation set,
        KnownAgent[] pool,
        GossipAnswer answer,
        CancellationToken cancellationToken
    )
    {
        string[] ids = [.. GetNodeIds(pool.Take(LaterBatchSize).Select(agent => answer.Members.First(agent.Matches)))];
        if (ids.Any(knownIds.Contains))
        {
            return true;
        }

        // The search can read all Raft data, so it is not repeated.
        bool wasRegistered = await reader.WasRegisteredAsync(set, [.. ids.Except(searchedIds)], cancellationToken);
        searchedIds.UnionWith(ids);
        if (wasRegistered)
        {
            knownIds.UnionWith(ids);
        }
        return wasRegistered;
    }

    // Every server joins, because the agents remember that each one has left, and only that server can deny it.
    private async Task<bool> JoinAsync(PetSetObservation set, string address, CancellationToken cancellationToken)
    {
        bool isJoined = false;
        foreach (ObservedPod pod in AgentReader.GetRespondingServers(set))
        {
            isJoined |= await cluster.TryAsync($"{pod.Name} cannot join {address}", async () =>
            {
                await cluster.Agent(workload, pod).JoinAsync(address, cancellationToken);
                return true;
            });
        }

        if (isJoined)
        {
            cluster.OnWritten?.Invoke($"JoinAgent {address}");
        }

        return isJoined;
    }

    // An agent can pass on the outdated message that a server has left. Another join sends a newer message.
    private async Task<string?> RejoinLeavingServerAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedMember? leavingServer = AgentRules
            .GetMembers(set)
            .Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Leaving })
            .FirstOrDefault(member => AgentReader.GetRespondingServers(set).Any(pod => pod.HasAddress(member.Address)));
        if (leavingServer is null || states.Count == 0)
        {
            return null;
        }

        await JoinAsync(set, leavingServer.GossipAddress, cancellationToken);
        return $"gossip must report {leavingServer.Name} as alive";
    }

    // An agent that accepts no connection is not gone if its Pod still runs. A NetworkPolicy can block the servers.
    private async Task MarkRunningAgentsUnprovenAsync(CancellationToken cancellationToken)
    {
        KnownAgent[] goneAgents = [.. GetAgentsInState(AgentState.Gone).Where(static agent => agent.IsRecent)];
        if (goneAgents.Length == 0)
        {
            return;
        }

        foreach (KnownAgent agent in await reader.FindRunningAsync(workload.Namespace, goneAgents, cancellationToken))
        {
            states[agent] = AgentState.Unproven;
        }
    }

    // The new leader has removed the agents from the catalog, and they register their services again within seconds.
    private async Task<string?> CheckRegistrationsAsync(CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
        if (set.Consul is null)
        {
            return "a server must respond";
        }

        IEnumerable<string> names = ReconnectedAgents.Select(static agent => agent.Name);
        bool areRegistered = await reader.AreRegisteredAsync(set, names, cancellationToken);
        return areRegistered ? null : "client agents must register again";
    }

    private Task<string?> WaitAsync(TimeSpan timeout, Func<Task<string?>> check, CancellationToken cancellationToken)
    {
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            OnWaiting = cluster.OnWaiting,
            PollInterval = static () => TimeSpan.FromSeconds(1),
        };
        return waiter.TryWaitAsync(TryCheckAsync, cancellationToken);

        async Task<string?> TryCheckAsync()
        {
            try
            {
                return await check();
            }
            catch (ConsulPetsException exception) when (exception.ErrorId != ErrorId.LeaseLost)
            {
                cluster.OnVerbose?.Invoke($"cannot check the client agents: {exception.Message}");
                return exception.IsTemporary ? exception.Message : null;
            }
        }
    }

    private KnownAgent[] GetAgentsInState(params AgentState[] desiredStates) =>
        [.. states.Keys.Where(agent => desiredStates.Contains(states[agent]))];

    private static IEnumerable<string> GetNodeIds(IEnumerable<ObservedMember> members) =>
        members.Select(static member => member.NodeId).OfType<string>();
}
