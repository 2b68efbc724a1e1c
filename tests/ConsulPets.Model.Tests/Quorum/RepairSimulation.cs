using System.Globalization;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Model.Tests.Simulation;
using ConsulPets.Quorum;

namespace ConsulPets.Model.Tests.Quorum;

/// <summary>
/// Simulates the repair of a set that has lost its majority, second by second. Servers return with or without their
/// data, and crash again. The operator can be killed after each write.
/// </summary>
/// <param name="lostServers">The servers that will never return, according to the user.</param>
internal sealed class RepairSimulation(ulong seed, IReadOnlyCollection<string> lostServers)
{
    private const int TimeoutSeconds = 400;

    private readonly List<Server> servers = [];
    private readonly List<string> history = [];
    private SimRandom random = new(seed * 6364136223846793005);
    private string? repairedServer;
    private bool isSaved;
    private Server? leader;
    private RaftLog previousLog;
    private int bootstrapExpect;
    private int now;

    /// <returns>The events, with the result as the last one.</returns>
    public IReadOnlyList<string> Run()
    {
        try
        {
            return Repair();
        }
        catch (SimBreach breach)
        {
            throw new SimBreach($"seed {seed}: {breach.Message}\n{string.Join('\n', history)}");
        }
    }

    private List<string> Repair()
    {
        CreateOutage();
        int nextObservationAt = 5;
        for (now = 0; now < TimeoutSeconds; now++)
        {
            Tick();
            if (now < nextObservationAt)
            {
                continue;
            }

            nextObservationAt = now + random.Between(1, 3);
            QuorumRepairObservation observation = Observe();
            if (random.Percent(20))
            {
                Tick();
            }

            Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(observation);
            if (decision.IsDone)
            {
                LogEvent("done");
                return history;
            }

            if (decision.Step is { } step)
            {
                Write(step, decision);
                if (random.Percent(15))
                {
                    LogEvent("the operator is killed");
                    isSaved = false;
                }
            }
        }

        LogEvent($"unfinished: {QuorumRepairPlanner.Decide(Observe())}");
        return history;
    }

    // Most servers stop, and some of them lose their volumes.
    private void CreateOutage()
    {
        int size = random.Percent(50) ? 3 : 5;
        bootstrapExpect = random.Percent(50) ? 3 : size;
        string[] ids =
        [
            .. Enumerable
                .Range(0, size)
                .Select(static index => string.Create(CultureInfo.InvariantCulture, $"id-{index}")),
        ];
        foreach (int index in Enumerable.Range(0, size))
        {
            servers.Add(
                new Server(string.Create(CultureInfo.InvariantCulture, $"consul-{index}"), ids[index])
                {
                    Voters = [.. ids],
                    Log = new RaftLog(2, 100 - random.Next(3)),
                    IsRunning = true,
                    HasMetCluster = true,
                    BootstrapExpect = bootstrapExpect,
                }
            );
        }

        int stopCount = random.Between((size / 2) + 1, size - 1);
        Server[] serversToStop = [.. servers.OrderBy(_ => random.Next(100)).Take(stopCount)];
        foreach (Server server in serversToStop)
        {
            bool keepsData = random.Percent(20);
            LogEvent($"{server.Name} stops{(keepsData ? string.Empty : " and loses its volume")}");
            Stop(server, random.Between(1, keepsData ? 100 : 40));
            if (!keepsData)
            {
                server.Id = $"new-{server.Id}";
                server.Voters = [];
                server.Log = default;
            }
        }
    }

    private void Tick()
    {
        if (random.Percent(2) && now < TimeoutSeconds / 2)
        {
            Server server = servers[random.Next(servers.Count)];
            LogEvent($"{server.Name} crashes");
            Stop(server, random.Between(3, 30));
        }

        foreach (Server server in servers.Where(server => !server.IsRunning && now >= server.StartsAt))
        {
            server.IsRunning = true;
            server.HasMetCluster = server.IsStoppedByRepair = false;
            server.BootstrapExpect = bootstrapExpect;
            server.Voters = server.HasPeersFile && server.HasData ? [server.Id] : server.Voters;
            server.HasPeersFile = false;
            LogEvent($"{server.Name} starts with {server.Voters.Count} voters");
        }

        Bootstrap();
        Elect();
        Replicate();
    }

    private void Elect()
    {
        Server[] candidates = [.. servers.Where(CanLead)];
        if (
            candidates.Any(server =>
                candidates.Any(other => !ListReachableVoters(server).Intersect(ListReachableVoters(other)).Any())
            )
        )
        {
            throw new SimBreach("two servers lead different clusters");
        }

        if (leader is not null && candidates.Contains(leader))
        {
            return;
        }

        leader = random.Percent(30) ? candidates.FirstOrDefault() : null;
        if (leader is not null)
        {
            LogEvent($"{leader.Name} leads with {leader.Log}");
            previousLog = leader.Log;
            leader.Log = new RaftLog(leader.Log.Term + 1, leader.Log.Index + 1);
        }
    }

    private bool CanLead(Server server) =>
        server is { IsRunning: true, HasData: true }
        && ListReachableVoters(server).Count(other => other.Log.CompareTo(server.Log) <= 0) * 2 > server.Voters.Count;

    private IEnumerable<Server> ListReachableVoters(Server candidate) =>
        servers.Where(server =>
            server.IsRunning && candidate.Voters.Contains(server.Id) && server.Voters.Contains(candidate.Id)
        );

    // Empty servers elect a leader among themselves if they have not met a server with data.
    private void Bootstrap()
    {
        Server[] runningServers = [.. servers.Where(static server => server.IsRunning)];
        foreach (Server server in runningServers)
        {
            server.HasMetCluster |= runningServers.Any(static other => other.HasData);
        }

        Server[] emptyServers = [.. runningServers.Where(static server => !server.HasMetCluster)];
        if (emptyServers.Length == 0 || emptyServers.Length < emptyServers.Max(static server => server.BootstrapExpect))
        {
            return;
        }

        if (servers.All(static server => !server.HasData || server.IsStoppedByRepair))
        {
            throw new SimBreach("empty servers start a second cluster");
        }

        // The repair cannot prevent that all survivors crash.
        emptyServers[0].HasMetCluster = true;
    }

    private void Replicate()
    {
        if (leader is null)
        {
            return;
        }

        Server[] followers = [.. servers.Where(server => server.IsRunning && server != leader)];
        foreach (Server server in followers.Where(server => !leader.Voters.Contains(server.Id)))
        {
            if (server.Log.CompareTo(previousLog) > 0)
            {
                throw new SimBreach($"the newer data of {server.Name} is overwritten");
            }

            leader.Voters.Add(server.Id);
        }

        leader.Voters.RemoveAll(id => servers.TrueForAll(server => server.Id != id));
        foreach (Server server in followers)
        {
            server.Log = leader.Log;
            server.Voters = [.. leader.Voters];
        }
    }

    private void Write(QuorumRepairStep step, Decision<QuorumRepairStep> decision)
    {
        LogEvent($"{step} {decision.Target}");
        Server? server = servers.Find(server => server.Name == decision.Target);
        switch (step)
        {
            case QuorumRepairStep.StartRepair:
                repairedServer = decision.Target;
                isSaved = true;
                break;
            case QuorumRepairStep.SetBootstrapExpect:
                bootstrapExpect = servers.Count;
                break;
            case QuorumRepairStep.JoinServers:
                servers.ForEach(static peer => peer.HasMetCluster |= peer.IsRunning);
                break;
            case QuorumRepairStep.WritePeersFile:
                server!.HasPeersFile = server.IsRunning;
                break;
            case QuorumRepairStep.RemovePeersFile:
                server!.HasPeersFile = false;
                break;
            case QuorumRepairStep.RestartServer when server!.IsRunning:
                Stop(server, random.Between(3, 20));
                server.IsStoppedByRepair = true;
                break;
            case QuorumRepairStep.EndRepair:
                repairedServer = null;
                break;
        }
    }

    private void Stop(Server server, int seconds)
    {
        server.IsRunning = false;
        server.StartsAt = now + seconds;
        leader = server == leader ? null : leader;
    }

    private QuorumRepairObservation Observe()
    {
        PetSetObservation set = Given.Healthy(servers.Count);
        string[] aliveIds = [.. servers.Where(static server => server.IsRunning).Select(static server => server.Id)];
        ObservedMember[] members =
        [
            .. servers.Select(static server =>
                CreateMember(
                    server.Name,
                    server.Id,
                    server.IsRunning ? ConsulMemberStatus.Alive : ConsulMemberStatus.Failed
                )
            ),
        ];
        set = set with
        {
            LostServers = lostServers,
            Pods =
            [
                .. set.Pods.Zip(servers, static (pod, server) =>
                    pod with
                    {
                        Running = server.IsRunning,
                        Ready = server.IsRunning,
                    }
                ),
            ],
            Claims =
            [
                .. set.Claims.Zip(servers, static (claim, server) =>
                    claim with
                    {
                        Phase = server.HasData || server.IsRunning ? "Bound" : "Pending",
                    }
                ),
            ],
            Servers =
            [
                .. servers
                    .Where(static server => server.IsRunning)
                    .Select(server => new ObservedServer
                    {
                        Pod = server.Name,
                        Leader = leader is null ? null : "10.0.0.1:8300",
                        Peers = server.Voters.Count,
                        Member = CreateMember(server.Name, server.Id, ConsulMemberStatus.Alive, server.BootstrapExpect),
                        Log = server.Log,
                        Voters = server.Voters,
                        Members = members,
                        AliveMemberIds = aliveIds,
                    }),
            ],
            Consul = aliveIds.Length == 0 ? null : ObserveConsul(members, aliveIds),
        };
        return new QuorumRepairObservation
        {
            Set = set,
            RecoveryServer = repairedServer,
            HasPeersFile = servers.Exists(server =>
                server.Name == repairedServer && server is { IsRunning: true, HasPeersFile: true }
            ),
            IsSaved = isSaved,
            Bootstrap = new([bootstrapExpect], null),
            IsStarted = true,
        };
    }

    private ObservedConsul ObserveConsul(ObservedMember[] members, string[] aliveIds)
    {
        ObservedPeer[] peers = [];
        ObservedServerHealth[]? health = null;
        if (leader is not null)
        {
            peers =
            [
                .. leader.Voters.Select(id => new ObservedPeer(
                    id,
                    GetServerName(id),
                    string.Empty,
                    id == leader.Id,
                    true,
                    "3",
                    1
                )),
            ];
            health =
            [
                .. aliveIds.Select(static id => new ObservedServerHealth(id, true, true, Given.Now.AddMinutes(-1))),
            ];
        }

        return new ObservedConsul
        {
            AnsweredBy = "consul",
            Members = members,
            PeersAreStale = leader is null,
            Peers = peers,
            Health = health,
        };
    }

    private string GetServerName(string id) => servers.Find(server => server.Id == id)?.Name ?? "(unknown)";

    private static ObservedMember CreateMember(string name, string id, ConsulMemberStatus status, int expect = 3)
    {
        ObservedMember member = Given.Member(name, status, id);
        return member with
        {
            Tags = new Dictionary<string, string>(member.Tags) { ["port"] = "8300", ["expect"] = $"{expect}" },
        };
    }

    private void LogEvent(string text) =>
        history.Add(string.Create(CultureInfo.InvariantCulture, $"{now, 3} s  {text}"));

    private sealed class Server(string name, string id)
    {
        public string Name { get; } = name;

        public string Id { get; set; } = id;

        public List<string> Voters { get; set; } = [];

        public RaftLog Log { get; set; }

        public bool HasData => Voters.Count > 0;

        public bool HasPeersFile { get; set; }

        public bool IsRunning { get; set; }

        public int StartsAt { get; set; }

        public bool IsStoppedByRepair { get; set; }

        public int BootstrapExpect { get; set; }

        /// <summary>Whether it knows that a cluster exists.</summary>
        public bool HasMetCluster { get; set; }
    }
}
