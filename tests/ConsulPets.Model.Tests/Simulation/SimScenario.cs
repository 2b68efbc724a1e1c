using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>A failure. Times are in seconds from the start.</summary>
internal sealed record SimEvent(int At, SimEventKind Kind, int TargetIndex, int Seconds)
{
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{At, 4} s  adversary: {Kind} (which {TargetIndex}, {Seconds} s)");
}

internal enum SimEventKind
{
    KillProcess,
    EvictPod,
    HangServer,
    PauseController,
    GossipDoubts,
    AclFilter,
    LeaderFalls,
    KillOperator,
    KillOperatorBeforeWrite,
    KillOperatorAfterWrite,
    NextOperation,
    HumanEdit,
    StuckNode,
}

/// <summary>
/// Kills the command in a phase of a server's update. The scenario's next operation follows, or the same command if
/// there is none.
/// </summary>
/// <param name="Occurrence">How often the phase occurs before the interruption, counted over all servers.</param>
internal sealed record SimInterruption(ServerRolloutPhase Phase, int Occurrence, bool LosesPod);

/// <summary>What is wrong with the template of an update.</summary>
internal enum SimHarm
{
    None,

    /// <summary>The reload or the resize fails, and no server can start with it.</summary>
    Rejected,

    /// <summary>A server votes with it, but refuses all reads.</summary>
    RefusesReads,
}

/// <summary>A cluster, its operations, and its failures, from one seed.</summary>
internal sealed record SimScenario
{
    private static readonly SimEventKind[] Events =
    [
        SimEventKind.KillProcess,
        SimEventKind.KillProcess,
        SimEventKind.EvictPod,
        SimEventKind.EvictPod,
        SimEventKind.HangServer,
        SimEventKind.HangServer,
        SimEventKind.PauseController,
        SimEventKind.GossipDoubts,
        SimEventKind.LeaderFalls,
        SimEventKind.LeaderFalls,
        SimEventKind.KillOperator,
        SimEventKind.KillOperatorBeforeWrite,
        SimEventKind.KillOperatorAfterWrite,
        SimEventKind.KillOperatorAfterWrite,
        SimEventKind.PauseController,
        SimEventKind.AclFilter,
        SimEventKind.HumanEdit,
        SimEventKind.StuckNode,
        SimEventKind.NextOperation,
    ];

    public required ulong Seed { get; init; }

    public bool IsDaemonSet { get; init; }

    public int Size { get; init; }

    public int FirstOrdinal { get; init; }

    public bool CanTransfer { get; init; }

    public bool LeavesOnTerminate { get; init; }

    /// <summary>Whether gossip reports a returning server as leaving until it joins again.</summary>
    public bool StaysLeaving { get; init; }

    /// <summary>
    /// Whether the controller waits for a pod that cannot become ready (OrderedReady, and Parallel from Kubernetes 1.35
    /// on).
    /// </summary>
    public bool WaitsForStuckPods { get; init; }

    public bool CleansUpDeadServers { get; init; }

    /// <summary>Whether rollouts restart servers inside their Pods.</summary>
    public bool InPlace { get; init; }

    /// <summary>
    /// The least disruptive update method that the change allows. One server can still need a new Pod.
    /// </summary>
    public UpdateMethod UpdateMethod { get; init; } = UpdateMethod.Restart;

    public bool ChangesFiles { get; init; }

    public SimHarm Harm { get; init; }

    /// <summary>
    /// Whether each reload is denied and each resize takes too long, although the dry run has succeeded.
    /// </summary>
    public bool UpdateMethodFails => Harm != SimHarm.Rejected && Seed % 17 < 3;

    /// <summary>Whether the servers can leave a Service.</summary>
    public bool HasService => InPlace && Seed % 19 < 12;

    public bool HasServiceLabel => Seed % 19 < 6;

    public CpuLoan? CpuLoan => Seed % 23 < 8 ? new CpuLoan(new(null, null), new("500m", null)) : null;

    public SimInterruption? Interruption { get; init; }

    public bool KeepsVersion => Seed % 23 > 14 && StuckServers == 0 && Operations is [{ TemplateHash: "rev-2" }, ..];

    public bool LimitsMemory => UpdateMethod == UpdateMethod.Resources && Seed % 2 == 0;

    /// <summary>
    /// Whether a server drops writes if the leader reaches it while it starts. Only versions that can transfer
    /// leadership do so.
    /// </summary>
    public bool DropsWrites => CanTransfer && Size > 1 && Seed % 5 < 3;

    /// <summary>Whether the servers have the start guard, as those of new sets do.</summary>
    public bool HasGuard => DropsWrites && Seed % 29 < 12;

    /// <summary>Whether the servers have too little free memory for a comparison of their data.</summary>
    public bool LacksMemory => DropsWrites && Seed % 31 < 10;

    public bool MeshIsChanging => DropsWrites && Seed % 37 < 8;

    /// <summary>Whether a policy rejects all new Pods.</summary>
    public bool RejectsPods { get; init; }

    /// <summary>
    /// Whether the Secret contains another gossip key than the volumes, so that an empty server cannot join.
    /// </summary>
    public bool GossipKeyDiffers { get; init; }

    public int MinQuorum { get; init; }

    public bool StartsOnDelete { get; init; }

    /// <summary>Whether the operator writes without the resource version.</summary>
    public bool WritesBlindly { get; init; }

    /// <summary>The initial leader's index. Null for a random one.</summary>
    public int? LeaderIndex { get; init; }

    /// <summary>The number of servers, from the last, that are initially stuck on a bad template.</summary>
    public int StuckServers { get; init; }

    public required IReadOnlyList<OperationRequest> Operations { get; init; }

    public required IReadOnlyList<SimEvent> Failures { get; init; }

    public static SimScenario FromSeed(ulong seed)
    {
        var random = new SimRandom(seed * 7919);
        bool isDaemonSet = random.Percent(15);
        int size = random.Next(20) switch
        {
            0 => 1,
            1 => 2,
            2 => 4,
            < 12 => 3,
            _ => 5,
        };
        size = isDaemonSet ? Math.Max(size, 3) : size;
        int firstOrdinal = random.Percent(15) && !isDaemonSet ? 2 : 0;
        string? canary =
            random.Percent(20) && !isDaemonSet
                ? string.Create(CultureInfo.InvariantCulture, $"consul-{firstOrdinal + random.Next(size)}")
                : null;
        (OperationRequest[] operations, int stuckServers) = DrawOperations(
            ref random,
            isDaemonSet,
            size,
            firstOrdinal,
            canary
        );
        var failures = new SimEvent[random.Next(7)];
        for (int eventIndex = 0; eventIndex < failures.Length; eventIndex++)
        {
            failures[eventIndex] = new SimEvent(
                random.Next(150),
                Events[random.Next(Events.Length)],
                random.Next(10),
                random.Between(6, 30)
            );
        }

        if (
            operations is [{ NamedServers: null } request, ..]
            && (operations.Length == 1 || request.Kind == OperationKind.Resize)
            && random.Percent(25)
        )
        {
            // A server becomes unhealthy, the user restarts it, and the operation continues.
            int index = random.Next(size),
                failureTime = random.Next(60);
            OperationRequest restart = WithRandomServers(
                ref random,
                request with
                {
                    Kind = OperationKind.Restart,
                    TemplateHash = null,
                    Replicas = null,
                },
                isDaemonSet,
                size,
                firstOrdinal
            );
            operations = [request, restart with { NamedServers = [restart.NamedServers![0]] }, request];
            SimEventKind failureKind = random.Percent(50) ? SimEventKind.HangServer : SimEventKind.KillProcess;
            failures =
            [
                .. failures,
                new SimEvent(failureTime, failureKind, index, 30),
                new SimEvent(failureTime + random.Between(1, 20), SimEventKind.NextOperation, 0, 0),
            ];
        }

        bool inPlace = seed % 3 == 1;
        bool variesMethod = inPlace && operations[0].TemplateHash == "rev-2";
        if (variesMethod && operations is [var update] && seed % 11 < 4)
        {
            // The user rolls back, often in the middle of a step.
            operations =
            [
                update,
                update with
                {
                    Kind = OperationKind.Undo,
                    TemplateHash = "rev-1",
                    StopAfter = null,
                    Canary = false,
                },
            ];
            failures = [.. failures, new SimEvent((int)(seed % 37), SimEventKind.NextOperation, 0, 0)];
        }

        UpdateMethod method = variesMethod ? (UpdateMethod)(seed / 3 % 5) : UpdateMethod.Restart;
        SimHarm harm = (seed % 13) switch
        {
            < 4 when method is UpdateMethod.Reload or UpdateMethod.Resources => SimHarm.Rejected,
            > 8 when operations[0].TemplateHash == "rev-2" => SimHarm.RefusesReads,
            _ => SimHarm.None,
        };
        return new SimScenario
        {
            Seed = seed,
            IsDaemonSet = isDaemonSet,
            Size = size,
            FirstOrdinal = firstOrdinal,
            CanTransfer = random.Percent(60),
            LeavesOnTerminate = random.Percent(60),
            StaysLeaving = seed % 10 == 3,
            WaitsForStuckPods = random.Percent(50),
            CleansUpDeadServers = random.Percent(70),
            RejectsPods = seed % 50 == 7,
            GossipKeyDiffers = seed % 50 == 11,
            MinQuorum = random.Next(4) switch
            {
                0 => 0,
                1 => size,
                _ => (size / 2) + 1,
            },
            StartsOnDelete = random.Percent(10),
            StuckServers = stuckServers,
            InPlace = inPlace,
            UpdateMethod = method,
            Harm = harm,
            ChangesFiles = variesMethod && (method != UpdateMethod.Restart || seed % 2 == 0),
            Operations =
            [
                .. operations.Select(operation => operation with { InPlace = inPlace && IsRollout(operation) }),
            ],
            Failures = failures,
        };
    }

    public override string ToString()
    {
        string kind = IsDaemonSet ? "DaemonSet" : "StatefulSet";
        string operations = string.Join(" then ", Operations.Select(DescribeRequest));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"seed {Seed}: {kind} of {Size} from ordinal {FirstOrdinal}, {operations}\n"
                + $"way {UpdateMethod}, harm {Harm}, way fails {UpdateMethodFails}, transfer {CanTransfer}, "
                + $"graceful {LeavesOnTerminate}, stays leaving {StaysLeaving}\n"
                + $"waits for stuck pods {WaitsForStuckPods}, clean-up {CleansUpDeadServers}, "
                + $"rejects pods {RejectsPods}\n"
                + $"gossip key differs {GossipKeyDiffers}, MinQuorum {MinQuorum}, OnDelete {StartsOnDelete}, "
                + $"stuck pets {StuckServers}\n"
                + $"drops writes {DropsWrites}, guard {HasGuard}, lacks memory {LacksMemory}, "
                + $"mesh changes {MeshIsChanging}"
        );
    }

    private static string DescribeRequest(OperationRequest request)
    {
        string servers = string.Join(",", request.NamedServers ?? []);
        string noWait = request.NoWait ? " at once" : string.Empty;
        string order = request.UnhealthyFirst ? "UnhealthyFirst" : string.Empty;
        return $"{request.Kind} {request.TemplateHash}{request.Replicas} {request.StopAfter}{servers}{noWait} {order}";
    }

    private static bool IsRollout(OperationRequest request) =>
        request is { NamedServers: null, Kind: OperationKind.Restart or OperationKind.Update or OperationKind.Undo };

    private static (OperationRequest[] Operations, int Stuck) DrawOperations(
        ref SimRandom random,
        bool isDaemonSet,
        int size,
        int firstOrdinal,
        string? canary
    )
    {
        bool unhealthyFirst = random.Percent(30);
        OperationRequest CreateRequest(
            OperationKind kind,
            string? template = null,
            int? replicas = null,
            VolumePolicy volumes = VolumePolicy.Retain
        ) =>
            new()
            {
                Kind = kind,
                RunId = "run-0",
                TemplateHash = template,
                Replicas = replicas,
                UnhealthyFirst = unhealthyFirst,
                Volumes = volumes,
                Waivers = new() { Limits = true },
                StopAfter = kind is OperationKind.Restart or OperationKind.Update ? canary : null,
                Canary = canary is null && size == 5 && kind == OperationKind.Update,
            };
        int percentile = random.Next(100);
        if (percentile < 22)
        {
            OperationRequest restartAll = CreateRequest(OperationKind.Restart);
            if (random.Percent(45))
            {
                return ([restartAll], 0);
            }

            OperationRequest restartNamed = WithRandomServers(ref random, restartAll, isDaemonSet, size, firstOrdinal);
            return (
                [
                    isDaemonSet || random.Percent(50)
                        ? restartNamed
                        : restartNamed with
                        {
                            Kind = OperationKind.Reset,
                            NoWait = false,
                        },
                ],
                0
            );
        }

        if (percentile < 50 || isDaemonSet)
        {
            return ([CreateRequest(OperationKind.Update, "rev-2")], 0);
        }

        if (percentile < 56)
        {
            return (
                [
                    CreateRequest(OperationKind.Update, "bad-2"),
                    CreateRequest(random.Percent(50) ? OperationKind.Undo : OperationKind.Update, "rev-1"),
                ],
                0
            );
        }

        if (percentile < 66)
        {
            return ([CreateRequest(OperationKind.Undo, "rev-1")], random.Between(1, Math.Max(1, (size - 1) / 2)));
        }

        if (percentile < 88)
        {
            OperationRequest request = WithRandomSize(ref random, CreateRequest(OperationKind.Resize));
            return (
                random.Percent(40)
                    ? [request, WithRandomSize(ref random, CreateRequest(OperationKind.Resize))]
                    : [request],
                0
            );
        }

        OperationRequest suspend = CreateRequest(OperationKind.Suspend),
            resume = CreateRequest(OperationKind.Resume);
        return (random.Percent(40) ? [suspend, resume, suspend, resume] : [suspend, resume], 0);
    }

    private static OperationRequest WithRandomSize(ref SimRandom random, OperationRequest resize)
    {
        int[] sizes = [1, 2, 3, 5];
        return resize with
        {
            Replicas = sizes[random.Next(4)],
            Volumes = random.Percent(50) ? VolumePolicy.Delete : VolumePolicy.Retain,
        };
    }

    // One or two servers.
    private static OperationRequest WithRandomServers(
        ref SimRandom random,
        OperationRequest restartAll,
        bool isDaemonSet,
        int size,
        int firstOrdinal
    )
    {
        int firstIndex = random.Next(size);
        int[] indexes = random.Percent(40) && size > 1 ? [firstIndex, (firstIndex + 1) % size] : [firstIndex];
        return restartAll with
        {
            NamedServers =
            [
                .. indexes.Select(index =>
                    isDaemonSet
                        ? SimCluster.GetDaemonSetPodName(index + 1)
                        : string.Create(CultureInfo.InvariantCulture, $"consul-{firstOrdinal + index}")
                ),
            ],
            StopAfter = null,
            Waivers = new() { Limits = random.Percent(50) },
            NoWait = random.Percent(50),
        };
    }
}
