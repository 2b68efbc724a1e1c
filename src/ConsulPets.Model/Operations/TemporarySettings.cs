namespace ConsulPets.Operations;

/// <summary>
/// Changes settings for a while, and restores them. A step first records the previous value in
/// <see cref="OriginalSettings"/>. The client Service has its own record, the <see cref="TemporarySelector"/>, because
/// its selector must also be restored if the operation's annotation is gone.
/// </summary>
internal static class TemporarySettings
{
    private const string RestoreReason = "as before";

    /// <summary>
    /// Restores a temporary setting that the operation no longer needs after the planned decision. Returns null if
    /// there is none.
    /// </summary>
    public static OperationDecision? RestoreBefore(OperationDecision decision, OperationView view)
    {
        if (
            decision.Kind == OperationDecisionKind.Refused
            || !view.IsPreconditionEnabled(PreconditionKind.TemporarySetting)
        )
        {
            return null;
        }

        // While a server's rollout waits for the set, the clients can need that server.
        ServerProgress? restart = FindRestartInPlace(decision, view);
        bool clientsNeedServer = IsWaitingForSet(decision) && IsAnotherServerDown(view);
        string? excludedPodUid = clientsNeedServer ? null : restart?.Pod;
        return ServiceMembership.RestoreBefore(decision, view, excludedPodUid)
            ?? RestoreCpu(view, restart)
            ?? RestoreAutopilot(decision, view, isRestarting: restart is not null);
    }

    /// <summary>
    /// Restores the update strategy when all servers are updated. It protects them until then, also in an operation
    /// that replaces this one.
    /// </summary>
    public static OperationDecision? RestoreStrategy(OperationView view)
    {
        const string Reason = "all servers are updated";
        OperationState state = view.State;
        if (state.OriginalSettings.OnDelete && !state.WrittenShape.OnDelete)
        {
            return view.PlanWrite(
                OperationStepKind.SetOnDelete,
                "restore the update strategy of",
                state.WithOnDelete(),
                reason: Reason
            );
        }

        // Partition 0 is written although it is the default. Without it, Kubernetes 1.20 creates a lost Pod from the
        // old template while its count of current Pods is above the ordinal. Until the rollout is complete, a Pod below
        // a higher partition would return with the previous template.
        int partition = view.Workload.IsRolledOut ? state.OriginalSettings.Partition : 0;
        if (
            !state.OriginalSettings.OnDelete
            && (state.WrittenShape.OnDelete || state.WrittenShape.Partition != partition)
        )
        {
            string action = partition == 0 ? "complete the rollout of" : "restore the partition of";
            return view.PlanWrite(
                OperationStepKind.SetPartition,
                action,
                state.WithPartition(partition),
                partition,
                reason: Reason
            );
        }

        if (partition == state.OriginalSettings.Partition)
        {
            return null;
        }

        // Kubernetes completes a rollout only when all Pods are ready, and one that has stopped no server does not wait
        // for that.
        string command = OperationContinuation.SuggestCommand(view.Workload, state).ToCommandText(view.Workload);
        if (state.StopsNoServer && view.Pods.Any(pod => IsUnreadyForLong(view, pod)))
        {
            return OperationDecision.DoneWithWorkLeft(
                $"All servers of '{view.Workload.Name}' are updated. "
                    + $"To restore its partition when they are ready, run: {command}"
            );
        }

        return OperationDecision.Wait(
            PreconditionKind.Controller,
            "waiting for Kubernetes to report all servers as ready"
        );
    }

    public static OperationStep? PauseCleanup(OperationView view) =>
        view.Observation.Autopilot is { CleanupDeadServers: true } && !view.IsOnlyServer
            ? new OperationStep(OperationStepKind.PauseCleanup, view.Workload.Name, "turn CleanupDeadServers off for")
            {
                Reason = "so that Autopilot does not remove a server while it restarts",
                State = view.State with
                {
                    OriginalSettings = view.State.OriginalSettings with { CleanupDeadServers = true },
                },
            }
            : null;

    public static OperationStep? ResumeCleanup(OperationView view) =>
        view.Observation is { State.OriginalSettings.CleanupDeadServers: true, Autopilot.CleanupDeadServers: false }
            ? new OperationStep(OperationStepKind.ResumeCleanup, view.Workload.Name, "turn CleanupDeadServers on for")
            {
                Reason = RestoreReason,
            }
            : null;

    /// <summary>
    /// Clears the record when Consul reports that CleanupDeadServers is on again. Otherwise, the operation would also
    /// turn the setting on after the user has turned it off.
    /// </summary>
    public static OperationDecision? RecordRestoredCleanup(OperationView view)
    {
        if (
            view.Observation
            is not { State.OriginalSettings.CleanupDeadServers: true, Autopilot.CleanupDeadServers: true }
        )
        {
            return null;
        }

        OperationState state = view.State with
        {
            OriginalSettings = view.State.OriginalSettings with { CleanupDeadServers = false },
        };
        return view.PlanWrite(OperationStepKind.AnnotateOperation, "record that CleanupDeadServers is on in", state);
    }

    /// <summary>
    /// Turns the upgrade migration of Consul Enterprise off. With it, Autopilot lets servers with a new version vote
    /// only when there are enough of them to replace all others (hashicorp/consul#9699).
    /// </summary>
    public static OperationStep? PauseMigration(OperationView view)
    {
        bool isMigrationOn = view.Observation.Autopilot is { DisableUpgradeMigration: false };
        if (!isMigrationOn || view.Operation.Image is not { } image)
        {
            return null;
        }

        bool hasWorkLeft =
            view.Operation.TemplateHash != view.State.WrittenShape.TemplateHash || view.Pods.Any(view.IsPending);
        if (!hasWorkLeft || view.Pods.All(pod => pod.Image == image))
        {
            return null;
        }

        bool isEnterprise =
            VersionChange.Find(view.Set, image) is { From.IsEnterprise: true } or { To.IsEnterprise: true };
        if (!isEnterprise)
        {
            return null;
        }

        OperationState state = view.State with
        {
            OriginalSettings = view.State.OriginalSettings with { UpgradeMigration = true },
        };
        return CreateMigrationStep(view, isOn: false, "so that each updated server votes again") with { State = state };
    }

    /// <summary>Returns the step that turns CleanupDeadServers on while a server still accepts that write.</summary>
    public static OperationStep? ResumeCleanupBeforeLockout(OperationView view) =>
        AllowedWriters.IsLockedOutByChange(view) && !AllowedWriters.IsLockedOutOfAll(view) ? ResumeCleanup(view) : null;

    private static OperationDecision? RestoreCpu(OperationView view, ServerProgress? restart) =>
        CpuLending.TakeBack(view, restart?.Pod) is { } step ? OperationDecision.Execute(step) : null;

    private static OperationDecision? RestoreAutopilot(
        OperationDecision decision,
        OperationView view,
        bool isRestarting
    )
    {
        // A setting must be restored before a step deletes the record of its original value.
        OriginalSettings recordedSettings = view.Observation.State?.OriginalSettings ?? new OriginalSettings();
        OriginalSettings nextSettings = FindNextState(decision, view)?.OriginalSettings ?? new OriginalSettings();
        bool mustRestoreCleanup =
            recordedSettings.CleanupDeadServers && (EndsOperation(decision) || !nextSettings.CleanupDeadServers);
        bool mustRestoreMigration = recordedSettings.UpgradeMigration && !nextSettings.UpgradeMigration;
        bool mustRestore = mustRestoreCleanup || mustRestoreMigration;
        if (mustRestore && view.Observation.Autopilot is null)
        {
            return OperationDecision.Wait(PreconditionKind.TemporarySetting, "Autopilot did not report its settings");
        }

        if (!mustRestore && AllowedWriters.IsLockedOutOfAll(view))
        {
            return null;
        }

        // While a server's rollout waits for the set, Autopilot can have to remove a dead server.
        bool isWaiting = IsWaitingForSet(decision);
        bool needsCleanupOff =
            (isRestarting && !isWaiting) || view.Pods.Any(pod => pod.WasSignaledRecently(view.Set.ObservedAt));
        bool shouldResumeCleanup = mustRestoreCleanup || !needsCleanupOff;
        if (shouldResumeCleanup && ResumeCleanup(view) is { } step)
        {
            return OperationDecision.Execute(step);
        }

        if (mustRestoreMigration && view.Observation.Autopilot is { DisableUpgradeMigration: true })
        {
            return OperationDecision.Execute(CreateMigrationStep(view, isOn: true, RestoreReason));
        }

        bool canClearRecord = ContinuesAfter(decision, view) && isWaiting && !needsCleanupOff;
        return canClearRecord ? RecordRestoredCleanup(view) : null;
    }

    private static ServerProgress? FindRestartInPlace(OperationDecision decision, OperationView view)
    {
        ServerProgress? progress = ContinuesAfter(decision, view)
            ? FindNextState(decision, view)!.CurrentServerRollout
            : null;
        return progress is { IsRestartingInPlace: true } ? progress : null;
    }

    // Returns the state that the workload has after the decision. Null if it then has no operation.
    private static OperationState? FindNextState(OperationDecision decision, OperationView view)
    {
        if (decision.Step?.State is { } state)
        {
            return state;
        }

        return EndsOperation(decision) || view.Observation.State is null ? null : view.State;
    }

    private static bool EndsOperation(OperationDecision decision) =>
        decision.Step is { Kind: OperationStepKind.ReleaseOperation };

    private static bool ContinuesAfter(OperationDecision decision, OperationView view) =>
        !EndsOperation(decision)
        && decision.Kind != OperationDecisionKind.Done
        && OperationContinuation.Continues(view.Operation, view.Observation);

    private static bool IsWaitingForSet(OperationDecision decision) =>
        decision is { Kind: OperationDecisionKind.Wait, Precondition: not PreconditionKind.Service };

    private static bool IsUnreadyForLong(OperationView view, ObservedPod pod) =>
        !pod.Ready
        && view.Set.ObservedAt - (pod.ReadyChanged ?? pod.Created) >= ServerRolloutPreconditions.RecoveryTimeout;

    private static OperationStep CreateMigrationStep(OperationView view, bool isOn, string reason)
    {
        string action = isOn ? "turn the upgrade migration on for" : "turn the upgrade migration off for";
        return new OperationStep(OperationStepKind.SetUpgradeMigration, view.Workload.Name, action)
        {
            Number = isOn ? 1 : 0,
            Reason = reason,
        };
    }

    private static bool IsAnotherServerDown(OperationView view) =>
        view.Pods.Count != view.Workload.Replicas || view.Pods.Any(pod => !pod.IsOutsideService && IsDown(view, pod));

    // After a restart in place, a server works before its readiness probe has run.
    private static bool IsDown(OperationView view, ObservedPod pod)
    {
        bool awaitsProbe = pod.Running && pod.WasSignaledRecently(view.Set.ObservedAt);
        bool hasFailed = view.Matcher.FindMember(pod) is { Status: ConsulMemberStatus.Failed };
        return pod.Deleting || hasFailed || (!pod.Ready && !awaitsProbe);
    }
}
