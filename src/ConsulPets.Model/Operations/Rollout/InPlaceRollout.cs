namespace ConsulPets.Operations;

/// <summary>
/// Restarts Consul inside its Pod. On SIGINT, a server stops without leaving, and the kubelet starts it again with the Pod's present image. It keeps its
/// address and its vote, so it is unavailable for seconds.
/// </summary>
internal static class InPlaceRollout
{
    // The kubelet doubles its delay with each restart, from 10 s on, until a container has run for 10 minutes or gets another image.
    private const int MostRestarts = 3;
    private static readonly TimeSpan BackOffReset = TimeSpan.FromMinutes(10);

    /// <summary>Returns the next step for a server that has passed all gates. Null if it needs a new Pod.</summary>
    public static OperationDecision? Restart(OperationView view, ObservedPod pod)
    {
        if (!view.Operation.InPlace || Obstacle(view, pod) is not null)
        {
            return null;
        }

        // The nodes need a moment to notice this, and the other preparations use that time.
        if (ServiceExit.Leave(view, pod) is { } leave)
        {
            return leave;
        }

        if (view.Observation.Autopilot is { CleanupDeadServers: true } && !view.IsOnlyServer)
        {
            return view.State.RestoreCleanup
                ? Cleanup(view, OperationStepKind.PauseCleanup, "off", "so that Autopilot does not remove a server while it restarts")
                : view.Write(OperationStepKind.AnnotateOperation, "record Autopilot's setting in", view.State with { RestoreCleanup = true });
        }

        // The Pod needs a moment for this, so the gates are checked again before the server stops.
        ServerUpdate update = view.UpdateOf(pod)!;
        var step = new OperationStep(OperationStepKind.PrepareRestart, pod.Name, "prepare the restart of")
        {
            Uid = pod.Uid,
            Change = RunningUpdate.Record(view, pod),
        };
        bool isPrepared = view.Observation.Outcomes.Any(outcome =>
            outcome is { Error: null, Step.Kind: OperationStepKind.PrepareRestart } && outcome.Step.Uid == pod.Uid
        );
        if (!isPrepared && (update.NeedsFiles || update.Has(ChangeWay.Resize)))
        {
            return OperationDecision.Do(step);
        }

        string action = update.ChangesImage ? "change the image inside" : "restart Consul inside";
        return ServiceExit.Wait(view, pod)
            ?? OperationDecision.Do(new OperationStep(OperationStepKind.RestartInPlace, pod.Name, action) { Uid = pod.Uid, Change = step.Change });
    }

    /// <summary>Returns the step that takes a leader out of its Service, so that the nodes notice it during the transfer. Null for a new Pod.</summary>
    public static OperationDecision? BeforeTransfer(OperationView view, ObservedPod leader) =>
        view.Operation.InPlace && view.IsLeader(leader) && ObstacleOfFollower(view, leader) is null ? ServiceExit.Leave(view, leader) : null;

    /// <summary>Returns why a server needs a new Pod. Null if it can restart in place.</summary>
    public static string? Obstacle(OperationView view, ObservedPod pod) =>
        ObstacleOfFollower(view, pod) ?? (view.IsLeader(pod) && !view.IsOnlyServer ? "it cannot transfer leadership" : null);

    private static string? ObstacleOfFollower(OperationView view, ObservedPod pod) =>
        pod switch
        {
            _ when view.State.ReplacesPods => "the rollout started with -ReplacePods",
            { Running: false } => "its container does not run",
            _ when pod.Restarted?.Container == pod.ContainerId => "Consul did not stop on SIGINT",
            _ when view.UpdateOf(pod) is null => "it has not responded",
            _ when view.UpdateOf(pod) is { Way: ChangeWay.NewPod } update => update.Reason,
            _ when !view.IsHealthyInRole(pod) => "it is not a healthy voter",
            { Restarts: >= MostRestarts } when view.Set.Taken - pod.LastStopped < BackOffReset && !view.UpdateOf(pod)!.ChangesImage =>
                "the kubelet would delay another restart",
            _ when view.IsOnlyServer => null,
            _ when !view.IsGuarded(pod) && ObstacleWithoutGuard(view, pod) is { } obstacle => obstacle,
            _ when view.ToleranceWithout(pod) < 0 => "the other servers keep quorum only if this server leaves Raft",
            _ => null,
        };

    // A server that has left joins only after its start. One that has stayed drops the writes that it has missed, and serves sidecars without them.
    private static string? ObstacleWithoutGuard(OperationView view, ObservedPod pod) =>
        view.Observation.Data switch
        {
            { LacksMemory: true } => "the servers lack the memory to compare their data",
            { Obstacle: { } problem } => $"its data cannot be verified after a restart in place ({problem})",
            { MeshIsChanging: true } when pod.KeepsData && view.Observation.LeavesOnTerminate == true =>
                "the service mesh is changing, and the server has no start guard",
            _ => null,
        };

    public static bool IsRecent(ObservedPod pod, DateTimeOffset now) => pod.Restarted?.IsWithin(InPlaceRestart.Longest, now) == true;

    /// <summary>Returns whether the current operation has restarted a server in place, or is doing so.</summary>
    public static bool HasRestarted(OperationView view, ObservedPod pod) =>
        view.State.Pets is null
        && pod.Restarted is { } restart
        && restart.Run == view.State.Run
        && (restart.Container != pod.ContainerId || IsRecent(pod, view.Set.Taken));

    /// <summary>
    /// Lowers the partition behind servers that were updated in place. Otherwise, a lost Pod would return with the previous Consul on newer data.
    /// </summary>
    public static OperationDecision? LowerPartition(OperationView view)
    {
        WorkloadShape written = view.State.Written;
        if (!view.IsStatefulSet || view.State.TemplateHash is null || view.Workload.IsRolledOut || view.Pets.Count < written.Replicas)
        {
            return null;
        }

        ObservedPod[] updated = [.. view.Pets.Where(pod => view.Place(pod) < written.Partition).TakeWhile(pod => !pod.Deleting && !view.IsOutdated(pod))];
        if (updated.LastOrDefault(pod => HasRestarted(view, pod) || RunningUpdate.IsDone(view, pod)) is not { } last)
        {
            return null;
        }

        // A server that was only reloaded or resized can return with the previous template, until it has proven the new one.
        if (!HasRestarted(view, last) && ServingGate.Check(view) is not null)
        {
            return null;
        }

        // A controller that has not seen the new label would replace the Pod.
        int place = view.Place(last);
        return view.Observation.CountedAsUpdated < view.Pets.Count(pod => !pod.Deleting && !view.IsOutdated(pod))
            ? OperationDecision.Hold(OperationGate.Controller, $"the controller has not noticed the new revision of {last.Name} yet")
            : view.Write(OperationStepKind.LowerPartition, "record the progress in", view.State with { Written = written with { Partition = place } }, place);
    }

    /// <summary>Returns the step that restores Autopilot's setting: before a run ends, and whenever no server restarts in place.</summary>
    public static OperationDecision? Before(OperationDecision planned, OperationView view)
    {
        if (view.Observation.State is not { RestoreCleanup: true } || planned.Kind is OperationDecisionKind.Refused or OperationDecisionKind.Done)
        {
            return null;
        }

        bool ends = planned.Step is { Kind: OperationStepKind.ReleaseOperation } or { State.RestoreCleanup: false };
        if (ends && view.Observation.Autopilot is null)
        {
            return OperationDecision.Hold(OperationGate.KnownState, "Autopilot did not report its CleanupDeadServers");
        }

        bool isNeeded =
            planned.Step?.Kind is OperationStepKind.PrepareRestart or OperationStepKind.RestartInPlace or OperationStepKind.LeaveService
            || planned.Gate == OperationGate.Service
            || view.Pets.Any(pod => IsRecent(pod, view.Set.Taken));
        return ends || !isNeeded ? ResumeCleanup(view) : null;
    }

    /// <summary>Returns what a run must still write if it ends early. Null if there is nothing.</summary>
    public static OperationStep? Cancellation(OperationView view) =>
        (ResumeCleanup(view) ?? (HasStoppedServers(view) && view.Workload.ControllerIsCurrent ? LowerPartition(view) : null))?.Step;

    private static bool HasStoppedServers(OperationView view) => !view.State.StopsNoServer && view.Observation.Shape == view.State.Written;

    private static OperationDecision? ResumeCleanup(OperationView view) =>
        view.Observation is { State.RestoreCleanup: true, Autopilot.CleanupDeadServers: false }
            ? Cleanup(view, OperationStepKind.ResumeCleanup, "on", "as before")
            : null;

    private static OperationDecision Cleanup(OperationView view, OperationStepKind kind, string value, string reason) =>
        OperationDecision.Do(new OperationStep(kind, view.Workload.Name, $"turn CleanupDeadServers {value} for") { Reason = reason });
}
