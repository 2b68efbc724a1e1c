namespace ConsulPets.Operations;

/// <summary>Creates the state with which an operation starts.</summary>
internal static class InitialState
{
    public static OperationState Create(OperationView view, WorkloadShape shape) =>
        new()
        {
            Kind = view.Operation.Kind,
            Run = view.Operation.RunId,
            Purpose = view.Operation.Purpose,
            WrittenShape = shape,
            TemplateHash = view.Operation.Kind is OperationKind.Update or OperationKind.Undo
                ? view.Operation.TemplateHash
                : null,
            ReplacesPods = view.Operation is { Kind: OperationKind.Update or OperationKind.Undo, InPlace: false },
            IsRestart = view.Operation.IsRestart,
            StopsNoServer =
                UpdateWithoutRestart.CanUpdateAllServers(view)
                && view.Observation.State is null or { StopsNoServer: true },
            FromReplicas = view.Workload.Replicas,
            TargetReplicas = view.Workload.Replicas,
            Volumes = view.Operation.Volumes,
            OriginalSettings = GetOriginalSettings(view),
            HarmedServers = HarmfulChange.GetHarmedServers(view),
            LeavesOnTerminate = view.Observation.LeavesOnTerminate == true,
            InitialServers =
            [
                .. view
                    .Pods.Select(view.FindNodeId)
                    .OfType<string>()
                    .Union(view.Observation.State?.InitialServers ?? []),
            ],
            Rejoins = FindStateWithLostEntries(view)?.Rejoins,
            EntriesIndex = FindStateWithLostEntries(view)?.EntriesIndex
                ?? view.Observation.DataComparison?.EntriesIndex,
            ExistingPods = ServerRolloutProgress.GetExistingPods(view),
            DataBaselines = WipedVolumePrecondition.GetBaseline(view),
            EmptyAt = EmptySetRules.FindEmptyTime(view),
            Canary = FindPreviousCanary(view),
            MustServe = ServingBaseline.GetInitialServers(view),
            BlockedEndpoints = BlockedEndpoints.GetBaseline(view, view.Pods),
            WritableEndpoints = WritePrecondition.GetBaseline(view, view.Pods),
        };

    public static OriginalSettings GetOriginalStrategy(OperationView view)
    {
        int? partitionBeforePause = view.Observation.PartitionBeforePause;
        bool isOnDelete = view.Observation.OnDelete && partitionBeforePause is null;
        int partition = partitionBeforePause ?? view.Observation.Shape.Partition;
        return new OriginalSettings(isOnDelete, view.Workload.DeploymentTool is null ? 0 : partition);
    }

    /// <summary>An unfinished operation knows the user's strategy, unless the user has ended the pause since.</summary>
    public static OriginalSettings GetOriginalSettings(OperationView view)
    {
        if (view.Observation.State is not { } state)
        {
            return GetOriginalStrategy(view);
        }

        bool hasPauseEnded =
            state.WrittenShape is { Partition: > 0 } or { OnDelete: true }
            && view.Observation.Shape is { Partition: 0, OnDelete: false };
        return hasPauseEnded ? state.OriginalSettings with { Partition = 0 } : state.OriginalSettings;
    }

    // A rollout that forgets the loss of an only server would take a snapshot, which makes the loss permanent.
    private static OperationState? FindStateWithLostEntries(OperationView view) =>
        view.Operation.TemplateHash is not null
        && view.Observation.State is not null
        && DataPrecondition.HasLostEntries(view)
            ? view.State
            : null;

    // An operation starts again when -Force accepts the change of another client. Its canary stays the same.
    private static string? FindPreviousCanary(OperationView view) =>
        view.Operation.Canary && OperationContinuation.Continues(view.Operation, view.Observation)
            ? view.State.Canary ?? view.State.StoppedAfter
            : null;
}
