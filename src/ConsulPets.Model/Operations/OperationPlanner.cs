using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Decides the next step of an operation. The executor observes, asks here, carries out one step, and observes again.
/// The planner remembers nothing: what must be remembered is in the workload's annotation
/// (<see cref="OperationState"/>), so an interrupted operation continues when its command is run again.
/// </summary>
internal static class OperationPlanner
{
    /// <summary>Decides the next step.</summary>
    /// <param name="open">A gate that the model check disables: some history must then fail.</param>
    public static OperationDecision Decide(
        OperationRequest operation,
        OperationObservation observation,
        OperationGate? open = null
    )
    {
        var view = new OperationView(operation, observation, open);
        OperationDecision planned = Decide(view);
        if (
            planned.Kind == OperationDecisionKind.Hold
            && (DroppedWrites.ReplaceHanging(view) ?? GossipRejoin.Of(view)) is { } cure
        )
        {
            return cure;
        }

        return LastCopy.Before(planned, view)
            ?? LastCopy.RefuseWipingStart(planned, view)
            ?? StoppedVolumes.Before(planned, view)
            ?? Borrowing.ReturnBefore(planned, view)
            ?? DroppedWrites.WithSnapshots(planned, view);
    }

    /// <summary>
    /// Returns a step for a run that fails. It ends a restart in place, or cancels a restart of named servers that has
    /// not stopped any of them.
    /// </summary>
    public static OperationStep? Cancellation(OperationRequest operation, OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        if (!OperationContinuation.Continues(operation, observation))
        {
            return null;
        }

        if (operation.Pets is not null)
        {
            return ServerRestart.Cancellation(view);
        }

        bool canLower =
            !view.State.StopsNoServer && observation.Shape == view.State.Written && view.Workload.ControllerIsCurrent;
        return ServiceExit.Return(view)?.Step
            ?? Borrowing.ResumeCleanup(view)
            ?? (canLower ? RolloutPlanner.LowerPartition(view)?.Step : null)
            ?? ServiceExit.Restore(view)?.Step
            ?? Borrowing.RecordReturnedCleanup(view)?.Step;
    }

    private static OperationDecision Decide(OperationView view)
    {
        (OperationRequest operation, OperationObservation observation) = (view.Operation, view.Observation);
        string set = view.Workload.Name;
        if (view.Workload.Deleting)
        {
            return OperationDecision.Refuse(
                ErrorId.PetSetIsDeleting,
                $"'{set}' is being deleted.",
                Advice.Run("To check its status", $"Get-ConsulPetSet {set}")
            );
        }

        if (
            view.Workload.Repaired is { } repaired
            && operation.Pets?.Contains(repaired, StringComparer.OrdinalIgnoreCase) != false
        )
        {
            return OperationDecision.Refuse(
                PlanRefusal.Suggest(
                    view.Workload,
                    ErrorId.OperationInProgress,
                    $"A repair of '{set}' is not complete. {repaired} can form its own cluster when it restarts.",
                    ("complete the repair", new Suggestion.Repair())
                )
            );
        }

        if (
            !view.IsStatefulSet
            && operation.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume
        )
        {
            return OperationDecision.Refuse(
                ErrorId.DaemonSetHasNoSize,
                $"'{set}' is a DaemonSet. It runs one server on each matching node, so it has no size.",
                Advice.Run(
                    "To change where it runs, label or taint one node at a time. After each node",
                    new Suggestion.Wait(WaitCondition.Stable).For(set)
                )
            );
        }

        return observation.State is { } state && !Replaces(view, state)
            ? Continue(view, state)
            : OperationStart.Decide(view);
    }

    // Some operations replace an unfinished one: an update or undo replaces a rollout, and another size replaces a
    // resize. An operation that waits for a server with a damaged volume would never end, so a reset replaces it too.
    private static bool Replaces(OperationView view, OperationState state) =>
        !OperationContinuation.IsSame(view.Operation, state)
        && (UnfinishedOperation.IsVoid(view.Workload, state) || ReplacesKind(view, state));

    private static bool ReplacesKind(OperationView view, OperationState state) =>
        view.Operation.Kind switch
        {
            OperationKind.Update or OperationKind.Undo => state.Kind
                is OperationKind.Update
                    or OperationKind.Undo
                    or OperationKind.Restart
                || IsGrowing(state),
            OperationKind.Resize => state.Kind == OperationKind.Resize || NeedsMoreServers(view, state),
            OperationKind.Resume => state.Kind is OperationKind.Suspend or OperationKind.Resume,
            OperationKind.Suspend => state.Kind == OperationKind.Resume,
            OperationKind.Reset => state.Kind is not (OperationKind.Reset or OperationKind.Suspend)
                && ServerRestart.IsRepair(view),
            _ => false,
        };

    // Somebody can have scaled the set down meanwhile. Without a leader, no operation continues, and one of two voters
    // cannot restart. Neither can an only server whose data ends with its Pod.
    private static bool NeedsMoreServers(OperationView view, OperationState state) =>
        view.Operation.Replicas > view.Workload.Replicas
        && (
            ResizeGoal.SizeWithVoters(view, view.Operation.Replicas.Value) is not null
            || (
                view.Workload.Replicas == 2
                && state.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo
            )
            || (view.IsOnlyServer && state.Kind != OperationKind.Suspend && PodBoundData.Of(view.Set).Pods.Count > 0)
        );

    // New servers can be unable to start until they get another template.
    private static bool IsGrowing(OperationState state) =>
        state.Kind == OperationKind.Resume
        || (state.Kind == OperationKind.Resize && state.TargetReplicas > state.FromReplicas);

    private static OperationDecision Continue(OperationView view, OperationState state)
    {
        bool isEdited = view.Guards(OperationGate.Edits) && view.Observation.Shape != state.Written;
        if (!OperationContinuation.IsSame(view.Operation, state))
        {
            OperationDecision? repair = ServerRestart.Repair(view);
            return repair is not null && isEdited && !view.Operation.Waivers.ForeignChanges
                ? RefuseEdit(view)
                : repair ?? OperationDecision.Refuse(OperationContinuation.RefuseOther(view.Workload, state));
        }

        if (isEdited)
        {
            return view.Operation.Waivers.ForeignChanges && state.Run != view.Operation.Run
                ? OperationStart.Decide(view)
                : RefuseEdit(view);
        }

        return state.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume
            ? ResizePlanner.Decide(view)
            : RolloutPlanner.Decide(view);
    }

    private static OperationDecision RefuseEdit(OperationView view)
    {
        (WorkloadShape written, WorkloadShape found) = (view.State.Written, view.Observation.Shape);
        var changes = new List<string>();
        Compare("replicas", written.Replicas, found.Replicas);
        Compare("partition", written.Partition, found.Partition);
        Compare("update strategy", Strategy(written), Strategy(found));
        Compare("first ordinal", written.FirstOrdinal, found.FirstOrdinal);
        if (written.TemplateHash != found.TemplateHash)
        {
            changes.Add("the Pod template");
        }

        GitOpsController? controller = view.Workload.Controller;
        string cause = controller is null
            ? "Find out who changed the set."
            : $"Check the last sync of the controller. The steps are in {GitOpsRules.Runbook}.";
        bool isNewCommit =
            controller is not null
            && view.State.Kind == OperationKind.Update
            && found.OnDelete
            && written.Replicas == found.Replicas;
        return OperationDecision.Refuse(
            ErrorId.PetSetChanged,
            $"'{view.Workload.Name}' was changed during the operation: {string.Join(", ", changes)}."
                + (controller is null ? null : $" {controller.Title} applies it from Git."),
            isNewCommit && written.TemplateHash != found.TemplateHash
                ? $"To roll out what Git has now, run: {new Suggestion.Update().Text(view.Workload)}"
                : $"{cause} To continue with the current specification, run the command again with -Force."
        );

        void Compare<T>(string name, T before, T now)
        {
            if (!Equals(before, now))
            {
                changes.Add(Invariant($"{name} {now} instead of {before}"));
            }
        }
    }

    private static string Strategy(WorkloadShape shape) => shape.OnDelete ? "OnDelete" : "RollingUpdate";
}
