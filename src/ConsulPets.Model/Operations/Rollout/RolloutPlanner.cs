namespace ConsulPets.Operations;

/// <summary>Decides the next step of a restart, an update, or an undo that has started.</summary>
internal static class RolloutPlanner
{
    public static OperationDecision Decide(OperationView view)
    {
        OperationState state = view.State;
        if (Borrowing.PauseMigration(view) is { } migration)
        {
            return OperationDecision.Do(migration);
        }

        if (state.TemplateHash is { } template && state.Written.TemplateHash != template)
        {
            // With OnDelete, the controller never records a completed rollout. Until it has done so, a Pod below the
            // partition gets a much older template.
            OperationState written = state with { Written = state.Written with { TemplateHash = template } };
            return (state.Borrowed.OnDelete ? HealthGates.ControllerIsCurrent(view)?.ToDecision(view) : null)
                ?? view.Write(OperationStepKind.WriteTemplate, "write the Pod template of", written);
        }

        // Before the controller is asked: an order must also be withdrawn if the controller has not seen it yet.
        if (PodReplacement.Ordered(view) is { } ordered)
        {
            return PodReplacement.WaitForOrder(view, ordered);
        }

        if (HealthGates.ControllerIsCurrent(view)?.ToDecision(view) is { } hold)
        {
            return hold;
        }

        if (
            state.TemplateHash is not null
            && view.IsStatefulSet
            && (view.Workload.UpdateRevision is null || view.Pets.Any(static pod => pod.Revision is null))
        )
        {
            return OperationDecision.Hold(
                OperationGate.Controller,
                "the controller has not reported the revisions of the Pods yet"
            );
        }

        if (state.Window is { } server)
        {
            return PodReplacement.ReplaceWithOnDelete(view, server);
        }

        if (state.Pets is { } servers)
        {
            return ServerRestart.Decide(view, servers);
        }

        if (FailedSteps.Rejection(view)?.ToDecision(view) is { } rejection)
        {
            return rejection;
        }

        if (
            ((view.IsStatefulSet ? LowerPartition(view) : RemovePredecessors(view)) ?? CanaryPlanner.Decide(view)) is
            { } first
        )
        {
            return first;
        }

        ObservedPod[] pending = [.. view.Pets.Where(pod => view.IsPending(pod) && !pod.Deleting)];
        return pending.Length == 0
            ? TurnPlanner.VerifyLast(view) ?? Finish(view)
            : ServingBaseline.Record(view, pending) ?? ServerOrder.Next(view, pending);
    }

    /// <summary>
    /// Lowers the partition behind servers that were updated in place. Otherwise, a lost Pod would return with the
    /// previous Consul on newer data.
    /// </summary>
    public static OperationDecision? LowerPartition(OperationView view)
    {
        WorkloadShape written = view.State.Written;
        if (
            !view.IsStatefulSet
            || view.State.TemplateHash is null
            || view.Workload.IsRolledOut
            || view.Pets.Count < written.Replicas
        )
        {
            return null;
        }

        ObservedPod[] updated =
        [
            .. view
                .Pets.Where(pod => view.Place(pod) < written.Partition)
                .TakeWhile(pod => !pod.Deleting && !view.IsPending(pod)),
        ];
        if (updated.LastOrDefault(pod => view.TurnOf(pod).Way != ChangeWay.NewPod) is not { } last)
        {
            return null;
        }

        // A server that was only reloaded or resized can return with the previous template, until it has proven the new
        // one.
        if (view.TurnOf(last).Way != ChangeWay.Restart && ServingGate.Check(view) is not null)
        {
            return null;
        }

        // A controller that has not seen the new label would replace the Pod.
        int index = view.Place(last);
        return view.Observation.CountedAsUpdated < view.Pets.Count(pod => !pod.Deleting && !view.IsPending(pod))
            ? OperationDecision.Hold(
                OperationGate.Controller,
                $"the controller has not noticed the new revision of {last.Name} yet"
            )
            : view.Write(
                OperationStepKind.LowerPartition,
                "record the progress in",
                view.State.WithPartition(index),
                index
            );
    }

    // A DaemonSet's Pod returns as another server, so the old one must leave Raft before the next server stops. Without
    // a leader, a stuck Pod comes first.
    private static OperationDecision? RemovePredecessors(OperationView view) =>
        view.Consul?.Leader is null && view.Pets.Any(pod => view.IsPending(pod) && view.CostsNothing(pod))
            ? null
            : DeadServerGate.Check(view)?.ToDecision(view);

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
            // A Pod that was lost between the first two writes got the old template, under a UID that the state does
            // not contain.
            return view.Write(
                OperationStepKind.AnnotateOperation,
                "update the remaining servers of",
                state with
                {
                    InitialPods = view.PodUids,
                }
            );
        }

        return Borrowing.ReturnStrategy(view)
            ?? view.Release($"All servers of '{set}' are updated{(state.StopsNoServer ? null : " and healthy")}.");
    }
}
