using System.Globalization;
using ConsulPets.Keys;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// The checks before each change to a server. To add a gate, add its name to <see cref="OperationGate"/>, an entry to
/// the list, and a rule to the model check.
/// </summary>
internal static class OperationGates
{
    private const ServerChange AnyRestart =
        ServerChange.Replace
        | ServerChange.ReplaceUnhealthy
        | ServerChange.ReplaceStuck
        | ServerChange.RestartNamed
        | ServerChange.RestartNamedStuck;

    private const ServerChange AnyRemoval = ServerChange.StartRemoval | ServerChange.Remove;

    private const ServerChange WithHealthySet =
        ServerChange.Continue | ServerChange.Replace | ServerChange.Rejoin | AnyRemoval;

    private const ServerChange CanCostVote =
        ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed | ServerChange.LimitMemory;

    private const ServerChange SpreadsChange =
        ServerChange.Continue | ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed;

    private const ServerChange NeedsSameData =
        ServerChange.Continue | ServerChange.Replace | ServerChange.RestartNamed | ServerChange.Remove;

    // In this order. A check returns null if the gate is open. Otherwise it returns why not, or the step that opens it.
    private static readonly (
        OperationGate Gate,
        ServerChange AppliesTo,
        Func<Change, OperationDecision?> Check
    )[] Gates =
    [
        (OperationGate.Admission, AnyRestart | ServerChange.SetResources | ServerChange.LimitMemory, static change =>
            PodIsAccepted(change.View)
        ),
        (OperationGate.GossipKey, AnyRestart, static change =>
            Refused(EmptyServerRefusal(change.View, change.Server!))
        ),
        (OperationGate.Data, SpreadsChange, static change => EmptyReturn.Check(change.View)),
        (OperationGate.Serving, SpreadsChange, static change => ServingGate.Check(change.View)),
        (OperationGate.KnownState, WithHealthySet | CanCostVote, static change => ConsulIsKnown(change.View)),
        (OperationGate.Pods, WithHealthySet | AnyRestart, NoOtherPodStops),
        (OperationGate.InPlace, WithHealthySet | AnyRestart | CanCostVote, static change =>
            InPlaceReturn.Check(change.View, change.Excluded)
        ),
        (OperationGate.Pods, WithHealthySet, AllPodsAreReady),
        (OperationGate.Pods, ServerChange.ReplaceUnhealthy, ReplacedServersAreHealthy),
        (OperationGate.DeadServer, ServerChange.RestartNamed, RestartedServersLeftNoPeers),
        (OperationGate.Pods, ServerChange.RestartNamed, RestartedServersAreHealthy),
        (OperationGate.Voters, WithHealthySet, AllServersVote),
        (OperationGate.Voters, WithHealthySet, NeighborsVote),
        (OperationGate.Stable, WithHealthySet, AllVotersAreStable),
        (OperationGate.Stable, ServerChange.RestartNamed, RestartedServersAreStable),
        (OperationGate.Quorum, CanCostVote, QuorumRemainsDuringRestart),
        (OperationGate.Quorum, ServerChange.Remove, QuorumRemainsAfterRemoval),
        (OperationGate.MinQuorum, ServerChange.Remove, MinQuorumAllowsRemoval),
        (OperationGate.Data, NeedsSameData, static change => SameData.Check(change.View, change.Kind, change.Server)),
        (OperationGate.Leader, AnyRestart | ServerChange.Remove | ServerChange.Rejoin, LeadershipIsElsewhere),
        (OperationGate.Leader, ServerChange.Replace, static change =>
            Leadership.ReturnToOlder(change.View, change.Server)
        ),
    ];

    /// <summary>
    /// Returns what must happen before a change: a hold, a refusal, or a step. Null if the change is safe now.
    /// </summary>
    /// <param name="server">The affected server. For a removal, the last one.</param>
    public static OperationDecision? Check(OperationView view, ServerChange kind, ObservedPod? server = null)
    {
        var change = new Change(view, kind, server);
        foreach ((OperationGate gate, ServerChange appliesTo, Func<Change, OperationDecision?> check) in Gates)
        {
            if ((appliesTo & kind) != 0 && view.Guards(gate) && check(change) is { } decision)
            {
                return decision;
            }
        }

        return null;
    }

    /// <summary>
    /// Holds until Consul's state is known. Refuses if a permission is missing, because waiting does not help.
    /// </summary>
    public static OperationDecision? ConsulIsKnown(OperationView view)
    {
        if (!view.Guards(OperationGate.KnownState) || ConsulPreconditions.Refusal(view.Set) is not { } refusal)
        {
            return null;
        }

        return
            refusal.ErrorId is ErrorId.ConsulResultsFiltered or ErrorId.ConsulPermissionDenied
            && !UnknownToken.CanBeLearned(view.Set)
            ? OperationDecision.Refuse(refusal)
            : OperationDecision.Hold(OperationGate.KnownState, refusal.Message);
    }

    /// <summary>
    /// Returns whether an operation of this kind creates Pods. Only then, Kubernetes is asked whether it accepts them.
    /// </summary>
    public static bool CreatesPods(OperationRequest operation, int replicas) =>
        operation.Kind != OperationKind.Resize || operation.Replicas > replicas;

    /// <summary>
    /// Returns whether an operation starts servers without data. Only then, the gossip keys are compared.
    /// </summary>
    public static bool EmptiesServers(OperationRequest operation, PetSetObservation set) =>
        operation.Kind == OperationKind.Reset
        || (operation.Kind == OperationKind.Resize && operation.Replicas > set.Workload.Replicas)
        || set.Pods.Any(static pod => !pod.KeepsData);

    /// <summary>Refuses to stop a server if Kubernetes would reject its new Pod.</summary>
    public static OperationDecision? PodIsAccepted(OperationView view) =>
        view.Guards(OperationGate.Admission) ? Refused(view.Observation.PodRefusal) : null;

    /// <summary>Refuses to add a server that Kubernetes would reject, or that could not join the others.</summary>
    public static OperationDecision? NewServerIsAccepted(OperationView view) =>
        PodIsAccepted(view)
        ?? (
            view.Guards(OperationGate.GossipKey) && view.Operation.Kind == OperationKind.Resize
                ? Refused(NewServerKey.Refusal(view.Workload, view.Observation.GossipKeys, isRequired: false))
                : null
        );

    /// <summary>Refuses to restart a server without its data if it could not join the others again.</summary>
    public static PlanRefusal? EmptyServerRefusal(OperationView view, ObservedPod server) =>
        view.Guards(OperationGate.GossipKey) && (view.Operation.Kind == OperationKind.Reset || !server.KeepsData)
            ? NewServerKey.Refusal(view.Workload, view.Observation.GossipKeys, isRequired: view.IsHealthyInRole(server))
            : null;

    /// <summary>
    /// Holds until the controller has processed the latest write. Until then, the status describes an earlier state.
    /// </summary>
    public static OperationDecision? ControllerIsCurrent(OperationView view) =>
        view.Guards(OperationGate.Controller) && !view.Workload.ControllerIsCurrent
            ? OperationDecision.Hold(OperationGate.Controller, "the controller has not processed the latest change yet")
            : null;

    /// <summary>Refuses to stop a server if the others would lose quorum, whatever the user confirmed.</summary>
    public static PlanRefusal? QuorumRefusal(OperationView view, ObservedPod server, string action = "Restarting")
    {
        // A server that Autopilot reports as unhealthy can still vote. Only one that is known not to be a voter cannot.
        bool isNonVoter =
            view.Matcher.Member(server) is { NodeId: { } id } member
            && view.Consul is { Peers: not null }
            && (view.Matcher.Peer(id) is not { IsVoter: true } || view.Matcher.IsCopy(member));
        // A restart of the only server keeps its data, but a reset deletes it.
        bool isAlone = view.IsOnlyServer && view.Operation.Kind != OperationKind.Reset;
        if (!view.Guards(OperationGate.Quorum) || isNonVoter || isAlone || view.ToleranceWithout(server) >= 0)
        {
            return null;
        }

        // One of two voters can only leave gracefully.
        bool canLeave =
            view.Observation.LeavesOnTerminate == true
            && view.Operation.Pets is null
            && view.Quorum is { Voters: 2, HealthyVoters: 2 };
        return canLeave && view.HealthyVotersWithout(server) == 1
            ? null
            : ConsulPreconditions.QuorumWouldBeLost($"{action} '{server.Name}'", view.Quorum);
    }

    /// <summary>Holds until all servers have restarted and are healthy voters again.</summary>
    /// <param name="previous">The Pods that were deleted, or will be.</param>
    public static OperationDecision? ServersAreBack(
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
        return missing is null || !view.Guards(OperationGate.Pods)
            ? null
            : OperationDecision.Hold(OperationGate.Pods, missing);
    }

    private static OperationDecision? Refused(PlanRefusal? refusal) =>
        refusal is null ? null : OperationDecision.Refuse(refusal);

    private static OperationDecision? NoOtherPodStops(Change change) =>
        change
            .View.Set.Pods.Where(pod => pod.Name != change.Excluded)
            .Concat(change.View.NeighborPods)
            .FirstOrDefault(static pod => pod.Deleting)
            is { } stopping
            ? OperationDecision.Hold(OperationGate.Pods, $"{stopping.Name} is stopping")
            : null;

    private static OperationDecision? AllPodsAreReady(Change change)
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
            return OperationDecision.Hold(
                OperationGate.Pods,
                lacksVote ? $"{pod.Name} is not a voter yet" : PetSetHealth.NotReady(pod)
            );
        }

        return AllPodsExist(pods.Length, change.View.Workload.Replicas - (change.Excluded is null ? 0 : 1));
    }

    // The probe sees a new vote some seconds later. Nothing stops while a set grows, so only its end waits for that.
    private static bool HasJustJoined(Change change, ObservedPod pod) =>
        change
            is {
                Kind: ServerChange.Continue,
                View.Observation.State: { Kind: OperationKind.Resize or OperationKind.Resume } state
            }
        && state.TargetReplicas > change.View.Workload.Replicas
        && pod.LastExit is null
        && change.View.IsHealthyVoter(pod);

    private static OperationDecision? AllPodsExist(int pods, int expected) =>
        pods == expected
            ? null
            : OperationDecision.Hold(OperationGate.Pods, Invariant($"{pods} of {expected} Pods exist"));

    // An unhealthy server can still vote, and a crashed one can return at any moment. So only one server is replaced at
    // a time.
    private static OperationDecision? ReplacedServersAreHealthy(Change change)
    {
        OperationView view = change.View;
        return
            view.Pets.FirstOrDefault(pod =>
                pod.Name != change.Excluded && !view.IsPending(pod) && (!pod.Ready || !view.IsHealthyInRole(pod))
            )
                is { } pod
            ? OperationDecision.Hold(OperationGate.Pods, $"{pod.Name} is not a healthy voter yet")
            : AllPodsExist(view.Pets.Count, view.Workload.Replicas);
    }

    private static OperationDecision? RestartedServersLeftNoPeers(Change change) =>
        change.Restarted.Length == 0 || !change.View.ReplacesServers ? null : DeadServerRemoval.Next(change.View);

    private static OperationDecision? RestartedServersAreHealthy(Change change) =>
        ServersAreBack(change.View, change.Restarted, change.View.Set.Pods.Where(change.View.IsPending));

    private static OperationDecision? AllServersVote(Change change)
    {
        OperationView view = change.View;
        foreach (ObservedPod pod in view.Pets.Where(pod => pod.Name != change.Excluded))
        {
            if (Problem(pod) is { } problem)
            {
                return OperationDecision.Hold(OperationGate.Voters, $"{pod.Name} {problem}");
            }
        }

        if (view.Quorum is null)
        {
            return OperationDecision.Hold(OperationGate.Voters, "the Raft configuration cannot be read");
        }

        // The excluded server is not healthy, so only the number of voters changes.
        int voters = view.Consul!.Peers!.Count(peer => peer.IsVoter && peer.Id != change.ExcludedId);
        int healthy = view.Quorum.HealthyVoters;
        if (healthy < voters)
        {
            return OperationDecision.Hold(
                OperationGate.Voters,
                Invariant($"{healthy} of {voters} voters are healthy (to list stale voters, run Find-StalePet)")
            );
        }

        return change.Excluded is null && view.Set.ExpectedVoters >= 3 && new RaftQuorum(voters, healthy).Tolerance < 1
            ? OperationDecision.Hold(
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
    private static OperationDecision? NeighborsVote(Change change)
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
                return OperationDecision.Hold(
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
    private static OperationDecision? AllVotersAreStable(Change change) =>
        Stable(
            change.View,
            (change.View.Consul?.Peers ?? [])
                .Where(peer => peer.IsVoter && peer.Id != change.ExcludedId)
                .Select(static peer => (peer.Name, (string?)peer.Id))
        );

    private static OperationDecision? RestartedServersAreStable(Change change)
    {
        OperationView view = change.View;
        IEnumerable<ObservedPod> restarted = view.Set.Pods.Where(pod =>
            !view.IsStatefulSet || change.Restarted.Contains(pod.Name, StringComparer.OrdinalIgnoreCase)
        );
        return change.Restarted.Length == 0 ? null : Stable(view, restarted.Select(pod => (pod.Name, view.IdOf(pod))));
    }

    private static OperationDecision? Stable(OperationView view, IEnumerable<(string Name, string? Id)> servers)
    {
        if (view.Observation.Autopilot?.ServerStabilizationTime is not { } required)
        {
            return OperationDecision.Hold(OperationGate.Stable, "Autopilot did not report its ServerStabilizationTime");
        }

        foreach ((string name, string? id) in servers)
        {
            if (view.Matcher.Health(id)?.StableSince is not { } since)
            {
                return OperationDecision.Hold(
                    OperationGate.Stable,
                    $"Autopilot did not report how long {name} has been healthy"
                );
            }

            TimeSpan stable = view.Set.Taken - since;
            if (stable < required && !InPlaceReturn.IsStable(view, id!))
            {
                double seconds = Math.Max(0, stable.TotalSeconds);
                return OperationDecision.Hold(
                    OperationGate.Stable,
                    Invariant($"{name} has been healthy for {seconds:0} of {required.TotalSeconds:0} s")
                );
            }
        }

        return null;
    }

    private static OperationDecision? QuorumRemainsDuringRestart(Change change)
    {
        string action =
            change.Kind == ServerChange.LimitMemory
                ? "A lower memory limit can kill a server, and losing"
                : "Restarting";
        if (QuorumRefusal(change.View, change.Server!, action) is not { } refusal)
        {
            return null;
        }

        // If all servers are healthy, waiting does not help.
        return change.Kind == ServerChange.ReplaceUnhealthy
            ? OperationDecision.Hold(OperationGate.Quorum, refusal.Message)
            : OperationDecision.Refuse(refusal);
    }

    private static OperationDecision? QuorumRemainsAfterRemoval(Change change)
    {
        OperationView view = change.View;
        RaftQuorum quorum = view.Quorum ?? new RaftQuorum(0, 0);
        int healthy = change.Excluded is null ? 1 : 0;
        RaftQuorum? after = view.State.LeavesOnTerminate ? quorum.AfterLeave(healthy) : quorum.AfterStop(healthy);
        return after is { HasQuorum: true }
            ? null
            : OperationDecision.Refuse(
                ConsulPreconditions.QuorumWouldBeLost($"Removing a server from '{view.Workload.Name}'", view.Quorum)
            );
    }

    private static OperationDecision? MinQuorumAllowsRemoval(Change change)
    {
        OperationView view = change.View;
        if (view.Observation.Autopilot is not { } autopilot)
        {
            return OperationDecision.Hold(OperationGate.MinQuorum, "Autopilot did not report its MinQuorum");
        }

        int majority = RaftQuorum.Majority(view.VotersWith(view.Workload.Replicas - 1));
        return autopilot.HasMinQuorum && autopilot.MinQuorum > majority
            ? view.SetMinQuorum(majority, "before the set gets smaller")
            : null;
    }

    private static OperationDecision? LeadershipIsElsewhere(Change change)
    {
        OperationView view = change.View;
        if (change.Server is not { } leader || !view.IsLeader(leader) || view.Pets.Count == 1)
        {
            return null;
        }

        if (!view.CanTransfer)
        {
            return view.Operation.Pets is null && view.Pets.Any(pod => view.IsPending(pod) && pod.Name != leader.Name)
                ? OperationDecision.Hold(OperationGate.Leader, $"{leader.Name} is the leader and restarts last")
                : null;
        }

        return Leadership.Leave(view, leader);
    }

    private sealed class Change
    {
        public Change(OperationView view, ServerChange kind, ObservedPod? server)
        {
            (View, Kind, Server) = (view, kind, server);
            if ((kind & AnyRestart & ~ServerChange.Replace) != 0)
            {
                Excluded = server!.Name;
            }
            else if ((kind & AnyRemoval) != 0 && !(server is not null && view.IsHealthyVoter(server)))
            {
                // It costs no vote to remove an unhealthy server, or one that never joined.
                Excluded = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + view.Workload.Replicas - 1}");
                ExcludedId = (server is null ? null : view.IdOf(server))
                    ?? view.Consul?.Members.FirstOrDefault(member => member.Name == Excluded)?.NodeId;
            }

            if (kind == ServerChange.RestartNamed)
            {
                IEnumerable<string> left = view
                    .Set.Pods.Where(pod => view.IsPending(pod) && !pod.Deleting)
                    .Select(static pod => pod.Name);
                Restarted = [.. view.State.Pets!.Except(left, StringComparer.OrdinalIgnoreCase)];
            }
        }

        public OperationView View { get; }

        public ServerChange Kind { get; }

        public ObservedPod? Server { get; }

        /// <summary>The server that may be unhealthy.</summary>
        public string? Excluded { get; }

        public string? ExcludedId { get; }

        /// <summary>The named servers that have already restarted.</summary>
        public string[] Restarted { get; } = [];
    }
}
