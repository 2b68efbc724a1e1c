using System.Globalization;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>Observes Kubernetes and then Consul. The cluster can change in between.</summary>
internal sealed partial class SimCluster
{
    private static readonly Dictionary<string, string> NoLabels = [];
    private static readonly Dictionary<string, string> ServiceLabels = new()
    {
        [ServiceLabel.Name] = ServiceLabel.ServingValue,
    };

    // Created once, for millions of observations. A set deletes each claim only a few times.
    private static readonly ObservedClaim[][] KnownClaims =
    [
        .. Enumerable
            .Range(0, 20)
            .Select(static ordinal =>
                Enumerable
                    .Range(0, 20)
                    .Select(version => new ObservedClaim(
                        string.Create(CultureInfo.InvariantCulture, $"data-consul-{ordinal}"),
                        ordinal,
                        "Bound",
                        false,
                        string.Create(CultureInfo.InvariantCulture, $"claim-{ordinal}-{version}")
                    ))
                    .ToArray()
            ),
    ];

    private static readonly Dictionary<string, int> Keys = new() { ["old"] = 3 };

    private static readonly string[][] MountedClaims =
    [
        .. KnownClaims.Select(static claims => new[] { claims[0].Name }),
    ];

    private static readonly ObservedServices ClientService = new(["consul-client"], []);

    private static readonly PlanRefusal Rejection = new(
        ErrorId.PodRejected,
        "a policy rejects the pod",
        "change the policy"
    );

    private static readonly Result<GossipKeyUse> OtherKey = new(
        new GossipKeyUse("new", [new GossipPool(false, "dc1", 3, Keys, Keys, null)])
    );

    public int FilteredUntil { get; set; }

    public int FilteredSince { get; set; } = 1_000_000;

    public static DateTimeOffset ToTime(int second) => Given.Now.AddSeconds(second);

    public OperationObservation Observe(PetSetObservation? earlierObservation, Action? betweenReads)
    {
        var workload = new ObservedWorkload
        {
            Name = scenario.IsDaemonSet ? "cattle" : "consul",
            Namespace = "default",
            Uid = "workload",
            Kind = scenario.IsDaemonSet ? PetSetKind.DaemonSet : PetSetKind.StatefulSet,
            Replicas = scenario.IsDaemonSet ? scenario.Size : Replicas,
            FirstOrdinal = scenario.FirstOrdinal,
            UpdateRevision = scenario.IsDaemonSet ? null : UpdateRevision,
            UpdatedPods = scenario.IsDaemonSet ? Pods.Count(pod => pod.Revision == UpdateRevision) : null,
            Partition = OnDelete ? 0 : Partition,
            ControllerIsCurrent = ObservedGeneration == Generation,
            WaitsOnlyForVote = scenario.Seed % 4 == 0,
            Image = scenario.KeepsVersion ? "consul" : Template,
            ClaimTemplates = scenario.IsDaemonSet ? [] : ["data"],
            Selector = "app=consul",
            HasStartGuard = scenario.HasGuard,
            TemplateLabels = scenario.HasServiceLabel ? ServiceLabels : NoLabels,
            Created = ToTime(-3600),
        };
        ObservedPod[] pods = [.. Pods.OrderBy(static pod => pod.Index).Select(ToObserved)];
        ObservedClaim[] claims =
        [
            .. Claims
                .Where(static claim => claim.Value)
                .Select(claim => KnownClaims[claim.Key][ClaimVersions.GetValueOrDefault(claim.Key)]),
        ];
        (string template, bool onDelete, OperationState? state) = (Template, OnDelete, State);
        betweenReads?.Invoke();
        ObservedConsul? consul = ObserveConsul();
        return new OperationObservation
        {
            Set = new PetSetObservation
            {
                ObservedAt = ToTime(Now),
                Workload = workload,
                Pods = pods,
                Claims = claims,
                Consul = consul,
                ConsulProblem = consul is null ? "nobody answers" : null,
            },
            EarlierSet = earlierObservation,
            TemplateHash = template,
            OnDelete = onDelete,
            Autopilot = consul?.Health is null
                ? null
                : new AutopilotSettings(MinQuorum, TimeSpan.FromSeconds(StabilizationSeconds))
                {
                    CleanupDeadServers = CleansUpDeadServers,
                },
            Bootstrap = new([BootstrapExpect], null),
            State = state,
            Updates = scenario.InPlace
                ? Pods.Where(HasResponded).ToDictionary(static pod => pod.Uid, ChooseUpdate)
                : null,
            Reads =
                scenario.Harm != SimHarm.None || scenario.Seed % 4 == 1
                    ? Pods.ToDictionary(static pod => pod.Uid, ObserveReads)
                    : null,
            Services = scenario.HasService ? ClientService : null,
            Selector = Service.Selector,
            CaughtUpServers = ListServersFollowingLeader(),
            DataComparison = scenario.DropsWrites ? CompareData(pods) : null,
            PodRefusal = scenario.RejectsPods ? Rejection : null,
            GossipKeys = scenario.GossipKeyDiffers ? OtherKey : null,
            LeavesOnTerminate = scenario.LeavesOnTerminate,
            CanTransferLeadership = scenario.CanTransfer,
        };
    }

    // A server that has started since Kubernetes was read is not compared yet.
    private DataComparison CompareData(ObservedPod[] pods)
    {
        string[] servers = [.. pods.Select(static pod => pod.Name)];
        bool hasJustStarted = Pods.Exists(pod => pod.Server.IsAlive && pod.Server.UpSince == Now);
        var comparison = new DataComparison
        {
            ServersWithGuardedStart = scenario.HasGuard ? servers : [],
            HasMeshData = true,
            MeshIsChanging = scenario.MeshIsChanging,
            WaitReason = hasJustStarted ? "a server has just started" : null,
        };
        if (scenario.LacksMemory)
        {
            return comparison with { LacksMemory = true, SkipReason = "a server lacks memory" };
        }

        IEnumerable<DataGap> gaps = Pods.Where(static pod => pod.Server is { LacksData: true, IsAlive: true })
            .Select(static pod => new DataGap(pod.Name, new("service-intentions", "db"), null, default));
        return comparison with { ComparedServers = servers, Gaps = [.. gaps] };
    }

    // The Engine asks a server again after a step has failed.
    private static bool HasResponded(SimPod pod) => pod.Server.IsResponding || pod.Changed is not { IsComplete: false };

    private ObservedReads ObserveReads(SimPod pod)
    {
        if (!pod.Server.IsResponding)
        {
            return new ObservedReads(ReadResult.NoResponse);
        }

        if (IsHarmful(pod.LoadedTemplate))
        {
            return new ObservedReads(ReadResult.Throttled) { Duration = TimeSpan.FromSeconds(Now - pod.LoadedAt) };
        }

        return new ObservedReads(ReadResult.Answered);
    }

    private string[] ListServersFollowingLeader()
    {
        if (!scenario.InPlace || Leader is null)
        {
            return [];
        }

        return
        [
            .. Pods.Where(pod => pod.Server.IsResponding && Now > Math.Max(pod.Server.UpSince, LeaderSince))
                .Select(static pod => pod.Name),
        ];
    }

    private ServerUpdate ChooseUpdate(SimPod pod) =>
        scenario.Seed % 7 == (ulong)pod.Index
            ? ServerUpdate.Create(UpdateMethod.NewPod, "it has no shell")
            : ServerUpdate.Create(scenario.UpdateMethod, "the scenario says so") with
            {
                NeedsFiles = scenario.ChangesFiles,
                LimitsMemory = scenario.LimitsMemory,
                CpuLoan = scenario.CpuLoan,
            };

    public static string ClaimName(int ordinal) => KnownClaims[ordinal][0].Name;

    public string ClaimUid(int ordinal) => KnownClaims[ordinal][ClaimVersions.GetValueOrDefault(ordinal)].Uid;

    private ObservedPod ToObserved(SimPod pod)
    {
        SimServer server = pod.Server;
        bool mustQueryAgent =
            server.GossipStatus is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
            && server.Address != pod.Address;
        string agentNodeId = pod.IsRunning && server.IsResponding ? server.Id : string.Empty;
        string phase = pod switch
        {
            { IsDeleting: true } => "Terminating",
            { IsRunning: true } => "Running",
            _ => "Pending",
        };
        string? detail = pod switch
        {
            { IsRunning: true } => null,
            { IsStuck: true } => "Back-off pulling image",
            _ when Now < StuckNodeUntil => "no node has room",
            _ => null,
        };
        return new ObservedPod
        {
            Name = pod.Name,
            Uid = pod.Uid,
            Phase = phase,
            PhaseDetail = detail,
            Ready = pod.IsReady || (Now < pod.AppearsReadyUntil && !pod.IsDeleting),
            Running = pod.IsRunning || Now < pod.AppearsReadyUntil,
            LastInPlaceRestart = pod.Restarted,
            LastInPlaceChange = pod.Changed,
            HasStartGuard = scenario.HasGuard,
            Restarts = pod.Restarted is null && !scenario.LacksMemory ? 0 : pod.Starts,
            ContainerId = pod.Restarted is null ? string.Empty : $"{pod.Starts}",
            Deleting = pod.IsDeleting,
            PodIP = pod.Address,
            Image = scenario.KeepsVersion ? "consul" : pod.Revision,
            Revision = pod.Revision,
            IsOutsideService = pod.IsOutsideService,
            CpuLoan = pod.HasCpuLoan ? scenario.CpuLoan : null,
            HasServingLabel = scenario.HasServiceLabel ? !pod.IsOutsideService : null,
            Waiting = pod.IsStuck
                ? [new ObservedWaiting("consul", pod.Revision, "ImagePullBackOff", "Back-off pulling image")]
                : [],
            Claims = scenario.IsDaemonSet ? [] : MountedClaims[scenario.FirstOrdinal + pod.Index],
            DataClaim = scenario.IsDaemonSet ? null : ClaimName(scenario.FirstOrdinal + pod.Index),
            ConsulPort = new ConsulPort("http", 8500),
            AgentNodeId = mustQueryAgent ? agentNodeId : null,
            AgentAddress = mustQueryAgent && pod.IsRunning && server.IsResponding ? pod.Address : null,
            Created = ToTime(pod.CreatedAt),
        };
    }

    private ObservedConsul? ObserveConsul()
    {
        if (!Servers.Exists(static server => server.IsResponding))
        {
            return null;
        }

        bool isFiltered = Now < FilteredUntil;
        var members = new List<ObservedMember>(Servers.Count);
        var peers = new List<ObservedPeer>(Servers.Count);
        List<ObservedServerHealth>? health = Leader is null ? null : new(Servers.Count);
        foreach (SimServer server in Servers)
        {
            if (GetReportedStatus(server) is { } status && !(isFiltered && members.Count > 0))
            {
                members.Add(new ObservedMember(server.Name, server.Address, 8301, status, server.Tags, 2));
            }

            if (server.IsInRaft)
            {
                peers.Add(
                    new ObservedPeer(
                        server.Id,
                        server.GossipStatus is null ? "(unknown)" : server.Name,
                        server.Address,
                        ReferenceEquals(server, Leader),
                        server.IsVoter,
                        "3",
                        1
                    )
                );
                health?.Add(
                    new ObservedServerHealth(
                        server.Id,
                        server.AutopilotHealthy,
                        server.IsVoter,
                        ToTime(server.AutopilotSince)
                    )
                );
            }
        }

        return new ObservedConsul
        {
            AnsweredBy = "consul",
            Members = members,
            Peers = peers,
            PeersAreStale = Leader is null,
            Health = health,
            FilteredByAcls = isFiltered,
            LeaderAddress = Leader?.Address,
        };
    }
}
