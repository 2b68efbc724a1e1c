namespace ConsulPets.Operations;

/// <summary>
/// Keeps the data of unguarded servers whole although Consul drops writes while it starts
/// (<see cref="ConsulVersions.DropsWritesAtStart"/>). A snapshot before the stop leaves little to apply, and a
/// comparison finds the rest. The dropped writes are still in the server's log. So a server that differs leaves the
/// cluster and restarts, because the leader does not contact such a server before its start is complete.
/// </summary>
internal static class SameData
{
    private const string Page = DataComparison.Runbook;
    private const string StillInLog = $"The data is still in the Raft log. Do not save a snapshot, and see {Page}.";

    /// <summary>Returns whether an operation needs <see cref="OperationObservation.Data"/>.</summary>
    public static bool IsNeeded(OperationView view)
    {
        if (RunningUpdate.IsEnough(view) && view.Observation.State is not { StopsNoServer: false })
        {
            return false;
        }

        Version? next = view.Operation.Image is { } image ? ImageReference.Parse(image).Version : null;
        return view.Set.CanDropWrites || ConsulVersions.DropsWritesAtStart(next);
    }

    /// <summary>
    /// Returns what blocks a change or the end of an operation. Null if the servers that matter have all
    /// data.
    /// </summary>
    /// <param name="next">The server that stops next.</param>
    public static Blocker? Check(OperationView view, ServerChange kind, ObservedPod? next = null)
    {
        if (
            view.Observation.Data is not { } data
            || !view.Guards(OperationGate.Data)
            || !OperationContinuation.Continues(view.Operation, view.Observation)
        )
        {
            return null;
        }

        if (data.Waiting is { } reason)
        {
            return Blocker.Wait(OperationGate.Data, $"comparing the data of the servers: {reason}");
        }

        if (kind == ServerChange.RestartNamed && RefuseLastCopy(view, data, next!) is { } refusal)
        {
            return refusal;
        }

        // The leader comes last, so that a follower can take over. An outvoted server comes first, because it is
        // usually the only one that is wrong.
        ObservedPod[] suspects =
        [
            .. view
                .Pets.Where(pod => IsSuspect(view, data, kind, pod, next))
                .OrderBy(view.IsLeader)
                .ThenByDescending(pod => data.IsOutvoted(pod.Name)),
        ];

        // A server rejoins once. After any later start, it can differ for a new reason.
        if (
            suspects.FirstOrDefault(pod => view.State.Rejoins?.Contains(new(pod.Uid, pod.Restarts - 1)) != true) is
            { } suspect
        )
        {
            string evidence = data.Differs(suspect.Name)
                ? data.Describe(suspect.Name)
                : $"the data of {suspect.Name} cannot be verified: {data.Obstacle}";
            return new Blocker.DataInDoubt(suspect, evidence);
        }

        // Other virtual IP addresses alone stop nothing, because they can be years old.
        PlanRefusal? loss = suspects.FirstOrDefault(view.LacksData) is { } incomplete
            ? Refusal(view, data, incomplete)
            : EarlierLoss(view);
        return loss is null || view.Operation.Waivers.DifferentData ? null : Blocker.Refuse(loss);
    }

    /// <summary>
    /// Says if the servers were not compared, and refuses to save a snapshot of a leader that lacks data, because that
    /// makes the gap permanent.
    /// </summary>
    public static RolloutFinding Finding(OperationView view, bool savesSnapshot)
    {
        if (view.Observation.Data is not { } data)
        {
            return RolloutFinding.None;
        }

        if (savesSnapshot && view.Pets.FirstOrDefault(pod => view.IsLeader(pod) && view.LacksData(pod)) is { } leader)
        {
            string set = view.Workload.Name;
            Advice advice = data.Whole.FirstOrDefault() is { } whole
                ? Advice.Run(
                    "Choose a leader that has all data, and then retry. To do that",
                    $"Move-ConsulLeader {set} -To {whole}"
                )
                : $"Bring the data back first, as {Page} explains.";
            return RolloutFinding.Refuse(
                new(
                    ErrorId.ServerDataDiffers,
                    $"{data.Describe(leader.Name)}. "
                        + "It is the leader, so the snapshot before the update would lack that too.",
                    advice
                )
            );
        }

        return (data.Obstacle ?? data.Waiting) is { } reason
            ? new() { Notes = [$"The data of the servers was not compared: {reason}."] }
            : RolloutFinding.None;
    }

    /// <summary>Returns the warning for a run that ends although a server lacks data. Null if none does.</summary>
    public static string? Warning(OperationObservation observation) =>
        observation.Data is { Incomplete: [var server, ..] } data
            ? $"{data.Describe(server)}. Its answers can be wrong. See {Page}."
            : null;

    // It suggests deleting the server's data only if two other servers agree.
    private static PlanRefusal Refusal(OperationView view, DataComparison data, ObservedPod pod)
    {
        if (!data.Compared.Contains(pod.Name))
        {
            return new(
                ErrorId.ServerDataDiffers,
                $"{data.Describe(pod.Name)}, unless its restart has helped. That is unknown: {data.Obstacle}.",
                Advice.Run(
                    "Fix the reported problem. Then, to compare the data",
                    $"Test-ConsulPetSet {view.Workload.Name} -Deep"
                )
            );
        }

        string message = $"{data.Describe(pod.Name)}. A restart has not brought the data back.";
        if (data.Compared.Count == 1)
        {
            return new(ErrorId.ServerDataDiffers, message, StillInLog);
        }

        if (data.Incomplete.Count > 1 || data.Compared.Count < 3)
        {
            return new(
                ErrorId.ServerDataDiffers,
                message,
                $"No majority has all data, so decide which server is right, as {Page} explains."
            );
        }

        if (view.DataClaim(pod) is null)
        {
            return new(ErrorId.ServerDataDiffers, message, $"Empty the data folder of {pod.Name}, as {Page} explains.");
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
    public static bool HasLostEntries(OperationView view) =>
        view.State.Rejoins is not null && view.Observation.Data?.EntriesIndex < view.State.EntriesIndex;

    private static PlanRefusal? EarlierLoss(OperationView view) =>
        HasLostEntries(view)
            ? new(
                ErrorId.ServerDataDiffers,
                $"{view.Pets[0].Name} lacks config entries that it had before this operation.",
                StillInLog
            )
            : null;

    // A server that the operation has not started matters only if another one is about to stop for good, or without
    // being named.
    private static bool IsSuspect(
        OperationView view,
        DataComparison data,
        ServerChange kind,
        ObservedPod pod,
        ObservedPod? next
    )
    {
        ServerTurn turn = view.TurnOf(pod);
        if (data.Obstacle is not null && !data.Compared.Contains(pod.Name) && !data.Differs(pod.Name))
        {
            bool wasExposed =
                turn.Way == ChangeWay.Restart
                || (turn.Way == ChangeWay.NewPod && data.LacksMemory && NewPodsStayPeers(view));
            return TurnProgress.HasRestarted(view, pod) && wasExposed && !view.IsOnlyServer && !view.IsGuarded(pod);
        }

        if (turn is { HasChange: true, Way: >= ChangeWay.Restart })
        {
            return data.Differs(pod.Name);
        }

        bool stopsServers =
            kind == ServerChange.Replace
            || (kind == ServerChange.Remove && pod != next)
            || view.State.Kind == OperationKind.Suspend;

        // An outvoted server can have the last right copy. So it keeps running if that copy, or the clients' access to
        // it, would end.
        return stopsServers
            && (view.LacksData(pod) || (data.IsOutvoted(pod.Name) && pod.KeepsData && !view.IsLeader(pod)));
    }

    // A new Pod is safe without the comparison only if its server has left the cluster before.
    private static bool NewPodsStayPeers(OperationView view) =>
        view.State.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo
        && view.Observation is { LeavesOnTerminate: false } or { ReloadedConfigMap: not null };

    // A server without data gets a copy of what the leader has.
    private static Blocker? RefuseLastCopy(OperationView view, DataComparison data, ObservedPod next)
    {
        bool losesData = view.Operation.Kind == OperationKind.Reset || !next.KeepsData;
        ObservedPod? leader = view.Pets.FirstOrDefault(pod => view.IsLeader(pod) && view.LacksData(pod));
        if (
            !losesData
            || view.Operation.Waivers.DifferentData
            || leader is null
            || !data.Compared.Except(data.Incomplete).Contains(next.Name)
        )
        {
            return null;
        }

        return Blocker.Refuse(
            ErrorId.ServerDataDiffers,
            $"{data.Describe(leader.Name)}. It is the leader, so {next.Name} would lose this data too.",
            $"Decide which server is right, as {Page} explains. If the leader is right, use -Force."
        );
    }
}
