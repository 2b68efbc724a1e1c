namespace ConsulPets.Operations;

/// <summary>Creates the state with which an operation starts.</summary>
internal static class InitialState
{
    public static OperationState Create(OperationView view, WorkloadShape shape) =>
        new()
        {
            Kind = view.Operation.Kind,
            Run = view.Operation.Run,
            Purpose = view.Operation.Purpose,
            WrittenShape = shape,
            TemplateHash = view.Operation.Kind is OperationKind.Update or OperationKind.Undo
                ? view.Operation.TemplateHash
                : null,
            ReplacesPods = view.Operation is { TemplateHash: not null, InPlace: false },
            StopsNoServer = RunningUpdate.IsEnough(view) && view.Observation.State is null or { StopsNoServer: true },
            FromReplicas = view.Workload.Replicas,
            TargetReplicas = view.Workload.Replicas,
            Volumes = view.Operation.Volumes,
            // An unfinished operation knows the strategy that the user chose.
            OriginalSettings = view.Observation.State?.OriginalSettings ?? ChosenStrategy(view),
            HarmedServers = HarmfulChange.Inherited(view),
            LeavesOnTerminate = view.Observation.LeavesOnTerminate == true,
            InitialServers =
            [
                .. view.Pets.Select(view.IdOf).OfType<string>().Union(view.Observation.State?.InitialServers ?? []),
            ],
            Rejoins = FindStateWithLostEntries(view)?.Rejoins,
            EntriesIndex = FindStateWithLostEntries(view)?.EntriesIndex ?? view.Observation.Data?.EntriesIndex,
            ExistingPods = TurnProgress.ExistingPods(view),
            DataBaselines = EmptyReturn.Record(view),
            Canary = FindPreviousCanary(view),
            MustServe = ServingBaseline.Expected(view),
            BlockedEndpoints = BlockedEndpoints.Record(view, view.Pets),
            WritableEndpoints = WriteGate.Record(view, view.Pets),
        };

    public static OriginalSettings ChosenStrategy(OperationView view)
    {
        int? partitionBeforePause = view.Observation.PartitionBeforePause;
        bool isOnDelete = view.Observation.OnDelete && partitionBeforePause is null;
        int partition = partitionBeforePause ?? view.Observation.Shape.Partition;
        return new OriginalSettings(isOnDelete, view.Workload.Tool is null ? 0 : partition);
    }

    // A rollout that forgets the loss of an only server would take a snapshot, which makes the loss permanent.
    private static OperationState? FindStateWithLostEntries(OperationView view) =>
        view.Operation.TemplateHash is not null && view.Observation.State is not null && SameData.HasLostEntries(view)
            ? view.State
            : null;

    // An operation starts again when -Force accepts the change of another client. Its canary stays the same.
    private static string? FindPreviousCanary(OperationView view) =>
        view.Operation.Canary && OperationContinuation.Continues(view.Operation, view.Observation)
            ? view.State.Canary ?? view.State.StoppedAfter
            : null;
}
