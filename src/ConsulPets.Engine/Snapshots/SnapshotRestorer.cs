using System.Text.Json.Nodes;
using ConsulPets.Raft;
using ConsulPets.Security;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Restores a snapshot into a running set, as <see cref="RestorePlanner"/> decides.</summary>
internal sealed class SnapshotRestorer(ClusterConnection cluster, ObservedWorkload workload, RestoreRequest request)
    : PlannedChange<RestoreStep, RestoreObservation>(cluster, workload, "The restore of")
{
    private readonly RestoredTokens tokens = new(cluster, workload);
    private readonly TokenKeeper keeper = new(cluster, workload);
    private RestoreProgress progress = new() { KnownState = FindRestoreState(workload) };
    private DataLoss? loss;

    /// <summary>Receives the records that are missing after the restore.</summary>
    public Action<string>? OnMissing { get; init; }

    /// <inheritdoc cref="DataHistoryReader.ReadBackups"/>
    public Func<ObservedWorkload, CancellationToken, Task<DatedBackup[]>>? ReadBackups { get; init; }

    /// <summary>The snapshot of the data from before the restore. Null if an earlier run saved it.</summary>
    public ConsulSnapshot? PreviousSnapshot { get; private set; }

    /// <summary>The snapshot of a server that alone had the data from before a loss. Null if there was none.</summary>
    public ConsulSnapshot? SurvivorSnapshot { get; private set; }

    /// <inheritdoc cref="RestoreProgress.Outcome"/>
    public string Outcome =>
        progress.IsEndingOtherRestore(request) ? $"The data was not replaced with '{request.File}'." : progress.Outcome;

    /// <summary>What the user must know about the tokens of the restored data.</summary>
    public IReadOnlyList<string> TokenNotes { get; private set; } = [];

    /// <summary>The set when the restore was finished.</summary>
    public PetSetObservation? RestoredSet { get; private set; }

    /// <summary>Checks whether the set can restore the snapshot.</summary>
    /// <returns>The set, and the interrupted restore that the command ends first; null for none.</returns>
    /// <exception cref="ConsulPetsException">The refusals of the planner.</exception>
    public async Task<(PetSetObservation Set, RestoreState? Unfinished)> PlanAsync(CancellationToken cancellationToken)
    {
        (RestoreObservation observation, Decision<RestoreStep> firstDecision) = await Cluster.Observer.RepeatAsync(
            async () =>
            {
                RestoreObservation observation = await ObserveAsync(cancellationToken);
                return (observation, decision: Decide(observation));
            },
            static attempt => WaitRules.IsTransientRefusal(attempt.decision.Refusal, attempt.observation.Set),
            cancellationToken
        );
        firstDecision.Refusal?.Throw(Workload.FullName);
        if (observation.State is null)
        {
            await CheckExposureAsync(observation.Set, cancellationToken);
        }

        if (request.Backup is not null && observation.State is null)
        {
            DataLoss? currentLoss = await FindLossAsync(observation.Set, cancellationToken);
            RestoreRules.CheckIsFromBeforeLoss(request, currentLoss, Workload)?.Throw(Workload.FullName);
        }

        if (await new WorkloadWriter(Cluster, Workload).PreviewAsync(cancellationToken) is { } mutation)
        {
            Cluster.OnPlanNote?.Invoke(mutation.Note);
        }

        return (observation.Set, observation.State);
    }

    protected override async Task<RestoreObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload currentWorkload = await Cluster.Observer.ReadAgainAsync(Workload, cancellationToken);
        RestoreState? state = FindRestoreState(currentWorkload);
        PetSetObservation set = await Cluster.Observer.ObserveAsync(
            currentWorkload,
            new ConsulReadOptions(ToleratesRefusal: state is not null),
            cancellationToken
        );
        var observation = new RestoreObservation { Set = set, State = state };
        if (state is null)
        {
            return observation;
        }

        if (await keeper.CanRecreateAsync(set, state, request, cancellationToken))
        {
            observation = observation with { NeedsManagementToken = true };
        }

        if (ConsulPreconditions.Check(set) is not null)
        {
            return observation;
        }

        ConsulClient leader = GetLeaderClient(set);
        (string Run, long Index)? marker = await leader.FindKeyAsync(RestoreState.Marker, cancellationToken);
        bool isRestored = marker?.Run != state.Run;
        return observation with
        {
            Marker = marker,
            HasTokensToRevoke = isRestored && await keeper.HasTokensToRevokeAsync(set, state, cancellationToken),
            Autopilot = await leader.ReadAutopilotConfigurationAsync(stale: false, cancellationToken),
            Nodes = await leader.ReadCatalogNodesAsync(cancellationToken),
        };
    }

    protected override Decision<RestoreStep> Decide(RestoreObservation observation)
    {
        Decision<RestoreStep> decision = RestorePlanner.Decide(request, progress, observation);
        progress = progress.WithDecision(observation, decision);
        return decision;
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<RestoreStep> decision,
        RestoreObservation observation,
        CancellationToken cancellationToken
    )
    {
        RestoreStep step = decision.Step!.Value;
        try
        {
            await WriteAsync(step, observation, cancellationToken);
        }
        catch (ConsulPetsException exception) when (step == RestoreStep.Restore)
        {
            // The response does not show whether the request had an effect.
            progress = progress with { Failure = exception.Message };
        }

        progress = progress with { ExecutedSteps = progress.ExecutedSteps.Add(step) };
        return StepResult.Written;
    }

    private async Task WriteAsync(RestoreStep step, RestoreObservation observation, CancellationToken cancellationToken)
    {
        PetSetObservation set = observation.Set;
        if (step == RestoreStep.RecreateToken)
        {
            // The leader can be unknown until then.
            await keeper.RecreateAsync(set, observation.State!, request.Path, cancellationToken);
            return;
        }

        ConsulClient leader = GetLeaderClient(set);
        switch (step)
        {
            case RestoreStep.Test:
                await TestAsync(cancellationToken);
                break;
            case RestoreStep.Save:
                // The plan does not know the content of a backup.
                await CheckExposureAsync(set, cancellationToken);
                await SaveSurvivorAsync(set, cancellationToken);
                PreviousSnapshot = await new SnapshotSaver(Cluster, Workload, stale: false).SaveAsync(
                    request.PreviousPath,
                    overwrites: false,
                    cancellationToken
                );
                await tokens.RememberTokensAsync(leader, cancellationToken);
                break;
            case RestoreStep.Record:
                string? keptToken = await keeper.FindKeptTokenAsync(set, cancellationToken);
                await leader.PutKeyAsync(RestoreState.Marker, request.Run, cancellationToken);
                bool keepsLoss = loss?.IsRepairedBy(request.Time, request.Snapshot.TrustDomain) is false;
                var state = new RestoreState
                {
                    Run = request.Run,
                    File = request.File,
                    Snapshot = RestoreState.GetSnapshotId(request.Snapshot),
                    Checksum = request.Snapshot.Checksum,
                    Previous = $"{request.PreviousPath} on {Environment.MachineName}",
                    KeepsLoss = keepsLoss ? true : null,
                    TrustDomain = keepsLoss ? null : request.Snapshot.TrustDomain,
                    TokenHash = keptToken is null ? null : RevokedTokens.Hash(keptToken),
                };
                await WriteStateAsync(state, cancellationToken);
                break;
            case RestoreStep.Restore:
                Cluster.OnWaiting?.Invoke($"restoring {request.File}");
                using (FileStream file = SnapshotFile.Open(request.Path))
                {
                    await leader.RestoreSnapshotAsync(file, cancellationToken);
                }

                progress = progress with { IsConfirmed = true };
                break;
            case RestoreStep.RevokeTokens:
                await keeper.RevokeAsync(leader, observation.State!, cancellationToken);
                break;
            case RestoreStep.Compare:
                SnapshotContent expected = await keeper.ExcludeRevokedAsync(request, cancellationToken);
                SnapshotContent data = await SnapshotTester.ReadAsync(leader, cancellationToken);
                if (RestoreRules.DescribeMissingRecords(expected, data) is { Count: > 0 } missingRecords)
                {
                    OnMissing?.Invoke(string.Join(", ", missingRecords));
                }

                break;
            case RestoreStep.SetMinQuorum:
                int majority = RaftQuorum.Majority(set.Consul!.Quorum!.Voters);
                await leader.SetAutopilotConfigurationAsync(
                    observation.Autopilot! with
                    {
                        MinQuorum = majority,
                    },
                    cancellationToken
                );
                break;
            case RestoreStep.CorrectCatalog:
                CatalogRules.Decision catalog = CatalogRules.Decide(set.Consul!.Members, observation.Nodes);
                await leader.ReplaceNodeAsync(catalog.OutdatedNode!, catalog.Server!, cancellationToken);
                break;
            case RestoreStep.Finish:
                RestoredSet = set;
                TokenNotes = await tokens.DescribeChangesAsync(leader, cancellationToken);

                if (observation.State?.KeepsLoss is not true)
                {
                    await RecordDataAsync(set, cancellationToken);
                }

                // The restored data can also contain a marker. This write succeeds only if a majority of the servers
                // has the data.
                await leader.DeleteKeyAsync(RestoreState.Marker, index: null, cancellationToken);
                await WriteStateAsync(null, cancellationToken);
                break;
            case RestoreStep.Cancel:
                await CancelAsync(leader, observation.Marker!.Value, cancellationToken);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(step), step, null);
        }
    }

    private DataHistoryReader CreateHistoryReader(PetSetObservation set) =>
        new(Cluster, set) { AsksAllServers = true, ReadBackups = ReadBackups };

    private Task<DataLoss?> FindLossAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        CreateHistoryReader(set).FindLossAsync(cancellationToken);

    private async Task CheckExposureAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ExposureRules.CheckAcls(request, set)?.Throw(Workload.FullName);
        if (!ExposureRules.CanTakeOver(request, set))
        {
            return;
        }

        ConsulClient leader = GetLeaderClient(set);
        var destination = new RestoreDestination(
            await Cluster.ReadEvidenceAsync(leader.FindMeshCASettingsAsync, cancellationToken),
            await leader.HasPeeringAsync(cancellationToken),
            (await leader.ReadOriginAsync(cancellationToken)).TrustDomain
        );
        DataLoss? currentLoss = await FindLossAsync(set, cancellationToken);
        ExposureRules.CheckTakeOver(request, set, destination, currentLoss)?.Throw(Workload.FullName);
    }

    // The restore overwrites that copy too, and the snapshot of the leader does not have it.
    private async Task SaveSurvivorAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        loss = await FindLossAsync(set, cancellationToken);

        // The file can be that copy. With ACLs, the survivor can reject the token of the new cluster.
        bool isFromSurvivor =
            request.Time >= loss?.Time && loss.SurvivorDomain is { } domain && domain == request.Snapshot.TrustDomain;
        if (loss is not { Survivors.Count: > 0 } || isFromSurvivor)
        {
            return;
        }

        try
        {
            string path = Path.ChangeExtension(request.PreviousPath, "survivor.snap");
            var saver = new SnapshotSaver(Cluster, Workload, stale: true);
            SurvivorSnapshot = await saver.SaveAsync(path, overwrites: false, cancellationToken);
        }
        catch (ConsulPetsException exception) when (request.Force && !exception.EndsCommand)
        {
            Cluster.OnWarning?.Invoke($"Cannot save the data of the surviving server. {exception.Message}");
        }
    }

    // The claims and the backups still show a loss that this restore has repaired. And the data of a younger cluster
    // looks like a new start. If the identity is unknown, no record is better than that of the previous data.
    private async Task RecordDataAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        DataHistory history = await CreateHistoryReader(set).ReadAsync(cancellationToken);
        var annotations = new JsonObject();
        string? identity = DataIdentity.FindAfterRestore(set, history);
        if (identity != set.Workload.RecordedIdentity)
        {
            annotations[DataIdentity.AnnotationName] = identity is null
                ? null
                : DataIdentity.Format(identity, set.Workload.Uid);
        }

        PetSetObservation setWithoutRecord = set with { Workload = set.Workload with { RecordedIdentity = null } };
        DataLoss? handledLoss = DataLoss.Find(setWithoutRecord, history) ?? loss ?? DataLoss.FindUnnoticed(history);
        if (handledLoss is { Time: not null })
        {
            annotations[DataLoss.AcceptedAnnotation] = handledLoss.FormatAcceptance();
        }

        if (annotations.Count > 0)
        {
            await Cluster.AnnotateAsync(Workload, annotations, cancellationToken);
        }
    }

    // A write waits until a restore in progress has ended. The marker has gone then, and is not written again.
    // Otherwise it stays until the annotation is removed, because a missing marker means that the restore worked.
    private async Task CancelAsync(
        ConsulClient leader,
        (string Run, long Index) marker,
        CancellationToken cancellationToken
    )
    {
        if (await leader.ReplaceKeyAsync(RestoreState.Marker, marker.Run, marker.Index, cancellationToken))
        {
            await WriteStateAsync(null, cancellationToken);
            await leader.DeleteKeyAsync(RestoreState.Marker, index: null, cancellationToken);
        }
    }

    private async Task TestAsync(CancellationToken cancellationToken)
    {
        var tester = new SnapshotTester(Cluster, Workload);
        try
        {
            SnapshotTest test = await tester.TestAsync(request.Path, request.Snapshot, cancellationToken);
            if (test.Problem is { } problem)
            {
                throw new ConsulPetsException(
                    ErrorId.SnapshotTestFailed,
                    $"A temporary server could not restore '{request.File}', "
                        + $"so '{Workload.Name}' was not changed: {problem}.",
                    "Use another snapshot. To test it first, use Test-ConsulSnapshot.",
                    request.Path
                );
            }
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId
                    is ErrorId.KubernetesForbidden
                        or ErrorId.KubernetesInvalid
                        or ErrorId.TemporaryServerFailed
            )
        {
            throw new ConsulPetsException(
                exception.ErrorId,
                $"Cannot test '{request.File}' in a temporary server. {exception.Message}",
                exception.Advice + " To restore the snapshot without a test, use -SkipTest.",
                exception.Target,
                exception
            );
        }
    }

    // A follower would forward the requests, and can lose a part of a snapshot.
    private ConsulClient GetLeaderClient(PetSetObservation set)
    {
        ObservedMember? leader = set.Consul?.Members.FirstOrDefault(member => member.NodeId == set.Consul.Leader?.Id);
        ObservedPod? pod = leader is null ? null : new ServerMatcher(set).FindPod(leader);
        return pod is null ? Cluster.Agent(set) : Cluster.Agent(set.Workload, pod);
    }

    private static RestoreState? FindRestoreState(ObservedWorkload workload) =>
        OperationAnnotation.Read<RestoreState>(
            UnfinishedOperation.RestoreAnnotation,
            workload.Restore,
            workload.Kind,
            workload.FullName
        );

    private Task WriteStateAsync(RestoreState? state, CancellationToken cancellationToken) =>
        Cluster.AnnotateAsync(
            Workload,
            new() { [UnfinishedOperation.RestoreAnnotation] = state is null ? null : OperationAnnotation.Write(state) },
            cancellationToken
        );
}
