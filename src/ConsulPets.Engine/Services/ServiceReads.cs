using System.Text.Json;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>The requests to Consul that the readers of services share, and their store. It knows no service.</summary>
internal sealed class ServiceReads : IDisposable
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private readonly Lazy<Task<bool>> hasAmpleMemory;
    private readonly Lazy<Task<bool>> reportsFiltering;
    private readonly SemaphoreSlim largeReadLock = new(1);
    private readonly ObservedPod server;

    /// <param name="asksLeader">Whether the results must be current. A follower can lack the last writes.</param>
    public ServiceReads(
        ClusterConnection cluster,
        PetSetObservation set,
        CancellationToken cancellationToken,
        bool asksLeader = false
    )
    {
        Store = new EvidenceStore(cluster, ReadTimeout, cancellationToken);
        Set = set;
        server = asksLeader ? ReadOrder.PreferLeader(set) : ReadOrder.PreferFollower(set);
        Agent = cluster.Agent(set.Workload, server);
        Store.AddComposite(ServiceEvidence.Settings, _ =>
            ReadConsulAsync("agent/self", "agent:read", ServiceJson.ParseSettings)
        );
        reportsFiltering = new(CanDetectFilteringAsync);
        var reader = new LargeReader(cluster, set);
        hasAmpleMemory = new(() => reader.CanReadDirectlyAsync(server, static sizes => sizes.Catalog, StopToken));
    }

    public EvidenceStore Store { get; }

    public ClusterConnection Cluster => Store.Cluster;

    public PetSetObservation Set { get; }

    public ConsulClient Agent { get; }

    public CancellationToken StopToken => Store.StopToken;

    public Task<Result<AccessSettings>> Settings => Store.ReadAsync(ServiceEvidence.Settings);

    public bool HasMinVersion(int major, int minor)
    {
        Version? oldestVersion = Set.Consul!.Members.Where(static member => member.IsServer)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);
        return oldestVersion is not null && oldestVersion >= new Version(major, minor);
    }

    public Task<Result<T>> ReadConsulAsync<T>(string path, string permission, Func<JsonElement, T> parse)
        where T : class =>
        Store.TryAsync(async timeoutToken => parse(await Agent.LookUpAsync(path, permission, timeoutToken)));

    /// <summary>Reads a list that grows with the catalog, or fails if the server lacks the memory for it.</summary>
    /// <param name="pod">The server to ask, if only that one has the list.</param>
    public Task<Result<T>> ReadLargeAsync<T>(
        Func<DataSizes, long> estimateBytes,
        Func<ConsulClient, CancellationToken, Task<T>> read,
        ObservedPod? pod = null
    )
        where T : class =>
        Store.TryAsync(token =>
            SendLargeAsync(pod ?? server, agent => read(agent, token), estimateBytes, waitsForMemory: false, token)
        );

    /// <summary>Returns the instances without which no check can run, so it waits for memory.</summary>
    public Task<Result<InstanceList>> ReadInstancesAsync(string service) =>
        TolerantRead.RunAsync<InstanceList>(async () =>
            await RequestInstancesAsync(service, meshOnly: false, string.Empty, waitsForMemory: true, StopToken)
        );

    /// <summary>Returns a failure also if ACLs can be why there are no instances.</summary>
    public async Task<Result<CatalogInstance[]>> ReadVisibleInstancesAsync(
        string service,
        bool meshOnly,
        string options = ""
    )
    {
        Result<InstanceList> result = await Store.TryAsync(timeoutToken =>
            RequestInstancesAsync(service, meshOnly, options, waitsForMemory: false, timeoutToken)
        );
        if (!result.TryGet(out InstanceList? list, out ObservedFailure? failure))
        {
            return new(failure);
        }

        bool canBeHidden = list.Items.Length == 0 && !list.IsComplete;
        string content = meshOnly ? "proxies" : "instances";
        return canBeHidden ? new(ServiceCatalog.DescribeHidden(content, service)) : new(list.Items);
    }

    /// <summary>Returns an empty text if the peering does not exist.</summary>
    public Task<Result<string>> ReadPeeringStateAsync(string peer) =>
        ReadConsulAsync($"peering/{Uri.EscapeDataString(peer)}", "peering:read", static peering =>
            peering.Text("State")
        );

    /// <summary>Returns the names in the catalog, or none if they cannot be read.</summary>
    /// <param name="filter">An expression for the instances. Consul before 1.14 would ignore it.</param>
    public async Task<string[]> ListServiceNamesAsync(string? filter = null)
    {
        if (filter is not null && !HasMinVersion(1, 14))
        {
            return [];
        }

        string path = filter is null ? "catalog/services" : $"catalog/services?filter={Uri.EscapeDataString(filter)}";
        Result<Dictionary<string, string>> services = await ReadLargeAsync(
            static sizes => sizes.Catalog / 4,
            async (agent, token) => (await agent.LookUpAsync(path, "service:read", token)).Map()
        );
        return services.IfRead()?.Keys.ToArray() ?? [];
    }

    /// <summary>Reads a list that concerns many services, and waits for memory.</summary>
    public Task<Result<CatalogList>> ReadCatalogListAsync(string path, Func<DataSizes, long> estimateBytes) =>
        TolerantRead.RunAsync<CatalogList>(async () =>
        {
            bool showsFiltering = await reportsFiltering.Value;
            (JsonElement list, bool isFiltered) = await SendLargeAsync(
                server,
                agent => agent.ReadCatalogListAsync(path, StopToken),
                estimateBytes,
                waitsForMemory: true,
                StopToken
            );
            return new CatalogList(list, showsFiltering && !isFiltered);
        });

    public void Dispose() => largeReadLock.Dispose();

    private async Task<InstanceList> RequestInstancesAsync(
        string service,
        bool meshOnly,
        string options,
        bool waitsForMemory,
        CancellationToken cancellationToken
    )
    {
        Task<bool> showsFiltering = reportsFiltering.Value;
        try
        {
            (JsonElement list, bool isFiltered) = await SendLargeAsync(
                server,
                agent => agent.ReadInstancesAsync(service, meshOnly, options, cancellationToken),
                static sizes => sizes.Service,
                waitsForMemory,
                cancellationToken
            );
            CatalogInstance[] instances = ServiceJson.ParseInstances(list, Set.Consul!.Datacenter);
            return new InstanceList(instances, IsComplete: await showsFiltering && !isFiltered, isFiltered);
        }
        catch (ConsulPetsException exception) when (exception.IsBadRequest)
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                $"Consul rejects the request for the service '{Uri.EscapeDataString(service)}' as "
                    + "invalid (status 400).",
                "Check the name for invisible characters.",
                service,
                exception
            );
        }
    }

    private async Task<T> SendLargeAsync<T>(
        ObservedPod pod,
        Func<ConsulClient, Task<T>> read,
        Func<DataSizes, long> estimateBytes,
        bool waitsForMemory,
        CancellationToken cancellationToken
    )
    {
        if (await hasAmpleMemory.Value)
        {
            return await read(Cluster.Agent(Set.Workload, pod));
        }

        await largeReadLock.WaitAsync(cancellationToken);
        try
        {
            var reader = new LargeReader(Cluster, Set) { WaitsForMemory = waitsForMemory };
            return await reader.ReadAsync(pod, estimateBytes, read, cancellationToken);
        }
        finally
        {
            largeReadLock.Release();
        }
    }

    private async Task<bool> CanDetectFilteringAsync()
    {
        // Without ACLs, a server logs a request for the token as an error.
        if (await Store.FindAsync(ServiceEvidence.Settings) is { HasAcls: false })
        {
            return true;
        }

        // A token that sees no member sees no node, and does not show the version of the servers.
        return Set.Consul!.Members.Count > 0 && await Agent.CanDetectFilteringAsync(Set.Consul.Members, StopToken);
    }
}

/// <param name="IsComplete">Whether ACLs are known to hide no instance.</param>
/// <param name="IsFiltered">Whether ACLs are known to hide an instance.</param>
internal sealed record InstanceList(CatalogInstance[] Items, bool IsComplete, bool IsFiltered);

/// <param name="IsComplete">Whether ACLs are known to hide no item.</param>
internal sealed record CatalogList(JsonElement Json, bool IsComplete);
