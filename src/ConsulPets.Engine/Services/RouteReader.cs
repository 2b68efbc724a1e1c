using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads what lies between a caller and the instances: upstreams, config entries, and peerings.</summary>
internal sealed class RouteReader(ServiceReads reads, ServiceCatalog catalog, bool isInMesh)
{
    public async Task<ServiceRouting> ReadAsync(ObservedSource? source)
    {
        CatalogInstance[]? sourceProxies = (source as LocalSource)?.Proxies.IfRead();
        Result<ServiceRoute[]> routes = await ReadRoutesAsync(sourceProxies ?? []);
        bool needsDefaults = catalog.Instances.Count == 0 || (sourceProxies is [] && isInMesh);
        Result<ServiceDefaults> defaults = needsDefaults
            ? await reads.Store.TryAsync(token => ReadDefaultsAsync(withProxyDefaults: sourceProxies is [], token))
            : new(new ServiceDefaults());
        return new ServiceRouting(routes, defaults);
    }

    private async Task<ServiceDefaults> ReadDefaultsAsync(bool withProxyDefaults, CancellationToken cancellationToken)
    {
        string path = $"config/service-defaults/{Uri.EscapeDataString(catalog.Name)}";
        JsonElement entry = await reads.Agent.LookUpAsync(path, "service:read", cancellationToken);
        string? mode = entry.TextOrNull("MutualTLSMode");
        if (mode is null && withProxyDefaults)
        {
            JsonElement proxyDefaults = await reads.Agent.LookUpAsync(
                "config/proxy-defaults/global",
                "none",
                cancellationToken
            );
            mode = proxyDefaults.TextOrNull("MutualTLSMode");
        }

        return new ServiceDefaults(entry.Items("Destination", "Addresses").Any(), mode == "permissive");
    }

    private async Task<Result<ServiceRoute[]>> ReadRoutesAsync(CatalogInstance[] sourceProxies)
    {
        RouteTarget[] upstreams =
        [
            .. sourceProxies
                .SelectMany(static instance => instance.Upstreams)
                .Select(static upstream => upstream.Target)
                .Where(target => target.Service == catalog.Name)
                .Distinct(),
        ];
        List<ServiceRoute> routes =
        [
            .. upstreams.Where(static target => target.IsRemote).Select(static target => new ServiceRoute(target, [])),
        ];
        if (routes.Count == 0 || routes.Count < upstreams.Length)
        {
            Result<ServiceRoute[]> chain = await ReadChainAsync();
            if (!chain.TryGet(out ServiceRoute[]? chainRoutes, out _))
            {
                return chain;
            }

            routes.AddRange(chainRoutes);
        }

        var defaultTarget = new RouteTarget(catalog.Name);
        routes.RemoveAll(route =>
            route.IsDefaultRoute && route.Target == defaultTarget && catalog.Instances.Count == 0
        );
        if (routes is [{ Failover: [] } onlyRoute] && onlyRoute.Target == defaultTarget)
        {
            routes.Clear();
        }

        return new(await Task.WhenAll(routes.Select(ReadTargetsAsync)));
    }

    // Servers without a working mesh refuse this request, which is no fault of a service outside the mesh.
    private async Task<Result<ServiceRoute[]>> ReadChainAsync()
    {
        var noRoutes = new Result<ServiceRoute[]>(Array.Empty<ServiceRoute>());
        Result<AccessSettings> settings = await reads.Settings;
        if (!isInMesh && settings.IfRead() is { HasMesh: false })
        {
            return noRoutes;
        }

        Result<ServiceRoute[]> chain = await reads.ReadConsulAsync(
            $"discovery-chain/{Uri.EscapeDataString(catalog.Name)}",
            "service:read",
            ServiceJson.ParseRoutes
        );
        bool isRefused = chain.Failure is { ErrorId: ErrorId.ConsulRequestFailed };
        return isRefused && !isInMesh ? noRoutes : chain;
    }

    private async Task<ServiceRoute> ReadTargetsAsync(ServiceRoute route)
    {
        RouteTarget target = await ReadTargetAsync(route.Target);
        RouteTarget[] failoverTargets = target.IsKnownHealthy
            ? []
            : await Task.WhenAll(route.Failover.Select(ReadTargetAsync));
        return new ServiceRoute(target, failoverTargets);
    }

    private async Task<RouteTarget> ReadTargetAsync(RouteTarget target)
    {
        if (target.IsInOtherNamespace)
        {
            return target;
        }

        string options =
            FormatParameter("dc", target.Datacenter)
            + FormatParameter("peer", target.Peer)
            + FormatParameter("filter", target.Filter);
        Result<CatalogInstance[]> instances = await reads.ReadVisibleInstancesAsync(
            target.Service,
            meshOnly: true,
            options
        );

        // A terminating gateway applies the filter to the instances themselves.
        if (instances.IfRead() is [])
        {
            if (!catalog.Proxies.TryGet(out CatalogInstance[]? proxies, out ObservedFailure? failure))
            {
                instances = new(failure);
            }
            else if (proxies.All(static proxy => proxy.IsGateway))
            {
                instances = await reads.ReadVisibleInstancesAsync(target.Service, meshOnly: false, options);
            }
        }

        return target with
        {
            Instances = instances,
            PeeringState = target.Peer is null ? null : await reads.ReadPeeringStateAsync(target.Peer),
        };

        static string? FormatParameter(string name, string? value) =>
            value is null ? null : $"&{name}={Uri.EscapeDataString(value)}";
    }
}
