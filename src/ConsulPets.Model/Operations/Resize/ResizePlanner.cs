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
        int currentSize = view.Workload.Replicas;
        OperationDecision? prerequisite = HealthPreconditions.CheckControllerIsCurrent(view)?.ToDecision(view)
            ?? WaitForStoppingPod(view)
            ?? RestartSecondVoter(view, currentSize)
            ?? StartVoters(view);
        if (prerequisite is not null)
        {
            return prerequisite;
        }

        if (currentSize > 0 && DeadServerPrecondition.Check(view) is { } blocker)
        {
            return blocker.ToDecision(view);
        }

        if (view.Set.Claims.FirstOrDefault(claim => ShouldDeleteClaim(view, claim)) is { } volume)
        {
            // Only Consul can confirm that the server has left Raft.
            return HealthPreconditions.CheckConsulIsKnown(view)?.ToDecision(view)
                ?? OperationDecision.Execute(
                    new OperationStep(OperationStepKind.DeleteClaim, volume.Name, "delete the data volume")
                    {
                        Uid = volume.Uid,
                        Reason = "-VolumePolicy Delete",
                    }
                );
        }

        return currentSize.CompareTo(view.State.TargetReplicas) switch
        {
            0 => Finish(view, currentSize),
            > 0 => Shrink(view, currentSize),
            _ => Grow(view, currentSize),
        };
    }

    private static OperationDecision? WaitForStoppingPod(OperationView view)
    {
        ObservedPod? pod = view.Set.Pods.FirstOrDefault(candidate => !view.Pods.Contains(candidate));
        if (!view.IsPreconditionEnabled(PreconditionKind.DeadServer) || pod is null)
        {
            return null;
        }

        // With OrderedReady, Kubernetes removes no Pod while one before it is not ready.
        string reason = view.Pods.LastOrDefault(static other => !other.Ready) is { } unreadyPod
            ? $": {unreadyPod.Name} is not ready"
            : string.Empty;
        return OperationDecision.Wait(
            PreconditionKind.Pods,
            pod.Deleting ? $"{pod.Name} is stopping" : $"Kubernetes has not stopped {pod.Name} yet{reason}"
        );
    }

    // On a busy machine, the second-last server can stop before it has left Raft. The last one then has no quorum. The
    // stopped server still has its data, so it can return. If the set shrinks, it leaves again.
    private static OperationDecision? RestartSecondVoter(OperationView view, int currentSize)
    {
        int ordinal = view.Workload.FirstOrdinal + currentSize;
        string stoppedServer = Invariant($"{view.Workload.Name}-{ordinal}");
        bool involvesSecondServer = view.State.FromReplicas > 1 || view.State.TargetReplicas > 1;
        if (currentSize != 1 || view.State.StartedAgain || !involvesSecondServer)
        {
            return null;
        }

        if (
            !HasBoundClaim(view, ordinal)
            || LeaderDiagnosis.Diagnose(view.Set) is not { Loss: LeaderLoss.ServersCanReturn }
        )
        {
            return null;
        }

        var survivors = new Survivors(view.Set);
        if (survivors.Voters != 2 || !survivors.RecoverableServers.Contains(stoppedServer))
        {
            return null;
        }

        int nextSize = currentSize + 1;
        OperationState state = view.State.WithReplicas(nextSize) with { StartedAgain = true };
        return view.PlanWrite(
            OperationStepKind.SetReplicas,
            "start",
            state,
            nextSize,
            stoppedServer,
            "it stopped before it left Raft"
        );
    }

    // Starts all voters that somebody has stopped by scaling down. As in a resume, they have quorum only together.
    private static OperationDecision? StartVoters(OperationView view)
    {
        if (ResizeGoal.FindSizeThatRestoresQuorum(view, view.State.TargetReplicas) is not { } size)
        {
            return null;
        }

        return SetBootstrapExpect(view, view.State.TargetReplicas)
            ?? SetReplicas(
                view,
                size,
                "start the other voters of",
                view.Workload.Name,
                "they have quorum only together"
            );
    }

    private static bool HasBoundClaim(OperationView view, int ordinal) =>
        view.Set.Claims.Any(claim => claim is { Phase: "Bound", Deleting: false } && claim.Ordinal == ordinal);

    // Only volumes of servers that this operation has removed, only if the user asked for it, and never while a Pod
    // mounts them.
    private static bool ShouldDeleteClaim(OperationView view, ObservedClaim claim)
    {
        if (
            claim is not { Ordinal: { } ordinal, Deleting: false }
            || view.Workload.IncludesOrdinal(ordinal)
            || view.Set.Pods.Any(pod => pod.Claims.Contains(claim.Name))
        )
        {
            return false;
        }

        if (!view.IsPreconditionEnabled(PreconditionKind.NamedVolume))
        {
            return true;
        }

        OperationState state = view.State;
        if (state is not { Kind: OperationKind.Resize, Volumes: VolumePolicy.Delete })
        {
            return false;
        }

        int index = ordinal - view.Workload.FirstOrdinal;
        bool isOfRemovedServer = index >= state.TargetReplicas && index < state.FromReplicas;
        bool isConfirmed =
            view.Operation.ConfirmedClaims is null || view.Operation.ConfirmedClaims.Contains(claim.Name);
        bool isFromTemplate = view.Workload.ClaimTemplates.Any(template =>
            PodNaming.ParseClaimOrdinal(claim.Name, template, view.Workload.Name) == ordinal
        );
        return isOfRemovedServer && isConfirmed && isFromTemplate;
    }

    private static OperationDecision Shrink(OperationView view, int currentSize)
    {
        if (
            view.State.Kind == OperationKind.Suspend
            && AdmissionPreconditions.CheckNewPod(view)?.ToDecision(view) is { } rejection
        )
        {
            return rejection;
        }

        string effect =
            view.CountServersAtSize(0) > 0
                ? "the other servers of the Consul cluster keep running"
                : "Consul is unavailable until you resume the set";
        if (view.State is { Kind: OperationKind.Suspend, LeavesOnTerminate: false })
        {
            return OperationPreconditions.Check(view, ServerChange.Continue)?.ToDecision(view)
                ?? SetReplicas(view, 0, "stop all servers of", view.Workload.Name, effect);
        }

        string lastServer = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + currentSize - 1}");
        if (currentSize == 1)
        {
            return OperationPreconditions.Check(view, ServerChange.Continue)?.ToDecision(view)
                ?? SetReplicas(view, 0, "stop", lastServer, effect);
        }

        return OperationPreconditions.Check(view, ServerChange.Remove, view.LastPod)?.ToDecision(view)
            ?? SetReplicas(view, currentSize - 1, "stop", lastServer, null);
    }

    private static OperationDecision Grow(OperationView view, int currentSize)
    {
        int target = view.State.TargetReplicas;
        if (AdmissionPreconditions.CheckNewServer(view)?.ToDecision(view) is { } rejection)
        {
            return rejection;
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
            && !DataLossRules.HasData(view.Set, view.Workload.FirstOrdinal)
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

        string nextServer = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + currentSize}");

        // If the next server is a voter that somebody has stopped by scaling down, the preconditions would wait for it
        // forever.
        IReadOnlyList<ObservedPeer> peers = view.Consul?.Peers ?? [];
        bool isUnhealthyVoter = peers.Any(peer =>
            peer.IsVoter && peer.Name == nextServer && !view.Consul!.IsHealthy(peer.Id)
        );
        bool restoresVoter = isUnhealthyVoter && HasBoundClaim(view, view.Workload.FirstOrdinal + currentSize);
        if (
            currentSize > 0
            && !restoresVoter
            && OperationPreconditions.Check(view, ServerChange.Continue) is { } blocker
        )
        {
            return blocker.ToDecision(view);
        }

        string? reason = currentSize == 0 ? "it can lead without the others" : null;
        return SetBootstrapExpect(view, target) ?? SetReplicas(view, currentSize + 1, "start", nextServer, reason);
    }

    private static OperationDecision Finish(OperationView view, int currentSize)
    {
        string setName = view.Workload.Name;
        if (currentSize == 0)
        {
            // The annotation stays, because it contains the previous size.
            return OperationDecision.Done(
                $"'{setName}' is suspended. "
                    + $"To start its {Phrases.Count(view.State.FromReplicas, "server")} again, run: "
                    + new Suggestion.Resume().ToCommandText(view.Workload)
            );
        }

        if (OperationPreconditions.Check(view, ServerChange.Continue) is { } blocker)
        {
            return blocker.ToDecision(view);
        }

        if (SetBootstrapExpect(view, currentSize) is { } decision)
        {
            return decision;
        }

        if (view.Observation.Autopilot is not { } autopilot)
        {
            return OperationDecision.Wait(PreconditionKind.MinQuorum, "Autopilot did not report its MinQuorum");
        }

        int majority = RaftQuorum.Majority(view.CountVotersAtSize(currentSize));
        return autopilot.HasMinQuorum && autopilot.MinQuorum < majority
            ? view.PlanMinQuorum(
                majority,
                $"the majority of {Phrases.Count(view.CountVotersAtSize(currentSize), "server")}"
            )
            : view.PlanCompletion($"'{setName}' has {Phrases.Count(currentSize, "server")}. All are healthy.");
    }

    private static OperationDecision SetReplicas(
        OperationView view,
        int replicas,
        string action,
        string target,
        string? reason
    )
    {
        OperationState state = view.State.WithReplicas(replicas);

        // The write that stops an only server can also give its next Pod the start guard.
        if (view.Operation.TemplateHash is { } templateHash)
        {
            state = state with { WrittenShape = state.WrittenShape with { TemplateHash = templateHash } };
        }

        return view.PlanWrite(OperationStepKind.SetReplicas, action, state, replicas, target, reason);
    }

    // As many empty servers as bootstrap_expect elect a leader among themselves. If the set has more, they start a
    // second cluster while the others are down, and those then lose their data to it (seen on 1.8.7 and 1.22.0). So it
    // is raised before the set grows, and lowered after it has shrunk. Consul reads it only while a server has no data.
    private static OperationDecision? SetBootstrapExpect(OperationView view, int size)
    {
        int servers = view.CountServersAtSize(size);
        if (view.Observation.Bootstrap.Configured.All(value => value == servers))
        {
            return null;
        }

        return OperationDecision.Execute(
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
