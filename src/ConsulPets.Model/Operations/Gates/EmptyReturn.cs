namespace ConsulPets.Operations;

/// <summary>
/// Stops a rollout at the first server that has kept its volume, but not its data. The leader fills such a server
/// again, so it looks healthy, although the set would lose everything if all servers restarted.
/// </summary>
internal static class EmptyReturn
{
    private const string Find =
        "Find out what empties the data folder at the start: the command, an init container, "
        + "the image, or the storage.";

    /// <summary>Returns what identifies the data of each server, for an operation that starts.</summary>
    public static IReadOnlyList<KeptData>? Record(OperationView view)
    {
        if (view.Operation.Kind is not (OperationKind.Restart or OperationKind.Update or OperationKind.Undo))
        {
            return null;
        }

        return
        [
            .. from pod in view.Pets
            where pod is { Running: true, HasTemporaryFolder: false } && view.IsHealthyInRole(pod)
            join claim in view.Set.Claims on pod.DataClaim equals claim.Name
            select new KeptData(
                pod.Name,
                claim.Uid,
                view.Workload.ChoosesNodeId ? null : view.IdOf(pod),
                view.IsOnlyServer ? view.Matcher.Health(view.IdOf(pod))?.LastIndex : null
            ),
        ];
    }

    public static Blocker? Check(OperationView view)
    {
        if (EmptiedServers(view) is not [var empty, ..] || IsAccepted(view))
        {
            return null;
        }

        return Blocker.Refuse(
            ErrorId.ServerReturnedEmpty,
            $"{empty} has restarted without its data, although it has the same volume. "
                + (
                    view.IsOnlyServer
                        ? "It was the only server, so the data is lost."
                        : "The rollout has stopped there, and the other servers have the data."
                ),
            view.IsOnlyServer
                ? $"{Find} To end this operation, run the command again with -Force. "
                    + "After the correction, restore a backup with Restore-ConsulSnapshot."
                : "Save a snapshot with Save-ConsulSnapshot. "
                    + $"{Find} Then roll out the correction with Update-ConsulPetSet. To continue anyway, add -Force."
        );
    }

    /// <summary>Returns the servers that have lost their data in the set's current operation.</summary>
    public static string[] EmptiedServers(OperationView view)
    {
        IReadOnlyList<KeptData> kept = view.Observation.State?.Kept ?? [];
        return [.. view.Pets.Where(IsEmptied).Select(pod => pod.Name)];

        bool IsEmptied(ObservedPod pod) => kept.Any(data => data.Server == pod.Name && HasLost(view, pod, data));
    }

    /// <summary>Returns the warning for a run in which -Force has accepted empty servers. Null if it has not.</summary>
    /// <param name="first">
    /// The run's first view. Earlier losses do not count, because -Force is also how a user continues after the cure.
    /// </param>
    /// <param name="last">The run's last view.</param>
    public static string? Warning(OperationView first, OperationView last)
    {
        bool isContinued = OperationContinuation.Continues(first.Operation, first.Observation);

        // The first view can still show the previous node ID of a server that an earlier run has emptied.
        IEnumerable<ObservedPod> restarted = first.Pets.Where(pod => isContinued && first.TurnOf(pod).HasChange);
        string[] earlier = [.. restarted.Select(pod => pod.Name)];
        string[] emptied = [.. EmptiedServers(last).Except(earlier).Order(StringComparer.Ordinal)];
        if (emptied.Length == 0 || !last.Operation.Waivers.Harm)
        {
            return null;
        }

        return "These servers have restarted without their data, although they have the same volumes: "
            + $"{string.Join(", ", emptied)}. The set can lose all data if its servers restart together. "
            + $"Save a snapshot with Save-ConsulSnapshot. {Find}";
    }

    /// <summary>Names the loss in the prompt, because -Force can have another reason.</summary>
    public static RolloutFinding Finding(OperationView view) =>
        view.Operation.Waivers.Harm
        && (view.IsOnlyServer || view.Operation.Kind == OperationKind.Resume)
        && EmptiedBy(view) is { } container
            ? new() { Notes = [$"{Describe(container)} With -Force, that deletes all data."] }
            : RolloutFinding.None;

    public static string Describe(string container) =>
        $"The command of the container '{container}' empties the data folder each time it starts.";

    public static string? EmptiedBy(OperationView view) =>
        view.Operation.TemplateHash is null ? view.Workload.EmptiedBy : view.Operation.EmptiedBy;

    // With -Force, the run that has lost the only copy still fails.
    private static bool IsAccepted(OperationView view)
    {
        bool hasStopped = view.Observation.Outcomes.Any(static outcome =>
            outcome.Step.Kind
                is OperationStepKind.DeletePod
                    or OperationStepKind.SetPartition
                    or OperationStepKind.RestartInPlace
        );
        return view.Operation.Waivers.Harm
            && !(view.IsOnlyServer && (hasStopped || view.State.Run == view.Operation.Run));
    }

    private static bool HasLost(OperationView view, ObservedPod pod, KeptData data)
    {
        // The ID is empty while the agent does not respond.
        bool hasSameVolume = view.Set.Claims.Any(claim => claim.Uid == data.Claim && claim.Name == pod.DataClaim);
        if (
            !hasSameVolume
            || !pod.Running
            || !view.TurnOf(pod).HasChange
            || (pod.AgentNodeId ?? view.IdOf(pod)) is not [_, ..] id
        )
        {
            return false;
        }

        // Consul keeps its node ID in the data folder.
        bool hasOtherId = !view.Workload.ChoosesNodeId && id != (data.NodeId ?? id);
        bool hasShorterLog = view.Matcher.Health(id)?.LastIndex is > 0 and var index && index < data.Index;
        bool ranCommand =
            EmptiedBy(view) is { } container
            && view.TurnOf(pod).Way >= (container == pod.Container ? ChangeWay.Restart : ChangeWay.NewPod);
        return hasOtherId || hasShorterLog || (ranCommand && TurnProgress.HasRestarted(view, pod));
    }
}
