namespace ConsulPets.Model.Tests.Simulation;

/// <summary>Gossip, Raft, and Autopilot.</summary>
internal sealed partial class SimCluster
{
    private int electedAt;
    private SimServer? autopilotLeader;

    public bool TransferLeadership(string id)
    {
        SimServer? newLeader = Servers.Find(server => server.Id == id);
        if (
            Leader is null
            || newLeader is not { IsResponding: true, IsInRaft: true, IsVoter: true }
            || (scenario.Failures.Count > 0 && random.Percent(10))
        )
        {
            return false;
        }

        Leader = newLeader;
        LeaderSince = Now;
        return true;
    }

    public void LoseLeader() => Leader = null;

    /// <summary>Removes a failed member. The leader then removes it from Raft. A live member stays.</summary>
    public void ForceLeave(SimServer server)
    {
        if (server.IsAlive)
        {
            return;
        }

        server.GossipStatus = null;
        if (Leader is not null && random.Percent(70))
        {
            server.IsInRaft = server.IsVoter = false;
        }
    }

    /// <summary>
    /// Returns a server's status as reported by another agent. A running agent never reports itself as leaving.
    /// </summary>
    public ConsulMemberStatus? GetReportedStatus(SimServer server)
    {
        if (server is not { GossipStatus: ConsulMemberStatus.Leaving, IsAlive: true })
        {
            return server.GossipStatus;
        }

        bool reportsItself = server == Leader || !Servers.Exists(other => other != server && other.IsResponding);
        return reportsItself ? ConsulMemberStatus.Alive : server.GossipStatus;
    }

    public static void JoinGossip(SimServer server)
    {
        if (server.IsResponding && server.GossipStatus is not null)
        {
            server.GossipStatus = ConsulMemberStatus.Alive;
        }
    }

    public void RemovePeer(SimServer server)
    {
        if (Leader is not null)
        {
            server.IsInRaft = server.IsVoter = false;
        }
    }

    private void RunGossip()
    {
        foreach (SimServer server in Servers)
        {
            bool isSuspected = Now < server.SuspectedUntil;
            bool isListedAsRunning = server.GossipStatus is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving;
            bool needsJoin = !isListedAsRunning || server.Address != server.PodAddress;
            bool hasGossipNoticed = Now >= server.GossipNoticesAt;
            bool appearsFailed = server.IsAlive ? isSuspected : hasGossipNoticed;
            if (server.IsAlive && !isSuspected && needsJoin && hasGossipNoticed)
            {
                server.GossipStatus =
                    scenario.StaysLeaving && server.GossipStatus == ConsulMemberStatus.Left
                        ? ConsulMemberStatus.Leaving
                        : ConsulMemberStatus.Alive;
                ForgetServerWithSameName(server);
                server.Address = server.PodAddress;
                server.JoinedAt = Now;
            }
            else if (isListedAsRunning && appearsFailed)
            {
                server.GossipStatus = ConsulMemberStatus.Failed;
            }
        }
    }

    private void ForgetServerWithSameName(SimServer server)
    {
        foreach (SimServer other in Servers)
        {
            if (other.Name == server.Name && other != server)
            {
                other.GossipStatus = null;
            }
        }
    }

    private void RunRaft()
    {
        int voters = 0,
            respondingVoters = 0;
        foreach (SimServer server in Servers)
        {
            if (server is { IsInRaft: true, IsVoter: true })
            {
                voters++;
                respondingVoters += server.IsResponding ? 1 : 0;
            }
        }

        bool hasMajority = respondingVoters * 2 > voters;
        if (Leader is not null && (!hasMajority || Leader is not { IsResponding: true, IsInRaft: true, IsVoter: true }))
        {
            Leader = null;
        }

        if (Leader is null)
        {
            autopilotLeader = null;
            if (LeaderlessSince > Now)
            {
                LeaderlessSince = Now;
                electedAt = Now + random.Between(1, 3);
            }

            if (!hasMajority || Now < electedAt)
            {
                return;
            }

            int winnerIndex = random.Next(respondingVoters);
            Leader = Servers
                .Where(static server => server is { IsInRaft: true, IsVoter: true, IsResponding: true })
                .ElementAt(winnerIndex);
            LeaderSince = Now;
        }

        LeaderlessSince = 1_000_000;
        Reconcile();
    }

    // The leader adds new members as non-voters and removes members that have left, one per second.
    private void Reconcile()
    {
        foreach (SimServer server in Servers)
        {
            if (ReferenceEquals(server, Leader))
            {
                continue;
            }

            if (server.GossipStatus == ConsulMemberStatus.Left && server.IsInRaft && !server.IsAlive)
            {
                server.IsInRaft = server.IsVoter = false;
                return;
            }

            if (server.GossipStatus == ConsulMemberStatus.Alive && server.IsResponding && Now > server.JoinedAt)
            {
                if (!server.IsInRaft || server.IsNewAddress)
                {
                    // The leader removes a server with a new address ("removed server with duplicate ID") and adds it
                    // as a non-voter.
                    server.IsInRaft = true;
                    server.IsVoter = false;
                    server.IsNewAddress = false;
                    server.AutopilotHealthy = true;
                    server.AutopilotSince = Now;
                    return;
                }

                if (!server.IsVoter && server.AutopilotHealthy && Now - server.AutopilotSince >= StabilizationSeconds)
                {
                    server.IsVoter = true;
                    return;
                }
            }
        }
    }

    private void RunAutopilot()
    {
        if (Leader is null || (Now % 2 != 0 && ReferenceEquals(autopilotLeader, Leader)))
        {
            return;
        }

        // Autopilot's state is in the leader's memory, so a new leader starts from zero.
        bool isNewLeader = !ReferenceEquals(autopilotLeader, Leader);
        autopilotLeader = Leader;
        foreach (SimServer server in Servers)
        {
            bool isHealthy = server.IsResponding && GetReportedStatus(server) == ConsulMemberStatus.Alive;
            if (server.AutopilotHealthy != isHealthy || isNewLeader)
            {
                server.AutopilotHealthy = isHealthy;
                server.AutopilotSince = Now;
            }
        }

        if (CleansUpDeadServers && Now % 10 == 0)
        {
            int voters = Voters;
            int removalsLeft = (voters - 1) / 2;
            foreach (SimServer server in Servers)
            {
                bool isDead =
                    server is { IsInRaft: true, IsAlive: false }
                    && server.GossipStatus is ConsulMemberStatus.Failed or null;
                if (isDead && !server.IsVoter)
                {
                    server.IsInRaft = false;
                }
                else if (isDead && removalsLeft > 0 && voters - 1 >= MinQuorum)
                {
                    server.IsInRaft = server.IsVoter = false;
                    server.GossipStatus = server.GossipStatus is null ? null : ConsulMemberStatus.Left;
                    removalsLeft--;
                    voters--;
                }
            }
        }
    }
}
