namespace ConsulPets.Operations;

/// <summary>
/// Plans the steps that keep unguarded servers from dropping writes, and those that bring the writes back.
/// </summary>
internal static class DroppedWrites
{
    private static readonly TimeSpan LongestShutdown = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Replaces a server that has left Raft for its restart, but does not end. Consul hangs if it shuts down while it
    /// applies its log.
    /// </summary>
    public static OperationDecision? ReplaceHanging(OperationView view)
    {
        ObservedPod? hanging = view.Pets.FirstOrDefault(pod =>
            view.Observation.State?.Rejoins?.GetValueOrDefault(pod.Uid, -1) == pod.Restarts
            && pod is { Running: true, Ready: false, Deleting: false }
            && view.Set.Taken - pod.ReadyChanged >= LongestShutdown
            && view.Consul is { Leader: not null, Peers: { } peers }
            && (
                view.IdOf(pod) is { } id
                    ? view.Matcher.Peer(id) is null
                    : peers.All(peer => view.Pets.Any(other => view.IdOf(other) == peer.Id))
            )
        );
        if (hanging is null)
        {
            return null;
        }

        PlanRefusal? rejection = AdmissionGates.FindPodRejection(view);
        return rejection is not null
            ? OperationDecision.Refuse(rejection)
            : view.Delete(hanging, "replace the hanging server");
    }

    /// <summary>
    /// Adds a snapshot to a step after which servers can apply their logs before their start is complete.
    /// </summary>
    public static OperationDecision WithSnapshots(OperationDecision planned, OperationView view)
    {
        if (
            planned.Step is not { } step
            || view.Observation.Data is not { } data
            || (data.Obstacle is null && !data.HasMeshData)
        )
        {
            return planned;
        }

        // A server that elects itself, or that starts together with all others, cannot be compared with one that kept
        // running.
        IEnumerable<ObservedPod> stopping = step.Kind switch
        {
            OperationStepKind.SetReplicas when step.Number == 0 => view.Pets,
            OperationStepKind.RestartInPlace => view.Pets.Where(pod => pod.Name == step.Target),
            OperationStepKind.DeletePod or OperationStepKind.SetPartition when view.IsOnlyServer => view.Pets.Where(
                pod => pod.Name == step.Target
            ),
            _ => [],
        };

        // A snapshot would make a gap permanent. If that is unknown, the next start is the greater risk, unless the
        // server has differed before.
        string[] whole =
        [
            .. from pod in stopping
            where !(view.IsGuarded(pod) && view.NewPodsHaveGuard) && !data.Differs(pod.Name)
            where
                data.Compared.Contains(pod.Name)
                || (data.Obstacle is not null && view.State.Rejoins?.ContainsKey(pod.Uid) != true)
            select pod.Name,
        ];
        return whole.Length == 0 ? planned : OperationDecision.Do(step with { SnapshotsFirst = whole });
    }

    /// <summary>Returns the step in which a server leaves the cluster and restarts, to apply its log again.</summary>
    public static OperationDecision Rejoin(OperationView view, ObservedPod pod, string reason)
    {
        Dictionary<string, int> rejoins = view.State.Rejoins?.ToDictionary() ?? [];
        rejoins[pod.Uid] = pod.Restarts;

        // A server that still lacks the change keeps its phase.
        ServerTurn turn = view.TurnOf(pod);
        if (turn.HasChange)
        {
            turn = turn with { Phase = TurnPhase.Rejoining };
        }

        IEnumerable<ServerTurn> otherTurns = view.State.Turns.Where(other => other.Server != turn.Server);
        var step = new OperationStep(OperationStepKind.Rejoin, pod.Name, "reload the Raft log of")
        {
            Uid = pod.Uid,
            Number = pod.Restarts,
            Reason = $"it leaves the cluster and restarts, because {reason}",
            State = view.State with { Rejoins = rejoins, Turns = [.. otherTurns, turn] },
        };
        return OperationDecision.Do(step);
    }
}
