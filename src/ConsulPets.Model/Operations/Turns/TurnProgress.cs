namespace ConsulPets.Operations;

/// <summary>
/// Confirms a recorded turn by its Pod, because a command can be killed before its write, and Kubernetes can replace a
/// Pod at any time.
/// </summary>
internal static class TurnProgress
{
    public static ServerProgress Confirm(OperationView view, OperationState state, ObservedPod pod)
    {
        ServerProgress turn = state.Turns.FirstOrDefault(storedTurn => storedTurn.Pod == pod.Uid)
            ?? LegacyState.FindTurn(state, pod, view.GetServerName(pod))
            ?? new ServerProgress(view.GetServerName(pod), pod.Uid, UpdateMethod.NewPod, TurnPhase.Waiting);
        UpdateMethod? appliedMethod = FindMethodAppliedInPlace(view, state, pod);
        if (LacksChange(view, state, pod, appliedMethod))
        {
            return ConfirmPendingTurn(turn, pod);
        }

        turn = turn with { Method = appliedMethod ?? UpdateMethod.NewPod };
        if (!IsAffected(view, state, pod))
        {
            return turn with { Phase = TurnPhase.Skipped };
        }

        if (state.IsRejoining(pod))
        {
            return turn with { Phase = TurnPhase.Rejoining };
        }

        bool isDone =
            turn.Phase == TurnPhase.Done
            || (turn.Method == UpdateMethod.Restart && InPlaceRestartGate.IsVerified(view, pod));
        return turn with { Phase = isDone ? TurnPhase.Done : TurnPhase.Verifying };
    }

    /// <summary>Returns <see cref="OperationState.ExistingPods"/> for an operation that starts.</summary>
    public static IReadOnlyList<string>? GetExistingPods(OperationView view)
    {
        if (view.Operation.TemplateHash is null)
        {
            return null;
        }

        if (view.Observation.State is null)
        {
            return view.PodUids;
        }

        // The new operation must verify the servers that the replaced operation has restarted.
        return [.. view.Pods.Where(pod => !HasRestarted(view, pod)).Select(pod => pod.Uid)];
    }

    /// <summary>
    /// Returns whether a server got its change with a restart or a new Pod. A Pod can also have had the requested
    /// template from the start, for example in the rollback of a canary.
    /// </summary>
    public static bool HasRestarted(OperationView view, ObservedPod pod)
    {
        ServerProgress turn = view.GetProgress(pod);
        IReadOnlyList<string> existingPods = view.State.ExistingPods ?? [];
        bool hasNewPod = turn.Method == UpdateMethod.NewPod && !existingPods.Contains(pod.Uid);
        return turn.IsChangeApplied && (hasNewPod || turn.Method == UpdateMethod.Restart);
    }

    private static ServerProgress ConfirmPendingTurn(ServerProgress turn, ObservedPod pod)
    {
        // A failed step or a replaced operation can have left a part of a change.
        bool isChangingInPlace =
            turn is { Phase: TurnPhase.Preparing or TurnPhase.Applying, Method: < UpdateMethod.NewPod };
        if (pod.LastInPlaceChange is { IsComplete: false } partialChange && !isChangingInPlace)
        {
            UpdateMethod method = turn.Phase == TurnPhase.Leaving ? turn.Method : partialChange.Method;
            return turn with { Method = method, Phase = TurnPhase.Preparing };
        }

        return turn.Phase < TurnPhase.Verifying ? turn : turn with { Phase = TurnPhase.Waiting };
    }

    // The last request of a change inside a Pod writes one of these annotations.
    private static UpdateMethod? FindMethodAppliedInPlace(OperationView view, OperationState state, ObservedPod pod)
    {
        if (pod.LastInPlaceRestart is { } restart && restart.Run == state.Run && state.NamedServers is null)
        {
            bool hasNewContainer = restart.Container != pod.ContainerId;
            if (hasNewContainer || pod.WasSignaledRecently(view.Set.ObservedAt))
            {
                return UpdateMethod.Restart;
            }
        }

        if (pod.LastInPlaceChange is not { } change || change.Run != state.Run)
        {
            return null;
        }

        return change.IsComplete && change.Method < UpdateMethod.Restart ? change.Method : null;
    }

    private static bool LacksChange(
        OperationView view,
        OperationState state,
        ObservedPod pod,
        UpdateMethod? appliedMethod
    )
    {
        if (view.IsStatefulSet && state.TemplateHash is not null)
        {
            bool wasChangedByThisRun =
                pod.LastInPlaceChange is { IsComplete: true } change && change.ChangedBy == view.Operation.RunId;
            bool lacksSettings = view.Operation.OutdatedSettings.Contains(pod.Uid) && !wasChangedByThisRun;
            return pod.Revision != view.Workload.UpdateRevision
                || lacksSettings
                || pod.HangsInShutdown(view.Set.ObservedAt);
        }

        // Kubernetes can replace a Pod before a reset deletes its claim. The claim then stays as long as this Pod has a
        // node.
        bool hasPreviousVolume =
            view.FindDataClaim(pod) is { } claim
            && state.InitialClaims.Contains(claim.Uid)
            && (!claim.Deleting || pod.Node is not null);
        return hasPreviousVolume || (state.InitialPods.Contains(pod.Uid) && appliedMethod is null);
    }

    private static bool IsAffected(OperationView view, OperationState state, ObservedPod pod) =>
        state.Kind switch
        {
            OperationKind.Suspend => false,
            OperationKind.Resize or OperationKind.Resume => view.GetIndex(pod) >= state.FromReplicas,
            _ => state.NamedServers is null || state.NamedServers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase),
        };
}
