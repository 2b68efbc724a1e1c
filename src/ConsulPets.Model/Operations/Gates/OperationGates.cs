using static ConsulPets.Operations.PlannedServerChange;

namespace ConsulPets.Operations;

/// <summary>
/// The checks before each change to a server. To add a gate, add its name to <see cref="OperationGate"/>, an entry to
/// the list, and a rule to the model check.
/// </summary>
internal static class OperationGates
{
    private const ServerChange NeedsHealthySet =
        ServerChange.Continue | ServerChange.Replace | ServerChange.Rejoin | AnyRemoval;

    private const ServerChange CanStopVoter =
        ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed | ServerChange.LimitMemory;

    private const ServerChange SpreadsChange =
        ServerChange.Continue | ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed;

    private const ServerChange NeedsSameData =
        ServerChange.Continue | ServerChange.Replace | ServerChange.RestartNamed | ServerChange.Remove;

    // In this order. A check returns null if the gate is open.
    private static readonly (
        OperationGate Gate,
        ServerChange AppliesTo,
        Func<PlannedServerChange, Blocker?> Check
    )[] Gates =
    [
        (OperationGate.Admission, AnyRestart | ServerChange.SetResources | ServerChange.LimitMemory, static change =>
            AdmissionGates.PodIsAccepted(change.View)
        ),
        (OperationGate.GossipKey, AnyRestart, static change =>
            Blocker.FromRefusal(AdmissionGates.EmptyServerRefusal(change.View, change.Server!))
        ),
        (OperationGate.Data, SpreadsChange, static change => EmptyReturn.Check(change.View)),
        (OperationGate.Serving, SpreadsChange, static change => ServingGate.Check(change.View)),
        (OperationGate.KnownState, NeedsHealthySet | CanStopVoter, static change =>
            HealthGates.ConsulIsKnown(change.View)
        ),
        (OperationGate.Pods, NeedsHealthySet | AnyRestart, HealthGates.NoOtherPodStops),
        (OperationGate.InPlace, NeedsHealthySet | AnyRestart | CanStopVoter, static change =>
            InPlaceReturn.Check(change.View, change.Excluded)
        ),
        (OperationGate.Pods, NeedsHealthySet, HealthGates.AllPodsAreReady),
        (OperationGate.Pods, ServerChange.ReplaceUnhealthy, HealthGates.ReplacedServersAreHealthy),
        (OperationGate.DeadServer, ServerChange.RestartNamed, CheckNoStalePeersRemain),
        (OperationGate.Pods, ServerChange.RestartNamed, HealthGates.RestartedServersAreHealthy),
        (OperationGate.Voters, NeedsHealthySet, HealthGates.AllServersVote),
        (OperationGate.Voters, NeedsHealthySet, HealthGates.NeighborsVote),
        (OperationGate.Stable, NeedsHealthySet, HealthGates.AllVotersAreStable),
        (OperationGate.Stable, ServerChange.RestartNamed, HealthGates.RestartedServersAreStable),
        (OperationGate.Quorum, CanStopVoter, QuorumGates.QuorumRemainsDuringRestart),
        (OperationGate.Quorum, ServerChange.Remove, QuorumGates.QuorumRemainsAfterRemoval),
        (OperationGate.MinQuorum, ServerChange.Remove, QuorumGates.MinQuorumAllowsRemoval),
        (OperationGate.Data, NeedsSameData, static change => SameData.Check(change.View, change.Kind, change.Server)),
        (
            OperationGate.Leader,
            AnyRestart | ServerChange.Remove | ServerChange.Rejoin,
            QuorumGates.LeadershipIsElsewhere
        ),
        (OperationGate.Leader, ServerChange.Replace, static change =>
            Leadership.ReturnToOlder(change.View, change.Server)
        ),
    ];

    /// <summary>
    /// Returns the first reason why a change is not safe now. Null if there is none.
    /// </summary>
    /// <param name="server">The affected server. For a removal, the last one.</param>
    public static Blocker? Check(OperationView view, ServerChange kind, ObservedPod? server = null)
    {
        var change = new PlannedServerChange(view, kind, server);
        foreach ((OperationGate gate, ServerChange appliesTo, Func<PlannedServerChange, Blocker?> check) in Gates)
        {
            bool applies = (appliesTo & kind) != 0 && view.Guards(gate);
            if (applies && check(change) is { } blocker)
            {
                return blocker;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns whether an operation of this kind creates Pods. Only then, Kubernetes is asked whether it accepts them.
    /// </summary>
    public static bool CreatesPods(OperationRequest operation, int replicas) =>
        operation.Kind != OperationKind.Resize || operation.RequestsMoreThan(replicas);

    /// <summary>
    /// Returns whether an operation starts servers without data. Only then, the gossip keys are compared.
    /// </summary>
    public static bool EmptiesServers(OperationRequest operation, PetSetObservation set) =>
        operation.Kind == OperationKind.Reset
        || (operation.Kind == OperationKind.Resize && operation.RequestsMoreThan(set.Workload.Replicas))
        || set.Pods.Any(static pod => !pod.KeepsData);

    private static Blocker? CheckNoStalePeersRemain(PlannedServerChange change) =>
        change.Restarted.Length == 0 || !change.View.ReplacesServers ? null : DeadServerGate.Check(change.View);
}
