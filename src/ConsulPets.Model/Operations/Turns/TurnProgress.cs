namespace ConsulPets.Operations;

/// <summary>
/// Confirms a recorded turn by its Pod, because a command can be killed before its write, and Kubernetes can replace a
/// Pod at any time.
/// </summary>
internal static class TurnProgress
{
    public static ServerTurn Confirm(OperationView view, OperationState state, ObservedPod pod)
    {
        ServerTurn turn = state.Turns.FirstOrDefault(storedTurn => storedTurn.Pod == pod.Uid)
            ?? EarlierState.Turn(state, pod, view.NameOf(pod))
            ?? new ServerTurn(view.NameOf(pod), pod.Uid, ChangeWay.NewPod, TurnPhase.Waiting);
        ChangeWay? appliedMethod = FindMethodAppliedInPlace(view, state, pod);
        if (LacksChange(view, state, pod, appliedMethod))
        {
            return ConfirmPendingTurn(turn, pod);
        }

        turn = turn with { Way = appliedMethod ?? ChangeWay.NewPod };
        if (!IsAffected(view, state, pod))
        {
            return turn with { Phase = TurnPhase.Skipped };
        }

        if (state.IsRejoining(pod))
        {
            return turn with { Phase = TurnPhase.Rejoining };
        }

        bool isDone =
            turn.Phase == TurnPhase.Done || (turn.Way == ChangeWay.Restart && InPlaceReturn.IsVerified(view, pod));
        return turn with { Phase = isDone ? TurnPhase.Done : TurnPhase.Verifying };
    }

    /// <summary>Returns <see cref="OperationState.ExistingPods"/> for an operation that starts.</summary>
    public static IReadOnlyList<string>? ExistingPods(OperationView view)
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
        return [.. view.Pets.Where(pod => !HasRestarted(view, pod)).Select(pod => pod.Uid)];
    }

    /// <summary>
    /// Returns whether a server got its change with a restart or a new Pod. A Pod can also have had the requested
    /// template from the start, for example in the rollback of a canary.
    /// </summary>
    public static bool HasRestarted(OperationView view, ObservedPod pod)
    {
        ServerTurn turn = view.TurnOf(pod);
        IReadOnlyList<string> existingPods = view.State.ExistingPods ?? [];
        bool hasNewPod = turn.Way == ChangeWay.NewPod && !existingPods.Contains(pod.Uid);
        return turn.HasChange && (hasNewPod || turn.Way == ChangeWay.Restart);
    }

    private static ServerTurn ConfirmPendingTurn(ServerTurn turn, ObservedPod pod)
    {
        // A failed step or a replaced operation can have left a part of a change.
        bool isChangingInPlace = turn is { Phase: TurnPhase.Preparing or TurnPhase.Applying, Way: < ChangeWay.NewPod };
        if (pod.Changed is { IsComplete: false } partialChange && !isChangingInPlace)
        {
            ChangeWay method = turn.Phase == TurnPhase.Leaving ? turn.Way : partialChange.Way;
            return turn with { Way = method, Phase = TurnPhase.Preparing };
        }

        return turn.Phase < TurnPhase.Verifying ? turn : turn with { Phase = TurnPhase.Waiting };
    }

    // The last request of a change inside a Pod writes one of these annotations.
    private static ChangeWay? FindMethodAppliedInPlace(OperationView view, OperationState state, ObservedPod pod)
    {
        if (pod.Restarted is { } restart && restart.Run == state.Run && state.Pets is null)
        {
            bool hasNewContainer = restart.Container != pod.ContainerId;
            if (hasNewContainer || pod.WasSignaledLately(view.Set.Taken))
            {
                return ChangeWay.Restart;
            }
        }

        if (pod.Changed is not { } change || change.Run != state.Run)
        {
            return null;
        }

        return change.IsComplete && change.Way < ChangeWay.Restart ? change.Way : null;
    }

    private static bool LacksChange(OperationView view, OperationState state, ObservedPod pod, ChangeWay? appliedMethod)
    {
        if (view.IsStatefulSet && state.TemplateHash is not null)
        {
            bool wasChangedByThisRun = pod.Changed is { IsComplete: true } change && change.By == view.Operation.Run;
            bool lacksSettings = view.Operation.OutdatedSettings.Contains(pod.Uid) && !wasChangedByThisRun;
            return pod.Revision != view.Workload.UpdateRevision || lacksSettings || pod.HangsInShutdown(view.Set.Taken);
        }

        // Kubernetes can replace a Pod before a reset deletes its claim. The claim then stays as long as this Pod has a
        // node.
        bool hasPreviousVolume =
            view.DataClaim(pod) is { } claim
            && state.InitialClaims.Contains(claim.Uid)
            && (!claim.Deleting || pod.Node is not null);
        return hasPreviousVolume || (state.InitialPods.Contains(pod.Uid) && appliedMethod is null);
    }

    private static bool IsAffected(OperationView view, OperationState state, ObservedPod pod) =>
        state.Kind switch
        {
            OperationKind.Suspend => false,
            OperationKind.Resize or OperationKind.Resume => view.Place(pod) >= state.FromReplicas,
            _ => state.Pets is null || state.Pets.Contains(pod.Name, StringComparer.OrdinalIgnoreCase),
        };
}
