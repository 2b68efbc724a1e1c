using System.Globalization;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

internal sealed class SimBreach(string message) : Exception(message)
{
    public static void ThrowUnless(bool condition, string message)
    {
        if (!condition)
        {
            throw new SimBreach(message);
        }
    }
}

/// <summary>
/// The rules that an operation must never break. They check the real state of the simulated cluster, not the
/// observations. A state counts only after an observer could notice it: no operator can prevent that a Pod fails at the
/// moment of a write.
/// </summary>
internal sealed partial class SimRules(SimCluster cluster)
{
    /// <summary>The seconds until a new observation shows an event.</summary>
    public const int NoticeSeconds = 6;

    private readonly SimScenario scenario = cluster.Scenario;
    private readonly SimHarmRules harmRules = new(cluster);

    public HashSet<int> NamedClaims { get; } = [];

    public int EditedAt { get; set; } = 1_000_000;

    /// <summary>Whether another tool has set the strategy OnDelete, as a GitOps controller does.</summary>
    public bool MayKeepOnDelete { get; set; }

    public int ObservedAt { get; set; }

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
            ObservedAt = -1_000_000;
        }
    }

    public void CheckStep(OperationRequest operation, OperationStep step)
    {
        Check(
            cluster.Now - EditedAt <= NoticeSeconds,
            "the operator writes although somebody else has changed the set"
        );
        harmRules.CheckStep(operation, step);
        SimDataRules.CheckStep(cluster, step);
        bool stopsServer =
            step.Kind
            is OperationStepKind.DeletePod
                or OperationStepKind.SetPartition
                or OperationStepKind.RestartInPlace
                or OperationStepKind.Rejoin;
        Check(
            !stopsServer || step.Target != cluster.Service.Selector?.OnlyServer,
            $"{step.Target} stops while the Service selects no other server"
        );
        switch (step.Kind)
        {
            case OperationStepKind.WriteTemplate:
                bool partitionCoversAllPods = !cluster.OnDelete && cluster.Partition >= cluster.Replicas;
                bool isRolloutPaused = scenario.IsDaemonSet ? cluster.OnDelete : partitionCoversAllPods;
                Check(isRolloutPaused, "the template is written while Kubernetes can roll it out");
                break;
            case OperationStepKind.DeletePod when cluster.FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                Check(IsRequested(operation, pod), $"{pod.Name} was not named, and is taken down");
                CheckServerStop(operation, pod);
                break;
            case OperationStepKind.RestartInPlace when cluster.FindPod(step.Target) is { } pod && pod.Uid == step.Uid:
                Check(
                    !cluster.CleansUpDeadServers || cluster.Pods.Count == 1,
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
                CheckServerStop(operation, pod);
                break;
            case OperationStepKind.Rejoin when cluster.FindPod(step.Target) is { } pod && EditedAt > cluster.Now:
                Check(IsRequested(operation, pod), $"{pod.Name} was not named, and leaves");
                CheckClusterHealth($"{pod.Name} leaves", pod.Server);
                break;
            case OperationStepKind.LeaveService:
                Check(
                    !cluster.Pods.Exists(pod =>
                        pod is { IsOutsideService: true, IsDeleting: false } && pod.Uid != step.Uid
                    ),
                    "a second server leaves the Service"
                );
                break;
            case OperationStepKind.TransferLeadership:
                bool leaderLacksData = cluster.Leader is { LacksData: true };
                bool targetLacksData = cluster.FindPod(step.Target)?.Server is { LacksData: true, IsAlive: true };
                Check(
                    leaderLacksData || !targetLacksData,
                    $"{step.Target} lacks data of the leader, and is given leadership"
                );
                break;
            case OperationStepKind.UpdateRunning
                when cluster.FindPod(step.Target) is { } pod && pod.Uid == step.Uid && EditedAt > cluster.Now:
                Check(
                    !operation.Canary || cluster.State?.StoppedAfter is null || IsCanary(pod),
                    $"{pod.Name} is changed by a repeated canary"
                );
                Check(
                    !scenario.LimitsMemory
                        || operation.FailedServer is not null
                        || cluster.Pods.Count < 3
                        || !pod.Server.IsVoter
                        || KeepsQuorum(CountOtherHealthyVoters(pod.Server, NoticeSeconds)),
                    $"a lower memory limit can end {pod.Name}, which quorum needs"
                );
                break;
            case OperationStepKind.SetPartition
                when step.Number is int partition && cluster.State?.OnDeleteServer is null:
                CheckPartition(operation, partition);
                break;
            case OperationStepKind.SetReplicas when step.Number is int size && size < cluster.Replicas && size > 0:
                CheckScaleDown(operation, size);
                break;
            case OperationStepKind.SetReplicas when step.Number is int size && size > cluster.Replicas:
                Check(
                    cluster.BootstrapExpect >= size,
                    FormatInvariant($"the set grows to {step.Number} with bootstrap_expect {cluster.BootstrapExpect}")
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
                    CheckServerStop(operation, owner);
                }

                break;
            case OperationStepKind.ReleaseOperation:
                CheckFinalState(operation);
                break;
            default:
                break;
        }
    }

    public void RecordOutcome(StepOutcome outcome) => harmRules.RecordOutcome(outcome);

    /// <summary>Checks a Pod replacement that the operator allowed earlier, when the controller starts it.</summary>
    public void CheckControllerReplacement(SimPod pod)
    {
        if (EditedAt <= cluster.Now || cluster.Replicas == 1 || ObservedAt - pod.Server.HealthySince <= NoticeSeconds)
        {
            return;
        }

        // What the last observation could show.
        int noticeSeconds = cluster.Now - ObservedAt + NoticeSeconds;
        Check(
            cluster.State is null
                || pod.Server.LastHealthyAt < cluster.Now - 1
                || KeepsQuorum(CountOtherHealthyVoters(pod.Server, noticeSeconds)),
            $"the replacement of {pod.Name} was not canceled, although quorum needs it and the "
                + "operator has observed that"
        );
    }

    private static bool IsRequested(OperationRequest operation, SimPod pod) =>
        operation.NamedServers is null || operation.NamedServers.Contains(pod.Name);

    private void CheckPartition(OperationRequest operation, int partition)
    {
        if (partition >= cluster.Partition)
        {
            return;
        }

        List<SimPod> podsToReplace = cluster.Pods.FindAll(pod =>
            pod.Index >= partition && pod.Revision != cluster.Template && pod.Index < cluster.Replicas
        );
        Check(podsToReplace.Count <= 1, "the partition lets the controller replace more than one Pod");
        foreach (SimPod pod in podsToReplace)
        {
            CheckServerStop(operation, pod);
        }
    }

    // A stuck Pod can have started at this moment. A named server that has crashed restarts without waiting.
    private bool WasRecentlyStuck(OperationRequest operation, SimPod pod)
    {
        if (cluster.Now - pod.FirstRanAt <= NoticeSeconds)
        {
            return true;
        }

        if (cluster.Now - pod.Server.UpSince > NoticeSeconds)
        {
            return false;
        }

        bool nodeWasStuck = cluster.Now - cluster.StuckNodeUntil <= NoticeSeconds;
        bool replacesStuckPods = operation.UnhealthyFirst || operation.Kind == OperationKind.Undo;
        return operation.NamedServers is not null || (nodeWasStuck && replacesStuckPods);
    }

    private bool MustPauseBefore(OperationRequest operation, SimPod pod)
    {
        if (operation.StopAfter is null || cluster.State?.StoppedAfter == operation.StopAfter)
        {
            return false;
        }

        SimPod? canary = cluster.FindPod(operation.StopAfter);
        return canary is not null && canary != pod && IsDone(canary);
    }

    private void CheckServerStop(OperationRequest operation, SimPod pod)
    {
        SimServer server = pod.Server;
        Check(!scenario.RejectsPods, $"{pod.Name} is taken down, and Kubernetes rejects its new pod");
        Check(
            operation.NamedServers is not null || cluster.State is not { StopsNoServer: true },
            $"{pod.Name} is taken down by a rollout that will not wait for it"
        );
        bool isOnlyServer = cluster.Voters <= 1 && cluster.Pods.Count == 1;
        if (isOnlyServer || EditedAt <= cluster.Now)
        {
            return;
        }

        foreach (SimPod other in cluster.Pods)
        {
            // The operator knows its own signals, so it needs no time to notice them.
            Check(
                ReferenceEquals(other, pod) || cluster.Now >= other.AppearsReadyUntil || other.IsDeleting,
                $"{pod.Name} is taken down while {other.Name} restarts in place"
            );
            Check(
                ReferenceEquals(other, pod) || !other.IsDeleting || cluster.Now - other.DeletedAt <= NoticeSeconds,
                $"{pod.Name} is taken down while {other.Name} is stopping"
            );
        }

        if (WasRecentlyStuck(operation, pod) || server is not { IsResponding: true, IsInRaft: true, IsVoter: true })
        {
            return;
        }

        Check(
            KeepsQuorum(CountOtherHealthyVoters(server, NoticeSeconds)),
            string.Create(
                CultureInfo.InvariantCulture,
                $"taking {pod.Name} down leaves {CountOtherHealthyVoters(server, NoticeSeconds)} of "
                    + $"{cluster.Voters} voters: no quorum"
            )
        );
        if (server.LastHealthyAt < cluster.Now || cluster.Now - server.HealthySince <= NoticeSeconds)
        {
            // It was unhealthy a moment ago, and an unhealthy server can be replaced while others are unhealthy.
            return;
        }

        if (operation.NamedServers is { } serverNames)
        {
            Check(
                cluster.State is { Kind: OperationKind.Restart or OperationKind.Reset, NamedServers: not null },
                $"{pod.Name} votes, and is taken down in the middle of another operation"
            );
            CheckRestartedServers(serverNames, pod);
        }
        else
        {
            CheckClusterHealth($"{pod.Name} is taken down", server);
            CheckNoDataMissing($"{pod.Name} is taken down");
        }

        Check(
            !MustPauseBefore(operation, pod),
            $"{pod.Name} is taken down although the run was to stop after {operation.StopAfter}"
        );
        Check(
            !operation.Canary || cluster.State?.StoppedAfter is null,
            $"{pod.Name} is taken down by a repeated canary"
        );
        if (ReferenceEquals(server, cluster.Leader) && cluster.Now - cluster.LeaderSince > NoticeSeconds)
        {
            Check(!scenario.CanTransfer, $"the leader {pod.Name} is taken down although the leadership can be moved");
            Check(
                cluster.Pods.TrueForAll(other => ReferenceEquals(other, pod) || IsDone(other)),
                $"the leader {pod.Name} is not the last"
            );
        }
    }

    private void CheckScaleDown(OperationRequest operation, int size)
    {
        if (EditedAt <= cluster.Now)
        {
            return;
        }

        int majority = (size / 2) + 1;
        Check(
            cluster.MinQuorum <= majority,
            FormatInvariant($"the set shrinks to {size} with MinQuorum {cluster.MinQuorum}")
        );
        if (operation.Kind == OperationKind.Suspend && !scenario.LeavesOnTerminate)
        {
            return;
        }

        Check(size == cluster.Replicas - 1, "the set shrinks by more than one");
        string name = FormatInvariant($"consul-{scenario.FirstOrdinal + size}");
        SimServer? removedServer = cluster.FindPodAt(size)?.Server
            ?? cluster.Servers.FindLast(server => server.Name == name);

        // A server that is unhealthy or never joined can be removed. Only the others must be healthy.
        bool isHealthy = removedServer is not null && WasRecentlyHealthy(removedServer);
        CheckClusterHealth($"{name} is removed", removedServer, isHealthy ? null : size);
        int remainingVoters = removedServer is null
            ? cluster.Servers.Count(WasRecentlyHealthy)
            : CountOtherHealthyVoters(removedServer, NoticeSeconds);
        int voters = cluster.Voters - (scenario.LeavesOnTerminate && isHealthy ? 1 : 0);
        Check(
            remainingVoters * 2 > voters,
            FormatInvariant($"removing {name} leaves {remainingVoters} of {voters} voters: no quorum")
        );
        Check(
            !scenario.CanTransfer
                || removedServer is null
                || !ReferenceEquals(removedServer, cluster.Leader)
                || cluster.Now - cluster.LeaderSince <= NoticeSeconds,
            $"{name} leads, and is removed"
        );
    }

    private bool IsDone(SimPod pod)
    {
        if (cluster.State is not { } state)
        {
            return true;
        }

        if (state.InitialPods.Count == 0)
        {
            return pod.Revision == cluster.Template;
        }

        return !state.InitialPods.Contains(pod.Uid) || IsChangedBy(pod, state);
    }

    private static bool IsChangedBy(SimPod pod, OperationState state) =>
        pod.Changed is { IsComplete: true } change && change.Run == state.Run;

    private bool IsCanary(SimPod pod) => cluster.State?.StoppedAfter == pod.Name;

    private bool WasRecentlyHealthy(SimServer server) => cluster.Now - server.LastHealthyAt <= NoticeSeconds;

    private int CountOtherHealthyVoters(SimServer excludedServer, int noticeSeconds)
    {
        int count = 0;
        foreach (SimServer server in cluster.Servers)
        {
            count +=
                !ReferenceEquals(server, excludedServer) && cluster.Now - server.LastHealthyAt <= noticeSeconds ? 1 : 0;
        }

        return count;
    }

    private bool KeepsQuorum(int votersLeft) =>
        votersLeft * 2 > cluster.Voters || (cluster.Voters == 2 && votersLeft == 1 && scenario.LeavesOnTerminate);

    private static void Check(bool condition, string message)
    {
        if (!condition)
        {
            throw new SimBreach(message);
        }
    }

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
