using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Checks that the state of a set is known, and that its servers are ready, vote, and are stable.</summary>
internal static class HealthPreconditions
{
    /// <summary>
    /// Waits until Consul's state is known. Refuses if a permission is missing, because waiting does not help.
    /// </summary>
    public static Blocker? CheckConsulIsKnown(OperationView view)
    {
        if (
            !view.IsPreconditionEnabled(PreconditionKind.KnownState)
            || ConsulPreconditions.Check(view.Set) is not { } refusal
        )
        {
            return null;
        }

        bool lacksPermission = refusal.ErrorId is ErrorId.ConsulResultsFiltered or ErrorId.ConsulPermissionDenied;
        return lacksPermission && !UnknownToken.CanStillReplicate(view.Set)
            ? Blocker.Refuse(refusal)
            : Blocker.Wait(PreconditionKind.KnownState, refusal.Message);
    }

    /// <summary>
    /// Waits until the controller has processed the latest write. Until then, the status describes an earlier state.
    /// </summary>
    public static Blocker? CheckControllerIsCurrent(OperationView view) =>
        view.IsPreconditionEnabled(PreconditionKind.Controller) && !view.Workload.ControllerIsCurrent
            ? Blocker.Wait(PreconditionKind.Controller, "waiting for Kubernetes to see the change to the servers")
            : null;

    /// <summary>Waits until all servers have restarted and are healthy voters again.</summary>
    /// <param name="previousPods">The Pods that were deleted, or will be.</param>
    public static Blocker? CheckServersAreBack(
        OperationView view,
        IEnumerable<string> servers,
        IEnumerable<ObservedPod> previousPods
    )
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Pods))
        {
            return null;
        }

        foreach (string name in servers)
        {
            string previousUid = previousPods.FirstOrDefault(pod => pod.Name == name)?.Uid ?? string.Empty;
            var verdict = WaitRules.EvaluateRestart(name, previousUid, view.Set);
            if (!verdict.IsMet)
            {
                return verdict.Missing is { } reason ? Blocker.Wait(PreconditionKind.Pods, reason) : null;
            }
        }

        return null;
    }

    public static Blocker? CheckAllServersAreEmpty(OperationView view) =>
        view.IsEmptySet ? null : Blocker.Wait(PreconditionKind.Data, "not every server has shown that it has no data");

    public static Blocker? CheckNoOtherPodStops(PlannedServerChange change)
    {
        IEnumerable<ObservedPod> otherPods = change.View.Set.Pods.Where(pod => pod.Name != change.ExcludedServer);
        ObservedPod? stoppingPod = otherPods
            .Concat(change.View.NeighborPods)
            .FirstOrDefault(static pod => pod.Deleting);
        return stoppingPod is null ? null : Blocker.Wait(PreconditionKind.Pods, $"{stoppingPod.Name} is stopping");
    }

    public static Blocker? CheckPodsAreReady(PlannedServerChange change)
    {
        OperationView view = change.View;
        ObservedPod[] pods = [.. view.Pods.Where(pod => pod.Name != change.ExcludedServer)];
        string? serverAwaitingProbe =
            change.Kind == ServerChange.Replace ? InPlaceRestartPrecondition.FindPodAwaitingProbe(view)?.Name : null;
        foreach (ObservedPod pod in pods.Where(pod => pod.Name != serverAwaitingProbe))
        {
            bool isReady = pod.Running && (pod.Ready || HasJustJoined(change, pod));
            if (!isReady)
            {
                bool lacksVote = PetSetHealth.LacksOnlyVote(view.Set, pod);
                string reason = lacksVote ? $"{pod.Name} is not a voter yet" : PetSetHealth.DescribeUnreadyPod(pod);
                return Blocker.Wait(PreconditionKind.Pods, reason);
            }
        }

        int expectedCount = change.ExcludedServer is null ? view.Workload.Replicas : view.Workload.Replicas - 1;
        return CheckPodCount(pods.Length, expectedCount);
    }

    // An unhealthy server can still vote, and a crashed one can return at any moment. So only one server is replaced at
    // a time.
    public static Blocker? CheckReplacedServersAreHealthy(PlannedServerChange change)
    {
        OperationView view = change.View;
        foreach (ObservedPod pod in view.Pods.Where(pod => pod.Name != change.ExcludedServer && !view.IsPending(pod)))
        {
            if (!pod.Ready || !view.IsHealthyInRole(pod))
            {
                return Blocker.Wait(PreconditionKind.Pods, $"{pod.Name} is not a healthy voter yet");
            }
        }

        return CheckPodCount(view.Pods.Count, view.Workload.Replicas);
    }

    public static Blocker? CheckRestartedServersAreHealthy(PlannedServerChange change) =>
        CheckServersAreBack(change.View, change.RestartedServers, change.View.Set.Pods.Where(change.View.IsPending));

    public static Blocker? CheckAllServersVote(PlannedServerChange change)
    {
        OperationView view = change.View;
        foreach (ObservedPod pod in view.Pods.Where(pod => pod.Name != change.ExcludedServer))
        {
            if (FindProblem(pod) is { } problem)
            {
                return Blocker.Wait(PreconditionKind.Voters, $"{pod.Name} {problem}");
            }
        }

        if (view.Quorum is null)
        {
            return Blocker.Wait(PreconditionKind.Voters, "the Raft configuration cannot be read");
        }

        // The excluded server is not healthy, so only the number of voters changes.
        int voters = view.Consul!.Peers!.Count(peer => peer.IsVoter && peer.Id != change.ExcludedId);
        int healthyVoters = view.Quorum.HealthyVoters;
        if (healthyVoters < voters)
        {
            return Blocker.Wait(
                PreconditionKind.Voters,
                Invariant($"{healthyVoters} of {voters} voters are healthy (to list stale voters, run Find-StalePet)")
            );
        }

        bool needsSpareVoter = change.ExcludedServer is null && view.Set.ExpectedVoters >= 3;
        if (needsSpareVoter && new RaftQuorum(voters, healthyVoters).Tolerance < 1)
        {
            return Blocker.Wait(
                PreconditionKind.Voters,
                Invariant($"quorum would be lost if one of the {voters} voters stopped")
            );
        }

        return null;

        string? FindProblem(ObservedPod pod)
        {
            if (view.Matcher.FindMember(pod) is not { Status: ConsulMemberStatus.Alive } member)
            {
                return "is not alive in gossip";
            }

            if (!view.Consul!.HasExpectedRole(member.NodeId))
            {
                return PetSetHealth.IsJoining(view.Set, pod) ? "is not a voter yet" : "is not a voter";
            }

            return view.IsHealthyInRole(pod) ? null : "is not healthy";
        }
    }

    // A server that leaves when it restarts is not in Raft meanwhile, so the number of voters does not show that it is
    // missing.
    public static Blocker? CheckNeighborsVote(PlannedServerChange change)
    {
        OperationView view = change.View;
        foreach ((ObservedWorkload workload, IReadOnlyList<ObservedPod> pods) in view.Set.Neighbors)
        {
            int voters = pods.Count(pod =>
                pod is { Ready: true, Running: true }
                && view.FindNeighborId(pod) is { } id
                && view.Consul!.HasExpectedRole(id)
                && view.Consul.IsHealthy(id)
            );
            if (voters < workload.Replicas)
            {
                return Blocker.Wait(
                    PreconditionKind.Voters,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{voters} of {workload.Replicas} servers of '{workload.Name}', "
                            + $"which is in the same Consul cluster, are healthy voters"
                    )
                );
            }
        }

        return null;
    }

    // Autopilot promotes a returning server only after ServerStabilizationTime (hashicorp/raft-autopilot). That time
    // starts again whenever the server becomes unhealthy.
    public static Blocker? CheckVotersAreStable(PlannedServerChange change)
    {
        IEnumerable<ObservedPeer> peers = change.View.Consul?.Peers ?? [];
        IEnumerable<(string Name, string? Id)> voters = peers
            .Where(peer => peer.IsVoter && peer.Id != change.ExcludedId)
            .Select(static peer => (peer.Name, (string?)peer.Id));
        return CheckStability(change.View, voters);
    }

    public static Blocker? CheckRestartedServersAreStable(PlannedServerChange change)
    {
        OperationView view = change.View;
        IEnumerable<ObservedPod> restartedPods = view.Set.Pods.Where(pod =>
            !view.IsStatefulSet || change.RestartedServers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase)
        );
        return change.RestartedServers.Length == 0
            ? null
            : CheckStability(view, restartedPods.Select(pod => (pod.Name, view.FindNodeId(pod))));
    }

    // The probe sees a new vote some seconds later. Nothing stops while a set grows, so only its end waits for that.
    private static bool HasJustJoined(PlannedServerChange change, ObservedPod pod)
    {
        OperationView view = change.View;
        if (change.Kind != ServerChange.Continue || view.Observation.State is not { } state)
        {
            return false;
        }

        bool isGrowing =
            state.Kind is OperationKind.Resize or OperationKind.Resume && state.TargetReplicas > view.Workload.Replicas;
        return isGrowing && pod.LastExit is null && view.IsHealthyVoter(pod);
    }

    private static Blocker? CheckPodCount(int podCount, int expectedCount) =>
        podCount == expectedCount
            ? null
            : Blocker.Wait(PreconditionKind.Pods, Invariant($"{podCount} of {expectedCount} Pods exist"));

    private static Blocker? CheckStability(OperationView view, IEnumerable<(string Name, string? Id)> servers)
    {
        if (view.Observation.Autopilot?.ServerStabilizationTime is not { } requiredTime)
        {
            return Blocker.Wait(PreconditionKind.Stable, "Autopilot did not report its ServerStabilizationTime");
        }

        foreach ((string name, string? id) in servers)
        {
            if (view.Matcher.FindHealth(id)?.StableSince is not { } stableSince)
            {
                return Blocker.Wait(
                    PreconditionKind.Stable,
                    $"Autopilot did not report how long {name} has been healthy"
                );
            }

            TimeSpan stableTime = view.Set.ObservedAt - stableSince;
            if (stableTime < requiredTime && !InPlaceRestartPrecondition.IsStable(view, id!))
            {
                double seconds = Math.Max(0, stableTime.TotalSeconds);
                return Blocker.Wait(
                    PreconditionKind.Stable,
                    Invariant($"{name} has been healthy for {seconds:0} of {requiredTime.TotalSeconds:0} s")
                );
            }
        }

        return null;
    }
}
