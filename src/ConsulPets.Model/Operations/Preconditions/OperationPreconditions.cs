using static ConsulPets.Operations.PlannedServerChange;

namespace ConsulPets.Operations;

/// <summary>
/// The checks before each change to a server. To add a precondition, add its name to <see cref="PreconditionKind"/>, an
/// entry to the list, and a rule to the model check.
/// </summary>
internal static class OperationPreconditions
{
    private const ServerChange NeedsHealthySet =
        ServerChange.Continue | ServerChange.Replace | ServerChange.Rejoin | AnyRemoval;

    private const ServerChange CanStopVoter =
        ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed | ServerChange.LimitMemory;

    private const ServerChange SpreadsChange =
        ServerChange.Continue | ServerChange.Replace | ServerChange.ReplaceUnhealthy | ServerChange.RestartNamed;

    private const ServerChange NeedsSameData =
        ServerChange.Continue | ServerChange.Replace | ServerChange.RestartNamed | ServerChange.Remove;

    // In this order. A check returns null if the precondition is met.
    private static readonly (
        PreconditionKind Precondition,
        ServerChange AppliesTo,
        Func<PlannedServerChange, Blocker?> Check
    )[] Preconditions =
    [
        (PreconditionKind.Admission, AnyRestart | ServerChange.SetResources | ServerChange.LimitMemory, static change =>
            AdmissionPreconditions.CheckNewPod(change.View)
        ),
        (PreconditionKind.GossipKey, AnyRestart, static change =>
            Blocker.FromRefusal(AdmissionPreconditions.CheckGossipKey(change.View, change.Server!))
        ),
        (PreconditionKind.Data, SpreadsChange, static change => WipedVolumePrecondition.Check(change.View)),
        (PreconditionKind.Serving, SpreadsChange, static change => ServingPrecondition.Check(change.View)),
        (PreconditionKind.KnownState, NeedsHealthySet | CanStopVoter, static change =>
            HealthPreconditions.CheckConsulIsKnown(change.View)
        ),
        (PreconditionKind.Pods, NeedsHealthySet | AnyRestart, HealthPreconditions.CheckNoOtherPodStops),
        (PreconditionKind.InPlace, NeedsHealthySet | AnyRestart | CanStopVoter, static change =>
            InPlaceRestartPrecondition.Check(change.View, change.ExcludedServer)
        ),
        (PreconditionKind.Pods, NeedsHealthySet, HealthPreconditions.CheckPodsAreReady),
        (PreconditionKind.Pods, ServerChange.ReplaceUnhealthy, HealthPreconditions.CheckReplacedServersAreHealthy),
        (PreconditionKind.DeadServer, ServerChange.RestartNamed, CheckNoStalePeersRemain),
        (PreconditionKind.Pods, ServerChange.RestartNamed, HealthPreconditions.CheckRestartedServersAreHealthy),
        (PreconditionKind.Voters, NeedsHealthySet, HealthPreconditions.CheckAllServersVote),
        (PreconditionKind.Voters, NeedsHealthySet, HealthPreconditions.CheckNeighborsVote),
        (PreconditionKind.Stable, NeedsHealthySet, HealthPreconditions.CheckVotersAreStable),
        (PreconditionKind.Stable, ServerChange.RestartNamed, HealthPreconditions.CheckRestartedServersAreStable),
        (PreconditionKind.Quorum, CanStopVoter, QuorumPreconditions.CheckQuorumDuringRestart),
        (PreconditionKind.Quorum, ServerChange.Remove, QuorumPreconditions.CheckQuorumAfterRemoval),
        (PreconditionKind.MinQuorum, ServerChange.Remove, QuorumPreconditions.CheckMinQuorum),
        (PreconditionKind.Data, NeedsSameData, static change =>
            DataPrecondition.Check(change.View, change.Kind, change.Server)
        ),
        (
            PreconditionKind.Leader,
            AnyRestart | ServerChange.Remove | ServerChange.Rejoin,
            QuorumPreconditions.CheckServerIsNotLeader
        ),
        (PreconditionKind.Data, ServerChange.ReplaceEmpty, static change =>
            HealthPreconditions.CheckAllServersAreEmpty(change.View)
        ),
        (PreconditionKind.Leader, ServerChange.Replace, static change =>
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
        foreach (var (precondition, appliesTo, check) in Preconditions)
        {
            bool applies = (appliesTo & kind) != 0 && view.IsPreconditionEnabled(precondition);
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
        change.RestartedServers.Length == 0 || !change.View.ReplacesServers
            ? null
            : DeadServerPrecondition.Check(change.View);
}
