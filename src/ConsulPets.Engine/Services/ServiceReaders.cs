using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;
using static ConsulPets.Services.ServiceEvidence;

namespace ConsulPets.Engine.Services;

/// <summary>The table of what the checks of one service read.</summary>
internal sealed class ServiceReaders(ServiceReads reads)
{
    private readonly EvidenceStore store = reads.Store;
    private readonly InjectorReader injector = new(reads);

    /// <summary>Starts the read that does not depend on the service.</summary>
    public Task ReadInjectorsAsync()
    {
        store.AddComposite(Injectors, _ => injector.ReadPodsAsync());
        return store.ReadAsync(Injectors);
    }

    public async Task<ServiceResults> ReadAsync(
        ServiceCatalog catalog,
        ServicePods pods,
        ServiceSource? sourceId,
        TrafficRequest? traffic
    )
    {
        store.AddComposite(Resources, _ => injector.ReadResourcesAsync(catalog.Name, pods, sourceId is not null));
        _ = store.ReadAsync(Resources);
        var sourceReader = new SourceReader(reads, catalog.Name);
        ObservedSource? source = sourceId is null ? null : await sourceReader.ReadAsync(sourceId);
        ServiceRouting routing = await new RouteReader(reads, catalog, catalog.IsInMesh(pods)).ReadAsync(source);
        var service = new ServiceState(reads.Set, catalog, pods, routing);
        bool areAclsOff = await store.FindAsync(Settings) is { HasAcls: false };
        bool needsNames = service.IsMissing && catalog.Instances.Count == 0;

        store.AddComposite(Access, async _ =>
            source is null ? null : await sourceReader.ReadAccessAsync(source, routing)
        );
        store.AddComposite(CreationFailures, _ => new CreationFailureReader(reads).ReadAsync(service));
        store.AddComposite(Strategies, _ => new UpdateStrategyReader(reads).ReadAsync(pods.Found));
        store.AddComposite(Injection, _ => injector.ReadInjectionAsync(service));
        store.AddComposite(Logs, _ => new ServiceLogReader(reads).ReadAsync(service, areAclsOff));
        store.AddComposite(CatalogNames, async _ => needsNames ? await reads.ListServiceNamesAsync() : null);
        store.AddComposite(Names, _ => new MeshNameReader(reads).ReadAsync(service, source));
        bool isHidden = catalog.Instances.Count > 0 && catalog.PublicIds.IfRead() is [] && !catalog.IsInMesh(pods);
        store.Add(DnsToken, FindDnsTokenAsync, applies: isHidden);
        if (service.LacksRegistration)
        {
            store.AddComposite(SetEvidence.Components, _ => new ComponentReader(store, reads.Set).ReadAsync());
        }

        // The list of all tokens ends ReadAhead, so it must not start with the small reads.
        store.AddComposite(Logins, _ => ReadLoginsAsync(service, areAclsOff), ReadCost.Large);
        if (traffic is not null)
        {
            store.AddComposite(
                Traffic,
                _ => new TrafficProbe(store, reads.Set).RunAsync(traffic, service),
                ReadCost.Test
            );
        }

        return new ServiceResults(service, await store.CollectAsync());
    }

    private async Task<string?> FindDnsTokenAsync(CancellationToken token)
    {
        var credentials = new PetSetCredentials(reads.Cluster.Api, reads.Set.Workload);
        return await credentials.FindDnsTokenAsync(token) is null ? null : string.Empty;
    }

    private async Task<ServiceLogins> ReadLoginsAsync(ServiceState service, bool areAclsOff) =>
        areAclsOff ? ServiceLogins.None : await new LoginReader(reads, service).ReadAsync(await store.GetAsync(Logs));
}
