using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Decides the next step of a resize, a suspend, or a resume that has started. Servers are added and removed one at a
/// time.
/// </summary>
/// <remarks>
/// Servers that leave Raft when they stop (<c>leave_on_terminate</c>) are suspended one at a time. The first server
/// stops last. Its Raft configuration then contains only itself, so it can lead at once when it returns, and the others
/// join it. If all stopped together, each disk would hold another configuration. Other servers keep the full
/// configuration on every disk, and are stopped and started together. One by one, they would lose quorum on the way.
/// </remarks>
internal static class ResizePlanner
{
    public static OperationDecision Decide(OperationView view)
    {
        int now = view.Workload.Replicas;
        OperationDecision? first = HealthGates.ControllerIsCurrent(view)?.ToDecision(view)
            ?? WaitForStoppingPod(view)
            ?? StartAgain(view, now)
            ?? StartVoters(view)
            ?? (now > 0 ? DeadServerGate.Check(view)?.ToDecision(view) : null);
        if (first is not null)
        {
            return first;
        }

        if (view.Set.Claims.FirstOrDefault(claim => IsToDelete(view, claim)) is { } volume)
        {
            // Only Consul can confirm that the server has left Raft.
            return HealthGates.ConsulIsKnown(view)?.ToDecision(view)
                ?? OperationDecision.Do(
                    new OperationStep(OperationStepKind.DeleteClaim, volume.Name, "delete the data volume")
                    {
                        Uid = volume.Uid,
                        Reason = "-VolumePolicy Delete",
                    }
                );
        }

        return now.CompareTo(view.State.TargetReplicas) switch
        {
            0 => Finish(view, now),
            > 0 => Shrink(view, now),
            _ => Grow(view, now),
        };
    }

    private static OperationDecision? WaitForStoppingPod(OperationView view)
    {
        if (
            !view.Guards(OperationGate.DeadServer)
            || view.Set.Pods.FirstOrDefault(pod => !view.Pets.Contains(pod)) is not { } pod
        )
        {
            return null;
        }

        // With OrderedReady, Kubernetes removes no Pod while one before it is not ready.
        string reason = view.Pets.LastOrDefault(static other => !other.Ready) is { } unready
            ? $": {unready.Name} is not ready"
            : string.Empty;
        return OperationDecision.Hold(
            OperationGate.Pods,
            pod.Deleting ? $"{pod.Name} is stopping" : $"Kubernetes has not stopped {pod.Name} yet{reason}"
        );
    }

    // On a busy machine, the second-last server can stop before it has left Raft. The last one then has no quorum. The
    // stopped server still has its data, so it can return. If the set shrinks, it leaves again.
    private static OperationDecision? StartAgain(OperationView view, int now)
    {
        int ordinal = view.Workload.FirstOrdinal + now;
        string stopped = Invariant($"{view.Workload.Name}-{ordinal}");
        return
            view.State is { StartedAgain: false } and ({ FromReplicas: > 1 } or { TargetReplicas: > 1 })
            && now == 1
            && view.Set.Claims.Any(claim => claim is { Phase: "Bound", Deleting: false } && claim.Ordinal == ordinal)
            && LeaderDiagnosis.Of(view.Set) is { Loss: LeaderLoss.ServersCanReturn }
            && new Survivors(view.Set) is { Voters: 2 } survivors
            && survivors.CanReturn.Contains(stopped)
            ? view.Write(
                OperationStepKind.SetReplicas,
                "start",
                (view.State with { StartedAgain = true }).WithReplicas(now + 1),
                now + 1,
                stopped,
                "it stopped before it left Raft"
            )
            : null;
    }

    // As in a resume, they have quorum only together.
    private static OperationDecision? StartVoters(OperationView view) =>
        ResizeGoal.SizeWithVoters(view, view.State.TargetReplicas) is { } size
            ? SetBootstrapExpect(view, view.State.TargetReplicas)
                ?? SetReplicas(
                    view,
                    size,
                    "start the other voters of",
                    view.Workload.Name,
                    "they have quorum only together"
                )
            : null;

    // Only volumes of servers that this operation has removed, only if the user asked for it, and never while a Pod
    // mounts them.
    private static bool IsToDelete(OperationView view, ObservedClaim claim)
    {
        if (
            claim is not { Ordinal: { } ordinal, Deleting: false }
            || view.Workload.Wants(ordinal)
            || view.Set.Pods.Any(pod => pod.Claims.Contains(claim.Name))
        )
        {
            return false;
        }

        OperationState state = view.State;
        bool isNamed =
            state is { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete }
            && ordinal >= view.Workload.FirstOrdinal + state.TargetReplicas
            && ordinal < view.Workload.FirstOrdinal + state.FromReplicas
            && view.Operation.ConfirmedClaims?.Contains(claim.Name) != false
            && view.Workload.ClaimTemplates.Any(template =>
                PetName.ClaimOrdinal(claim.Name, template, view.Workload.Name) == ordinal
            );
        return isNamed || !view.Guards(OperationGate.NamedVolume);
    }

    private static OperationDecision Shrink(OperationView view, int now)
    {
        if (
            view.State.Kind == OperationKind.Suspend
            && AdmissionGates.PodIsAccepted(view)?.ToDecision(view) is { } rejected
        )
        {
            return rejected;
        }

        string effect =
            view.ServersWith(0) > 0
                ? "the other servers of the Consul cluster keep running"
                : "Consul is unavailable until you resume the set";
        if (view.State is { Kind: OperationKind.Suspend, LeavesOnTerminate: false })
        {
            return OperationGates.Check(view, ServerChange.Continue)?.ToDecision(view)
                ?? SetReplicas(view, 0, "stop all servers of", view.Workload.Name, effect);
        }

        string last = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + now - 1}");
        return now == 1
            ? OperationGates.Check(view, ServerChange.Continue)?.ToDecision(view)
                ?? SetReplicas(view, 0, "stop", last, effect)
            : OperationGates.Check(view, ServerChange.Remove, view.LastPet)?.ToDecision(view)
                ?? SetReplicas(view, now - 1, "stop", last, null);
    }

    private static OperationDecision Grow(OperationView view, int now)
    {
        int target = view.State.TargetReplicas;
        if (AdmissionGates.NewServerIsAccepted(view)?.ToDecision(view) is { } rejected)
        {
            return rejected;
        }

        if (view.State is { Kind: OperationKind.Resume, LeavesOnTerminate: false })
        {
            // These servers are still in the Raft configuration, so they have quorum only together.
            return SetBootstrapExpect(view, target)
                ?? SetReplicas(
                    view,
                    target,
                    "start all servers of",
                    view.Workload.Name,
                    "they have quorum only together"
                );
        }

        if (
            view.State.Kind == OperationKind.Resume
            && view.Consul is not { HasLeader: true }
            && !LastCopy.HasData(view.Set, view.Workload.FirstOrdinal)
        )
        {
            return SetReplicas(
                view,
                target,
                "start all servers of",
                view.Workload.Name,
                "the first server has no data, so it cannot lead alone"
            );
        }

        string next = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + now}");

        // A voter that somebody has scaled away is the one that the gates would wait for.
        bool isMissed =
            view.Consul?.Peers?.Any(peer => peer.IsVoter && peer.Name == next && !view.Consul.IsHealthy(peer.Id))
                == true
            && view.Set.Claims.Any(claim =>
                claim is { Phase: "Bound", Deleting: false } && claim.Ordinal == view.Workload.FirstOrdinal + now
            );
        return (now > 0 && !isMissed ? OperationGates.Check(view, ServerChange.Continue)?.ToDecision(view) : null)
            ?? SetBootstrapExpect(view, target)
            ?? SetReplicas(view, now + 1, "start", next, now == 0 ? "it can lead without the others" : null);
    }

    private static OperationDecision Finish(OperationView view, int now)
    {
        string set = view.Workload.Name;
        if (now == 0)
        {
            // The annotation stays, because it contains the previous size.
            return OperationDecision.Done(
                $"'{set}' is suspended. To start its {Phrases.Count(view.State.FromReplicas, "server")} again, run: "
                    + new Suggestion.Resume().Text(view.Workload)
            );
        }

        if (
            (OperationGates.Check(view, ServerChange.Continue)?.ToDecision(view) ?? SetBootstrapExpect(view, now)) is
            { } next
        )
        {
            return next;
        }

        if (view.Observation.Autopilot is not { } autopilot)
        {
            return OperationDecision.Hold(OperationGate.MinQuorum, "Autopilot did not report its MinQuorum");
        }

        int majority = RaftQuorum.Majority(view.VotersWith(now));
        return autopilot.HasMinQuorum && autopilot.MinQuorum < majority
            ? view.SetMinQuorum(majority, $"the majority of {Phrases.Count(view.VotersWith(now), "server")}")
            : view.Release($"'{set}' has {Phrases.Count(now, "server")}. All are healthy.");
    }

    private static OperationDecision SetReplicas(
        OperationView view,
        int replicas,
        string action,
        string target,
        string? reason
    ) => view.Write(OperationStepKind.SetReplicas, action, view.State.WithReplicas(replicas), replicas, target, reason);

    // As many empty servers as bootstrap_expect elect a leader among themselves. If the set has more, they start a
    // second cluster while the others are down, and those then lose their data to it (seen on 1.8.7 and 1.22.0). So it
    // is raised before the set grows, and lowered after it has shrunk. Consul reads it only while a server has no data.
    private static OperationDecision? SetBootstrapExpect(OperationView view, int size)
    {
        int servers = view.ServersWith(size);
        return view.Observation.Bootstrap.Configured.All(value => value == servers)
            ? null
            : OperationDecision.Do(
                new OperationStep(
                    OperationStepKind.SetBootstrapExpect,
                    view.Workload.Name,
                    Invariant($"set bootstrap_expect to {servers} for")
                )
                {
                    Number = servers,
                    Reason = "so that new servers cannot start a second cluster",
                }
            );
    }
}
