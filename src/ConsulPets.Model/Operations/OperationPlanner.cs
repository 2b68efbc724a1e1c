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
    /// <param name="disabledPrecondition">
    /// A precondition that the model check disables: some history must then fail.
    /// </param>
    public static OperationDecision Decide(
        OperationRequest operation,
        OperationObservation observation,
        PreconditionKind? disabledPrecondition = null
    )
    {
        var view = new OperationView(operation, observation, disabledPrecondition);
        OperationDecision decision = Decide(view);
        if (decision.Kind == OperationDecisionKind.Wait)
        {
            OperationDecision? remedy = DroppedWrites.ReplaceHangingServer(view) ?? GossipRejoin.Decide(view);
            if (remedy is not null)
            {
                return remedy;
            }
        }

        // Each rule can replace the decision with a refusal, or with a step that must come first.
        return DataLossRules.Check(decision, view)
            ?? DataLossRules.CheckWipingStart(decision, view)
            ?? StoppedVolumes.AcceptOldDataBefore(decision, view)
            ?? TemporarySettings.RestoreBefore(decision, view)
            ?? DroppedWrites.WithSnapshots(decision, view);
    }

    /// <summary>
    /// Returns a step for a run that fails. It ends a restart in place, or cancels a restart of named servers that has
    /// not stopped any of them.
    /// </summary>
    public static OperationStep? FindCancellationStep(OperationRequest operation, OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        if (!OperationContinuation.Continues(operation, observation))
        {
            return null;
        }

        // A step that has failed must not keep the other settings from being restored.
        return GetCancellationSteps(view).OfType<OperationStep>().FirstOrDefault(step => !HasFailed(step));

        bool HasFailed(OperationStep step) =>
            observation.Outcomes.Any(outcome =>
                outcome.Error is not null && outcome.Step.Kind == step.Kind && outcome.Step.Uid == step.Uid
            );
    }

    private static IEnumerable<OperationStep?> GetCancellationSteps(OperationView view)
    {
        if (view.Operation.NamedServers is not null)
        {
            yield return CpuLending.TakeBack(view);
            yield return ServerRestart.FindCancellationStep(view);
            yield break;
        }

        yield return ServiceMembership.AddServerBack(view)?.Step;
        yield return TemporarySettings.ResumeCleanup(view);
        bool canLowerPartition =
            !view.State.StopsNoServer
            && view.Observation.Shape == view.State.WrittenShape
            && view.Workload.ControllerIsCurrent;
        if (canLowerPartition)
        {
            yield return RolloutPlanner.LowerPartition(view)?.Step;
        }

        yield return ServiceMembership.RestoreSelector(view)?.Step;
        yield return CpuLending.TakeBack(view);
        yield return TemporarySettings.RecordRestoredCleanup(view)?.Step;
    }

    private static OperationDecision Decide(OperationView view)
    {
        (OperationRequest operation, OperationObservation observation) = (view.Operation, view.Observation);
        string setName = view.Workload.Name;
        if (view.Workload.Deleting)
        {
            return OperationDecision.Refuse(
                ErrorId.PetSetIsDeleting,
                $"'{setName}' is being deleted.",
                Advice.Run("To check its status", $"Get-ConsulPetSet {setName}")
            );
        }

        if (view.Workload.RepairSurvivor is { } repairedServer && operation.Includes(repairedServer))
        {
            return OperationDecision.Refuse(
                PlanRefusal.Suggest(
                    view.Workload,
                    ErrorId.OperationInProgress,
                    $"A repair of '{setName}' is not complete. "
                        + $"{repairedServer} can form its own cluster when it restarts.",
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
                $"'{setName}' is a DaemonSet. It runs one server on each matching node, so it has no size.",
                Advice.Run(
                    "To change where it runs, label or taint one node at a time. After each node",
                    new Suggestion.Wait(WaitCondition.Stable).ToCommand(setName)
                )
            );
        }

        return observation.State is { } state && !ReplacesOperation(view, state)
            ? Continue(view, state)
            : OperationStart.Decide(view);
    }

    // Some operations replace an unfinished one: an update or undo replaces a rollout, and another size replaces a
    // resize. An operation that waits for a server with a damaged volume would never end, so a reset replaces it too.
    private static bool ReplacesOperation(OperationView view, OperationState state) =>
        !OperationContinuation.IsSame(view.Operation, state)
        && (UnfinishedOperation.IsObsolete(view.Workload, state) || CanReplaceKind(view, state));

    private static bool CanReplaceKind(OperationView view, OperationState state) =>
        view.Operation.Kind switch
        {
            OperationKind.Update or OperationKind.Undo => IsRollout(state) || IsGrowing(state),
            OperationKind.Resize => state.Kind == OperationKind.Resize || NeedsMoreServers(view, state),
            OperationKind.Resume => state.Kind is OperationKind.Suspend or OperationKind.Resume,
            OperationKind.Suspend => state.Kind == OperationKind.Resume,
            OperationKind.Reset => state.Kind is not (OperationKind.Reset or OperationKind.Suspend)
                && ServerRestart.IsRepair(view),
            _ => false,
        };

    // Somebody can have scaled the set down meanwhile. Without a leader, no operation continues, and one of two voters
    // cannot restart. Neither can an only server whose data ends with its Pod.
    private static bool NeedsMoreServers(OperationView view, OperationState state)
    {
        if (view.Operation.Replicas is not { } replicas || replicas <= view.Workload.Replicas)
        {
            return false;
        }

        bool restoresQuorum = ResizeGoal.FindSizeThatRestoresQuorum(view, replicas) is not null;
        bool restartsOneOfTwo = view.Workload.Replicas == 2 && IsRollout(state);
        if (restoresQuorum || restartsOneOfTwo)
        {
            return true;
        }

        return view.IsOnlyServer
            && state.Kind != OperationKind.Suspend
            && PodBoundData.FromObservation(view.Set).Pods.Count > 0;
    }

    private static bool IsRollout(OperationState state) =>
        state.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo;

    // New servers can be unable to start until they get another template.
    private static bool IsGrowing(OperationState state) =>
        state.Kind == OperationKind.Resume
        || (state.Kind == OperationKind.Resize && state.TargetReplicas > state.FromReplicas);

    private static OperationDecision Continue(OperationView view, OperationState state)
    {
        bool isEdited =
            view.IsPreconditionEnabled(PreconditionKind.Edits) && view.Observation.Shape != state.WrittenShape;
        if (!OperationContinuation.IsSame(view.Operation, state))
        {
            OperationDecision? repair = ServerRestart.Repair(view);
            if (repair is null)
            {
                return OperationDecision.Refuse(OperationContinuation.CreateInProgressRefusal(view.Workload, state));
            }

            return isEdited && !view.Operation.Waivers.ForeignChanges ? RefuseEdit(view) : repair;
        }

        if (isEdited)
        {
            bool acceptsEdit = view.Operation.Waivers.ForeignChanges || IsPausedAgain(view, state);
            return acceptsEdit && state.Run != view.Operation.RunId ? OperationStart.Decide(view) : RefuseEdit(view);
        }

        return state.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume
            ? ResizePlanner.Decide(view)
            : RolloutPlanner.Decide(view);
    }

    // Each 'helm upgrade' restores the partition with which the release pauses its rollouts. That stops no server.
    private static bool IsPausedAgain(OperationView view, OperationState state)
    {
        int partition = state.OriginalSettings.Partition;
        WorkloadShape pausedShape = state.WrittenShape with { Partition = partition };
        return state.Kind == OperationKind.Update
            && partition >= pausedShape.Replicas
            && view.Observation.Shape == pausedShape;
    }

    private static OperationDecision RefuseEdit(OperationView view)
    {
        (WorkloadShape writtenShape, WorkloadShape currentShape) = (view.State.WrittenShape, view.Observation.Shape);
        var changes = new List<string>();
        Compare("replicas", writtenShape.Replicas, currentShape.Replicas);
        Compare("partition", writtenShape.Partition, currentShape.Partition);
        Compare("update strategy", DescribeStrategy(writtenShape), DescribeStrategy(currentShape));
        Compare("first ordinal", writtenShape.FirstOrdinal, currentShape.FirstOrdinal);
        if (writtenShape.TemplateHash != currentShape.TemplateHash)
        {
            changes.Add("the Pod template");
        }

        GitOpsController? controller = view.Workload.GitOpsController;
        string causeAdvice = controller is null
            ? "Find out who changed the set."
            : $"Check the last sync of the controller. The steps are in {GitOpsRules.Runbook}.";
        bool isNewCommit =
            controller is not null
            && view.State.Kind == OperationKind.Update
            && currentShape.OnDelete
            && writtenShape.Replicas == currentShape.Replicas
            && writtenShape.TemplateHash != currentShape.TemplateHash;
        string message = $"'{view.Workload.Name}' was changed during the operation: {string.Join(", ", changes)}.";
        if (controller is not null)
        {
            message += $" {controller.Title} applies it from Git.";
        }

        string advice = isNewCommit
            ? $"To roll out what Git has now, run: {new Suggestion.Update().ToCommandText(view.Workload)}"
            : $"{causeAdvice} To continue with the current specification, run the command again with -Force.";
        return OperationDecision.Refuse(ErrorId.PetSetChanged, message, advice);

        void Compare<T>(string name, T writtenValue, T currentValue)
        {
            if (!Equals(writtenValue, currentValue))
            {
                changes.Add(Invariant($"{name} {currentValue} instead of {writtenValue}"));
            }
        }
    }

    private static string DescribeStrategy(WorkloadShape shape) => shape.OnDelete ? "OnDelete" : "RollingUpdate";
}
