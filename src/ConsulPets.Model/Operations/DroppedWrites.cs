namespace ConsulPets.Operations;

/// <summary>
/// Plans the steps that keep unguarded servers from dropping writes, and those that bring the writes back.
/// </summary>
internal static class DroppedWrites
{
    // A server that has left Raft and still runs after this time counts as hung in its shutdown.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Replaces a server that has left Raft for its restart, but does not end. Consul hangs if it shuts down while it
    /// applies its log.
    /// </summary>
    public static OperationDecision? ReplaceHangingServer(OperationView view)
    {
        ObservedPod? hangingPod = view.Pods.FirstOrDefault(pod =>
            IsStuckInShutdown(view, pod) && HasLeftRaft(view, pod)
        );
        if (hangingPod is null)
        {
            return null;
        }

        PlanRefusal? rejection = AdmissionPreconditions.FindPodRejection(view);
        return rejection is not null
            ? OperationDecision.Refuse(rejection)
            : view.PlanPodDeletion(hangingPod, "replace the hanging server");
    }

    /// <summary>
    /// Adds a snapshot to a step after which servers can apply their logs before their start is complete.
    /// </summary>
    public static OperationDecision WithSnapshots(OperationDecision decision, OperationView view)
    {
        if (decision.Step is not { } step || view.Observation.DataComparison is not { } data)
        {
            return decision;
        }

        bool canHaveMeshData = data.HasMeshData || data.SkipReason is not null;
        if (!canHaveMeshData)
        {
            return decision;
        }

        // A server that elects itself, or that starts together with all others, cannot be compared with one that kept
        // running.
        IEnumerable<ObservedPod> stoppingPods = step.Kind switch
        {
            OperationStepKind.SetReplicas when step.Number == 0 => view.Pods,
            OperationStepKind.RestartInPlace => view.Pods.Where(pod => pod.Name == step.Target),
            OperationStepKind.DeletePod or OperationStepKind.SetPartition when view.IsOnlyServer => view.Pods.Where(
                pod => pod.Name == step.Target
            ),
            _ => [],
        };

        string[] servers =
        [
            .. stoppingPods.Where(pod => NeedsSnapshot(view, data, step, pod)).Select(static pod => pod.Name),
        ];
        return servers.Length == 0 ? decision : OperationDecision.Execute(step with { SnapshotsFirst = servers });
    }

    /// <summary>Returns the step in which a server leaves the cluster and restarts, to apply its log again.</summary>
    public static OperationDecision Rejoin(OperationView view, ObservedPod pod, string reason)
    {
        Dictionary<string, int> rejoins = view.State.Rejoins?.ToDictionary() ?? [];
        rejoins[pod.Uid] = pod.Restarts;

        // A server that still lacks the change keeps its phase.
        ServerProgress progress = view.GetProgress(pod);
        if (progress.IsChangeApplied)
        {
            progress = progress with { Phase = ServerRolloutPhase.Rejoining };
        }

        IEnumerable<ServerProgress> otherRollouts = view.State.ServerRollouts.Where(other =>
            other.Server != progress.Server
        );
        OperationState state = view.State with { Rejoins = rejoins, ServerRollouts = [.. otherRollouts, progress] };

        // A DaemonSet's new Pod has a new server. If that Pod is lost now, the operation must remove its server too.
        if (!view.IsStatefulSet && view.FindNodeId(pod) is { } nodeId)
        {
            state = state with { InitialServers = [.. state.InitialServers.Union([nodeId])] };
        }

        var step = new OperationStep(OperationStepKind.Rejoin, pod.Name, "reload the Raft log of")
        {
            Uid = pod.Uid,
            Number = pod.Restarts,
            Reason = $"it leaves the cluster and restarts, because {reason}",
            State = state,
        };
        return OperationDecision.Execute(step);
    }

    private static bool NeedsSnapshot(OperationView view, DataComparison data, OperationStep step, ObservedPod pod)
    {
        if (view.WasStartGuarded(pod) && view.NewPodsHaveStartGuard)
        {
            return false;
        }

        // With its first guard, the server applies its log completely, including the writes that it has dropped before.
        if (!pod.HasStartGuard && view.NewPodsHaveStartGuard && step.Kind != OperationStepKind.RestartInPlace)
        {
            return false;
        }

        // A snapshot would make a gap in the data permanent.
        if (data.Differs(pod.Name))
        {
            return false;
        }

        // If a gap cannot be ruled out, the next start is the greater risk, unless the server has differed before.
        return data.ComparedServers.Contains(pod.Name)
            || (data.SkipReason is not null && !HasDifferedBefore(view, pod));
    }

    private static bool HasDifferedBefore(OperationView view, ObservedPod pod) =>
        view.State.Rejoins is { } rejoins && rejoins.ContainsKey(pod.Uid);

    private static bool IsStuckInShutdown(OperationView view, ObservedPod pod)
    {
        if (view.Observation.State is not { } state || !state.IsRejoining(pod))
        {
            return false;
        }

        bool isOverdue = pod.ReadyChanged is { } unreadySince && view.Set.ObservedAt - unreadySince >= ShutdownTimeout;
        return pod is { Running: true, Ready: false, Deleting: false } && isOverdue;
    }

    private static bool HasLeftRaft(OperationView view, ObservedPod pod)
    {
        if (view.Consul is not { Leader: not null, Peers: { } peers })
        {
            return false;
        }

        if (view.FindNodeId(pod) is { } nodeId)
        {
            return view.Matcher.FindPeer(nodeId) is null;
        }

        // Without an ID, the server has left if each peer belongs to another Pod.
        return peers.All(peer => view.Pods.Any(other => view.FindNodeId(other) == peer.Id));
    }
}
