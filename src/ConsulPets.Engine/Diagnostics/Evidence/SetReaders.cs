using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Mesh;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
using ConsulPets.Mesh;
using static ConsulPets.Diagnostics.SetEvidence;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The table of what the checks of a set and the search for its cause read besides an observation.</summary>
internal sealed class SetReaders(EvidenceStore store, PetSetObservation set)
{
    // Only other readers need these keys.
    public static readonly EvidenceKey<DataHistory> History = new("the origin of the data");
    public static readonly EvidenceKey<ServerResults<ContainerUsage>> Usage = new("the usage of the servers");
    public static readonly EvidenceKey<ServerResults<ObservedThrottling>> Throttling = new("the throttling");

    // With Consul's default timers, followers wait up to ten seconds for a lost leader.
    private static readonly TimeSpan MaxElectionTime = TimeSpan.FromSeconds(15);

    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ObservedWorkload workload = set.Workload;
    private readonly GitOpsReader gitOps = new(store.Cluster.Api);
    private readonly CapacityReader capacity = new(store.Cluster, set);
    private readonly ActivityReader activity = new(store, set);

    /// <summary>Adds the rows of this table to a store, and returns the store. It sends no request yet.</summary>
    public static EvidenceStore AddTo(EvidenceStore store, PetSetObservation set, bool isDeep = false)
    {
        var readers = new SetReaders(store, set);
        readers.AddKubernetes(isDeep);
        readers.AddConsul();
        readers.AddSecurity();
        return store;
    }

    public static async Task<TemplateSources> ReadSourcesAsync(
        EvidenceStore store,
        PetSetObservation set,
        CancellationToken token
    ) => await TemplateSources.ReadAsync(store.Cluster, await store.GetWorkloadAsync(set.Workload, token), token);

    public static Task<IReadOnlyList<MeshResource>> ListResourcesAsync(EvidenceStore store, CancellationToken token) =>
        store.ShareAsync(
            ResourceKind.Group,
            stop => MeshResourceReader.ListAsync(store.Cluster.Api, ResourceKind.All, stop),
            token
        );

    /// <param name="name">Null for all nodes.</param>
    public static async Task<IReadOnlyList<ObservedNode>> ReadNodesAsync(
        KubernetesApi api,
        string? name,
        CancellationToken token
    )
    {
        string? selector = name is null ? null : $"metadata.name={name}";
        IReadOnlyList<JsonElement> items = await api.ListAsync(KubernetesResource.Nodes, null, null, selector, token);
        return [.. items.Select(PlacementReader.ParseNode).OrderBy(static node => node.Name, PodNameComparer.Instance)];
    }

    private void AddKubernetes(bool isDeep)
    {
        store.Add(Update, async token => PlacementReader.ParseUpdateStrategy(await GetWorkloadAsync(token)));
        store.Add(Placement, async token => PlacementReader.ParsePlacement(await GetWorkloadAsync(token)));
        store.Add(Limits, async token => capacity.GetLimits(await GetWorkloadAsync(token)));
        store.Add(Bootstrap, ReadBootstrapAsync);
        store.Add(Nodes, token => ReadNodesAsync(cluster.Api, null, token));
        store.Add(Budgets, ReadBudgetsAsync);
        store.Add(SetEvidence.Backups, new BackupStateReader(cluster, set).ReadAsync);
        store.Add(Source, token =>
            new SetSource(cluster, workload) { InfersFromFieldOwners = true }.CompareAsync(null, null, token)
        );
        store.Add(Settings, FindSettingsChangeAsync);
        store.AddComposite(Controller, FindControllerAsync);
        store.AddComposite(Components, _ => new ComponentReader(store, set) { Deep = isDeep }.ReadAsync());
        store.Add(
            Resources,
            token => ListResourcesAsync(store, token),
            applies: workload.IsFromChart && !isDeep,
            EvidenceStore.ShortTimeout
        );
        if (workload.Release is not null)
        {
            store.AddComposite(Release, new ReleaseReader(store, set).ReadAsync);
        }
    }

    private void AddConsul()
    {
        bool canReadCatalog =
            workload.Credentials.Token is not null && set.Consul is { HasLeader: true, FilteredByAcls: false };
        store.Add(Catalog, token => cluster.Agent(set).ReadCatalogNodesAsync(token), applies: canReadCatalog);
        store.Add(Wan, ReadWanAsync, applies: set.Consul?.Datacenter is not null);
        store.Add(Replication, FindReplicationAsync, WanChecks.CanReplicate(set), EvidenceStore.ShortTimeout);
        store.AddComposite(Autopilot, _ => ReadAutopilotAsync());
        store.AddComposite(History, ReadHistoryAsync);
        store.AddComposite(Usage, capacity.ReadUsageAsync);
        store.AddComposite(Disks, async _ => capacity.GetDisks(await store.GetAsync(Usage)));
        store.AddComposite(Throttling, _ => capacity.MeasureThrottlingAsync(store));
        store.AddComposite(Serving, new ServingSurvey(store, set).ReadAsync);
        store.AddComposite(Loads, capacity.ReadLoadsAsync);
        store.AddComposite(LaterLoads, _ => activity.ReadLaterLoadsAsync());
        store.AddComposite(ElectionLogs, activity.ReadElectionLogsAsync);
        store.AddComposite(Peerings, _ => activity.ReadPeeringsAsync());
        store.AddComposite(DeadGateways, activity.FindDeadGatewaysAsync);
        store.AddComposite(MeshCA, capacity.ReadMeshCAAsync);
    }

    private void AddSecurity()
    {
        store.Add(Certificates, token => CertificateReader.ReadServedCertificatesAsync(cluster, set, token));
        store.Add(CACertificates, ReadCACertificatesAsync);
        store.Add(SetEvidence.ServerTokens, new ServerTokenReader(cluster, set).ReadAsync);
        bool isSecuredByModule = workload is { IsCreatedByModule: true, Credentials.GossipKey: not null };
        store.Add(Setups, token => new RevisionReader(cluster, workload).ReadSetupsAsync(token), isSecuredByModule);
        store.AddComposite(GossipKeys, async token =>
            await new GossipKeyReader(cluster).ReadAsync(set, token) ?? new(ObservedFailure.NotApplicable)
        );
        store.AddComposite(Rotations, new RotationReader(cluster, workload).ReadAsync);
        store.AddComposite(Probe, CheckProbeAsync);
    }

    private Task<JsonElement> GetWorkloadAsync(CancellationToken token) => store.GetWorkloadAsync(workload, token);

    private async Task<ObservedBootstrap> ReadBootstrapAsync(CancellationToken token)
    {
        JsonElement json = await GetWorkloadAsync(token);
        return await new ServerConfigMaps(cluster.Api).ReadBootstrapAsync(workload, json, token);
    }

    private async Task<Result<GitOpsController>> FindControllerAsync(CancellationToken token) =>
        await gitOps.FindAsync($"{workload.Kind}", await GetWorkloadAsync(token), token);

    private async Task<ConfigMapChange?> FindSettingsChangeAsync(CancellationToken token) =>
        await gitOps.FindLastSettingsChangeAsync(await GetWorkloadAsync(token), token);

    private Task<DataHistory> ReadHistoryAsync(CancellationToken token) =>
        new DataHistoryReader(cluster, set) { ReadBackups = new BackupReader(cluster.Api).ReadDatesAsync }.ReadAsync(
            token
        );

    private async Task<ObservedProbeAccess?> CheckProbeAsync(CancellationToken token) =>
        workload.IsReadyWhenVoting
            ? new(await new ProbePreparer(cluster, workload).CheckAccessAsync(set, token))
            : null;

    private async Task<ObservedBudgets> ReadBudgetsAsync(CancellationToken token)
    {
        if (await cluster.Api.FindBudgetResourceAsync(token) is not { } resource)
        {
            return new([]);
        }

        var items = await store.ListObjectsAsync(resource, workload.Namespace, null, null, token);
        ObservedBudget[] budgets = [.. items.Select(budget => PlacementReader.ParseBudget(budget, resource.Version))];
        return new ObservedBudgets(budgets, AreBeta: resource.Version == "v1beta1");
    }

    private async Task<ObservedWan> ReadWanAsync(CancellationToken token)
    {
        ConsulClient agent = cluster.Agent(set);
        ObservedWan wan = await agent.ReadWanAsync(set.Consul!.Datacenter!, token);
        wan = await agent.ProbeDatacentersAsync(wan, token);
        if (wan.Leaderless.Count == 0)
        {
            return wan;
        }

        ReadAhead.DiscardPrefetchedResponses();
        await Task.Delay(MaxElectionTime, cluster.Clock, token);
        return await agent.ProbeDatacentersAsync(wan, token);
    }

    // The request needs no token, because a secondary datacenter that has never reached its primary cannot verify any.
    private Task<ObservedReplication?> FindReplicationAsync(CancellationToken token) =>
        cluster.Agent(set).FindReplicationAsync(token);

    // Without a leader, Consul holds the request for 7 s.
    private async Task<Result<AutopilotConfiguration>> ReadAutopilotAsync()
    {
        if (set.Consul is not { HasLeader: true })
        {
            Advice advice = Advice.Run("To find unavailable servers", $"Get-ConsulPet");
            return new(new ObservedFailure(ErrorId.NoConsulLeader, "there is no leader", advice));
        }

        return await store.TryAsync(token => cluster.Agent(set).ReadAutopilotConfigurationAsync(stale: false, token));
    }

    private async Task<ObservedCertificate[]> ReadCACertificatesAsync(CancellationToken token)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(await new PetSetCredentials(cluster.Api, workload).GetCACertificateAsync(token));
        return
        [
            .. from certificate in certificates
            select new ObservedCertificate(certificate.Subject, certificate.NotAfter)
            {
                NotBefore = certificate.NotBefore,
            },
        ];
    }
}
