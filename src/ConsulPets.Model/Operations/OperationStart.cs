using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Decides the first step of an operation: it writes the annotation. If a template follows, the same step pauses the
/// rollout.
/// </summary>
internal static class OperationStart
{
    public static OperationDecision Decide(OperationView view)
    {
        OperationDecision decision = DecideByKind(view);
        return decision.Step is null ? decision : RefuseIfAny(FailedSteps.CheckStart(view)) ?? decision;
    }

    private static OperationDecision DecideByKind(OperationView view) =>
        view.Operation.Kind switch
        {
            OperationKind.Restart or OperationKind.Reset => view.Operation.NamedServers is { Count: > 0 } servers
                ? ServerRestart.Start(view, servers)
                : StartRestart(view),
            OperationKind.Update or OperationKind.Undo => StartUpdate(view),
            _ => StartResize(view),
        };

    private static OperationDecision StartRestart(OperationView view)
    {
        OperationDecision? obstacle = CheckNotSuspended(view)
            ?? CheckCanaryExists(view)
            ?? CheckNotUpdating(view)
            ?? CheckConsulIsKnown(view)
            ?? WaitForController(view);
        if (obstacle is not null)
        {
            return obstacle;
        }

        OperationState state = InitialState.Create(view, view.Observation.Shape) with { InitialPods = view.PodUids };
        return view.PlanWrite(OperationStepKind.AnnotateOperation, "record the restart in", state);
    }

    private static OperationDecision StartUpdate(OperationView view)
    {
        WorkloadShape shape = view.Observation.Shape;
        OperationDecision? obstacle = RefuseIfAny(ConfirmedPlan.CheckTemplate(view)) ?? WaitForController(view);
        if (obstacle is not null)
        {
            return obstacle;
        }

        bool isTemplateWritten = shape.TemplateHash == view.Operation.TemplateHash;
        if (isTemplateWritten && IsRolloutComplete(view))
        {
            return OperationDecision.Done($"'{view.Workload.Name}' is up to date.");
        }

        // A stuck server is what the update repairs. Without it, Consul can be unreachable. Writing a template stops
        // nothing.
        bool isRepair =
            view.Operation.Kind == OperationKind.Undo
            || view.Pods.Any(OperationView.IsStuck)
            || UpdateWithoutRestart.CanUpdateAllServers(view);
        OperationDecision? refusal = CheckNotSuspended(view)
            ?? CheckCanaryExists(view)
            ?? RefuseIfAny(RolloutRules.CheckStrategy(view.Workload));
        if (refusal is null && !isTemplateWritten && !isRepair)
        {
            refusal = CheckConsulIsKnown(view);
        }

        if (refusal is not null)
        {
            return refusal;
        }

        // The webhook changes the template in the same write that pauses the rollout.
        if (view.Operation.MutatedTemplate is { } mutatedHash && shape.TemplateHash == view.Operation.ReplacedTemplate)
        {
            shape = shape with { TemplateHash = mutatedHash };
            isTemplateWritten = mutatedHash == view.Operation.TemplateHash;
        }

        // The strategy stays, unless an interrupted operation has set it for a moment.
        bool isTemporarilyOnDelete =
            view.Observation.State is { OriginalSettings.OnDelete: false, WrittenShape.OnDelete: true };
        if (isTemplateWritten && InitialState.GetOriginalStrategy(view).OnDelete && !isTemporarilyOnDelete)
        {
            OperationState state = InitialState.Create(view, shape);
            state = state with
            {
                InitialPods = view.IsStatefulSet ? [] : view.PodUids,
                OriginalSettings = state.OriginalSettings with { OnDelete = true, Partition = 0 },
            };
            return view.PlanWrite(OperationStepKind.AnnotateOperation, "record the update in", state);
        }

        return PauseRollout(view, shape);
    }

    private static bool IsRolloutComplete(OperationView view)
    {
        bool hasPartition = view.IsStatefulSet && !view.Observation.OnDelete && view.Observation.Shape.Partition != 0;
        bool toolKeepsPartition = view.Workload is { DeploymentTool: not null, IsRolledOut: true };
        if (hasPartition && !toolKeepsPartition)
        {
            return false;
        }

        if (view.Observation.State is not null || view.Workload.Replicas != view.Pods.Count)
        {
            return false;
        }

        return view.Pods.All(pod =>
            PetSetHealth.IsUpToDate(view.Workload, pod) is true && !view.Operation.OutdatedSettings.Contains(pod.Uid)
        );
    }

    // Kubernetes creates a lost Pod from the latest template unless its ordinal is below the partition, so the
    // partition covers all. A DaemonSet has no partition.
    private static OperationDecision PauseRollout(OperationView view, WorkloadShape shape)
    {
        OperationState state = InitialState.Create(view, shape) with
        {
            InitialPods = view.IsStatefulSet ? [] : view.PodUids,
        };
        if (view.IsPreconditionEnabled(PreconditionKind.Freeze))
        {
            state = view.IsStatefulSet ? state.WithPartition(shape.Replicas) : state.WithOnDelete();
        }

        OperationStepKind kind = view.IsStatefulSet ? OperationStepKind.FreezePartition : OperationStepKind.SetOnDelete;
        return view.PlanWrite(
            kind,
            "pause the rollout of",
            state,
            state.WrittenShape.Partition,
            reason: "so that Kubernetes does not replace servers yet"
        );
    }

    private static OperationDecision StartResize(OperationView view)
    {
        string setName = view.Workload.Name;
        if (ResizeGoal.Find(view) is not { } goal)
        {
            return OperationDecision.Refuse(
                ErrorId.SizeNotRecorded,
                $"'{setName}' has no servers, and its previous size is not recorded.",
                Advice.Run("Specify the size. For example", new Suggestion.Resume(3).ToCommand(setName))
            );
        }

        if ((ConfirmedPlan.CheckTemplate(view) ?? ResizeRefusals.Check(view, goal)) is { } refusal)
        {
            return OperationDecision.Refuse(refusal);
        }

        int currentSize = view.Workload.Replicas;
        if (view.Observation.State is null && IsSizeReached(view, goal.TargetSize))
        {
            return OperationDecision.Done(
                view.Operation.Kind == OperationKind.Resume
                    ? $"'{setName}' is not suspended."
                    : $"'{setName}' already has {Phrases.Count(currentSize, "server")}."
            );
        }

        OperationState state = InitialState.Create(view, view.Observation.Shape);
        OperationDecision? obstacle = CheckReadyToResize(view, goal.TargetSize)
            ?? RefuseIfAny(ResizeRefusals.CheckLeaveOnTerminate(view, goal));
        if (obstacle is not null)
        {
            return obstacle;
        }

        return view.PlanWrite(
            OperationStepKind.AnnotateOperation,
            Invariant($"record the resize from {Phrases.Count(currentSize, "server")} to {goal.TargetSize} in"),
            state with
            {
                FromReplicas = goal.PreviousSize,
                TargetReplicas = goal.TargetSize,
                LeavesOnTerminate = goal.LeavesOnTerminate == true,
                StoppedAt = StoppedVolumes.FindStopTime(view),
                InitialServers = [.. state.InitialServers.Union(FindVotersBeyondSize(view, goal.TargetSize))],
            }
        );
    }

    // After somebody has scaled the set down, starting only some of the stopped voters can be enough for a leader. The
    // smaller set then removes the others from Raft.
    private static IEnumerable<string> FindVotersBeyondSize(OperationView view, int targetSize)
    {
        if (
            ResizeGoal.FindSizeThatRestoresQuorum(view, targetSize) is null
            || new Survivors(view.Set).NewestServer is not { } newestServer
        )
        {
            yield break;
        }

        foreach (string voterId in newestServer.Voters)
        {
            ObservedMember? voter = newestServer.Members.FirstOrDefault(member => member.NodeId == voterId);
            int? ordinal = voter is null ? null : PodNaming.ParseOrdinal(voter.Name, view.Workload.Name);
            if (ordinal is not null && ordinal.Value >= view.Workload.FirstOrdinal + targetSize)
            {
                yield return voterId;
            }
        }
    }

    private static bool IsSizeReached(OperationView view, int targetSize)
    {
        int currentSize = view.Workload.Replicas;
        return view.Operation.Kind switch
        {
            OperationKind.Suspend => currentSize == 0 && view.Set.Pods.Count == 0,
            OperationKind.Resume => currentSize == targetSize,
            _ => currentSize == targetSize
                && MinQuorumFits(view, targetSize)
                && view.Observation.Bootstrap.Configured.All(value => value == view.CountServersAtSize(currentSize)),
        };
    }

    private static bool MinQuorumFits(OperationView view, int replicas) =>
        view.Observation.Autopilot is { } autopilot
        && (!autopilot.HasMinQuorum || autopilot.MinQuorum >= RaftQuorum.Majority(view.CountVotersAtSize(replicas)));

    // An operation that waits for an unhealthy set would block the commands that repair it. So it does not start before
    // the set is healthy.
    private static OperationDecision? CheckReadyToResize(OperationView view, int targetSize)
    {
        int currentSize = view.Workload.Replicas;
        if (ResizeGoal.FindSizeThatRestoresQuorum(view, targetSize) is not null)
        {
            return WaitForController(view);
        }

        if (currentSize > 0 && CheckNotUpdating(view) is { } updateRefusal)
        {
            return updateRefusal;
        }

        bool hasServers = currentSize > 0 && view.Operation.Kind != OperationKind.Resume;
        if (!hasServers)
        {
            return WaitForController(view);
        }

        OperationDecision? obstacle = CheckConsulIsKnown(view) ?? WaitForController(view);
        if (obstacle is not null || targetSize == currentSize)
        {
            return obstacle;
        }

        return view.Operation.Kind == OperationKind.Resize && targetSize < currentSize
            ? OperationPreconditions.Check(view, ServerChange.StartRemoval, view.LastPod)?.ToDecision(view)
            : OperationPreconditions.Check(view, ServerChange.Continue)?.ToDecision(view);
    }

    private static OperationDecision? CheckNotSuspended(OperationView view) =>
        RefuseIfAny(ResizeRefusals.CheckNotSuspended(view));

    // A server of a StatefulSet can be missing for a moment and still be a valid canary.
    private static OperationDecision? CheckCanaryExists(OperationView view)
    {
        if (view.Operation.StopAfter is not { } canary)
        {
            return null;
        }

        bool exists = view.IsStatefulSet
            ? PodNaming.ParseOrdinal(canary, view.Workload.Name) is { } ordinal
                && view.Workload.IncludesOrdinal(ordinal)
            : view.Pods.Any(pod => pod.Name == canary);
        return exists ? null : OperationDecision.Refuse(ConsulPreconditions.RefuseUnknownServer(canary, view.Set));
    }

    // Kubernetes replaces Pods as soon as the previous one is ready, without regard to Raft. During a pause, a restart
    // would apply nothing.
    private static OperationDecision? CheckNotUpdating(OperationView view)
    {
        if (!view.Workload.ControllerIsCurrent || !IsUpdating(view))
        {
            return null;
        }

        string setName = view.Workload.Name;
        bool lacksImage = view
            .Pods.Where(pod => !IsKnownToBeOutdated(view, pod))
            .Any(pod => pod.Waiting.Any(container => container.IsImageProblem && container.Image == pod.Image));
        string message = lacksImage
            ? $"'{setName}' is being updated to an image that no node can get."
            : $"'{setName}' is being updated.";
        if (lacksImage && DataEvidence.HasNeverWorked(view.Set))
        {
            const string Advice = "Correct the image, and roll it out with Update-ConsulPetSet.";
            return OperationDecision.Refuse(ErrorId.PetSetIsUpdating, message, Advice);
        }

        (string, Suggestion) suggestion = lacksImage
            ? ("return to the previous revision", ReleaseAdvice.SuggestRollback(view.Workload))
            : ("complete the update", new Suggestion.Update());
        return OperationDecision.Refuse(
            PlanRefusal.Suggest(view.Workload, ErrorId.PetSetIsUpdating, message, suggestion)
        );
    }

    private static bool IsUpdating(OperationView view)
    {
        if (!view.IsStatefulSet)
        {
            return PetSetHealth.IsUpdating(view.Set);
        }

        bool ignoresPartition = view.Observation.OnDelete || view.Operation.Kind == OperationKind.Restart;
        IEnumerable<ObservedPod> outdatedPods = view.Pods.Where(pod => IsKnownToBeOutdated(view, pod));
        return outdatedPods.Any(pod => ignoresPartition || view.GetIndex(pod) >= view.Workload.Partition);
    }

    private static bool IsKnownToBeOutdated(OperationView view, ObservedPod pod) =>
        PetSetHealth.IsUpToDate(view.Workload, pod) is false;

    private static OperationDecision? WaitForController(OperationView view) =>
        HealthPreconditions.CheckControllerIsCurrent(view)?.ToDecision(view);

    private static OperationDecision? CheckConsulIsKnown(OperationView view) =>
        view.IsPreconditionEnabled(PreconditionKind.KnownState) && !view.AwaitsFirstLeader
            ? RefuseIfAny(ConsulPreconditions.Check(view.Set))
            : null;

    private static OperationDecision? RefuseIfAny(PlanRefusal? refusal) =>
        refusal is null ? null : OperationDecision.Refuse(refusal);
}
