using System.Security.Cryptography.X509Certificates;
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

/// <summary>
/// Reads what can affect a pet set: its update strategy and placement, nodes, disruption budgets, and Autopilot's configuration. A part that cannot be read is
/// reported as a failure, and the other parts are still read.
/// </summary>
internal sealed class SurroundingsReader(ClusterConnection cluster)
{
    public async Task<PetSetSurroundings> ReadAsync(PetSetObservation observation, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = observation.Workload;
        Task<JsonElement?> found = cluster.Api.FindAsync(KubernetesResource.Of(workload.Kind), workload.Namespace, workload.Name, cancellationToken);
        Task<Fact<IReadOnlyList<ObservedNode>>> nodes = TryAsync(() => NodesAsync(cancellationToken));
        var capacity = new CapacityReader(cluster, observation);
        Task<Fact<IReadOnlyList<ObservedDisk>>> disks = capacity.DisksAsync(cancellationToken);
        Task<Fact<IReadOnlyList<ObservedLoad>>> loads = capacity.LoadsAsync(cancellationToken);
        Task<Fact<ObservedMeshCA>> meshCA = capacity.MeshCAAsync(cancellationToken);
        bool areBeta = false;
        Task<Fact<IReadOnlyList<ObservedBudget>>> budgets = TryAsync(async () =>
        {
            (string version, IReadOnlyList<ObservedBudget> all) = await BudgetsAsync(workload.Namespace, cancellationToken);
            areBeta = version == "v1beta1";
            return all;
        });
        Task<Fact<AutopilotConfiguration>> autopilot = AutopilotAsync(observation, cancellationToken);
        Task<Fact<IReadOnlyList<ObservedBackups>>> backups = TryAsync(() =>
            new BackupReader(cluster.Api).ReadAsync(workload.Namespace, workload.Name, cancellationToken)
        );
        Task<Fact<IReadOnlyList<ObservedCertificate>>> certificates = TryAsync(() => CertificateReader.InUseAsync(cluster, observation, cancellationToken));
        Task<Fact<IReadOnlyList<ObservedCertificate>>> caCertificates = TryAsync(() => CACertificatesAsync(workload, cancellationToken));
        Task<Fact<string>> rejectedPod = TryAsync(() => RejectedPodAsync(workload, cancellationToken));
        Task<Fact<GossipKeyUse>?> gossipKeys = new GossipKeyReader(cluster).ReadAsync(observation, cancellationToken);
        Task<UnfinishedRotations> rotations = new RotationReader(cluster, workload).ReadAsync(cancellationToken);
        Task<Fact<IReadOnlyList<CatalogNode>>> catalog =
            workload.Credentials.Token is not null && observation.Consul is { HasLeader: true, FilteredByAcls: false }
                ? TryAsync(() => cluster.Agent(observation).CatalogNodesAsync(cancellationToken))
                : Task.FromResult(new Fact<IReadOnlyList<CatalogNode>>(null, null));
        Task<Fact<IReadOnlyList<ServerSetup>>> setups = TryAsync(async () =>
            workload is { IsOurs: true, Credentials.GossipKey: not null } ? await new RevisionReader(cluster, workload).SetupsAsync(cancellationToken) : []
        );
        Task<SourceDifferences?> source = new SetSource(cluster, workload) { Guesses = true }.CompareAsync(null, null, cancellationToken);
        Task<Fact<ObservedWan>> wan = observation.Consul?.Datacenter is { } datacenter
            ? TryAsync(() => WanAsync(cluster.Agent(observation), datacenter, cancellationToken))
            : Task.FromResult(new Fact<ObservedWan>(null, null));
        Task<ProbeAccess> probeAccess = workload.IsReadyWhenVoting
            ? new ProbePreparer(cluster, workload).AccessAsync(observation, cancellationToken)
            : Task.FromResult<ProbeAccess>(default);

        // Each request starts as soon as it can, because the API server can be far away.
        JsonElement item = await found ?? throw PetSetObserver.NotFound(workload.Namespace, workload.Name);
        var gitOps = new GitOpsReader(cluster.Api);
        Task<Fact<ObservedBootstrap>> bootstrap = TryAsync(() => new ServerConfigMaps(cluster.Api).BootstrapAsync(workload, item, cancellationToken));
        Task<Fact<GitOpsController>> controller = gitOps.FindAsync($"{workload.Kind}", item, cancellationToken);
        Task<ConfigMapChange?> settings = cluster.TryAsync("cannot read the settings", () => gitOps.SettingsAsync(item, cancellationToken));
        return new PetSetSurroundings
        {
            Update = PlacementReader.Update(item),
            Placement = PlacementReader.Placement(item),
            Nodes = await nodes,
            Budgets = await budgets,
            BudgetsAreBeta = areBeta,
            Autopilot = await autopilot,
            Bootstrap = await bootstrap,
            Backups = await backups,
            Certificates = await certificates,
            CACertificates = await caCertificates,
            RejectedPod = await rejectedPod,
            GossipKeys = await gossipKeys,
            Rotations = await rotations,
            Catalog = await catalog,
            Setups = await setups,
            Source = await source,
            Controller = await controller,
            Settings = await settings,
            Wan = await wan,
            RejectedAgents = await new AgentTokenReader(cluster).RejectedAsync(observation, (await catalog).Value ?? [], cancellationToken),
            ProbeAccess = await probeAccess,
            Limits = capacity.Limits(item),
            Disks = await disks,
            Loads = await loads,
            MeshCA = await meshCA,
        };
    }

    private static async Task<ObservedWan> WanAsync(ConsulClient agent, string datacenter, CancellationToken cancellationToken) =>
        await agent.TryDatacentersAsync(await agent.WanAsync(datacenter, cancellationToken), cancellationToken);

    // The controller repeats the message while it tries again: create Pod consul-1 in StatefulSet consul failed error: pods "consul-1" is forbidden: ...
    private async Task<string> RejectedPodAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        string selector = $"involvedObject.uid={workload.Uid},reason=FailedCreate";
        IReadOnlyList<JsonElement> events = await cluster.Api.ListAsync(KubernetesResource.Events, workload.Namespace, null, selector, cancellationToken);
        string message = events
            .OrderByDescending(static item => item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created())
            .Select(static item => item.Text("message"))
            .FirstOrDefault(string.Empty);
        return message.Split(" error: ", 2)[^1];
    }

    public async Task<IReadOnlyList<ObservedCertificate>> CACertificatesAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(await new PetSetCredentials(cluster.Api, workload).CACertificateAsync(cancellationToken));
        return [.. certificates.Select(static certificate => new ObservedCertificate(certificate.Subject, certificate.NotAfter))];
    }

    private async Task<IReadOnlyList<ObservedNode>> NodesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> nodes = await cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, cancellationToken);
        return [.. nodes.Select(PlacementReader.Node).OrderBy(static node => node.Name, PetNameOrder.Instance)];
    }

    private async Task<(string Version, IReadOnlyList<ObservedBudget> Budgets)> BudgetsAsync(string namespaceName, CancellationToken cancellationToken)
    {
        if (await cluster.Api.DisruptionBudgetsAsync(cancellationToken) is not { } resource)
        {
            return (string.Empty, []);
        }

        IReadOnlyList<JsonElement> budgets = await cluster.Api.ListAsync(resource, namespaceName, null, null, cancellationToken);
        return (resource.Version, [.. budgets.Select(budget => PlacementReader.Budget(budget, resource.Version))]);
    }

    // Without a leader, Consul holds the request for 7 s.
    private async Task<Fact<AutopilotConfiguration>> AutopilotAsync(PetSetObservation observation, CancellationToken cancellationToken) =>
        observation.Consul is { HasLeader: true }
            ? await TryAsync(() => cluster.Agent(observation).AutopilotConfigurationAsync(stale: false, cancellationToken))
            : new Fact<AutopilotConfiguration>(
                null,
                new ObservedFailure(ErrorId.NoConsulLeader, "there is no leader", Advice.Run("To find unavailable servers", $"Get-ConsulPet"))
            );

    private static async Task<Fact<T>> TryAsync<T>(Func<Task<T>> read)
        where T : class
    {
        try
        {
            return new Fact<T>(await read());
        }
        catch (ConsulPetsException failure) when (!failure.EndsCommand)
        {
            return new Fact<T>(null, PetSetObserver.FailureOf(failure));
        }
    }
}
