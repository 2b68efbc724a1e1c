namespace ConsulPets.Operations;

/// <summary>
/// Confirms a recorded turn by its Pod, because a command can be killed before its write, and Kubernetes can replace a
/// Pod at any time.
/// </summary>
internal static class TurnProgress
{
    public static ServerTurn Confirm(OperationView view, OperationState state, ObservedPod pod)
    {
        ServerTurn turn = state.Turns.FirstOrDefault(one => one.Pod == pod.Uid)
            ?? EarlierState.Turn(state, pod, view.NameOf(pod))
            ?? new(view.NameOf(pod), pod.Uid, ChangeWay.NewPod, TurnPhase.Waiting);
        ChangeWay? applied = AppliedInside(view, state, pod);
        if (LacksChange(view, state, pod, applied))
        {
            // A failed step or a replaced operation can have left a part of a change.
            if (
                pod.Changed is { IsComplete: false } partial
                && turn is not { Phase: TurnPhase.Preparing or TurnPhase.Applying, Way: < ChangeWay.NewPod }
            )
            {
                return turn with
                {
                    Way = turn.Phase == TurnPhase.Leaving ? turn.Way : partial.Way,
                    Phase = TurnPhase.Preparing,
                };
            }

            return turn.Phase < TurnPhase.Verifying ? turn : turn with { Phase = TurnPhase.Waiting };
        }

        TurnPhase phase = turn switch
        {
            _ when !Concerns(view, state, pod) => TurnPhase.Skipped,
            _ when state.Rejoins?.GetValueOrDefault(pod.Uid, -1) == pod.Restarts => TurnPhase.Rejoining,
            { Phase: TurnPhase.Done } => TurnPhase.Done,
            _ when applied == ChangeWay.Restart && InPlaceReturn.IsVerified(view, pod) => TurnPhase.Done,
            _ => TurnPhase.Verifying,
        };
        return turn with { Way = applied ?? ChangeWay.NewPod, Phase = phase };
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

    // The last request of a change inside a Pod writes one of these annotations.
    private static ChangeWay? AppliedInside(OperationView view, OperationState state, ObservedPod pod)
    {
        if (
            pod.Restarted?.Run == state.Run
            && state.Pets is null
            && (pod.Restarted.Container != pod.ContainerId || pod.WasSignaledLately(view.Set.Taken))
        )
        {
            return ChangeWay.Restart;
        }

        return pod.Changed is { IsComplete: true, Way: < ChangeWay.Restart } change && change.Run == state.Run
            ? change.Way
            : null;
    }

    private static bool LacksChange(OperationView view, OperationState state, ObservedPod pod, ChangeWay? applied)
    {
        if (view.IsStatefulSet && state.TemplateHash is not null)
        {
            bool lacksSettings =
                view.Operation.OutdatedSettings.Contains(pod.Uid)
                && !(pod.Changed is { IsComplete: true } last && last.By == view.Operation.Run);
            return pod.Revision != view.Workload.UpdateRevision || lacksSettings || pod.HangsInShutdown(view.Set.Taken);
        }

        // Kubernetes can replace a Pod before a reset deletes its claim. The claim then stays as long as this Pod has a
        // node.
        bool hasPreviousVolume =
            view.DataClaim(pod) is { } claim
            && state.InitialClaims.Contains(claim.Uid)
            && (!claim.Deleting || pod.Node is not null);
        return hasPreviousVolume || (state.InitialPods.Contains(pod.Uid) && applied is null);
    }

    private static bool Concerns(OperationView view, OperationState state, ObservedPod pod) =>
        state.Kind switch
        {
            OperationKind.Suspend => false,
            OperationKind.Resize or OperationKind.Resume => view.Place(pod) >= state.FromReplicas,
            _ => state.Pets?.Contains(pod.Name, StringComparer.OrdinalIgnoreCase) != false,
        };
}
