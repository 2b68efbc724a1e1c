namespace ConsulPets.Operations;

/// <summary>
/// The rules for a rollout before the first election. The change can be what the election needs, and no server has data
/// or a vote to lose, so the rollout waits for a leader only after the last Pod.
/// </summary>
internal static class EmptySetRules
{
    public const string Reason = "no server has data, so no leader is needed";

    /// <summary>States the effect in the prompt.</summary>
    public static RolloutFinding GetFinding(OperationView view)
    {
        const string Note =
            "The set has neither data nor a leader, so the command replaces the Pods without waiting for a healthy "
            + "set. It keeps their volumes. If the servers elect a leader meanwhile, the usual checks apply to the "
            + "remaining servers.";
        bool replacesPods = view.IsEmptySet && !UpdateWithoutRestart.CanUpdateAllServers(view);
        return replacesPods ? new RolloutFinding { Notes = [Note] } : RolloutFinding.None;
    }

    /// <summary>Returns <see cref="OperationState.EmptyAt"/> for the next write.</summary>
    public static DateTimeOffset? FindEmptyTime(OperationView view)
    {
        if (view.IsEmptySet)
        {
            return view.Set.ObservedAt;
        }

        return view.AwaitsFirstLeader ? view.Observation.State!.EmptyAt : null;
    }

    /// <summary>
    /// Returns a step that helps the remaining Pods to start, after all outdated Pods are gone. Null if there is none.
    /// </summary>
    public static OperationDecision? StartRemainingPods(OperationView view)
    {
        if (!view.AwaitsFirstLeader || view.State.TemplateHash is null || view.Pods.Any(static pod => pod.Deleting))
        {
            return null;
        }

        // Below the partition, Kubernetes creates a Pod from the previous template.
        if (view.State.WrittenShape.Partition > 0)
        {
            OperationState state = view.State.WithPartition(0);
            return view.PlanWrite(OperationStepKind.LowerPartition, "record the progress in", state, 0);
        }

        if (view.Pods.FirstOrDefault(pod => WasKeptFromNode(view, pod)) is not { } waitingPod)
        {
            return null;
        }

        return OperationPreconditions.Check(view, ServerChange.ReplaceStuck, waitingPod)?.ToDecision(view)
            ?? view.PlanPodDeletion(waitingPod, "replace");
    }

    /// <summary>
    /// Returns whether only the Pods can show the result. The first ACL token needs a leader, and HashiCorp's chart
    /// creates it only after the pause of its rollout.
    /// </summary>
    public static bool LacksFirstToken(OperationView view) =>
        view.State.EmptyAt is not null
        && ConsulPreconditions.Check(view.Set)?.ErrorId
            is ErrorId.ConsulResultsFiltered
                or ErrorId.ConsulPermissionDenied;

    public static Blocker? CheckServersHaveLeader(OperationView view)
    {
        if (view.Pods.FirstOrDefault(static pod => !pod.Ready) is { } unreadyPod)
        {
            return Blocker.Wait(PreconditionKind.Pods, PetSetHealth.DescribeUnreadyPod(unreadyPod));
        }

        bool haveAllLeader =
            view.Pods.Count == view.Workload.Replicas
            && view.Consul is { HasLeader: true }
            && view.Set.Servers.All(static server => server.Leader is not null);
        return haveAllLeader ? null : Blocker.Wait(PreconditionKind.KnownState, "not every server has a leader yet");
    }

    // The scheduler can take five minutes to try a Pod again that the anti-affinity of an outdated Pod has rejected. A
    // Pod that is younger than all Pods with a node has not met an outdated Pod.
    private static bool WasKeptFromNode(OperationView view, ObservedPod pod) =>
        pod.Node is null
        && OperationView.IsStuck(pod)
        && view.Set.ObservedAt - pod.Created >= OperationView.ConfirmationInterval
        && view.Pods.Any(other => other.Node is not null && other.Created >= pod.Created);
}
