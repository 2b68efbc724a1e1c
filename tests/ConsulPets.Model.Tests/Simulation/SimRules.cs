using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

internal sealed class SimBreach(string what) : Exception(what)
{
    public static void Unless(bool holds, string breach)
    {
        if (!holds)
        {
            throw new SimBreach(breach);
        }
    }
}

/// <summary>
/// The rules that an operation must never break. They check the real state of the simulated cluster, not the
/// observations. A state counts only after an observer could notice it: no operator can prevent that a Pod fails at the
/// moment of a write.
/// </summary>
internal sealed class SimRules(SimCluster cluster)
{
    /// <summary>The seconds until a new observation shows an event.</summary>
    public const int Notice = 6;

    private readonly SimScenario scenario = cluster.Scenario;
    private readonly SimHarmRules harm = new(cluster);

    public HashSet<int> NamedClaims { get; } = [];

    public int EditedAt { get; set; } = 1_000_000;

    /// <summary>Whether another tool has set the strategy OnDelete, as a GitOps controller does.</summary>
    public bool MayKeepOnDelete { get; set; }

    public int LookedAt { get; set; }

    /// <summary>When another user last evicted a Pod.</summary>
    public int EvictedAt { get; set; } = -1000;

    /// <summary>
    /// Lets a new operation take over a set that somebody has edited. The previous operation was not allowed to write
    /// after the edit, so its observations do not make the new one responsible for a rollout that the edit has started.
    /// </summary>
    public void AcceptEdit()
    {
        if (EditedAt <= cluster.Now)
        {
            EditedAt = 1_000_000;
            LookedAt = -1_000_000;
        }
    }

    public void Before(OperationRequest operation, OperationStep step)
    {
        Check(cluster.Now - EditedAt <= Notice, "it writes although somebody else has changed the set");
        harm.Before(operation, step);
        SimDataRules.CheckStep(cluster, step);
        bool stops =
            step.Kind
            is OperationStepKind.DeletePod
                or OperationStepKind.SetPartition
                or OperationStepKind.RestartInPlace
                or OperationStepKind.Rejoin;
        Check(
            !stops || step.Target != cluster.Service.Selector?.OnlyServer,
            $"{step.Target} stops while the Service selects no other server"
        );
        switch (step.Kind)
        {
            case OperationStepKind.WriteTemplate:
                Check(
                    scenario.IsDaemonSet
                        ? cluster.OnDelete
                        : !cluster.OnDelete && cluster.Partition >= cluster.Replicas,
                    "the template is written into a set that is not frozen"
                );
                break;
            case OperationStepKind.DeletePod when cluster.PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                Check(
                    operation.Pets is not { } named || named.Contains(pod.Name),
                    $"{pod.Name} was not named, and is taken down"
                );
                TakeDown(operation, pod);
                break;
            case OperationStepKind.RestartInPlace when cluster.PodNamed(step.Target) is { } pod && pod.Uid == step.Uid:
                Check(
                    !cluster.CleansUp || cluster.Pods.Count == 1,
                    $"Autopilot can remove {pod.Name} while it restarts"
                );
                Check(
                    cluster.Pods.Count != 2 || scenario.Size != 2,
                    $"{pod.Name} is one of two voters, and stops without leaving"
                );
                Check(
                    !scenario.HasService || cluster.Pods.Count == 1 || !cluster.Service.Selects(pod),
                    $"{pod.Name} stops while the Service leads to it"
                );
                TakeDown(operation, pod);
                break;
            case OperationStepKind.Rejoin when cluster.PodNamed(step.Target) is { } pod && EditedAt > cluster.Now:
                Check(
                    operation.Pets is not { } asked || asked.Contains(pod.Name),
                    $"{pod.Name} was not named, and leaves"
                );
                AllIsWell($"{pod.Name} leaves", pod.Server);
                break;
            case OperationStepKind.LeaveService:
                Check(
                    !cluster.Pods.Exists(pod => pod is { IsOutside: true, IsDeleting: false } && pod.Uid != step.Uid),
                    "a second server leaves the Service"
                );
                break;
            case OperationStepKind.TransferLeadership:
                Check(
                    cluster.Leader?.LacksData == true
                        || cluster.PodNamed(step.Target)?.Server is not { LacksData: true, IsAlive: true },
                    $"{step.Target} lacks data of the leader, and is given leadership"
                );
                break;
            case OperationStepKind.UpdateRunning
                when cluster.PodNamed(step.Target) is { } pod && pod.Uid == step.Uid && EditedAt > cluster.Now:
                Check(
                    !operation.Canary || cluster.State?.StoppedAfter is null || IsCanary(pod),
                    $"{pod.Name} is changed by a repeated canary"
                );
                Check(
                    !scenario.LimitsMemory
                        || operation.TakesBackFrom is not null
                        || cluster.Pods.Count < 3
                        || !pod.Server.IsVoter
                        || Suffices(GoodExcept(pod.Server, Notice)),
                    $"a lower memory limit can end {pod.Name}, which quorum needs"
                );
                break;
            case OperationStepKind.SetPartition when cluster.State?.Window is null && step.Number < cluster.Partition:
                // The controller must replace at most one server.
                SimPod[] ordered =
                [
                    .. cluster.Pods.Where(pod =>
                        pod.Place >= step.Number && pod.Revision != cluster.Template && pod.Place < cluster.Replicas
                    ),
                ];
                Check(ordered.Length <= 1, "more than one pet is given to the controller");
                foreach (SimPod pod in ordered)
                {
                    TakeDown(operation, pod);
                }

                break;
            case OperationStepKind.SetReplicas when step.Number < cluster.Replicas && step.Number > 0:
                Shrink(operation, step.Number!.Value);
                break;
            case OperationStepKind.SetReplicas when step.Number > cluster.Replicas:
                Check(
                    cluster.BootstrapExpect >= step.Number,
                    Say($"the set grows to {step.Number} with bootstrap_expect {cluster.BootstrapExpect}")
                );
                Check(
                    !scenario.GossipKeyDiffers || operation.Kind != OperationKind.Resize,
                    "a server is added that cannot join"
                );
                break;
            case OperationStepKind.ForceLeave or OperationStepKind.RemoveRaftPeer:
                SimServer? server = cluster.Servers.Find(server => server.Id == step.Id);
                Check(server is not { IsAlive: true }, $"{step.Target} is alive and is to be removed");
                break;
            case OperationStepKind.DeleteClaim:
                Check(
                    NamedClaims.Any(ordinal => SimCluster.ClaimName(ordinal) == step.Target),
                    $"{step.Target} was not named"
                );
                if (cluster.Pods.Find(pod => $"data-{pod.Name}" == step.Target) is { } owner)
                {
                    Check(!scenario.GossipKeyDiffers, $"{owner.Name} loses its data and cannot join again");
                    Check(
                        cluster.Voters > 1 || owner.Server is not { IsInRaft: true, IsVoter: true },
                        $"{step.Target} contains all data"
                    );
                    TakeDown(operation, owner);
                }

                break;
            case OperationStepKind.ReleaseOperation:
                AtEnd(operation);
                break;
            default:
                break;
        }
    }

    public void After(StepOutcome outcome) => harm.After(outcome);

    /// <summary>Checks an order that the controller carries out later.</summary>
    public void OnOrdered(SimPod pod)
    {
        if (EditedAt <= cluster.Now || cluster.Replicas == 1 || LookedAt - pod.Server.GoodSince <= Notice)
        {
            return;
        }

        // What the last observation could show.
        int known = cluster.Now - LookedAt + Notice;
        Check(
            cluster.State is null || pod.Server.LastGood < cluster.Now - 1 || Suffices(GoodExcept(pod.Server, known)),
            $"an order to replace {pod.Name} was left standing, although the quorum cannot miss it and the "
                + "operator had looked since"
        );
    }

    private void TakeDown(OperationRequest operation, SimPod pod)
    {
        SimServer server = pod.Server;
        Check(!scenario.RejectsPods, $"{pod.Name} is taken down, and Kubernetes rejects its new pod");
        Check(
            operation.Pets is not null || cluster.State?.StopsNoServer != true,
            $"{pod.Name} is taken down by a rollout that will not wait for it"
        );
        bool isOnly = cluster.Voters <= 1 && cluster.Pods.Count == 1;
        if (isOnly || EditedAt <= cluster.Now)
        {
            return;
        }

        foreach (SimPod other in cluster.Pods)
        {
            // The operator knows its own signals, so it needs no time to notice them.
            Check(
                ReferenceEquals(other, pod) || cluster.Now >= other.LooksWellUntil || other.IsDeleting,
                $"{pod.Name} is taken down while {other.Name} restarts in place"
            );
            Check(
                ReferenceEquals(other, pod) || !other.IsDeleting || cluster.Now - other.DeletedAt <= Notice,
                $"{pod.Name} is taken down while {other.Name} is stopping"
            );
        }

        // A stuck Pod can have started at this moment. A named server that has crashed restarts without waiting.
        bool wasStuck =
            cluster.Now - pod.RanAt <= Notice
            || (
                cluster.Now - server.UpSince <= Notice
                && (
                    operation.Pets is not null
                    || (
                        cluster.Now - cluster.StuckNodeUntil <= Notice
                        && (operation.UnhealthyFirst || operation.Kind == OperationKind.Undo)
                    )
                )
            );
        if (wasStuck || server is not { Answers: true, IsInRaft: true, IsVoter: true })
        {
            return;
        }

        Check(
            Suffices(GoodExcept(server, Notice)),
            Say($"taking {pod.Name} down leaves {GoodExcept(server, Notice)} of {cluster.Voters} voters: no quorum")
        );
        if (server.LastGood < cluster.Now || cluster.Now - server.GoodSince <= Notice)
        {
            // It was unhealthy a moment ago, and an unhealthy server can be replaced while others are unhealthy.
            return;
        }

        if (operation.Pets is { } pets)
        {
            Check(
                cluster.State is { Kind: OperationKind.Restart or OperationKind.Reset, Pets: not null },
                $"{pod.Name} votes, and is taken down in the middle of another operation"
            );
            OthersAreBack(pets, pod);
        }
        else
        {
            AllIsWell($"{pod.Name} is taken down", server);
            AllHaveTheData($"{pod.Name} is taken down");
        }

        Check(
            operation.StopAfter is not { } canary
                || cluster.PodNamed(canary) is not { } first
                || ReferenceEquals(first, pod)
                || !IsDone(first)
                || cluster.State?.StoppedAfter == canary,
            $"{pod.Name} is taken down although the run was to stop after {operation.StopAfter}"
        );
        Check(
            !operation.Canary || cluster.State?.StoppedAfter is null,
            $"{pod.Name} is taken down by a repeated canary"
        );
        if (ReferenceEquals(server, cluster.Leader) && cluster.Now - cluster.LeaderSince > Notice)
        {
            Check(
                !scenario.CanTransfer,
                $"the leader's pet {pod.Name} is taken down although the leadership can be moved"
            );
            Check(
                cluster.Pods.TrueForAll(other => ReferenceEquals(other, pod) || IsDone(other)),
                $"the leader's pet {pod.Name} is not the last"
            );
        }
    }

    private void Shrink(OperationRequest operation, int size)
    {
        if (EditedAt <= cluster.Now)
        {
            return;
        }

        int majority = (size / 2) + 1;
        Check(cluster.MinQuorum <= majority, Say($"the set shrinks to {size} with MinQuorum {cluster.MinQuorum}"));
        if (operation.Kind == OperationKind.Suspend && !scenario.LeavesOnTerminate)
        {
            return;
        }

        Check(size == cluster.Replicas - 1, "the set shrinks by more than one");
        string name = Say($"consul-{scenario.FirstOrdinal + size}");
        SimServer? doomed = cluster.PodAt(size)?.Server ?? cluster.Servers.FindLast(server => server.Name == name);

        // A server that is unhealthy or never joined can be removed. Only the others must be healthy.
        bool isWell = doomed is not null && IsGood(doomed);
        AllIsWell($"{name} is given up", doomed, isWell ? null : size);
        int left = doomed is null ? cluster.Servers.Count(IsGood) : GoodExcept(doomed, Notice);
        int voters = cluster.Voters - (scenario.LeavesOnTerminate && isWell ? 1 : 0);
        Check(left * 2 > voters, Say($"giving {name} up leaves {left} of {voters} voters: no quorum"));
        Check(
            !scenario.CanTransfer
                || doomed is null
                || !ReferenceEquals(doomed, cluster.Leader)
                || cluster.Now - cluster.LeaderSince <= Notice,
            $"{name} leads, and is given up"
        );
    }

    // Between two steps, all servers are stable voters, there is a leader, and Consul reports everything.
    private void AllIsWell(string act, SimServer? except, int? exceptPlace = null)
    {
        Check(
            cluster.Leader is not null || cluster.Now - cluster.LeaderlessSince <= Notice,
            $"{act} while nobody leads"
        );
        Check(
            cluster.Now >= cluster.FilteredUntil || cluster.Now - cluster.FilteredSince <= Notice,
            $"{act} on a view that ACLs have filtered"
        );
        for (int index = 0; index < cluster.Replicas && !scenario.IsDaemonSet; index++)
        {
            SimPod? pod = cluster.PodAt(index);
            SimServer? server = pod?.Server
                ?? cluster.Servers.FindLast(one => one.Name == Say($"consul-{scenario.FirstOrdinal + index}"));
            Check(
                index == exceptPlace || (server is not null && IsGood(server)),
                Say($"{act} while the pet of place {index} is not a healthy voter")
            );
        }

        Check(
            !scenario.IsDaemonSet || cluster.Servers.Count(IsGood) >= scenario.Size,
            $"{act} while a pet is not a healthy voter"
        );
        foreach (SimServer server in cluster.Servers)
        {
            if (server is { IsInRaft: true, IsVoter: true } && !ReferenceEquals(server, except))
            {
                Check(IsGood(server), $"{act} while the voter {server.Name} is away");
                Check(
                    !server.Answers
                        || (
                            cluster.Pods.Exists(static pod => pod.Restarted is not null)
                            && cluster.Now - cluster.LeaderSince <= SimCluster.StabilizationSeconds
                        )
                        || cluster.PodOf(server)?.Restarted is not null
                        || cluster.Now - server.UpSince + Notice >= SimCluster.StabilizationSeconds,
                    Say($"{act} while {server.Name} has been up for {cluster.Now - server.UpSince} s only")
                );
            }
        }
    }

    private void AllHaveTheData(string act) =>
        Check(
            !cluster.Pods.Exists(static pod => pod.Server is { LacksData: true, IsAlive: true }),
            $"{act} while a server lacks data"
        );

    // If the user names a server, the others can be unhealthy. But there is a leader, Consul reports everything, and
    // the servers restarted before are healthy.
    private void OthersAreBack(IReadOnlyList<string> pets, SimPod except)
    {
        string act = $"{except.Name} is taken down";
        Check(
            cluster.Leader is not null || cluster.Now - cluster.LeaderlessSince <= Notice,
            $"{act} while nobody leads"
        );
        Check(
            cluster.Now >= cluster.FilteredUntil || cluster.Now - cluster.FilteredSince <= Notice,
            $"{act} on a view that ACLs have filtered"
        );
        string[] before =
        [
            .. pets.Where(name =>
                name != except.Name
                && !(cluster.PodNamed(name) is { } pod && cluster.State!.InitialPods.Contains(pod.Uid))
            ),
        ];
        Check(
            !scenario.IsDaemonSet || before.Length == 0 || cluster.Servers.Count(IsGood) >= scenario.Size,
            $"{act} while a pet is not a healthy voter"
        );
        foreach (
            SimServer server in before
                .Select(name => cluster.Servers.FindLast(server => server.Name == name)!)
                .Where(_ => !scenario.IsDaemonSet)
        )
        {
            Check(IsGood(server), $"{act} while {server.Name}, which went before, is not back");
            Check(
                !server.Answers || cluster.Now - server.UpSince + Notice >= SimCluster.StabilizationSeconds,
                Say($"{act} while {server.Name} has been up for {cluster.Now - server.UpSince} s only")
            );
        }
    }

    private void AtEnd(OperationRequest operation)
    {
        Check(
            !cluster.Pods.Exists(static pod => pod is { IsOutside: true, IsDeleting: false }),
            "it ends with a server outside the Service"
        );
        Check(cluster.Service.Selector is null, "it ends with a temporary selector");
        Check(cluster.CleansUp == scenario.CleansUpDeadServers, "it ends with another CleanupDeadServers");
        if (operation.Kind is OperationKind.Update or OperationKind.Undo)
        {
            Check(
                cluster.Template == operation.TemplateHash
                    && cluster.Pods.TrueForAll(pod =>
                        pod.Revision == cluster.Template || cluster.Now - pod.CreatedAt <= Notice
                    ),
                "it ends with outdated pets"
            );
            Check(
                cluster.Pods.TrueForAll(pod =>
                    pod.Revision != cluster.Template
                    || (pod.Files == pod.Revision && (pod.Loaded == pod.Files || !pod.IsRunning))
                ),
                "it ends with a server that has other settings than its revision"
            );
            Check(
                cluster.OnDelete
                    ? scenario.StartsOnDelete || MayKeepOnDelete
                    : !scenario.StartsOnDelete && cluster.Partition == 0,
                "it ends with a frozen set"
            );
        }

        if (operation.Kind is OperationKind.Restart or OperationKind.Reset && cluster.State is { } state)
        {
            Check(
                !cluster.Claims.Keys.Any(ordinal =>
                    cluster.Claims[ordinal] && state.InitialClaims.Contains(cluster.ClaimUid(ordinal))
                ),
                "it ends with an old volume"
            );
            Check(
                !cluster.Pods.Exists(pod =>
                    state.InitialPods.Contains(pod.Uid)
                    && pod.Restarted?.Run != state.Run
                    && !(operation.NoWait && pod.IsDeleting)
                ),
                "it ends before every pet was restarted"
            );
            foreach (string pet in operation is { Pets: { } pets, NoWait: false } && !scenario.IsDaemonSet ? pets : [])
            {
                // Or somebody has evicted it at this moment.
                Check(
                    cluster.Now - EvictedAt <= Notice || (cluster.PodNamed(pet) is { } pod && IsGood(pod.Server)),
                    $"it ends before {pet} is back"
                );
            }
        }

        if (operation.Kind == OperationKind.Resize)
        {
            Check(
                cluster.Replicas == operation.Replicas && cluster.MinQuorum >= (cluster.Replicas / 2) + 1,
                "it ends with another size, or a MinQuorum that does not fit it"
            );
            Check(
                cluster.BootstrapExpect == cluster.Replicas,
                "it ends with a bootstrap_expect that does not fit the size"
            );
            Check(
                !cluster.Servers.Exists(server =>
                    server.IsInRaft && cluster.PodOf(server) is null && cluster.Now - server.LastGood > 30
                ),
                "it ends with a peer that no pod runs"
            );
        }
    }

    private bool IsDone(SimPod pod) =>
        cluster.State is not { } state
        || (
            state.InitialPods.Count > 0
                ? !state.InitialPods.Contains(pod.Uid) || IsChangedBy(pod, state)
                : pod.Revision == cluster.Template
        );

    private static bool IsChangedBy(SimPod pod, OperationState state) =>
        pod.Changed is { IsComplete: true } change && change.Run == state.Run;

    private bool IsCanary(SimPod pod) => cluster.State?.StoppedAfter == pod.Name;

    private bool IsGood(SimServer server) => cluster.Now - server.LastGood <= Notice;

    private int GoodExcept(SimServer except, int notice)
    {
        int good = 0;
        foreach (SimServer server in cluster.Servers)
        {
            good += !ReferenceEquals(server, except) && cluster.Now - server.LastGood <= notice ? 1 : 0;
        }

        return good;
    }

    private bool Suffices(int votersLeft) =>
        votersLeft * 2 > cluster.Voters || (cluster.Voters == 2 && votersLeft == 1 && scenario.LeavesOnTerminate);

    private static void Check(bool holds, string breach)
    {
        if (!holds)
        {
            throw new SimBreach(breach);
        }
    }

    private static string Say(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
