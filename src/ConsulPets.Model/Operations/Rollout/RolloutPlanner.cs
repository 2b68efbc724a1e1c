using ConsulPets.Raft;

namespace ConsulPets.Operations;

/// <summary>Decides the next step of a restart, an update, or an undo that has started.</summary>
/// <remarks>
/// <para>Kubernetes has two update strategies (kubernetes, pkg/controller/statefulset, stateful_set_control.go and stateful_set_utils.go):</para>
/// <para>RollingUpdate with a partition: the controller replaces outdated Pods from the last ordinal down to the partition. A lost Pod gets the new template at
/// or above the partition, and the old one below it. So a bad template cannot reach the servers below the partition, but the order is fixed.</para>
/// <para>OnDelete: the controller replaces only deleted Pods, and always with the new template. The order is free, but a bad template spreads with each lost
/// Pod.</para>
/// <para>So the planner lowers the partition if the next server is the last outdated one. Otherwise (a leader that has to wait,
/// or an unhealthy server that goes first) it uses OnDelete for this one server, and then the partition again. The controller ignores updated Pods
/// below the partition. A set that has OnDelete and the new template already keeps its strategy, because a GitOps controller would revert any other.</para>
/// </remarks>
internal static class RolloutPlanner
{
    // A server that was not ready for a moment recovers by itself.
    private static readonly TimeSpan UnhealthyForLong = TimeSpan.FromMinutes(1);

    public static OperationDecision Decide(OperationView view)
    {
        OperationState state = view.State;
        if (state.TemplateHash is { } template && state.Written.TemplateHash != template)
        {
            // With OnDelete, the controller never records a completed rollout. Until it has done so, a Pod below the partition gets a much older template.
            return (state.RestoreOnDelete ? OperationGates.ControllerIsCurrent(view) : null)
                ?? view.Write(
                    OperationStepKind.WriteTemplate,
                    "write the Pod template of",
                    state with
                    {
                        Written = state.Written with { TemplateHash = template },
                    }
                );
        }

        // Before the controller is asked: an order must also be withdrawn if the controller has not seen it yet.
        if (Ordered(view) is { } ordered)
        {
            return WaitForOrder(view, ordered);
        }

        if (OperationGates.ControllerIsCurrent(view) is { } hold)
        {
            return hold;
        }

        if (state.TemplateHash is not null && view.IsStatefulSet && (view.Workload.UpdateRevision is null || view.Pets.Any(static pod => pod.Revision is null)))
        {
            return OperationDecision.Hold(OperationGate.Controller, "the controller has not reported the revisions of the Pods yet");
        }

        if (state.Window is { } server)
        {
            return ReplaceWithOnDelete(view, server);
        }

        if (state.Pets is { } servers)
        {
            return ServerRestart.Decide(view, servers);
        }

        if (FailedSteps.Rejection(view) is { } rejection)
        {
            return rejection;
        }

        // A DaemonSet's Pod returns as another server, so the old one must leave Raft before the next server stops.
        return (view.IsStatefulSet ? InPlaceRollout.LowerPartition(view) : DeadServerRemoval.Next(view)) ?? CanaryPlanner.Decide(view) ?? ReplaceNext(view);
    }

    /// <summary>Withdraws an order to the controller if the server must not be replaced now.</summary>
    /// <param name="except">The server that restarts anyway.</param>
    public static OperationDecision? Withdraw(OperationView view, string? except = null) =>
        view.Guards(OperationGate.Withdraw) && Ordered(view) is { Deleting: false } pod && pod.Name != except && IsUnsafe(view, pod) is { } reason
            ? Pause(view, OperationStepKind.FreezePartition, reason.Message)
            : null;

    // The Pod that the controller was told to replace.
    private static ObservedPod? Ordered(OperationView view) =>
        view.IsStatefulSet && view.State is { TemplateHash: not null, Written.OnDelete: false }
            ? view.Pets.FirstOrDefault(pod => view.IsOutdated(pod) && view.Place(pod) >= view.State.Written.Partition)
            : null;

    private static OperationDecision WaitForOrder(OperationView view, ObservedPod pod)
    {
        if (pod.Deleting)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"{pod.Name} is stopping");
        }

        if (Withdraw(view) is { } withdrawal)
        {
            return withdrawal;
        }

        // The controller waits for a Pod that cannot become ready: always with OrderedReady, and from Kubernetes 1.35 on with Parallel (kubernetes#67250,
        // prometheus-operator#8205). It also waits for the minReadySeconds of the previous Pod, whose vote the gates have seen already.
        return OperationView.IsStuck(pod) || pod.HasNotRestarted(view.Set.Taken) || view.Workload is { WaitsOnlyForVote: true, ControllerIsCurrent: true }
            ? view.Delete(pod, "replace")
            : OperationDecision.Hold(OperationGate.Controller, $"the controller has not replaced {pod.Name} yet");
    }

    private static OperationDecision ReplaceWithOnDelete(OperationView view, string server)
    {
        if (view.Pets.FirstOrDefault(pod => pod.Name == server) is not { } pod)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"the controller has not recreated {server} yet");
        }

        if (!view.IsOutdated(pod))
        {
            return Pause(view, OperationStepKind.SetPartition, $"{server} is updated");
        }

        if (pod.Deleting)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"{server} is stopping");
        }

        return IsUnsafe(view, pod) is { } reason ? Pause(view, OperationStepKind.FreezePartition, reason.Message) : view.Delete(pod, "replace");
    }

    // The partition is above all outdated servers: the updated ones keep the new template, and the others do not change.
    private static OperationDecision Pause(OperationView view, OperationStepKind kind, string reason)
    {
        int partition = view.Pets.Where(view.IsOutdated).Select(pod => view.Place(pod) + 1).DefaultIfEmpty(0).Max();
        return view.Write(
            kind,
            $"pause the rollout ({reason}) of",
            view.State with
            {
                Window = null,
                Written = view.State.Written with { Partition = partition, OnDelete = false },
            },
            partition
        );
    }

    private static OperationDecision ReplaceNext(OperationView view)
    {
        ObservedPod[] outdated = [.. view.Pets.Where(pod => view.IsOutdated(pod) && !pod.Deleting)];
        if (outdated.Length == 0)
        {
            return RunningUpdate.Settle(view) ?? Finish(view);
        }

        if ((ServingGate.Record(view, outdated) ?? RunningUpdate.Next(view, outdated)) is { } cheap)
        {
            return cheap;
        }

        if (HarmfulChange.CanStop(view, outdated).OrderBy(pod => Priority(view, pod)).FirstOrDefault() is not { } next)
        {
            string message = $"{outdated[0].Name} has to restart to get the previous revision.";
            return OperationDecision.Refuse(PlanRefusal.Suggest(view.Workload, ErrorId.OperationInProgress, message, ("do that", new Suggestion.Undo())));
        }

        if (outdated.Length > 1 && !view.CanTransfer && view.Operation.StopAfter == outdated[0].Name && next != outdated[0] && view.IsLeader(outdated[0]))
        {
            return OperationDecision.Refuse(
                ErrorId.CanaryIsLeader,
                $"'{outdated[0].Name}' is the leader, so it restarts last and cannot be the canary. Consul before {LeaderTransferPlanner.FirstVersion} cannot "
                    + "transfer leadership.",
                "Specify another server with -StopAfter."
            );
        }

        OperationDecision? first = IsUnsafe(view, next);
        return (first?.Step?.Kind == OperationStepKind.TransferLeadership ? InPlaceRollout.BeforeTransfer(view, next) : null)
            ?? first
            ?? RunningUpdate.BeforeStop(view)
            ?? CanaryPlanner.Choose(view, next)
            ?? InPlaceRollout.Restart(view, next)
            ?? Replace(view, next);
    }

    // Each transfer of leadership can fail writes, so the leader waits until a server is done that can take over for good. But only the order of the partition
    // keeps a lost Pod from returning with another version, and a pause follows that order too.
    private static int Priority(OperationView view, ObservedPod pod)
    {
        bool hasFreeOrder =
            view.DeletesPods
            || (view.Operation is { Canary: false, StopAfter: null } && view.Pets.All(view.IsOutdated) && Leadership.KeepsVersion(view))
            || view.Pets.All(other => other.Name == pod.Name || !view.IsOutdated(other) || view.Set.NeedsNoVote(other));
        if (
            view.Guards(OperationGate.Leader)
            && view.IsLeader(pod)
            && (!view.CanTransfer || (hasFreeOrder && view.Operation.StopAfter != pod.Name && !GoesFirst(view, pod) && !RunningUpdate.IsBegun(view, pod)))
        )
        {
            return 4;
        }

        if (view.CostsNothing(pod))
        {
            return 0;
        }

        if (GoesFirst(view, pod))
        {
            return 1;
        }

        return RunningUpdate.IsBegun(view, pod) ? 2 : 3;
    }

    // A server that is stuck on an outdated template, or in its restart, stops all others. So does the only one that is not ready.
    private static bool GoesFirst(OperationView view, ObservedPod pod) =>
        OperationView.IsStuck(pod)
        || (pod.HasNotRestarted(view.Set.Taken) && !(pod.Ready && view.IsHealthyInRole(pod)))
        || (
            (view.Operation.UnhealthyFirst || view.Operation.Kind == OperationKind.Undo)
            && (!view.IsHealthyInRole(pod) || view.Pets.All(other => other.Ready == (other.Name != pod.Name)))
            && view.Consul is not null
        );

    // Returns why a server must not be replaced now, or the step that must come first.
    private static OperationDecision? IsUnsafe(OperationView view, ObservedPod pod)
    {
        ServerChange change =
            view.CostsNothing(pod) ? ServerChange.ReplaceStuck
            : GoesFirst(view, pod) ? ServerChange.ReplaceUnhealthy
            : ServerChange.Replace;
        OperationDecision? decision = OperationGates.Check(view, change, pod);
        return
            decision is { Kind: OperationDecisionKind.Hold, Gate: OperationGate.Pods or OperationGate.Voters }
            && !view.Operation.UnhealthyFirst
            && view.Pets.FirstOrDefault(other => view.IsOutdated(other) && IsUnhealthyForLong(view, other)) is { } unhealthy
            ? OperationDecision.Hold(decision.Gate.Value, $"{decision.Message} (to replace {unhealthy.Name} first, use -UnhealthyFirst)")
            : decision;
    }

    private static bool IsUnhealthyForLong(OperationView view, ObservedPod pod) =>
        !pod.Deleting
        && !view.IsLeader(pod)
        && view.Matcher.Health(view.IdOf(pod)) is { Healthy: false, StableSince: { } since }
        && view.Set.Taken - since >= UnhealthyForLong;

    private static OperationDecision Replace(OperationView view, ObservedPod pod)
    {
        OperationState state = view.State;
        if (view.DeletesPods)
        {
            return view.Delete(pod, state.TemplateHash is null ? "restart" : "replace");
        }

        int place = view.Place(pod);
        return view.Pets.Any(other => view.IsOutdated(other) && view.Place(other) > place)
            ? view.Write(
                OperationStepKind.SetOnDelete,
                "prepare to replace",
                state with
                {
                    Window = pod.Name,
                    Written = state.Written with { Partition = 0, OnDelete = true },
                },
                target: pod.Name
            )
            : SetPartition(view, "replace", place, pod.Name);
    }

    private static OperationDecision SetPartition(OperationView view, string action, int partition, string? server = null) =>
        view.Write(
            OperationStepKind.SetPartition,
            action,
            view.State with
            {
                Written = view.State.Written with { Partition = partition, OnDelete = false },
            },
            partition,
            server,
            server is null ? "all servers are updated" : null
        );

    private static OperationDecision Finish(OperationView view)
    {
        OperationState state = view.State;
        string set = view.Workload.Name;
        if (state.TemplateHash is null)
        {
            return view.Release($"All servers of '{set}' are restarted and healthy.");
        }

        if (!view.IsStatefulSet && view.Workload.UpdatedPods < view.Workload.Replicas)
        {
            // A Pod that was lost between the first two writes got the old template, under a UID that the state does not contain.
            return view.Write(
                OperationStepKind.AnnotateOperation,
                "update the remaining servers of",
                state with
                {
                    InitialPods = [.. view.Pets.Select(static pod => pod.Uid)],
                }
            );
        }

        if (state.RestoreOnDelete && !state.Written.OnDelete)
        {
            return view.Write(
                OperationStepKind.SetOnDelete,
                "restore the update strategy of",
                state with
                {
                    Written = state.Written with { Partition = 0, OnDelete = true },
                },
                reason: "all servers are updated"
            );
        }

        // Partition 0 is written although it is the default. Without it, Kubernetes 1.20 creates a lost Pod from the old template while its count of current
        // Pods is above the ordinal.
        int partition = view.Workload.IsRolledOut ? state.RestorePartition : 0;
        if (state.Written.OnDelete != state.RestoreOnDelete || (!state.Written.OnDelete && state.Written.Partition != partition))
        {
            return SetPartition(view, partition == 0 ? "complete the rollout of" : "restore the partition of", partition);
        }

        // Kubernetes completes a rollout only when all Pods are ready, and one that has stopped no server does not wait for that.
        if (
            partition != state.RestorePartition
            && state.StopsNoServer
            && view.Pets.Any(pod => !pod.Ready && view.Set.Taken - (pod.ReadyChanged ?? pod.Created) >= UnhealthyForLong)
        )
        {
            string command = OperationPlanner.Continuation(view.Workload, state).Text(view.Workload);
            return OperationDecision.Leave($"All servers of '{set}' are updated. To restore its partition when they are ready, run: {command}");
        }

        // Until then, a Pod below the partition would return with the previous template.
        return partition == state.RestorePartition
            ? view.Release($"All servers of '{set}' are updated{(state.StopsNoServer ? null : " and healthy")}.")
            : OperationDecision.Hold(OperationGate.Controller, "the controller has not completed the rollout yet");
    }
}
