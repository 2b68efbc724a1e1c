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
            AdmissionGates.CheckNewPod(change.View)
        ),
        (OperationGate.GossipKey, AnyRestart, static change =>
            Blocker.FromRefusal(AdmissionGates.CheckGossipKey(change.View, change.Server!))
        ),
        (OperationGate.Data, SpreadsChange, static change => WipedVolumeGate.Check(change.View)),
        (OperationGate.Serving, SpreadsChange, static change => ServingGate.Check(change.View)),
        (OperationGate.KnownState, NeedsHealthySet | CanStopVoter, static change =>
            HealthGates.CheckConsulIsKnown(change.View)
        ),
        (OperationGate.Pods, NeedsHealthySet | AnyRestart, HealthGates.CheckNoOtherPodStops),
        (OperationGate.InPlace, NeedsHealthySet | AnyRestart | CanStopVoter, static change =>
            InPlaceRestartGate.Check(change.View, change.ExcludedServer)
        ),
        (OperationGate.Pods, NeedsHealthySet, HealthGates.CheckPodsAreReady),
        (OperationGate.Pods, ServerChange.ReplaceUnhealthy, HealthGates.CheckReplacedServersAreHealthy),
        (OperationGate.DeadServer, ServerChange.RestartNamed, CheckNoStalePeersRemain),
        (OperationGate.Pods, ServerChange.RestartNamed, HealthGates.CheckRestartedServersAreHealthy),
        (OperationGate.Voters, NeedsHealthySet, HealthGates.CheckAllServersVote),
        (OperationGate.Voters, NeedsHealthySet, HealthGates.CheckNeighborsVote),
        (OperationGate.Stable, NeedsHealthySet, HealthGates.CheckVotersAreStable),
        (OperationGate.Stable, ServerChange.RestartNamed, HealthGates.CheckRestartedServersAreStable),
        (OperationGate.Quorum, CanStopVoter, QuorumGates.CheckQuorumDuringRestart),
        (OperationGate.Quorum, ServerChange.Remove, QuorumGates.CheckQuorumAfterRemoval),
        (OperationGate.MinQuorum, ServerChange.Remove, QuorumGates.CheckMinQuorum),
        (OperationGate.Data, NeedsSameData, static change => DataGate.Check(change.View, change.Kind, change.Server)),
        (
            OperationGate.Leader,
            AnyRestart | ServerChange.Remove | ServerChange.Rejoin,
            QuorumGates.CheckServerIsNotLeader
        ),
        (OperationGate.Data, ServerChange.ReplaceEmpty, static change =>
            HealthGates.CheckAllServersAreEmpty(change.View)
        ),
        (OperationGate.Leader, ServerChange.Replace, static change =>
            Leadership.CheckOlderVersionLeads(change.View, change.Server)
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
            bool applies = (appliesTo & kind) != 0 && view.IsGateEnabled(gate);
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
    public static bool StartsEmptyServers(OperationRequest operation, PetSetObservation set) =>
        operation.Kind == OperationKind.Reset
        || (operation.Kind == OperationKind.Resize && operation.RequestsMoreThan(set.Workload.Replicas))
        || set.Pods.Any(static pod => !pod.KeepsData);

    private static Blocker? CheckNoStalePeersRemain(PlannedServerChange change) =>
        change.RestartedServers.Length == 0 || !change.View.ReplacesServers ? null : DeadServerGate.Check(change.View);
}
