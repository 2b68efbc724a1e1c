using System.Globalization;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// Simulates a cluster with one set, second by second: the controller, Pods, gossip, Raft, and Autopilot, each with its
/// delays. It follows the behavior of Kubernetes and Consul, and uses no code of the planner.
/// </summary>
internal sealed partial class SimCluster
{
    public const int StabilizationSeconds = 10;

    private readonly SimScenario scenario;
    private readonly List<string>? log;
    private SimRandom random;
    private int lastUid;

    public SimCluster(SimScenario scenario, List<string>? log)
    {
        this.scenario = scenario;
        this.log = log;
        random = new SimRandom((scenario.Seed * 104729) + 1);
        Replicas = scenario.Size;
        OnDelete = scenario.StartsOnDelete;
        MinQuorum = scenario.MinQuorum;
        BootstrapExpect = scenario.Size;
        CleansUpDeadServers = scenario.CleansUpDeadServers;
        Template = scenario.StuckServers > 0 ? "bad-2" : "rev-1";
        UpdateRevision = Template;
        for (int index = 0; index < scenario.Size; index++)
        {
            bool isStuck = !scenario.IsDaemonSet && index >= scenario.Size - scenario.StuckServers;
            SimPod pod = AddPod(index, isStuck ? "bad-2" : "rev-1");
            pod.StartsAt = 0;
            pod.FirstRanAt = -100;
            pod.IsRunning = pod.IsReady = !isStuck;
            SimServer server = pod.Server;
            server.IsAlive = !isStuck;
            server.Address = server.PodAddress = pod.Address;
            server.GossipStatus = isStuck ? ConsulMemberStatus.Failed : ConsulMemberStatus.Alive;
            server.IsInRaft = server.IsVoter = true;
            server.AutopilotHealthy = !isStuck;
            server.AutopilotSince = server.UpSince = server.JoinedAt = -100;
            server.LastHealthyAt = isStuck ? -1000 : 0;
        }

        if (!scenario.IsDaemonSet)
        {
            // A volume of a server that was removed earlier.
            Claims[scenario.FirstOrdinal + 7] = true;
        }

        Leader = Servers
            .Where(static server => server.IsAlive)
            .ElementAtOrDefault(
                scenario.LeaderIndex ?? random.Next(Math.Max(1, scenario.Size - scenario.StuckServers))
            );
        autopilotLeader = Leader;
        LeaderSince = -100;
    }

    public int Now { get; private set; }

    public List<SimPod> Pods { get; } = [];

    public List<SimServer> Servers { get; } = [];

    public Dictionary<int, bool> Claims { get; } = [];

    /// <summary>How often each claim was deleted.</summary>
    public Dictionary<int, int> ClaimVersions { get; } = [];

    public int Replicas { get; set; }

    public int Partition { get; set; }

    public bool OnDelete { get; set; }

    public string Template { get; set; }

    /// <summary>Changes with the specification and with the annotation.</summary>
    public int ResourceVersion { get; set; }

    public int Generation { get; set; }

    public int ObservedGeneration { get; private set; }

    public string UpdateRevision { get; private set; }

    public string CurrentRevision { get; private set; } = "rev-1";

    public OperationState? State { get; set; }

    public SimServer? Leader { get; private set; }

    public int LeaderSince { get; private set; }

    public int LeaderlessSince { get; private set; } = 1_000_000;

    public int MinQuorum { get; set; }

    public int BootstrapExpect { get; set; }

    public bool CleansUpDeadServers { get; set; }

    public SimScenario Scenario => scenario;

    /// <summary>Called before the controller replaces a Pod for the operator.</summary>
    public Action<SimPod>? OnControllerReplacement { get; set; }

    public int Voters => Servers.Count(static server => server is { IsInRaft: true, IsVoter: true });

    public bool IsLogging => log is not null;

    public void Log(string text) => log?.Add(string.Create(CultureInfo.InvariantCulture, $"{Now, 4} s  {text}"));

    public string Describe(SimServer server) =>
        $"{server.Name} {server.Id}: alive {server.IsAlive}, gossip {server.GossipStatus}, in raft {server.IsInRaft}, "
        + $"voter {server.IsVoter}, leader {ReferenceEquals(server, Leader)}";

    public void Tick()
    {
        Now++;
        ControlPods();
        RunPods();
        RunGossip();
        RunRaft();
        RunAutopilot();
        foreach (SimPod pod in Pods)
        {
            SimServer server = pod.Server;
            if (
                server is { IsInRaft: true, IsVoter: true, IsResponding: true }
                && GetReportedStatus(server) == ConsulMemberStatus.Alive
                && !pod.IsDeleting
            )
            {
                server.HealthySince = server.LastHealthyAt < Now - 1 ? Now : server.HealthySince;
                server.LastHealthyAt = Now;
            }
        }
    }

    public bool IsHarmful(string? template) => scenario.Harm != SimHarm.None && template == "rev-2";

    public SimPod? FindPodOf(SimServer server)
    {
        foreach (SimPod pod in Pods)
        {
            if (ReferenceEquals(pod.Server, server))
            {
                return pod;
            }
        }

        return null;
    }

    public SimPod? FindPodAt(int index)
    {
        foreach (SimPod pod in Pods)
        {
            if (pod.Index == index)
            {
                return pod;
            }
        }

        return null;
    }

    public SimPod? FindPod(string name) => Pods.Find(pod => pod.Name == name);

    private SimPod AddPod(int index, string revision)
    {
        int uid = ++lastUid;
        SimServer? server;
        string name;
        if (scenario.IsDaemonSet)
        {
            name = GetDaemonSetPodName(uid);
            server = new SimServer(name, string.Create(CultureInfo.InvariantCulture, $"id-{uid}"));
            Servers.Add(server);
        }
        else
        {
            int ordinal = scenario.FirstOrdinal + index;
            name = string.Create(CultureInfo.InvariantCulture, $"consul-{ordinal}");
            server = Claims.GetValueOrDefault(ordinal) ? Servers.FindLast(candidate => candidate.Name == name) : null;
            if (server is null)
            {
                server = new SimServer(name, string.Create(CultureInfo.InvariantCulture, $"id-{uid}"));
                Servers.Add(server);
            }

            Claims[ordinal] = true;
        }

        bool isStuck = revision.StartsWith("bad", StringComparison.Ordinal);
        var pod = new SimPod(name, index, string.Create(CultureInfo.InvariantCulture, $"uid-{uid}"), revision, server)
        {
            IsStuck = isStuck,
            Address = string.Create(CultureInfo.InvariantCulture, $"10.0.0.{uid}"),
            StartsAt = Now + random.Between(1, 4),
            CreatedAt = Now,
        };
        Pods.Add(pod);
        return pod;
    }

    /// <summary>Returns the name of a DaemonSet's Pod. The initial Pods have the numbers from 1.</summary>
    public static string GetDaemonSetPodName(int uid) => $"cattle-{CreateNameSuffix(uid)}";

    private static string CreateNameSuffix(int number)
    {
        const string Alphabet = "bcdfghjklmnpqrstvwxz";
        return new string([Alphabet[number / 400 % 20], Alphabet[number / 20 % 20], Alphabet[number % 20], 'z', 'z']);
    }
}
