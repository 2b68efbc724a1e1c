namespace ConsulPets.Operations;

/// <summary>
/// Changes settings for a while, and returns them. A step first records the previous value in <see cref="Borrowed"/>.
/// The client Service has its own record, the <see cref="TemporarySelector"/>, because its selector must also return if
/// the operation's annotation is gone.
/// </summary>
internal static class Borrowing
{
    private const string AsBefore = "as before";

    /// <summary>Returns what is borrowed, unless the operation still needs it after the planned decision.</summary>
    public static OperationDecision? ReturnBefore(OperationDecision planned, OperationView view)
    {
        if (planned.Kind == OperationDecisionKind.Refused || !view.Guards(OperationGate.Borrowed))
        {
            return null;
        }

        bool ends = planned.Step?.Kind == OperationStepKind.ReleaseOperation;
        OperationState? next = planned.Step?.State ?? (ends || view.Observation.State is null ? null : view.State);
        bool goesOn =
            !ends
            && planned.Kind != OperationDecisionKind.Done
            && OperationContinuation.Continues(view.Operation, view.Observation);
        ServerTurn? restart =
            goesOn
            && next!.Turns is [.., { Way: ChangeWay.Restart, Phase: > TurnPhase.Waiting and < TurnPhase.Done } turn]
                ? turn
                : null;

        // While a turn waits for the set, the clients can need its server, and Autopilot can have to remove a dead one.
        bool waits = planned is { Kind: OperationDecisionKind.Hold, Gate: not OperationGate.Service };
        string? staysOutside = waits && AnotherServerIsDown(view) ? null : restart?.Pod;
        bool needsCleanupOff =
            (restart is not null && !waits) || view.Pets.Any(pod => pod.WasSignaledLately(view.Set.Taken));

        Borrowed now = view.Observation.State?.Borrowed ?? new();
        bool forgetsCleanup = now.CleanupDeadServers && (ends || next is not { Borrowed.CleanupDeadServers: true });
        bool forgetsMigration = now.UpgradeMigration && next is not { Borrowed.UpgradeMigration: true };
        if (ServiceExit.ReturnBefore(planned, view, staysOutside) is { } service)
        {
            return service;
        }

        return view.Observation.Autopilot switch
        {
            null when forgetsCleanup || forgetsMigration => OperationDecision.Hold(
                OperationGate.Borrowed,
                "Autopilot did not report its settings"
            ),
            _ when !forgetsCleanup && !forgetsMigration && AllowedWriters.IsLockedOutOfAll(view) => null,
            _ when (forgetsCleanup || !needsCleanupOff) && ResumeCleanup(view) is { } step => OperationDecision.Do(
                step
            ),
            { DisableUpgradeMigration: true } when forgetsMigration => OperationDecision.Do(
                Migration(view, isOn: true, AsBefore)
            ),
            _ when goesOn && waits && !needsCleanupOff => RecordReturnedCleanup(view),
            _ => null,
        };
    }

    /// <summary>
    /// Returns the update strategy when all servers are updated. It protects them until then, also in an operation that
    /// replaces this one.
    /// </summary>
    public static OperationDecision? ReturnStrategy(OperationView view)
    {
        const string Reason = "all servers are updated";
        OperationState state = view.State;
        if (state.Borrowed.OnDelete && !state.Written.OnDelete)
        {
            return view.Write(
                OperationStepKind.SetOnDelete,
                "restore the update strategy of",
                state.WithOnDelete(),
                reason: Reason
            );
        }

        // Partition 0 is written although it is the default. Without it, Kubernetes 1.20 creates a lost Pod from the
        // old template while its count of current Pods is above the ordinal. Until the rollout is complete, a Pod below
        // a higher partition would return with the previous template.
        int partition = view.Workload.IsRolledOut ? state.Borrowed.Partition : 0;
        if (!state.Borrowed.OnDelete && (state.Written.OnDelete || state.Written.Partition != partition))
        {
            string action = partition == 0 ? "complete the rollout of" : "restore the partition of";
            return view.Write(
                OperationStepKind.SetPartition,
                action,
                state.WithPartition(partition),
                partition,
                reason: Reason
            );
        }

        if (partition == state.Borrowed.Partition)
        {
            return null;
        }

        // Kubernetes completes a rollout only when all Pods are ready, and one that has stopped no server does not wait
        // for that.
        string command = OperationContinuation.Continuation(view.Workload, state).Text(view.Workload);
        return
            state.StopsNoServer
            && view.Pets.Any(pod =>
                !pod.Ready && view.Set.Taken - (pod.ReadyChanged ?? pod.Created) >= TurnGates.UnhealthyForLong
            )
            ? OperationDecision.Leave(
                $"All servers of '{view.Workload.Name}' are updated. "
                    + $"To restore its partition when they are ready, run: {command}"
            )
            : OperationDecision.Hold(OperationGate.Controller, "the controller has not completed the rollout yet");
    }

    public static OperationStep? PauseCleanup(OperationView view) =>
        view.Observation.Autopilot is { CleanupDeadServers: true } && !view.IsOnlyServer
            ? new(OperationStepKind.PauseCleanup, view.Workload.Name, "turn CleanupDeadServers off for")
            {
                Reason = "so that Autopilot does not remove a server while it restarts",
                State = view.State with { Borrowed = view.State.Borrowed with { CleanupDeadServers = true } },
            }
            : null;

    public static OperationStep? ResumeCleanup(OperationView view) =>
        view.Observation is { State.Borrowed.CleanupDeadServers: true, Autopilot.CleanupDeadServers: false }
            ? new(OperationStepKind.ResumeCleanup, view.Workload.Name, "turn CleanupDeadServers on for")
            {
                Reason = AsBefore,
            }
            : null;

    /// <summary>
    /// Clears the record when Consul reports that CleanupDeadServers is on again. Otherwise, the operation would also
    /// turn the setting on after the user has turned it off.
    /// </summary>
    public static OperationDecision? RecordReturnedCleanup(OperationView view)
    {
        if (view.Observation is not { State.Borrowed.CleanupDeadServers: true, Autopilot.CleanupDeadServers: true })
        {
            return null;
        }

        OperationState state = view.State with { Borrowed = view.State.Borrowed with { CleanupDeadServers = false } };
        return view.Write(OperationStepKind.AnnotateOperation, "record that CleanupDeadServers is on in", state);
    }

    /// <summary>
    /// Turns the upgrade migration of Consul Enterprise off. With it, Autopilot lets servers with a new version vote
    /// only when there are enough of them to replace all others (hashicorp/consul#9699).
    /// </summary>
    public static OperationStep? PauseMigration(OperationView view)
    {
        bool isNeeded =
            view is { Operation.Image: { } image, Observation.Autopilot.DisableUpgradeMigration: false }
            && (view.Operation.TemplateHash != view.State.Written.TemplateHash || view.Pets.Any(view.IsPending))
            && view.Pets.Any(pod => pod.Image != image)
            && VersionChange.Of(view.Set, image) is { From.IsEnterprise: true } or { To.IsEnterprise: true };
        if (!isNeeded)
        {
            return null;
        }

        OperationState state = view.State with { Borrowed = view.State.Borrowed with { UpgradeMigration = true } };
        return Migration(view, isOn: false, "so that each updated server votes again") with { State = state };
    }

    /// <summary>Returns the step that turns CleanupDeadServers on while a server still accepts that write.</summary>
    public static OperationStep? ResumeCleanupBeforeLockout(OperationView view) =>
        AllowedWriters.ChangeLocksOut(view) && !AllowedWriters.IsLockedOutOfAll(view) ? ResumeCleanup(view) : null;

    private static OperationStep Migration(OperationView view, bool isOn, string reason) =>
        new(
            OperationStepKind.SetUpgradeMigration,
            view.Workload.Name,
            $"turn the upgrade migration {(isOn ? "on" : "off")} for"
        )
        {
            Number = isOn ? 1 : 0,
            Reason = reason,
        };

    private static bool AnotherServerIsDown(OperationView view) =>
        view.Pets.Count != view.Workload.Replicas
        || view.Pets.Any(pod => !pod.Ready && !pod.IsOutsideService && !pod.WasSignaledLately(view.Set.Taken));
}
