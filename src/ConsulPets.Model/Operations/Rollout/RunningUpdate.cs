namespace ConsulPets.Operations;

/// <summary>Changes servers while they run, by a reload or a resize. That costs no vote, so it needs neither a spare voter nor a leader.</summary>
internal static class RunningUpdate
{
    private const string Worse = "was healthy before its update, and is not healthy now";
    private const string Anyway = "(to update the others anyway, use -UnhealthyFirst)";

    // A server's memory grows between two garbage collections.
    private static readonly TimeSpan MemoryTrial = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether an operation can start without stopping any of the servers that respond.</summary>
    public static bool IsEnough(OperationView view)
    {
        ServerUpdate[] known = [.. view.Pets.Select(view.UpdateOf).OfType<ServerUpdate>()];
        return view.Operation is { InPlace: true, TemplateHash: not null }
            && (known.Any(static update => update.Needs.Count > 0) || view.Observation.State is { StopsNoServer: true })
            && known.All(static update => update.Way < ChangeWay.Restart);
    }

    /// <summary>Returns the next decision. Null if each outdated server has to stop.</summary>
    public static OperationDecision? Next(OperationView view, IReadOnlyList<ObservedPod> outdated)
    {
        if (!view.Operation.InPlace || view.State.ReplacesPods)
        {
            return null;
        }

        // Until a server has all of the change, nobody knows whether the change works.
        ObservedPod? begun = outdated.FirstOrDefault(pod => IsBegun(view, pod));
        if (begun is not null && view.UpdateOf(begun) is null && begun.Changed?.Ways.Contains(ChangeWay.Restart) == false && !view.Operation.UnhealthyFirst)
        {
            string reason = $"{begun.Name} does not respond in the middle of its change {Anyway}";
            return Harm(view) ?? HarmfulChange.Hold(view, OperationGate.PartialChange, begun, reason);
        }

        IEnumerable<ObservedPod> candidates = begun is not null && view.UpdateOf(begun) is not null ? [begun] : BeforePause(view, outdated);
        if (candidates.FirstOrDefault(pod => CanKeepRunning(view, pod)) is not { } next)
        {
            return null;
        }

        ServerUpdate update = view.UpdateOf(next)!;
        string action = (update.Has(ChangeWay.Resize), update.Has(ChangeWay.Reload)) switch
        {
            (true, true) => "resize and reload",
            (true, false) => "resize",
            (false, true) => "reload the settings of",
            _ => "record the new revision in",
        };
        var step = new OperationStep(OperationStepKind.UpdateRunning, next.Name, action)
        {
            Uid = next.Uid,
            Change = Record(view, next),
            Reason = $"without a restart, because {update.Reason}",
            Delay = update.LimitsMemory && !view.Operation.HasAmpleMemory ? MemoryTrial : update.Needs.Select(static need => need.Delay).DefaultIfEmpty().Max(),
        };
        return Harm(view) ?? FirstReplacement(view) ?? ResizeGates(view, next, update) ?? CanaryPlanner.Choose(view, next) ?? OperationDecision.Do(step);
    }

    /// <summary>Holds until a rollout can pause or end.</summary>
    public static OperationDecision? Settle(OperationView view)
    {
        if (!view.State.StopsNoServer)
        {
            return OperationGates.Check(view, ServerChange.Continue);
        }

        // A Pod that is lost below the partition returns with the previous template.
        return view.Pets.Count(static pod => !pod.Deleting) < view.Workload.Replicas
            ? OperationDecision.Hold(OperationGate.Controller, "the controller has not recreated all Pods yet")
            : Harm(view);
    }

    /// <summary>Returns the step that must precede the first stop of a server. From then on, the rollout ends only when the set is healthy.</summary>
    public static OperationDecision? BeforeStop(OperationView view) =>
        view.State.StopsNoServer ? view.Write(OperationStepKind.AnnotateOperation, "record the restarts in", view.State with { StopsNoServer = false }) : null;

    /// <summary>Returns the record of a change that starts now.</summary>
    public static InPlaceChange Record(OperationView view, ObservedPod pod) =>
        new(view.State.Run, view.Operation.Run, [.. view.UpdateOf(pod)!.Needs.Select(static need => need.Way).Distinct()])
        {
            From = pod.CompleteRevision,
            WasHealthy = IsHealthy(view, pod) || WasHealthy(view, pod) || IsHalfTakenBack(view, pod),
            LimitsMemory = view.UpdateOf(pod)!.LimitsMemory,
            FilesOf = pod.Changed?.FilesOf,
        };

    /// <summary>Returns whether the current operation has changed a server while it ran.</summary>
    public static bool IsDone(OperationView view, ObservedPod pod) =>
        pod.Changed is { IsComplete: true } change && change.Run == view.State.Run && !change.Ways.Contains(ChangeWay.Restart);

    /// <summary>Returns whether a server goes first, because it has a part of a change or a harmful one. A leader may have to restart last anyway.</summary>
    public static bool IsBegun(OperationView view, ObservedPod pod) =>
        view.Guards(OperationGate.PartialChange)
        && (pod.Changed is { IsComplete: false } || (view.Operation is { Canary: false, StopAfter: null } && ServingGate.IsHarmed(view, pod)))
        && (view.CanTransfer || !view.IsLeader(pod) || view.UpdateOf(pod) is not { Way: >= ChangeWay.Restart });

    public static bool WasHealthy(OperationView view, ObservedPod pod) => pod.Changed is { WasHealthy: true } change && change.Run == view.State.Run;

    // One of two voters must leave Raft before it ends, and a server that exceeds its memory limit cannot.
    private static bool CanKeepRunning(OperationView view, ObservedPod pod) =>
        view.UpdateOf(pod) is { Way: < ChangeWay.Restart } update
        && !pod.HasNotRestarted(view.Set.Taken)
        && !(update.LimitsMemory && view.Workload.Replicas == 2);

    // The servers that can change before the rollout pauses, in their order.
    private static IEnumerable<ObservedPod> BeforePause(OperationView view, IReadOnlyList<ObservedPod> outdated)
    {
        if (view.Operation.Canary && outdated.FirstOrDefault(pod => pod.Name == view.State.Canary) is { } canary)
        {
            return [canary];
        }

        int last = outdated.ToList().FindIndex(pod => pod.Name == view.Operation.StopAfter);
        return last < 0 ? outdated : outdated.Take(last + 1);
    }

    private static OperationDecision? ResizeGates(OperationView view, ObservedPod pod, ServerUpdate update) =>
        update.Has(ChangeWay.Resize) ? OperationGates.Check(view, update.LimitsMemory ? ServerChange.LimitMemory : ServerChange.Resize, pod) : null;

    // A change does not spread while a server that has it is worse off.
    private static OperationDecision? Harm(OperationView view) => Killed(view) ?? ServingGate.Check(view) ?? Unhealthy(view);

    // If the first server gets the change with a new Pod, the others wait for the result too.
    private static OperationDecision? FirstReplacement(OperationView view)
    {
        if (view.State.StopsNoServer || view.Operation.UnhealthyFirst || !view.Guards(OperationGate.PartialChange))
        {
            return null;
        }

        ObservedPod[] staying = [.. view.Pets.Where(static pod => !pod.Deleting)];
        bool isStarting = staying.Length < view.Workload.Replicas || staying.Any(pod => !view.IsOutdated(pod) && !IsDone(view, pod));
        return isStarting && !staying.Any(pod => !view.IsOutdated(pod) && pod.Ready)
            ? OperationDecision.Hold(OperationGate.PartialChange, "no server is ready with the change yet")
            : null;
    }

    // The server starts again with little data, so it can look healthy for a while.
    private static OperationDecision? Killed(OperationView view)
    {
        ObservedPod? killed = view.Pets.FirstOrDefault(pod =>
            pod is { Changed.LimitsMemory: true, Resized: { } resized }
            && (WasHealthy(view, pod) || WasHealthyBeforeSameChange(view, pod))
            && pod.Containers.Any(container => container.Name == pod.Container && container.WasKilledAfter(resized.AddSeconds(-1)))
        );
        return killed is null || view.Operation.Waivers.Harm
            ? null
            : HarmfulChange.Stop(view, killed.Name, ErrorId.MemoryLimitTooLow, $"{killed.Name} was killed at its new memory limit.");
    }

    private static OperationDecision? Unhealthy(OperationView view)
    {
        foreach (ObservedPod pod in view.Pets.Where(pod => view.Guards(OperationGate.Pods) && !view.IsOutdated(pod)))
        {
            if (WasHealthy(view, pod) && !IsHealthy(view, pod))
            {
                return HarmfulChange.Hold(view, OperationGate.Pods, pod, $"{pod.Name} {Worse}");
            }

            if (OperationView.IsStuck(pod) && !view.Operation.UnhealthyFirst)
            {
                return OperationDecision.Hold(OperationGate.Pods, $"{PetSetHealth.NotReady(pod)} {Anyway}");
            }
        }

        return view.Pets.FirstOrDefault(pod => view.Guards(OperationGate.Pods) && WasHealthyBeforeSameChange(view, pod) && !IsHealthy(view, pod)) is { } harmed
            ? OperationDecision.Hold(OperationGate.Pods, $"{harmed.Name} {Worse} {Anyway}")
            : null;
    }

    // An earlier operation gave this server the change that is new for others, for example before an interrupted rollback.
    private static bool WasHealthyBeforeSameChange(OperationView view, ObservedPod pod) =>
        !view.Operation.UnhealthyFirst
        && pod.Changed is { WasHealthy: true, From: { } from }
        && from != pod.Revision
        && HasTemplate(view, pod)
        && view.Pets.Any(other => view.IsOutdated(other) && other.CompleteRevision == from && other.Changed?.From != pod.Revision);

    // A new operation treats all Pods of a DaemonSet as outdated, because the controller only counts the updated ones.
    private static bool HasTemplate(OperationView view, ObservedPod pod) =>
        !view.IsOutdated(pod) || (view.Pets.All(view.IsOutdated) && view.Pets.Count(other => other.Revision == pod.Revision) == view.Workload.UpdatedPods);

    // An interrupted run was taking this change back from the server. So the server was healthy before the change, even if it is not now.
    private static bool IsHalfTakenBack(OperationView view, ObservedPod pod) =>
        !view.Operation.UnhealthyFirst
        && pod.Changed is { IsComplete: false } change
        && TakeBack.IsRun(change.Run)
        && change.From == view.Workload.UpdateRevision;

    // Gossip and the readiness probe show an outage only some seconds after the leader is lost.
    private static bool IsHealthy(OperationView view, ObservedPod pod) =>
        pod is { Running: true, Ready: true } && view.Consul is { Leader: not null } && view.IsHealthyInRole(pod);
}
