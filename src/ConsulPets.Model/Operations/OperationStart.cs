using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Decides the first step of an operation: it writes the annotation. If a template follows, the same step pauses the
/// rollout.
/// </summary>
internal static class OperationStart
{
    public static OperationDecision Decide(OperationView view) =>
        view.Operation.Kind switch
        {
            OperationKind.Restart or OperationKind.Reset => view.Operation.Pets is { Count: > 0 } servers
                ? ServerRestart.Start(view, servers)
                : Restart(view),
            OperationKind.Update or OperationKind.Undo => Update(view),
            _ => Resize(view),
        };

    private static OperationDecision Restart(OperationView view) =>
        IsSuspended(view)
        ?? CanaryIsMissing(view)
        ?? IsUpdatedByKubernetes(view)
        ?? ConsulIsUnknown(view)
        ?? HealthGates.ControllerIsCurrent(view)?.ToDecision(view)
        ?? view.Write(
            OperationStepKind.AnnotateOperation,
            "record the restart in",
            InitialState.Create(view, view.Observation.Shape) with
            {
                InitialPods = view.PodUids,
            }
        );

    private static OperationDecision Update(OperationView view)
    {
        WorkloadShape shape = view.Observation.Shape;
        if (
            (Refused(ConfirmedPlan.TemplateRefusal(view)) ?? HealthGates.ControllerIsCurrent(view)?.ToDecision(view)) is
            { } obstacle
        )
        {
            return obstacle;
        }

        bool isWritten = shape.TemplateHash == view.Operation.TemplateHash;
        bool isOpen =
            !view.IsStatefulSet
            || view.Observation.OnDelete
            || shape.Partition == 0
            || view.Workload is { Tool: not null, IsRolledOut: true };
        if (
            isWritten
            && isOpen
            && view.Observation.State is null
            && view.Workload.Replicas == view.Pets.Count
            && view.Pets.All(pod =>
                PetSetHealth.IsUpToDate(view.Workload, pod) == true
                && !view.Operation.OutdatedSettings.Contains(pod.Uid)
            )
        )
        {
            return OperationDecision.Done($"'{view.Workload.Name}' is up to date.");
        }

        // A stuck server is what the update repairs. Without it, Consul can be unreachable. Writing a template stops
        // nothing.
        bool isRepair =
            view.Operation.Kind == OperationKind.Undo
            || view.Pets.Any(OperationView.IsStuck)
            || RunningUpdate.IsEnough(view);
        if (
            (IsSuspended(view) ?? CanaryIsMissing(view) ?? (isWritten || isRepair ? null : ConsulIsUnknown(view))) is
            { } refusal
        )
        {
            return refusal;
        }

        // The webhook changes the template in the same write that pauses the rollout.
        if (view.Operation.MutatedTemplate is { } mutated && shape.TemplateHash == view.Operation.ReplacedTemplate)
        {
            shape = shape with { TemplateHash = mutated };
            isWritten = mutated == view.Operation.TemplateHash;
        }

        // The strategy stays, unless an interrupted operation has set it for a moment.
        if (
            isWritten
            && InitialState.ChosenStrategy(view).OnDelete
            && view.Observation.State is not { Borrowed.OnDelete: false, Written.OnDelete: true }
        )
        {
            OperationState state = InitialState.Create(view, shape);
            state = state with
            {
                InitialPods = view.IsStatefulSet ? [] : view.PodUids,
                Borrowed = state.Borrowed with { OnDelete = true, Partition = 0 },
            };
            return view.Write(OperationStepKind.AnnotateOperation, "record the update in", state);
        }

        return Pause(view, shape);
    }

    // Kubernetes creates a lost Pod from the latest template unless its ordinal is below the partition, so the
    // partition covers all. A DaemonSet has no partition.
    private static OperationDecision Pause(OperationView view, WorkloadShape shape)
    {
        OperationState state = InitialState.Create(view, shape) with
        {
            InitialPods = view.IsStatefulSet ? [] : view.PodUids,
        };
        if (view.Guards(OperationGate.Freeze))
        {
            state = view.IsStatefulSet ? state.WithPartition(shape.Replicas) : state.WithOnDelete();
        }

        OperationStepKind kind = view.IsStatefulSet ? OperationStepKind.FreezePartition : OperationStepKind.SetOnDelete;
        return view.Write(
            kind,
            "pause the rollout of",
            state,
            state.Written.Partition,
            reason: "so that Kubernetes does not replace servers yet"
        );
    }

    private static OperationDecision Resize(OperationView view)
    {
        string set = view.Workload.Name;
        if (ResizeGoal.Of(view) is not { } goal)
        {
            return OperationDecision.Refuse(
                ErrorId.SizeNotRecorded,
                $"'{set}' has no servers, and its previous size is not recorded.",
                Advice.Run("Specify the size. For example", new Suggestion.Resume(3).For(set))
            );
        }

        if (ResizeRefusals.Of(view, goal) is { } refusal)
        {
            return OperationDecision.Refuse(refusal);
        }

        int now = view.Workload.Replicas;
        if (view.Observation.State is null && IsReached(view, goal.Target))
        {
            return OperationDecision.Done(
                view.Operation.Kind == OperationKind.Resume
                    ? $"'{set}' is not suspended."
                    : $"'{set}' already has {Phrases.Count(now, "server")}."
            );
        }

        OperationState state = InitialState.Create(view, view.Observation.Shape);
        return IsNotReady(view, goal.Target)
            ?? Refused(ResizeRefusals.OfLeaving(view, goal))
            ?? view.Write(
                OperationStepKind.AnnotateOperation,
                Invariant($"record the resize from {Phrases.Count(now, "server")} to {goal.Target} in"),
                state with
                {
                    FromReplicas = goal.From,
                    TargetReplicas = goal.Target,
                    LeavesOnTerminate = goal.LeavesOnTerminate == true,
                    StoppedAt = StoppedVolumes.Since(view),
                    InitialServers = [.. state.InitialServers.Union(VotersBeyond(view, goal.Target))],
                }
            );
    }

    // Some voters that were scaled away can be enough for a leader. The smaller set then removes the others from Raft.
    private static IEnumerable<string> VotersBeyond(OperationView view, int target) =>
        ResizeGoal.SizeWithVoters(view, target) is not null && new Survivors(view.Set).Newest is { } newest
            ? newest.Voters.Where(id =>
                newest.Members.FirstOrDefault(member => member.NodeId == id) is { } member
                && PetName.Ordinal(member.Name, view.Workload.Name) >= view.Workload.FirstOrdinal + target
            )
            : [];

    private static bool IsReached(OperationView view, int target)
    {
        int now = view.Workload.Replicas;
        return view.Operation.Kind switch
        {
            OperationKind.Suspend => now == 0 && view.Set.Pods.Count == 0,
            OperationKind.Resume => now == target,
            _ => now == target
                && MinQuorumFits(view, target)
                && view.Observation.Bootstrap.Configured.All(value => value == view.ServersWith(now)),
        };
    }

    private static bool MinQuorumFits(OperationView view, int replicas) =>
        view.Observation.Autopilot is { } autopilot
        && (!autopilot.HasMinQuorum || autopilot.MinQuorum >= RaftQuorum.Majority(view.VotersWith(replicas)));

    // An operation that waits for an unhealthy set would block the commands that repair it. So it does not start before
    // the set is healthy.
    private static OperationDecision? IsNotReady(OperationView view, int target)
    {
        int now = view.Workload.Replicas;
        if (ResizeGoal.SizeWithVoters(view, target) is not null)
        {
            return HealthGates.ControllerIsCurrent(view)?.ToDecision(view);
        }

        bool hasServers = now > 0 && view.Operation.Kind != OperationKind.Resume;
        OperationDecision? closed = (now > 0 ? IsUpdatedByKubernetes(view) : null)
            ?? (hasServers ? ConsulIsUnknown(view) : null)
            ?? HealthGates.ControllerIsCurrent(view)?.ToDecision(view);
        if (closed is not null || !hasServers || target == now)
        {
            return closed;
        }

        return view.Operation.Kind == OperationKind.Resize && target < now
            ? OperationGates.Check(view, ServerChange.StartRemoval, view.LastPet)?.ToDecision(view)
            : OperationGates.Check(view, ServerChange.Continue)?.ToDecision(view);
    }

    private static OperationDecision? IsSuspended(OperationView view) => Refused(ResizeRefusals.OfZero(view));

    // A server of a StatefulSet can be missing for a moment and still be a valid canary.
    private static OperationDecision? CanaryIsMissing(OperationView view)
    {
        if (view.Operation.StopAfter is not { } canary)
        {
            return null;
        }

        bool exists = view.IsStatefulSet
            ? PetName.Ordinal(canary, view.Workload.Name) is { } ordinal && view.Workload.Wants(ordinal)
            : view.Pets.Any(pod => pod.Name == canary);
        return exists ? null : OperationDecision.Refuse(ConsulPreconditions.PetNotFound(canary, view.Set));
    }

    // Kubernetes replaces Pods as soon as the previous one is ready, without regard to Raft. During a pause, a restart
    // would apply nothing.
    private static OperationDecision? IsUpdatedByKubernetes(OperationView view)
    {
        string set = view.Workload.Name;
        bool isUpdating = view.IsStatefulSet
            ? view.Pets.Any(pod =>
                PetSetHealth.IsUpToDate(view.Workload, pod) == false
                && (
                    view.Observation.OnDelete
                    || view.Operation.Kind == OperationKind.Restart
                    || view.Place(pod) >= view.Workload.Partition
                )
            )
            : PetSetHealth.IsUpdating(view.Set);
        bool lacksImage = view.Pets.Any(pod =>
            PetSetHealth.IsUpToDate(view.Workload, pod) != false
            && pod.Waiting.Any(waiting => waiting.IsImageProblem && waiting.Image == pod.Image)
        );
        return view.Workload.ControllerIsCurrent && isUpdating
            ? OperationDecision.Refuse(
                PlanRefusal.Suggest(
                    view.Workload,
                    ErrorId.PetSetIsUpdating,
                    lacksImage
                        ? $"'{set}' is being updated to an image that no node can get."
                        : $"'{set}' is being updated.",
                    lacksImage
                        ? ("return to the previous revision", new Suggestion.Undo())
                        : ("complete the update", new Suggestion.Update())
                )
            )
            : null;
    }

    private static OperationDecision? ConsulIsUnknown(OperationView view) =>
        view.Guards(OperationGate.KnownState) ? Refused(ConsulPreconditions.Refusal(view.Set)) : null;

    private static OperationDecision? Refused(PlanRefusal? refusal) =>
        refusal is null ? null : OperationDecision.Refuse(refusal);
}
