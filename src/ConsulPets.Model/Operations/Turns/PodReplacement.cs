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
    /// <summary>Returns the first step for a server that has passed all gates.</summary>
    public static OperationStep Step(OperationView view, ObservedPod pod)
    {
        OperationState state = view.State;
        if (view.DeletesPods)
        {
            return view.Delete(pod, state.TemplateHash is null ? "restart" : "replace").Step!;
        }

        int index = view.Place(pod);
        return view.Pets.Any(other => view.IsPending(other) && view.Place(other) > index)
            ? new(OperationStepKind.SetOnDelete, pod.Name, "prepare to replace")
            {
                State = state.WithOnDelete() with { Window = pod.Name },
            }
            : new(OperationStepKind.SetPartition, pod.Name, "replace")
            {
                State = state.WithPartition(index),
                Number = index,
            };
    }

    /// <summary>Withdraws an order to the controller if the server must not be replaced now.</summary>
    /// <param name="except">The server that restarts anyway.</param>
    public static OperationDecision? Withdraw(OperationView view, string? except = null) =>
        view.Guards(OperationGate.Withdraw)
        && Ordered(view) is { Deleting: false } pod
        && pod.Name != except
        && TurnGates.CheckStop(view, pod) is { } reason
            ? Pause(view, OperationStepKind.FreezePartition, reason.ToDecision(view).Message)
            : null;

    /// <summary>Returns the Pod that the controller was told to replace.</summary>
    public static ObservedPod? Ordered(OperationView view) =>
        view.IsStatefulSet && view.State is { TemplateHash: not null, Written.OnDelete: false }
            ? view.Pets.FirstOrDefault(pod => view.IsPending(pod) && view.Place(pod) >= view.State.Written.Partition)
            : null;

    public static OperationDecision WaitForOrder(OperationView view, ObservedPod pod)
    {
        if (pod.Deleting)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"{pod.Name} is stopping");
        }

        if (Withdraw(view) is { } withdrawal)
        {
            return withdrawal;
        }

        // The controller waits for a Pod that cannot become ready: always with OrderedReady, and from Kubernetes 1.35
        // on with Parallel (kubernetes#67250, prometheus-operator#8205). It also waits for the minReadySeconds of the
        // previous Pod, whose vote the gates have seen already.
        return
            OperationView.IsStuck(pod)
            || pod.HangsInShutdown(view.Set.Taken)
            || view.Workload is { WaitsOnlyForVote: true, ControllerIsCurrent: true }
            ? Delete(view, pod)
            : OperationDecision.Hold(OperationGate.Controller, $"the controller has not replaced {pod.Name} yet");
    }

    public static OperationDecision ReplaceWithOnDelete(OperationView view, string server)
    {
        if (view.Pets.FirstOrDefault(pod => pod.Name == server) is not { } pod)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"the controller has not recreated {server} yet");
        }

        if (!view.IsPending(pod))
        {
            return Pause(view, OperationStepKind.SetPartition, $"{server} is updated");
        }

        if (pod.Deleting)
        {
            return OperationDecision.Hold(OperationGate.Controller, $"{server} is stopping");
        }

        return TurnGates.CheckStop(view, pod) is { } reason
            ? Pause(view, OperationStepKind.FreezePartition, reason.ToDecision(view).Message)
            : Delete(view, pod);
    }

    // The partition is above all outdated servers: the updated ones keep the new template, and the others do not
    // change.
    private static OperationDecision Pause(OperationView view, OperationStepKind kind, string reason)
    {
        int partition = view.Pets.Where(view.IsPending).Select(pod => view.Place(pod) + 1).DefaultIfEmpty(0).Max();
        return view.Write(
            kind,
            $"pause the rollout ({reason}) of",
            view.State.WithPartition(partition) with
            {
                Window = null,
            },
            partition
        );
    }

    private static OperationDecision Delete(OperationView view, ObservedPod pod) =>
        TurnSteps.Enter(view, pod, ChangeWay.NewPod, TurnPhase.Applying, view.Delete(pod, "replace").Step!);
}
