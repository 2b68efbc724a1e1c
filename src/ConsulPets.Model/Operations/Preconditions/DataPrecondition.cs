namespace ConsulPets.Operations;

/// <summary>
/// Keeps the data of unguarded servers complete although Consul drops writes while it starts
/// (<see cref="ConsulVersions.DropsWritesAtStart"/>). A snapshot before the stop leaves little to apply, and a
/// comparison finds the rest. The dropped writes are still in the server's log. So a server that differs leaves the
/// cluster and restarts, because the leader does not contact such a server before its start is complete.
/// </summary>
internal static class DataPrecondition
{
    private const string Runbook = DataComparison.Runbook;
    private const string StillInLogAdvice =
        $"The data is still in the Raft log. Do not save a snapshot, and see {Runbook}.";

    /// <summary>Returns whether an operation needs <see cref="OperationObservation.DataComparison"/>.</summary>
    public static bool IsNeeded(OperationView view)
    {
        if (UpdateWithoutRestart.CanUpdateAllServers(view) && view.Observation.State is not { StopsNoServer: false })
        {
            return false;
        }

        Version? targetVersion = view.Operation.Image is { } image ? ImageReference.Parse(image).Version : null;
        return view.Set.CanDropWrites || ConsulVersions.DropsWritesAtStart(targetVersion);
    }

    /// <summary>
    /// Returns what blocks a change or the end of an operation. Null if the servers that matter have all
    /// data.
    /// </summary>
    /// <param name="nextPod">The server that stops next.</param>
    public static Blocker? Check(OperationView view, ServerChange kind, ObservedPod? nextPod = null)
    {
        if (
            view.Observation.DataComparison is not { } data
            || !view.IsPreconditionEnabled(PreconditionKind.Data)
            || !OperationContinuation.Continues(view.Operation, view.Observation)
        )
        {
            return null;
        }

        if (data.WaitReason is { } reason)
        {
            return Blocker.Wait(PreconditionKind.Data, $"comparing the data of the servers: {reason}");
        }

        if (kind == ServerChange.RestartNamed && CheckLastCopy(view, data, nextPod!) is { } refusal)
        {
            return refusal;
        }

        ObservedPod[] suspects =
        [
            .. view
                .Pods.Where(pod => IsSuspect(view, data, kind, pod, nextPod))
                .OrderBy(pod => GetRejoinRank(view, data, pod)),
        ];

        // A server rejoins once. After any later start, it can differ for a new reason.
        ObservedPod? suspect = suspects.FirstOrDefault(pod => !WasLastRestartRejoin(view.State, pod));
        if (suspect is not null)
        {
            string evidence = data.Differs(suspect.Name)
                ? data.Describe(suspect.Name)
                : $"the data of {suspect.Name} cannot be verified: {data.SkipReason}";
            return new Blocker.DataInDoubt(suspect, evidence);
        }

        // Other virtual IP addresses alone stop nothing, because they can be years old.
        PlanRefusal? loss = suspects.FirstOrDefault(view.LacksData) is { } incompletePod
            ? CreateRefusal(view, data, incompletePod)
            : CheckLostEntries(view);
        return loss is null || view.Operation.Waivers.DifferentData ? null : Blocker.Refuse(loss);
    }

    /// <summary>
    /// Says if the servers were not compared, and refuses to save a snapshot of a leader that lacks data, because that
    /// makes the gap permanent.
    /// </summary>
    public static RolloutFinding GetFinding(OperationView view, bool savesSnapshot)
    {
        if (view.Observation.DataComparison is not { } data)
        {
            return RolloutFinding.None;
        }

        if (savesSnapshot && view.Pods.FirstOrDefault(pod => view.IsLeader(pod) && view.LacksData(pod)) is { } leader)
        {
            string setName = view.Workload.Name;
            Advice advice = data.CompleteServers.FirstOrDefault() is { } completeServer
                ? Advice.Run(
                    "Choose a leader that has all data, and then retry. To do that",
                    $"Move-ConsulLeader {setName} -To {completeServer}"
                )
                : $"Bring the data back first, as {Runbook} explains.";
            return RolloutFinding.Refuse(
                new PlanRefusal(
                    ErrorId.ServerDataDiffers,
                    $"{data.Describe(leader.Name)}. "
                        + "It is the leader, so the snapshot before the update would lack that too.",
                    advice
                )
            );
        }

        string? reason = data.SkipReason ?? data.WaitReason;
        return reason is not null
            ? new RolloutFinding { Notes = [$"The data of the servers was not compared: {reason}."] }
            : RolloutFinding.None;
    }

    /// <summary>Returns the warning for a run that ends although a server lacks data. Null if none does.</summary>
    public static string? FindWarning(OperationObservation observation) =>
        observation.DataComparison is { IncompleteServers: [var server, ..] } data
            ? $"{data.Describe(server)}. Its answers can be wrong. See {Runbook}."
            : null;

    // The leader comes last, so that a follower can take over. A server that disagrees with the majority comes first,
    // because it is usually the only one that is wrong.
    private static int GetRejoinRank(OperationView view, DataComparison data, ObservedPod pod)
    {
        bool isOutvoted = data.IsOutvoted(pod.Name);
        if (view.IsLeader(pod))
        {
            return isOutvoted ? 2 : 3;
        }

        return isOutvoted ? 0 : 1;
    }

    private static bool WasLastRestartRejoin(OperationState state, ObservedPod pod) =>
        state.Rejoins is not null
        && state.Rejoins.TryGetValue(pod.Uid, out int previousRestarts)
        && pod.Restarts == previousRestarts + 1;

    // It suggests deleting the server's data only if two other servers agree.
    private static PlanRefusal CreateRefusal(OperationView view, DataComparison data, ObservedPod pod)
    {
        if (!data.ComparedServers.Contains(pod.Name))
        {
            return new PlanRefusal(
                ErrorId.ServerDataDiffers,
                $"{data.Describe(pod.Name)}, unless its restart has helped. That is unknown: {data.SkipReason}.",
                Advice.Run(
                    "Fix the reported problem. Then, to compare the data",
                    $"Test-ConsulPetSet {view.Workload.Name} -Deep"
                )
            );
        }

        string message = $"{data.Describe(pod.Name)}. A restart has not brought the data back.";
        if (data.ComparedServers.Count == 1)
        {
            return new PlanRefusal(ErrorId.ServerDataDiffers, message, StillInLogAdvice);
        }

        if (data.IncompleteServers.Count > 1 || data.ComparedServers.Count < 3)
        {
            return new PlanRefusal(
                ErrorId.ServerDataDiffers,
                message,
                $"No majority has all data, so decide which server is right, as {Runbook} explains."
            );
        }

        if (view.FindDataClaim(pod) is null)
        {
            return new PlanRefusal(
                ErrorId.ServerDataDiffers,
                message,
                $"Save the data of {pod.Name}, because what only this server holds will be lost. "
                    + $"Then empty its data folder, as {Runbook} explains."
            );
        }

        (string, Suggestion) reset = (
            $"delete the data of {pod.Name}, and copy it from the other servers",
            new Suggestion.Reset([pod.Name])
        );
        return PlanRefusal.Suggest(
            view.Workload,
            ErrorId.ServerDataDiffers,
            message,
            view.State.Kind == OperationKind.Suspend
                ? [("end the suspension first", new Suggestion.Resume()), reset]
                : [reset]
        );
    }

    // Only the run that has stopped the only server knows its earlier entries. A later run still sees that the newest
    // ones are missing.
    public static bool HasLostEntries(OperationView view)
    {
        if (view.State.Rejoins is null || view.State.EntriesIndex is not { } previousIndex)
        {
            return false;
        }

        return view.Observation.DataComparison?.EntriesIndex is { } currentIndex && currentIndex < previousIndex;
    }

    private static PlanRefusal? CheckLostEntries(OperationView view)
    {
        if (!HasLostEntries(view))
        {
            return null;
        }

        string message = $"{view.Pods[0].Name} lacks config entries that it had before this operation.";
        return new PlanRefusal(ErrorId.ServerDataDiffers, message, StillInLogAdvice);
    }

    // A server that the operation has not restarted matters only before a removal, a suspension, or the next stop in a
    // rollout. It does not block the restart of named servers.
    private static bool IsSuspect(
        OperationView view,
        DataComparison data,
        ServerChange kind,
        ObservedPod pod,
        ObservedPod? nextPod
    )
    {
        ServerProgress progress = view.GetProgress(pod);
        bool isUnverifiable =
            data.SkipReason is not null && !data.ComparedServers.Contains(pod.Name) && !data.Differs(pod.Name);
        if (isUnverifiable)
        {
            bool hasUnsafeNewPod = progress.Method == UpdateMethod.NewPod && data.LacksMemory && NewPodsStayPeers(view);
            bool couldDropWrites = progress.Method == UpdateMethod.Restart || hasUnsafeNewPod;
            return ServerRolloutProgress.HasRestarted(view, pod)
                && couldDropWrites
                && !view.IsOnlyServer
                && !view.WasStartGuarded(pod);
        }

        if (progress is { IsChangeApplied: true, Method: >= UpdateMethod.Restart })
        {
            return data.Differs(pod.Name);
        }

        bool stopsServers =
            kind == ServerChange.Replace
            || (kind == ServerChange.Remove && pod != nextPod)
            || view.State.Kind == OperationKind.Suspend;

        if (!stopsServers)
        {
            return false;
        }

        // A server that disagrees with the majority can have the last correct copy. So it keeps running if a restart
        // would delete that copy, or if clients read the copy from it as the leader.
        bool canRestartSafely = pod.KeepsData && !view.IsLeader(pod);
        return view.LacksData(pod) || (data.IsOutvoted(pod.Name) && canRestartSafely);
    }

    // A new Pod is safe without the comparison only if its server has left the cluster before.
    private static bool NewPodsStayPeers(OperationView view) =>
        view.State.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo
        && view.Observation is { LeavesOnTerminate: false } or { ReloadedConfigMap: not null };

    // A server without data gets a copy of what the leader has.
    private static Blocker? CheckLastCopy(OperationView view, DataComparison data, ObservedPod nextPod)
    {
        bool losesData = view.Operation.Kind == OperationKind.Reset || !nextPod.KeepsData;
        ObservedPod? leader = view.Pods.FirstOrDefault(pod => view.IsLeader(pod) && view.LacksData(pod));
        if (!losesData || view.Operation.Waivers.DifferentData || leader is null)
        {
            return null;
        }

        bool hasAllData = data.ComparedServers.Except(data.IncompleteServers).Contains(nextPod.Name);
        if (!hasAllData)
        {
            return null;
        }

        return Blocker.Refuse(
            ErrorId.ServerDataDiffers,
            $"{data.Describe(leader.Name)}. It is the leader, so {nextPod.Name} would lose this data too.",
            $"Decide which server is right, as {Runbook} explains. If the leader is right, use -Force."
        );
    }
}
