using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Keeps an operation from deleting the last copy of the data. It checks each step that deletes Pods, so it also
/// notices a claim that is marked for deletion after the prompt. -Force skips it only for a single server that was
/// created without a volume.
/// </summary>
internal static class DataLossRules
{
    /// <summary>Returns the refusal that replaces a planned decision. Null if the data is safe.</summary>
    public static OperationDecision? Check(OperationDecision decision, OperationView view)
    {
        if (decision.Step is not { } step)
        {
            return null;
        }

        PlanRefusal? refusal = view.Operation.Kind switch
        {
            OperationKind.Resume => CheckResume(view),
            OperationKind.Suspend => CheckSuspend(view, step),
            _ => GetDeletedPods(view, step)
                .Select(pod => CheckPodReplacement(view, pod))
                .OfType<PlanRefusal>()
                .FirstOrDefault(),
        };
        return refusal is null ? null : OperationDecision.Refuse(refusal);
    }

    /// <summary>Returns what the user must know about a loss that is not refused.</summary>
    public static RolloutFinding GetFinding(OperationView view)
    {
        if (view.Operation.Kind == OperationKind.Resume && WouldResumeWithoutData(view))
        {
            return new RolloutFinding
            {
                Risks =
                [
                    $"The volumes of '{view.Workload.Name}' are gone, so its servers start without data. "
                        + "Restore a snapshot afterward.",
                ],
            };
        }

        bool isOnlyServerWithoutVolume = view.IsOnlyServer && view.Pods is [{ KeepsData: false }];
        bool allowsLoss = view.Operation.Waivers.HarmfulChanges && view.Operation.Kind != OperationKind.Resize;
        if (!isOnlyServerWithoutVolume || !allowsLoss)
        {
            return RolloutFinding.None;
        }

        const string Note =
            "The only server has no volume. If it gets a new Pod, all data is lost. "
            + "To keep a copy, run Save-ConsulSnapshot first.";
        return new RolloutFinding { Notes = [Note] };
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
    public static OperationDecision? CheckWipingStart(OperationDecision decision, OperationView view)
    {
        if (
            WipedVolumePrecondition.FindWipingContainer(view) is not { } container
            || view.Operation.Waivers.HarmfulChanges
            || decision.Step is not { } step
        )
        {
            return null;
        }

        // An init container runs only in a new Pod.
        bool restarts =
            GetDeletedPods(view, step).Any()
            || (step.Kind == OperationStepKind.RestartInPlace && container == view.Pods[0].Container);
        bool resumes = view.Operation.Kind == OperationKind.Resume && view.Workload.Replicas == 0;
        bool restartsOnlyServer = restarts && view.IsOnlyServer && view.Pods.Any(static pod => pod.Running);
        if (!resumes && !restartsOnlyServer)
        {
            return null;
        }

        string snapshotAdvice = resumes ? string.Empty : "Save a snapshot with Save-ConsulSnapshot. ";
        return OperationDecision.Refuse(
            ErrorId.DataWouldBeLost,
            $"The next start would delete all data of '{view.Workload.Name}'. "
                + WipedVolumePrecondition.Describe(container),
            snapshotAdvice + "Remove that command from the Pod template. If you intend the loss, add -Force."
        );
    }

    private static bool WouldResumeWithoutData(OperationView view) =>
        ResizeGoal.Find(view) is { } goal && view.Workload.Replicas < goal.TargetSize && HasLostVolumes(view.Set);

    private static PlanRefusal? CheckResume(OperationView view) =>
        WouldResumeWithoutData(view) && !view.Operation.Waivers.Limits
            ? CreateVolumesLostRefusal(view.Workload, view.Operation.Replicas)
            : null;

    private static PlanRefusal CreateVolumesLostRefusal(ObservedWorkload workload, int? replicas) =>
        new(
            ErrorId.VolumesLost,
            $"The volumes of '{workload.Name}' are gone, so its servers would start without data.",
            Advice.Run(
                "Start empty servers, and then restore a backup with Restore-ConsulSnapshot. To start the servers",
                $"{new Suggestion.Resume(replicas).ToCommand(workload.Name)} -Force"
            )
        );

    private static PlanRefusal? CheckSuspend(OperationView view, OperationStep step)
    {
        bool startsOrScales = step.Kind is OperationStepKind.AnnotateOperation or OperationStepKind.SetReplicas;
        bool addsServers = step.Number is { } replicas && replicas > view.Workload.Replicas;
        if (!startsOrScales || addsServers)
        {
            return null;
        }

        var ephemeralData = PodBoundData.FromObservation(view.Set);

        // Servers that leave stop one at a time, so only the first one has the last writes. Otherwise, a majority must
        // return with its data.
        bool canResume = step.State!.LeavesOnTerminate
            ? ephemeralData.Pods.All(pod => view.GetIndex(pod) > 0)
            : ephemeralData.Pods.Count == 0 || MajorityKeepsData(view, ephemeralData);
        if (ResizeRefusals.CheckVolumeRetention(view, 0) is { } refusal)
        {
            return refusal;
        }

        if (canResume || OtherSetsKeepQuorum(view, step.State))
        {
            return null;
        }

        return ephemeralData.ToRefusal(view.Workload, $"Suspending '{view.Workload.Name}'");
    }

    private static bool OtherSetsKeepQuorum(OperationView view, OperationState state)
    {
        int otherVoters = Voters
            .FindCounting(view.Set)
            .Count(peer =>
                !state.InitialServers.Contains(peer.Id) && PodNaming.ParseOrdinal(peer.Name, view.Workload.Name) is null
            );
        return otherVoters > 0 && (state.LeavesOnTerminate || otherVoters >= RaftQuorum.Majority(view.Quorum!.Voters));
    }

    /// <summary>
    /// Returns the Pods that a step deletes. Named servers always get new Pods, so their restart is refused before it
    /// is recorded.
    /// </summary>
    public static IEnumerable<ObservedPod> GetDeletedPods(OperationView view, OperationStep step) =>
        step.Kind switch
        {
            OperationStepKind.DeletePod or OperationStepKind.SetPartition or OperationStepKind.SetOnDelete =>
                view.Pods.Where(pod => pod.Name == step.Target),
            OperationStepKind.AnnotateOperation when step.State is { NamedServers: not null } state => view.Pods.Where(
                pod => state.InitialPods.Contains(pod.Uid)
            ),
            _ => [],
        };

    // The quorum precondition does not ask about the only server, or about one that cannot start.
    private static PlanRefusal? CheckPodReplacement(OperationView view, ObservedPod pod)
    {
        if (view.Consul is { HasLeader: true } && view.CountHealthyVotersWithout(pod) > 0)
        {
            return null;
        }

        var ephemeralData = PodBoundData.FromObservation(view.Set);
        bool hasNotRun = view.AwaitsFirstLeader && pod is { Running: false, Restarts: 0 };
        bool hasOnlyOwnData = !pod.KeepsData || pod.HasTemporaryFolder;
        bool hasNeverServed =
            view.AwaitsFirstLeader
            || (hasOnlyOwnData && DataEvidence.IsUnreadySinceCreation(pod))
            || view.Pods.All(other => DataEvidence.HasNeverBeenReady(view.Set, other));
        bool isNewSet = hasNeverServed && BootstrapRules.HasNothingToLose(view.Set);
        bool isEmpty = view.IsEmptySet || isNewSet || hasNotRun || DataEvidence.HasNoData(view.Set, pod);
        if (isEmpty)
        {
            return null;
        }

        if (!ephemeralData.Pods.Contains(pod))
        {
            return CheckOnlyServerWithoutVolume(view, pod);
        }

        return MajorityKeepsData(view, ephemeralData)
            ? null
            : ephemeralData.ToRefusal(view.Workload, $"Replacing the Pod of '{pod.Name}'");
    }

    private static PlanRefusal? CheckOnlyServerWithoutVolume(OperationView view, ObservedPod pod)
    {
        if (!view.IsOnlyServer || pod.KeepsData || view.Operation.Waivers.HarmfulChanges)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.DataWouldBeLost,
            $"A new Pod for '{pod.Name}' would delete all data, because this only server has no volume.",
            "To keep the data, save it with Save-ConsulSnapshot, and restore it afterward. "
                + "To replace the Pod, add -Force."
        );
    }

    // Each committed entry is on at least one server of any majority.
    private static bool MajorityKeepsData(OperationView view, PodBoundData ephemeralData)
    {
        int durableCopies = view
            .Pods.Except(ephemeralData.Pods)
            .Count(pod => pod.FindOrdinal(view.Workload) is { } ordinal && HasData(view.Set, ordinal));
        return durableCopies >= RaftQuorum.Majority(view.Workload.Replicas);
    }
}
