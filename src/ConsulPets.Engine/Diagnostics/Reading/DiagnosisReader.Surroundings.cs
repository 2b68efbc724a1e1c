using System.Text.Json;
using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Keys;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <content>What the checks need. A part that cannot be read is reported as a failure, and the other parts are still
/// read.</content>
internal sealed partial class DiagnosisReader
{
    public async Task<PetSetSurroundings> SurroundingsAsync(CancellationToken cancellationToken)
    {
        Task<JsonElement> found = LiveAsync(cancellationToken);
        Task<Fact<IReadOnlyList<ObservedNode>>> allNodes = TryAsync(() =>
            nodes ??= NodesAsync(null, cancellationToken)
        );
        Task<Fact<IReadOnlyList<ObservedDisk>>> space = capacity.DisksAsync(cancellationToken);
        Task<ObservedServing> serving = new ServingSurvey(cluster, set, capacity).ReadAsync(found, cancellationToken);
        Task<ObservedReplication?> replication = ReplicationAsync(cancellationToken);
        Task<Fact<IReadOnlyList<ObservedLoad>>> loads = capacity.LoadsAsync(cancellationToken);
        Task<ObservedActivity> activity = new ActivityReader(cluster, set, capacity).ReadAsync(
            loads,
            cancellationToken
        );
        Task<Fact<ObservedMeshCA>> meshCA = capacity.MeshCAAsync(cancellationToken);
        bool areBeta = false;
        Task<Fact<IReadOnlyList<ObservedBudget>>> budgets = TryAsync(async () =>
        {
            (string version, IReadOnlyList<ObservedBudget> all) = await BudgetsAsync(
                workload.Namespace,
                cancellationToken
            );
            areBeta = version == "v1beta1";
            return all;
        });
        Task<Fact<AutopilotConfiguration>> autopilot = AutopilotAsync(cancellationToken);
        Task<Fact<IReadOnlyList<ObservedBackups>>> backups = TryAsync(() => BackupsAsync(cancellationToken));
        Task<Fact<IReadOnlyList<ObservedCertificate>>> inUse = TryAsync(() => CertificatesAsync(cancellationToken));
        Task<Fact<IReadOnlyList<ObservedCertificate>>> caCertificates = TryAsync(() =>
            CACertificatesAsync(cancellationToken)
        );
        Task<Fact<GossipKeyUse>?> gossipKeys = new GossipKeyReader(cluster).ReadAsync(set, cancellationToken);
        Task<UnfinishedRotations> rotations = new RotationReader(cluster, workload).ReadAsync(cancellationToken);
        Task<Fact<IReadOnlyList<CatalogNode>>> catalog =
            workload.Credentials.Token is not null && set.Consul is { HasLeader: true, FilteredByAcls: false }
                ? TryAsync(() => cluster.Agent(set).CatalogNodesAsync(cancellationToken))
                : Task.FromResult(new Fact<IReadOnlyList<CatalogNode>>(null, null));
        Task<Fact<IReadOnlyList<ServerSetup>>> setups = TryAsync(async () =>
            workload is { IsOurs: true, Credentials.GossipKey: not null }
                ? await new RevisionReader(cluster, workload).SetupsAsync(cancellationToken)
                : []
        );
        Task<SourceDifferences?> source = new SetSource(cluster, workload) { Guesses = true }.CompareAsync(
            null,
            null,
            cancellationToken
        );
        Task<Fact<ObservedWan>> wan = set.Consul?.Datacenter is { } datacenter
            ? TryAsync(() => WanAsync(cluster.Agent(set), datacenter, cancellationToken))
            : Task.FromResult(new Fact<ObservedWan>(null, null));
        Task<ProbeAccess> probeAccess = workload.IsReadyWhenVoting
            ? new ProbePreparer(cluster, workload).AccessAsync(set, cancellationToken)
            : Task.FromResult<ProbeAccess>(default);

        // Each request starts as soon as it can, because the API server can be far away.
        JsonElement item = await found;
        var gitOps = new GitOpsReader(cluster.Api);
        Task<Fact<ObservedBootstrap>> bootstrap = TryAsync(() =>
            new ServerConfigMaps(cluster.Api).BootstrapAsync(workload, item, cancellationToken)
        );
        Task<Fact<GitOpsController>> controller = gitOps.FindAsync($"{workload.Kind}", item, cancellationToken);
        Task<ConfigMapChange?> settings = cluster.TryAsync("cannot read the settings", () =>
            gitOps.SettingsAsync(item, cancellationToken)
        );
        return new PetSetSurroundings
        {
            Update = PlacementReader.Update(item),
            Placement = PlacementReader.Placement(item),
            Nodes = await allNodes,
            Budgets = await budgets,
            BudgetsAreBeta = areBeta,
            Autopilot = await autopilot,
            Bootstrap = await bootstrap,
            Backups = await backups,
            Certificates = await inUse,
            CACertificates = await caCertificates,
            GossipKeys = await gossipKeys,
            Rotations = await rotations,
            Catalog = await catalog,
            Setups = await setups,
            Source = await source,
            Controller = await controller,
            Settings = await settings,
            Wan = await wan,
            Replication = await replication,
            Serving = await serving,
            ProbeAccess = await probeAccess,
            Limits = capacity.Limits(item),
            Disks = await space,
            Loads = await loads,
            Activity = await activity,
            MeshCA = await meshCA,
        };
    }

    private static async Task<ObservedWan> WanAsync(
        ConsulClient agent,
        string datacenter,
        CancellationToken cancellationToken
    ) => await agent.TryDatacentersAsync(await agent.WanAsync(datacenter, cancellationToken), cancellationToken);

    // The request needs no token, because a secondary datacenter that has never reached its primary cannot verify any.
    private async Task<ObservedReplication?> ReplicationAsync(CancellationToken cancellationToken) =>
        WanChecks.CanReplicate(set)
            ? await cluster.ReadOptionalAsync(
                timeoutToken => cluster.Agent(set).ReplicationAsync(timeoutToken),
                cancellationToken
            )
            : null;

    private async Task<(string Version, IReadOnlyList<ObservedBudget> Budgets)> BudgetsAsync(
        string namespaceName,
        CancellationToken cancellationToken
    )
    {
        if (await cluster.Api.DisruptionBudgetsAsync(cancellationToken) is not { } resource)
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
        return (resource.Version, [.. budgets.Select(budget => PlacementReader.Budget(budget, resource.Version))]);
    }

    // Without a leader, Consul holds the request for 7 s.
    private async Task<Fact<AutopilotConfiguration>> AutopilotAsync(CancellationToken cancellationToken) =>
        set.Consul is { HasLeader: true }
            ? await TryAsync(() => cluster.Agent(set).AutopilotConfigurationAsync(stale: false, cancellationToken))
            : new Fact<AutopilotConfiguration>(
                null,
                new ObservedFailure(
                    ErrorId.NoConsulLeader,
                    "there is no leader",
                    Advice.Run("To find unavailable servers", $"Get-ConsulPet")
                )
            );

    private static Task<Fact<T>> TryAsync<T>(Func<Task<T>> read)
        where T : class => ClusterConnection.ReadAsync<T>(async _ => await read(), null, CancellationToken.None);

    private async Task<IReadOnlyList<ObservedBackups>> BackupsAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(cluster.Api);
        IReadOnlyList<JsonElement> cronJobs = await reader.CronJobsAsync(
            workload.Namespace,
            workload.Name,
            cancellationToken
        );
        IReadOnlyList<ObservedBackups> all = await reader.ReadAsync(cronJobs, cancellationToken);
        if (all is not [var backups])
        {
            return all;
        }

        backups = await new BackupScheduler(cluster, workload).WithVaultRiskAsync(backups, set, cancellationToken);
        if (!backups.Schedule.IsDisabled)
        {
            Task<bool> isOutdated = backups.Schedule.Destination is null
                ? Task.FromResult(false)
                : new StoredManifest(cluster, workload).IsOutdatedAsync(cancellationToken);
            BackupObstacle? obstacle = backups.HasActivePod
                ? null
                : await new BackupAdmission(cluster, workload).ObstacleAsync(
                    cronJobs[0],
                    backups.Newest?.Time,
                    cancellationToken
                );
            backups = backups with { Obstacle = obstacle, HasOutdatedManifest = await isOutdated };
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
