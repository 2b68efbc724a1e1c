namespace ConsulPets.Operations;

/// <summary>Decides the next step of a restart, an update, or an undo that has started.</summary>
internal static class RolloutPlanner
{
    public static OperationDecision Decide(OperationView view)
    {
        OperationState state = view.State;
        if (TemporarySettings.PauseMigration(view) is { } migration)
        {
            return OperationDecision.Execute(migration);
        }

        if (state.TemplateHash is { } template && state.WrittenShape.TemplateHash != template)
        {
            // With OnDelete, the controller never records a completed rollout. Until it has done so, a Pod below the
            // partition gets a much older template.
            if (state.OriginalSettings.OnDelete && HealthPreconditions.CheckControllerIsCurrent(view) is { } blocker)
            {
                return blocker.ToDecision(view);
            }

            OperationState nextState = state with
            {
                WrittenShape = state.WrittenShape with { TemplateHash = template },
            };
            return view.PlanWrite(OperationStepKind.WriteTemplate, "write the Pod template of", nextState);
        }

        // This precedes the wait for the controller, because an unsafe replacement must also be canceled if the
        // controller has not seen the lower partition yet.
        if (PodReplacement.FindPodBeingReplaced(view) is { } replacedPod)
        {
            return PodReplacement.WaitForController(view, replacedPod);
        }

        if (HealthPreconditions.CheckControllerIsCurrent(view)?.ToDecision(view) is { } wait)
        {
            return wait;
        }

        bool lacksRevisions = view.Workload.UpdateRevision is null || view.Pods.Any(static pod => pod.Revision is null);
        if (state.TemplateHash is not null && view.IsStatefulSet && lacksRevisions)
        {
            return OperationDecision.Wait(
                PreconditionKind.Controller,
                "waiting for Kubernetes to list the outdated servers"
            );
        }

        if (state.OnDeleteServer is { } server)
        {
            return PodReplacement.ReplaceWithOnDelete(view, server);
        }

        if (state.NamedServers is { } servers)
        {
            return ServerRestart.Decide(view, servers);
        }

        if (FailedSteps.CheckRejection(view)?.ToDecision(view) is { } rejection)
        {
            return rejection;
        }

        OperationDecision? cleanup = view.IsStatefulSet ? LowerPartition(view) : RemoveReplacedServers(view);
        if (cleanup is not null)
        {
            return cleanup;
        }

        if (CanaryPlanner.Decide(view) is { } canaryDecision)
        {
            return canaryDecision;
        }

        ObservedPod[] pendingPods = [.. view.Pods.Where(pod => view.IsPending(pod) && !pod.Deleting)];
        if (pendingPods.Length == 0)
        {
            return EmptySetRules.StartRemainingPods(view) ?? ServerRolloutPlanner.VerifyLast(view) ?? Finish(view);
        }

        return ServingBaseline.Record(view, pendingPods) ?? ServerOrder.Decide(view, pendingPods);
    }

    /// <summary>
    /// Lowers the partition behind servers that were updated in place. Otherwise, a lost Pod would return with the
    /// previous Consul on newer data.
    /// </summary>
    public static OperationDecision? LowerPartition(OperationView view)
    {
        WorkloadShape writtenShape = view.State.WrittenShape;
        if (
            !view.IsStatefulSet
            || view.State.TemplateHash is null
            || view.Workload.IsRolledOut
            || view.Pods.Count < writtenShape.Replicas
        )
        {
            return null;
        }

        ObservedPod[] updatedPods =
        [
            .. view
                .Pods.Where(pod => view.GetIndex(pod) < writtenShape.Partition)
                .TakeWhile(pod => !pod.Deleting && !view.IsPending(pod)),
        ];
        if (updatedPods.LastOrDefault(pod => view.GetProgress(pod).Method != UpdateMethod.NewPod) is not { } lowestPod)
        {
            return null;
        }

        // A server that was only reloaded or resized can return with the previous template, until it has proven the new
        // one.
        if (view.GetProgress(lowestPod).Method != UpdateMethod.Restart && ServingPrecondition.Check(view) is not null)
        {
            return null;
        }

        // A controller that has not seen the new label would replace the Pod.
        int updatedCount = view.Pods.Count(pod => !pod.Deleting && !view.IsPending(pod));
        if (view.Observation.CountedAsUpdated is { } reportedCount && reportedCount < updatedCount)
        {
            return OperationDecision.Wait(
                PreconditionKind.Controller,
                $"{lowestPod.Name} is getting the update (waiting for Kubernetes)"
            );
        }

        int index = view.GetIndex(lowestPod);
        return view.PlanWrite(
            OperationStepKind.LowerPartition,
            "record the progress in",
            view.State.WithPartition(index),
            index
        );
    }

    // A DaemonSet's Pod returns as another server, so the old one must leave Raft before the next server stops. Without
    // a leader, a stuck Pod comes first.
    private static OperationDecision? RemoveReplacedServers(OperationView view)
    {
        bool hasLeader = view.Consul?.Leader is not null;
        bool hasStuckPod = view.Pods.Any(pod => view.IsPending(pod) && view.CanReplaceStuckPod(pod));
        if (view.AwaitsFirstLeader || (!hasLeader && hasStuckPod))
        {
            return null;
        }

        return DeadServerPrecondition.Check(view)?.ToDecision(view);
    }

    private static OperationDecision Finish(OperationView view)
    {
        OperationState state = view.State;
        string setName = view.Workload.Name;
        if (state.TemplateHash is null)
        {
            return view.PlanCompletion($"All servers of '{setName}' are restarted and healthy.");
        }

        if (
            !view.IsStatefulSet
            && view.Workload.UpdatedPods is { } updatedCount
            && updatedCount < view.Workload.Replicas
        )
        {
            // A Pod that was lost between the first two writes got the old template, under a UID that the state does
            // not contain.
            return view.PlanWrite(
                OperationStepKind.AnnotateOperation,
                "update the remaining servers of",
                state with
                {
                    InitialPods = view.PodUids,
                }
            );
        }

        string result = state.StopsNoServer ? "updated" : "updated and healthy";
        return TemporarySettings.RestoreStrategy(view)
            ?? view.PlanCompletion($"All servers of '{setName}' are {result}.");
    }
}
