using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>A failure. Times are in seconds from the start.</summary>
internal sealed record SimEvent(int At, SimEventKind Kind, int Which, int Seconds)
{
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{At, 4} s  adversary: {Kind} (which {Which}, {Seconds} s)");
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
/// Kills the command in a phase of a turn. The scenario's next operation follows, or the same command if there is none.
/// </summary>
/// <param name="Moment">How many moments of this phase pass before, over all turns.</param>
internal sealed record SimInterruption(TurnPhase Phase, int Moment, bool LosesPod);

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

    /// <summary>The cheapest way that the change allows. One server can still need a new Pod.</summary>
    public ChangeWay Way { get; init; } = ChangeWay.Restart;

    public bool ChangesFiles { get; init; }

    public SimHarm Harm { get; init; }

    /// <summary>
    /// Whether each reload is denied and each resize takes too long, although the trial has succeeded.
    /// </summary>
    public bool WayFails => Harm != SimHarm.Rejected && Seed % 17 < 3;

    /// <summary>Whether the servers can leave a Service.</summary>
    public bool HasService => InPlace && Seed % 19 < 12;

    public bool HasServiceLabel => Seed % 19 < 6;

    public SimInterruption? Interruption { get; init; }

    public bool KeepsVersion => Seed % 23 > 14 && StuckPets == 0 && Operations is [{ TemplateHash: "rev-2" }, ..];

    public bool LimitsMemory => Way == ChangeWay.Resources && Seed % 2 == 0;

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

    /// <summary>The initial leader's place. Null for a random one.</summary>
    public int? LeaderPlace { get; init; }

    /// <summary>The number of servers, from the last, that are initially stuck on a bad template.</summary>
    public int StuckPets { get; init; }

    public required IReadOnlyList<OperationRequest> Operations { get; init; }

    public required IReadOnlyList<SimEvent> Adversary { get; init; }

    public static SimScenario From(ulong seed)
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
        (OperationRequest[] operations, int stuck) = Ask(ref random, isDaemonSet, size, firstOrdinal, canary);
        var adversary = new SimEvent[random.Next(7)];
        for (int n = 0; n < adversary.Length; n++)
        {
            adversary[n] = new SimEvent(
                random.Next(150),
                Events[random.Next(Events.Length)],
                random.Next(10),
                random.Between(6, 30)
            );
        }

        if (
            operations is [{ Pets: null } request, ..]
            && (operations.Length == 1 || request.Kind == OperationKind.Resize)
            && random.Percent(25)
        )
        {
            // A server becomes unhealthy, the user restarts it, and the operation continues.
            int index = random.Next(size),
                at = random.Next(60);
            OperationRequest cure = Named(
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
            operations = [request, cure with { Pets = [cure.Pets![0]] }, request];
            SimEventKind sickness = random.Percent(50) ? SimEventKind.HangServer : SimEventKind.KillProcess;
            adversary =
            [
                .. adversary,
                new SimEvent(at, sickness, index, 30),
                new SimEvent(at + random.Between(1, 20), SimEventKind.NextOperation, 0, 0),
            ];
        }

        bool inPlace = seed % 3 == 1;
        bool drawsWay = inPlace && operations[0].TemplateHash == "rev-2";
        if (drawsWay && operations is [var update] && seed % 11 < 4)
        {
            // The user turns back, often in the middle of a step.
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
            adversary = [.. adversary, new SimEvent((int)(seed % 37), SimEventKind.NextOperation, 0, 0)];
        }

        ChangeWay way = drawsWay ? (ChangeWay)(seed / 3 % 5) : ChangeWay.Restart;
        SimHarm harm = (seed % 13) switch
        {
            < 4 when way is ChangeWay.Reload or ChangeWay.Resources => SimHarm.Rejected,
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
            StuckPets = stuck,
            InPlace = inPlace,
            Way = way,
            Harm = harm,
            ChangesFiles = drawsWay && (way != ChangeWay.Restart || seed % 2 == 0),
            Operations =
            [
                .. operations.Select(one =>
                    one with
                    {
                        InPlace =
                            inPlace
                            && one
                                is {
                                    Pets: null,
                                    Kind: OperationKind.Restart or OperationKind.Update or OperationKind.Undo
                                },
                    }
                ),
            ],
            Adversary = adversary,
        };
    }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            seed {Seed}: {(IsDaemonSet ? "DaemonSet" : "StatefulSet")} of {Size} from ordinal {FirstOrdinal}, {string.Join(
                " then ",
                Operations.Select(static request =>
                    $"{request.Kind} {request.TemplateHash}{request.Replicas} "
                        + $"{request.StopAfter}{string.Join(",", request.Pets ?? [])}{(request.NoWait ? " at once" : string.Empty)} "
                            + $"{(request.UnhealthyFirst ? "UnhealthyFirst" : string.Empty)}"
                )
            )}
            way {Way}, harm {Harm}, way fails {WayFails}, transfer {CanTransfer}, graceful {LeavesOnTerminate}, stays leaving {StaysLeaving}
            waits for stuck pods {WaitsForStuckPods}, clean-up {CleansUpDeadServers}, rejects pods {RejectsPods}
            gossip key differs {GossipKeyDiffers}, MinQuorum {MinQuorum}, OnDelete {StartsOnDelete}, stuck pets {StuckPets}
            drops writes {DropsWrites}, guard {HasGuard}, lacks memory {LacksMemory}, mesh changes {MeshIsChanging}
            """
        );

    private static (OperationRequest[] Operations, int Stuck) Ask(
        ref SimRandom random,
        bool isDaemonSet,
        int size,
        int firstOrdinal,
        string? canary
    )
    {
        bool sickFirst = random.Percent(30);
        OperationRequest Make(
            OperationKind kind,
            string? template = null,
            int? replicas = null,
            VolumePolicy volumes = VolumePolicy.Retain
        ) =>
            new()
            {
                Kind = kind,
                Run = "run-0",
                TemplateHash = template,
                Replicas = replicas,
                UnhealthyFirst = sickFirst,
                Volumes = volumes,
                Waivers = new() { Limits = true },
                StopAfter = kind is OperationKind.Restart or OperationKind.Update ? canary : null,
                Canary = canary is null && size == 5 && kind == OperationKind.Update,
            };
        int pick = random.Next(100);
        if (pick < 22)
        {
            OperationRequest all = Make(OperationKind.Restart);
            if (random.Percent(45))
            {
                return ([all], 0);
            }

            OperationRequest named = Named(ref random, all, isDaemonSet, size, firstOrdinal);
            return (
                [isDaemonSet || random.Percent(50) ? named : named with { Kind = OperationKind.Reset, NoWait = false }],
                0
            );
        }

        if (pick < 50 || isDaemonSet)
        {
            return ([Make(OperationKind.Update, "rev-2")], 0);
        }

        if (pick < 56)
        {
            return (
                [
                    Make(OperationKind.Update, "bad-2"),
                    Make(random.Percent(50) ? OperationKind.Undo : OperationKind.Update, "rev-1"),
                ],
                0
            );
        }

        if (pick < 66)
        {
            return ([Make(OperationKind.Undo, "rev-1")], random.Between(1, Math.Max(1, (size - 1) / 2)));
        }

        if (pick < 88)
        {
            OperationRequest request = ToSize(ref random, Make(OperationKind.Resize));
            return (random.Percent(40) ? [request, ToSize(ref random, Make(OperationKind.Resize))] : [request], 0);
        }

        OperationRequest suspend = Make(OperationKind.Suspend),
            resume = Make(OperationKind.Resume);
        return (random.Percent(40) ? [suspend, resume, suspend, resume] : [suspend, resume], 0);
    }

    private static OperationRequest ToSize(ref SimRandom random, OperationRequest resize)
    {
        int[] sizes = [1, 2, 3, 5];
        return resize with
        {
            Replicas = sizes[random.Next(4)],
            Volumes = random.Percent(50) ? VolumePolicy.Delete : VolumePolicy.Retain,
        };
    }

    // One or two servers.
    private static OperationRequest Named(
        ref SimRandom random,
        OperationRequest all,
        bool isDaemonSet,
        int size,
        int firstOrdinal
    )
    {
        int first = random.Next(size);
        int[] places = random.Percent(40) && size > 1 ? [first, (first + 1) % size] : [first];
        return all with
        {
            Pets =
            [
                .. places.Select(index =>
                    isDaemonSet
                        ? SimCluster.CattleName(index + 1)
                        : string.Create(CultureInfo.InvariantCulture, $"consul-{firstOrdinal + index}")
                ),
            ],
            StopAfter = null,
            Waivers = new() { Limits = random.Percent(50) },
            NoWait = random.Percent(50),
        };
    }
}
