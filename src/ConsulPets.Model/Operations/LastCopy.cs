using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Keeps an operation from ending the last copy of the data. It judges each step that deletes Pods, so it also notices
/// a claim that is marked for deletion after the prompt. -Force does not skip it.
/// </summary>
internal static class LastCopy
{
    /// <summary>Returns the refusal that replaces a planned decision. Null if the data is safe.</summary>
    public static OperationDecision? Before(OperationDecision planned, OperationView view)
    {
        PlanRefusal? refusal = (view.Operation.Kind, planned.Step) switch
        {
            (_, null) => null,
            (OperationKind.Resume, _) => IsGone(view) && !view.Operation.Waivers.Limits
                ? OfResume(view.Workload, view.Operation.Replicas)
                : null,
            (OperationKind.Suspend, { } step) => OfSuspend(view, step),
            (_, { } step) => Deleted(view, step)
                .Select(pod => OfNewPod(view, pod))
                .FirstOrDefault(static found => found is not null),
        };
        return refusal is null ? null : OperationDecision.Refuse(refusal);
    }

    /// <summary>Returns what the user must know about a loss that is not refused.</summary>
    public static RolloutFinding Finding(OperationView view)
    {
        if (view.Operation.Kind == OperationKind.Resume && IsGone(view))
        {
            return new()
            {
                Risks =
                [
                    $"The volumes of '{view.Workload.Name}' are gone, so its servers start without data. "
                        + "Restore a snapshot afterward.",
                ],
            };
        }

        return view is { IsOnlyServer: true, Pets: [{ KeepsData: false }], Operation.Kind: not OperationKind.Resize }
            ? new()
            {
                Notes =
                [
                    "The only server has no volume. If it gets a new Pod, all data is lost. "
                        + "To keep a copy, run Save-ConsulSnapshot first.",
                ],
            }
            : RolloutFinding.None;
    }

    /// <summary>Returns whether a server has a claim that stays, and does not report that the claim is empty.</summary>
    public static bool HasData(PetSetObservation set, int ordinal) =>
        set.Claims.Any(claim => claim.Ordinal == ordinal && !claim.Deleting)
        && !set.Servers.Any(server => server.Pod == Invariant($"{set.Workload.Name}-{ordinal}") && !server.HasData);

    /// <summary>Returns whether a set that should have volumes has neither a leader nor a volume with data.</summary>
    public static bool HasLostVolumes(PetSetObservation set) =>
        set is { Workload.ClaimTemplates.Count: > 0, ClaimsRefusal: null, Consul: not { HasLeader: true } }
        // With this policy, a user who scales the set to zero asks for the deletion.
        && set.Workload is not { DeletesClaimsWhenScaled: true, HasOperation: false }
        && !set.Servers.Any(static server => server.HasData)
        && !set.Claims.Any(claim => claim.Ordinal is { } ordinal && HasData(set, ordinal));

    /// <summary>Refuses a start that deletes the last copy of the data, if the Pod template shows that.</summary>
    public static OperationDecision? RefuseWipingStart(OperationDecision planned, OperationView view)
    {
        if (
            EmptyReturn.EmptiedBy(view) is not { } container
            || view.Operation.Waivers.Harm
            || planned.Step is not { } step
        )
        {
            return null;
        }

        // An init container runs only in a new Pod.
        bool restarts =
            Deleted(view, step).Any()
            || (step.Kind == OperationStepKind.RestartInPlace && container == view.Pets[0].Container);
        bool resumes = view.Operation.Kind == OperationKind.Resume && view.Workload.Replicas == 0;
        return resumes || (restarts && view.IsOnlyServer && view.Pets.Any(static pod => pod.Running))
            ? OperationDecision.Refuse(
                ErrorId.DataWouldBeLost,
                $"The next start would delete all data of '{view.Workload.Name}'. {EmptyReturn.Describe(container)}",
                (resumes ? null : "Save a snapshot with Save-ConsulSnapshot. ")
                    + "Remove that command from the Pod template. If you intend the loss, add -Force."
            )
            : null;
    }

    private static bool IsGone(OperationView view) =>
        view.Workload.Replicas < ResizeGoal.Of(view)?.Target && HasLostVolumes(view.Set);

    private static PlanRefusal OfResume(ObservedWorkload workload, int? replicas) =>
        new(
            ErrorId.VolumesLost,
            $"The volumes of '{workload.Name}' are gone, so its servers would start without data.",
            Advice.Run(
                "Start empty servers, and then restore a backup with Restore-ConsulSnapshot. To start the servers",
                $"{new Suggestion.Resume(replicas).For(workload.Name)} -Force"
            )
        );

    private static PlanRefusal? OfSuspend(OperationView view, OperationStep step)
    {
        if (
            step is not ({ Kind: OperationStepKind.AnnotateOperation } or { Kind: OperationStepKind.SetReplicas })
            || step.Number > view.Workload.Replicas
        )
        {
            return null;
        }

        var bound = PodBoundData.Of(view.Set);

        // Servers that leave stop one at a time, so only the first one has the last writes. Otherwise, a majority must
        // return with its data.
        bool canResume = step.State!.LeavesOnTerminate
            ? bound.Pods.All(pod => view.Place(pod) > 0)
            : bound.Pods.Count == 0 || MajorityKeepsData(view, bound);
        return ResizeRefusals.OfVolumes(view, 0)
            ?? (
                canResume || OtherSetsKeepQuorum(view, step.State)
                    ? null
                    : bound.Refusal(view.Workload, $"Suspending '{view.Workload.Name}'")
            );
    }

    private static bool OtherSetsKeepQuorum(OperationView view, OperationState state)
    {
        int others = (view.Consul?.Peers ?? []).Count(peer =>
            peer.IsVoter
            && view.Consul!.IsHealthy(peer.Id)
            && !state.InitialServers.Contains(peer.Id)
            && PetName.Ordinal(peer.Name, view.Workload.Name) is null
        );
        return others > 0 && (state.LeavesOnTerminate || others >= RaftQuorum.Majority(view.Quorum!.Voters));
    }

    /// <summary>
    /// Returns the Pods that a step deletes. Named servers always get new Pods, so their restart is refused before it
    /// is recorded.
    /// </summary>
    public static IEnumerable<ObservedPod> Deleted(OperationView view, OperationStep step) =>
        step.Kind switch
        {
            OperationStepKind.DeletePod or OperationStepKind.SetPartition or OperationStepKind.SetOnDelete =>
                view.Pets.Where(pod => pod.Name == step.Target),
            OperationStepKind.AnnotateOperation when step.State is { Pets: not null } state => view.Pets.Where(pod =>
                state.InitialPods.Contains(pod.Uid)
            ),
            _ => [],
        };

    // The quorum gate does not ask about the only server, or about one that cannot start.
    private static PlanRefusal? OfNewPod(OperationView view, ObservedPod pod)
    {
        if (view.Consul is { HasLeader: true } && view.HealthyVotersWithout(pod) > 0)
        {
            return null;
        }

        var bound = PodBoundData.Of(view.Set);
        if (!bound.Pods.Contains(pod) || BootstrapRules.HasNothingToLose(view.Set))
        {
            return null;
        }

        return MajorityKeepsData(view, bound)
            ? null
            : bound.Refusal(view.Workload, $"Replacing the Pod of '{pod.Name}'");
    }

    // Each committed entry is on at least one server of any majority.
    private static bool MajorityKeepsData(OperationView view, PodBoundData bound) =>
        view.Pets.Except(bound.Pods)
            .Count(other => other.OrdinalIn(view.Workload) is { } ordinal && HasData(view.Set, ordinal))
        >= RaftQuorum.Majority(view.Workload.Replicas);
}
