using System.Globalization;
using ConsulPets.Keys;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Checks that the state of a set is known, and that its servers are ready, vote, and are stable.</summary>
internal static class HealthGates
{
    /// <summary>
    /// Holds until Consul's state is known. Refuses if a permission is missing, because waiting does not help.
    /// </summary>
    public static Blocker? ConsulIsKnown(OperationView view)
    {
        if (!view.Guards(OperationGate.KnownState) || ConsulPreconditions.Refusal(view.Set) is not { } refusal)
        {
            return null;
        }

        return
            refusal.ErrorId is ErrorId.ConsulResultsFiltered or ErrorId.ConsulPermissionDenied
            && !UnknownToken.CanBeLearned(view.Set)
            ? Blocker.Refuse(refusal)
            : Blocker.Wait(OperationGate.KnownState, refusal.Message);
    }

    /// <summary>
    /// Holds until the controller has processed the latest write. Until then, the status describes an earlier state.
    /// </summary>
    public static Blocker? ControllerIsCurrent(OperationView view) =>
        view.Guards(OperationGate.Controller) && !view.Workload.ControllerIsCurrent
            ? Blocker.Wait(OperationGate.Controller, "the controller has not processed the latest change yet")
            : null;

    /// <summary>Holds until all servers have restarted and are healthy voters again.</summary>
    /// <param name="previous">The Pods that were deleted, or will be.</param>
    public static Blocker? ServersAreBack(
        OperationView view,
        IEnumerable<string> servers,
        IEnumerable<ObservedPod> previous
    )
    {
        string? missing = servers
            .Select(name =>
                WaitRules.JudgeRestart(
                    name,
                    previous.FirstOrDefault(pod => pod.Name == name)?.Uid ?? string.Empty,
                    view.Set
                )
            )
            .FirstOrDefault(static verdict => !verdict.IsMet)
            ?.Missing;
        return missing is null || !view.Guards(OperationGate.Pods) ? null : Blocker.Wait(OperationGate.Pods, missing);
    }

    public static Blocker? NoOtherPodStops(PlannedServerChange change) =>
        change
            .View.Set.Pods.Where(pod => pod.Name != change.Excluded)
            .Concat(change.View.NeighborPods)
            .FirstOrDefault(static pod => pod.Deleting)
            is { } stopping
            ? Blocker.Wait(OperationGate.Pods, $"{stopping.Name} is stopping")
            : null;

    public static Blocker? AllPodsAreReady(PlannedServerChange change)
    {
        ObservedPod[] pods = [.. change.View.Pets.Where(pod => pod.Name != change.Excluded)];

        string? back = change.Kind == ServerChange.Replace ? InPlaceReturn.AheadOfProbe(change.View)?.Name : null;
        if (
            pods.FirstOrDefault(pod =>
                pod.Name != back && !(pod.Running && (pod.Ready || HasJustJoined(change, pod)))
            ) is
            { } pod
        )
        {
            bool lacksVote = PetSetHealth.LacksOnlyVote(change.View.Set, pod);
            return Blocker.Wait(
                OperationGate.Pods,
                lacksVote ? $"{pod.Name} is not a voter yet" : PetSetHealth.NotReady(pod)
            );
        }

        return AllPodsExist(pods.Length, change.View.Workload.Replicas - (change.Excluded is null ? 0 : 1));
    }

    // An unhealthy server can still vote, and a crashed one can return at any moment. So only one server is replaced at
    // a time.
    public static Blocker? ReplacedServersAreHealthy(PlannedServerChange change)
    {
        OperationView view = change.View;
        return
            view.Pets.FirstOrDefault(pod =>
                pod.Name != change.Excluded && !view.IsPending(pod) && (!pod.Ready || !view.IsHealthyInRole(pod))
            )
                is { } pod
            ? Blocker.Wait(OperationGate.Pods, $"{pod.Name} is not a healthy voter yet")
            : AllPodsExist(view.Pets.Count, view.Workload.Replicas);
    }

    public static Blocker? RestartedServersAreHealthy(PlannedServerChange change) =>
        ServersAreBack(change.View, change.Restarted, change.View.Set.Pods.Where(change.View.IsPending));

    public static Blocker? AllServersVote(PlannedServerChange change)
    {
        OperationView view = change.View;
        foreach (ObservedPod pod in view.Pets.Where(pod => pod.Name != change.Excluded))
        {
            if (Problem(pod) is { } problem)
            {
                return Blocker.Wait(OperationGate.Voters, $"{pod.Name} {problem}");
            }
        }

        if (view.Quorum is null)
        {
            return Blocker.Wait(OperationGate.Voters, "the Raft configuration cannot be read");
        }

        // The excluded server is not healthy, so only the number of voters changes.
        int voters = view.Consul!.Peers!.Count(peer => peer.IsVoter && peer.Id != change.ExcludedId);
        int healthy = view.Quorum.HealthyVoters;
        if (healthy < voters)
        {
            return Blocker.Wait(
                OperationGate.Voters,
                Invariant($"{healthy} of {voters} voters are healthy (to list stale voters, run Find-StalePet)")
            );
        }

        return change.Excluded is null && view.Set.ExpectedVoters >= 3 && new RaftQuorum(voters, healthy).Tolerance < 1
            ? Blocker.Wait(
                OperationGate.Voters,
                Invariant($"quorum would be lost if one of the {voters} voters stopped")
            )
            : null;

        string? Problem(ObservedPod pod)
        {
            if (view.Matcher.Member(pod) is not { Status: ConsulMemberStatus.Alive } member)
            {
                return "is not alive in gossip";
            }

            if (!view.Consul!.HasItsRole(member.NodeId))
            {
                return PetSetHealth.IsJoining(view.Set, pod) ? "is not a voter yet" : "is not a voter";
            }

            return view.IsHealthyInRole(pod) ? null : "is not healthy";
        }
    }

    // A server that leaves when it restarts is not in Raft meanwhile, so the number of voters does not show that it is
    // missing.
    public static Blocker? NeighborsVote(PlannedServerChange change)
    {
        OperationView view = change.View;
        foreach ((ObservedWorkload workload, IReadOnlyList<ObservedPod> pods) in view.Set.Neighbors)
        {
            int voters = pods.Count(pod =>
                pod is { Ready: true, Running: true }
                && view.NeighborId(pod) is { } id
                && view.Consul!.HasItsRole(id)
                && view.Consul.IsHealthy(id)
            );
            if (voters < workload.Replicas)
            {
                return Blocker.Wait(
                    OperationGate.Voters,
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

    // Autopilot promotes a returning server only after this time (hashicorp/raft-autopilot), and a flapping one starts
    // again.
    public static Blocker? AllVotersAreStable(PlannedServerChange change) =>
        Stable(
            change.View,
            (change.View.Consul?.Peers ?? [])
                .Where(peer => peer.IsVoter && peer.Id != change.ExcludedId)
                .Select(static peer => (peer.Name, (string?)peer.Id))
        );

    public static Blocker? RestartedServersAreStable(PlannedServerChange change)
    {
        OperationView view = change.View;
        IEnumerable<ObservedPod> restarted = view.Set.Pods.Where(pod =>
            !view.IsStatefulSet || change.Restarted.Contains(pod.Name, StringComparer.OrdinalIgnoreCase)
        );
        return change.Restarted.Length == 0 ? null : Stable(view, restarted.Select(pod => (pod.Name, view.IdOf(pod))));
    }

    // The probe sees a new vote some seconds later. Nothing stops while a set grows, so only its end waits for that.
    private static bool HasJustJoined(PlannedServerChange change, ObservedPod pod) =>
        change
            is {
                Kind: ServerChange.Continue,
                View.Observation.State: { Kind: OperationKind.Resize or OperationKind.Resume } state
            }
        && state.TargetReplicas > change.View.Workload.Replicas
        && pod.LastExit is null
        && change.View.IsHealthyVoter(pod);

    private static Blocker? AllPodsExist(int pods, int expected) =>
        pods == expected ? null : Blocker.Wait(OperationGate.Pods, Invariant($"{pods} of {expected} Pods exist"));

    private static Blocker? Stable(OperationView view, IEnumerable<(string Name, string? Id)> servers)
    {
        if (view.Observation.Autopilot?.ServerStabilizationTime is not { } required)
        {
            return Blocker.Wait(OperationGate.Stable, "Autopilot did not report its ServerStabilizationTime");
        }

        foreach ((string name, string? id) in servers)
        {
            if (view.Matcher.Health(id)?.StableSince is not { } since)
            {
                return Blocker.Wait(OperationGate.Stable, $"Autopilot did not report how long {name} has been healthy");
            }

            TimeSpan stable = view.Set.Taken - since;
            if (stable < required && !InPlaceReturn.IsStable(view, id!))
            {
                double seconds = Math.Max(0, stable.TotalSeconds);
                return Blocker.Wait(
                    OperationGate.Stable,
                    Invariant($"{name} has been healthy for {seconds:0} of {required.TotalSeconds:0} s")
                );
            }
        }

        return null;
    }
}
