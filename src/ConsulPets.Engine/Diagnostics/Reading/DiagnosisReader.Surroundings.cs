using System.Text.Json;
using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;
using ConsulPets.Security;

namespace ConsulPets.Engine.Diagnostics;

/// <content>What the checks need. A part that cannot be read is reported as a failure, and the other parts are still
/// read.</content>
internal sealed partial class DiagnosisReader
{
    // With Consul's default timers, followers wait up to ten seconds for a lost leader.
    private static readonly TimeSpan MaxElectionTime = TimeSpan.FromSeconds(15);

    public async Task<PetSetSurroundings> ReadSurroundingsAsync(CancellationToken cancellationToken)
    {
        Task<JsonElement> workloadTask = ReadWorkloadAsync(cancellationToken);
        Task<Result<IReadOnlyList<ObservedNode>>> allNodes = TryReadAsync(() =>
            nodes ??= ReadNodesAsync(null, cancellationToken)
        );
        Task<ServerResults<ObservedDisk>> disks = capacity.ReadDisksAsync(cancellationToken);
        Task<ObservedServing> serving = new ServingSurvey(cluster, set, capacity).ReadAsync(
            workloadTask,
            cancellationToken
        );
        Task<Result<ObservedReplication>> replication = ReadReplicationAsync(cancellationToken);
        Task<ServerResults<ObservedLoad>> loads = capacity.ReadLoadsAsync(cancellationToken);
        Task<ObservedActivity> activity = new ActivityReader(cluster, set, capacity).ReadAsync(
            loads,
            cancellationToken
        );
        Task<Result<ObservedMeshCA>> meshCA = capacity.ReadMeshCAAsync(cancellationToken);
        bool budgetsAreBeta = false;
        Task<Result<IReadOnlyList<ObservedBudget>>> budgets = TryReadAsync(async () =>
        {
            (string version, IReadOnlyList<ObservedBudget> allBudgets) = await ReadBudgetsAsync(
                workload.Namespace,
                cancellationToken
            );
            budgetsAreBeta = version == "v1beta1";
            return allBudgets;
        });
        Task<Result<AutopilotConfiguration>> autopilot = ReadAutopilotAsync(cancellationToken);
        Task<Result<IReadOnlyList<ObservedBackups>>> backups = TryReadAsync(() => ReadBackupsAsync(cancellationToken));
        Task<Result<IReadOnlyList<ObservedCertificate>>> serverCertificates = TryReadAsync(() =>
            ReadCertificatesAsync(cancellationToken)
        );
        Task<Result<IReadOnlyList<ObservedCertificate>>> caCertificates = TryReadAsync(() =>
            ReadCACertificatesAsync(cancellationToken)
        );
        Task<Result<GossipKeyUse>?> gossipKeys = new GossipKeyReader(cluster).ReadAsync(set, cancellationToken);
        Task<UnfinishedRotations> rotations = new RotationReader(cluster, workload).ReadAsync(cancellationToken);
        Task<Result<ObservedServerTokens>> serverTokens = TolerantRead.RunAsync(() =>
            new ServerTokenReader(cluster, set).ReadAsync(cancellationToken)
        );
        Task<Result<IReadOnlyList<CatalogNode>>> catalog = ReadCatalogAsync(cancellationToken);
        Task<Result<IReadOnlyList<ServerSetup>>> setups = TryReadAsync(() => ReadSetupsAsync(cancellationToken));
        Task<Result<SourceDifferences>> source = CompareWithSourceAsync(cancellationToken);
        Task<Result<ObservedWan>> wan = ReadWanAsync(cancellationToken);
        Task<ProbeAccess> probeAccess = CheckProbeAccessAsync(cancellationToken);

        // Each request starts as soon as it can, because the API server can be far away.
        _ = ReadHistoryAsync(cancellationToken);
        JsonElement workloadJson = await workloadTask;
        var gitOps = new GitOpsReader(cluster.Api);
        Task<Result<ObservedBootstrap>> bootstrap = TryReadAsync(() =>
            new ServerConfigMaps(cluster.Api).ReadBootstrapAsync(workload, workloadJson, cancellationToken)
        );
        Task<Result<GitOpsController>> controller = gitOps.FindAsync(
            $"{workload.Kind}",
            workloadJson,
            cancellationToken
        );
        Task<Result<ConfigMapChange>> settings = TolerantRead.RunAsync(() =>
            gitOps.FindLastSettingsChangeAsync(workloadJson, cancellationToken)
        );
        return new PetSetSurroundings
        {
            Update = PlacementReader.ParseUpdateStrategy(workloadJson),
            Placement = PlacementReader.ParsePlacement(workloadJson),
            Nodes = await allNodes,
            Budgets = await budgets,
            BudgetsAreBeta = budgetsAreBeta,
            Autopilot = await autopilot,
            Bootstrap = await bootstrap,
            Backups = await backups,
            Certificates = await serverCertificates,
            CACertificates = await caCertificates,
            GossipKeys = await gossipKeys,
            Rotations = await rotations,
            ServerTokens = await serverTokens,
            Catalog = await catalog,
            Setups = await setups,
            Source = await source,
            Controller = await controller,
            Settings = await settings,
            Wan = await wan,
            Replication = await replication,
            Serving = await serving,
            ProbeAccess = await probeAccess,
            Limits = capacity.GetLimits(workloadJson),
            Disks = await disks,
            Loads = await loads,
            Activity = await activity,
            MeshCA = await meshCA,
        };
    }

    private Task<Result<IReadOnlyList<CatalogNode>>> ReadCatalogAsync(CancellationToken cancellationToken)
    {
        bool canReadCatalog =
            workload.Credentials.Token is not null && set.Consul is { HasLeader: true, FilteredByAcls: false };
        return canReadCatalog
            ? TryReadAsync(() => cluster.Agent(set).ReadCatalogNodesAsync(cancellationToken))
            : Task.FromResult(new Result<IReadOnlyList<CatalogNode>>(ObservedFailure.NotApplicable));
    }

    private async Task<IReadOnlyList<ServerSetup>> ReadSetupsAsync(CancellationToken cancellationToken) =>
        workload is { IsCreatedByModule: true, Credentials.GossipKey: not null }
            ? await new RevisionReader(cluster, workload).ReadSetupsAsync(cancellationToken)
            : [];

    private Task<Result<SourceDifferences>> CompareWithSourceAsync(CancellationToken cancellationToken)
    {
        var setSource = new SetSource(cluster, workload) { InfersFromFieldOwners = true };
        return TolerantRead.RunAsync(() => setSource.CompareAsync(null, null, cancellationToken));
    }

    private Task<ProbeAccess> CheckProbeAccessAsync(CancellationToken cancellationToken) =>
        workload.IsReadyWhenVoting
            ? new ProbePreparer(cluster, workload).CheckAccessAsync(set, cancellationToken)
            : Task.FromResult<ProbeAccess>(default);

    private Task<Result<ObservedWan>> ReadWanAsync(CancellationToken cancellationToken) =>
        set.Consul?.Datacenter is { } datacenter
            ? TryReadAsync(() => ReadWanAsync(cluster.Agent(set), datacenter, cancellationToken))
            : Task.FromResult(new Result<ObservedWan>(ObservedFailure.NotApplicable));

    private async Task<ObservedWan> ReadWanAsync(
        ConsulClient agent,
        string datacenter,
        CancellationToken cancellationToken
    )
    {
        ObservedWan wan = await agent.ReadWanAsync(datacenter, cancellationToken);
        wan = await agent.ProbeDatacentersAsync(wan, cancellationToken);
        if (wan.Leaderless.Count == 0)
        {
            return wan;
        }

        ReadAhead.DiscardPrefetchedResponses();
        await Task.Delay(MaxElectionTime, cluster.Clock, cancellationToken);
        return await agent.ProbeDatacentersAsync(wan, cancellationToken);
    }

    // The request needs no token, because a secondary datacenter that has never reached its primary cannot verify any.
    private async Task<Result<ObservedReplication>> ReadReplicationAsync(CancellationToken cancellationToken) =>
        WanChecks.CanReplicate(set)
            ? await cluster.ReadEvidenceAsync(
                timeoutToken => cluster.Agent(set).FindReplicationAsync(timeoutToken),
                cancellationToken
            )
            : new(ObservedFailure.NotApplicable);

    private async Task<(string Version, IReadOnlyList<ObservedBudget> Budgets)> ReadBudgetsAsync(
        string namespaceName,
        CancellationToken cancellationToken
    )
    {
        if (await cluster.Api.FindBudgetResourceAsync(cancellationToken) is not { } resource)
        {
            return (string.Empty, []);
        }

        IReadOnlyList<JsonElement> budgets = await cluster.Api.ListAsync(
            resource,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        return (resource.Version, [.. budgets.Select(budget => PlacementReader.ParseBudget(budget, resource.Version))]);
    }

    // Without a leader, Consul holds the request for 7 s.
    private async Task<Result<AutopilotConfiguration>> ReadAutopilotAsync(CancellationToken cancellationToken)
    {
        if (set.Consul is { HasLeader: true })
        {
            return await TryReadAsync(() =>
                cluster.Agent(set).ReadAutopilotConfigurationAsync(stale: false, cancellationToken)
            );
        }

        var failure = new ObservedFailure(
            ErrorId.NoConsulLeader,
            "there is no leader",
            Advice.Run("To find unavailable servers", $"Get-ConsulPet")
        );
        return new Result<AutopilotConfiguration>(failure);
    }

    private static Task<Result<T>> TryReadAsync<T>(Func<Task<T>> read)
        where T : class => TolerantRead.RunAsync<T>(async () => await read());

    private async Task<IReadOnlyList<ObservedBackups>> ReadBackupsAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(cluster.Api);
        IReadOnlyList<JsonElement> cronJobs = await reader.ListCronJobsAsync(
            workload.Namespace,
            workload.Name,
            cancellationToken
        );
        IReadOnlyList<ObservedBackups> schedules = await reader.ReadAsync(cronJobs, cancellationToken);
        if (schedules is not [var backups])
        {
            return schedules;
        }

        backups = await new BackupScheduler(cluster, workload).WithVaultRiskAsync(backups, set, cancellationToken);
        if (!backups.Schedule.IsDisabled)
        {
            Task<bool> isOutdated = backups.Schedule.Destination is null
                ? Task.FromResult(false)
                : new StoredManifest(cluster, workload).IsOutdatedAsync(cancellationToken);
            var admission = new BackupAdmission(cluster, workload);
            Task<Result<string>> injectorAdvice = cluster.ReadEvidenceAsync(
                deadline => new BackupExemption(cluster, workload.Namespace).FindAdviceAsync(cronJobs[0], deadline),
                cancellationToken
            );
            Result<BackupPodRejection> obstacle = backups.HasActivePod
                ? new(ObservedFailure.NotApplicable)
                : await admission.FindObstacleAsync(cronJobs[0], backups.NewestTestedBackup?.Time, cancellationToken);
            backups = backups with
            {
                PodRejection = obstacle,
                HasOutdatedManifest = await isOutdated,
                InjectorAdvice = await injectorAdvice,
            };
        }

        if (backups.Schedule.Destination is not { IsEncrypted: null } destination)
        {
            return [backups];
        }

        destination = await new RemoteBackups(cluster, workload.Namespace, destination).WithEncryptionAsync(
            cancellationToken
        );
        return [backups with { Schedule = backups.Schedule with { Destination = destination } }];
    }
}
