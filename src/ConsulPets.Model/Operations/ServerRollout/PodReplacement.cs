namespace ConsulPets.Operations;

/// <summary>Gives a server a new Pod.</summary>
/// <remarks>
/// <para>Kubernetes has two update strategies (kubernetes, pkg/controller/statefulset, stateful_set_control.go and
/// stateful_set_utils.go):</para>
/// <para>RollingUpdate with a partition: the controller replaces outdated Pods from the last ordinal down to the
/// partition. A lost Pod gets the new template at or above the partition, and the old one below it. So a bad template
/// cannot reach the servers below the partition, but the order is fixed.</para>
/// <para>OnDelete: the controller replaces only deleted Pods, and always with the new template. The order is free, but
/// a bad template spreads with each lost Pod.</para>
/// <para>So the planner lowers the partition if the next server is the last outdated one. Otherwise (a leader that has
/// to wait, or an unhealthy server that goes first) it uses OnDelete for this one server, and then the partition again.
/// The controller ignores updated Pods below the partition. A set that has OnDelete and the new template already keeps
/// its strategy, because a GitOps controller would revert any other.</para>
/// </remarks>
internal static class PodReplacement
{
    /// <summary>Returns the first step for a server that meets all preconditions.</summary>
    public static OperationStep CreateFirstStep(OperationView view, ObservedPod pod)
    {
        OperationState state = view.State;
        if (view.DeletesPods)
        {
            string action = state.TemplateHash is null ? "restart" : "replace";
            return view.PlanPodDeletion(pod, action).Step!;
        }

        int index = view.GetIndex(pod);
        bool isOutOfOrder = view.Pods.Any(other => view.IsPending(other) && view.GetIndex(other) > index);
        if (isOutOfOrder)
        {
            return new OperationStep(OperationStepKind.SetOnDelete, pod.Name, "prepare to replace")
            {
                State = state.WithOnDelete() with { OnDeleteServer = pod.Name },
            };
        }

        return new OperationStep(OperationStepKind.SetPartition, pod.Name, "replace")
        {
            State = state.WithPartition(index),
            Number = index,
        };
    }

    /// <summary>
    /// Raises the partition again if the controller is about to replace a server that must not stop now.
    /// </summary>
    /// <param name="except">The server that restarts anyway.</param>
    public static OperationDecision? CancelIfUnsafe(OperationView view, string? except = null)
    {
        if (!view.IsPreconditionEnabled(PreconditionKind.Withdraw))
        {
            return null;
        }

        ObservedPod? pod = FindPodBeingReplaced(view);
        if (pod is null || pod.Deleting || pod.Name == except)
        {
            return null;
        }

        return PauseIfBlocked(view, pod);
    }

    /// <summary>Returns the outdated Pod at or above the partition, which the controller replaces next.</summary>
    public static ObservedPod? FindPodBeingReplaced(OperationView view)
    {
        bool usesPartition =
            view.IsStatefulSet && view.State is { TemplateHash: not null, WrittenShape.OnDelete: false };
        if (!usesPartition)
        {
            return null;
        }

        return view.Pods.FirstOrDefault(pod =>
            view.IsPending(pod) && view.GetIndex(pod) >= view.State.WrittenShape.Partition
        );
    }

    public static OperationDecision WaitForController(OperationView view, ObservedPod pod)
    {
        if (pod.Deleting)
        {
            return OperationDecision.Wait(PreconditionKind.Controller, $"{pod.Name} is stopping");
        }

        if (CancelIfUnsafe(view) is { } cancellation)
        {
            return cancellation;
        }

        // The controller waits for a Pod that cannot become ready: always with OrderedReady, and from Kubernetes 1.35
        // on with Parallel (kubernetes#67250, prometheus-operator#8205). It also waits for the minReadySeconds of the
        // previous Pod, whose vote the preconditions have seen already.
        bool isControllerWaiting =
            OperationView.IsStuck(pod)
            || view.IsEmptySet
            || pod.HangsInShutdown(view.Set.ObservedAt)
            || view.Workload is { WaitsOnlyForVote: true, ControllerIsCurrent: true };
        return isControllerWaiting
            ? Delete(view, pod)
            : OperationDecision.Wait(PreconditionKind.Controller, $"waiting for Kubernetes to stop {pod.Name}");
    }

    public static OperationDecision ReplaceWithOnDelete(OperationView view, string server)
    {
        if (view.Pods.FirstOrDefault(pod => pod.Name == server) is not { } pod)
        {
            return OperationDecision.Wait(PreconditionKind.Controller, $"{server} is waiting for its new Pod");
        }

        if (!view.IsPending(pod))
        {
            return Pause(view, OperationStepKind.SetPartition, $"{server} is updated");
        }

        if (pod.Deleting)
        {
            return OperationDecision.Wait(PreconditionKind.Controller, $"{server} is stopping");
        }

        return PauseIfBlocked(view, pod) ?? Delete(view, pod);
    }

    private static OperationDecision? PauseIfBlocked(OperationView view, ObservedPod pod)
    {
        Blocker? blocker = ServerRolloutPreconditions.CheckStop(view, pod);
        if (blocker is null)
        {
            return null;
        }

        return Pause(view, OperationStepKind.FreezePartition, blocker.ToDecision(view).Message);
    }

    // The partition is above all outdated servers: the updated ones keep the new template, and the others do not
    // change.
    private static OperationDecision Pause(OperationView view, OperationStepKind kind, string reason)
    {
        int partition = view.Pods.Where(view.IsPending).Select(pod => view.GetIndex(pod) + 1).DefaultIfEmpty(0).Max();
        OperationState state = view.State.WithPartition(partition) with { OnDeleteServer = null };
        return view.PlanWrite(kind, $"pause the rollout ({reason}) of", state, partition);
    }

    private static OperationDecision Delete(OperationView view, ObservedPod pod) =>
        ServerRolloutSteps.EnterPhase(
            view,
            pod,
            UpdateMethod.NewPod,
            ServerRolloutPhase.Applying,
            view.PlanPodDeletion(pod, "replace").Step!
        );
}
