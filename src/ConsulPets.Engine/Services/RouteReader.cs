using System.Text.Json;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>
/// Reads what lies between a caller and the instances: upstreams, config entries, peerings, and intentions.
/// </summary>
internal sealed class RouteReader(ServiceReads reads, ServiceView view)
{
    public async Task<ServiceView> AddAsync(ServiceSource? source)
    {
        Task<MeshResource[]> resources = ReadResourcesAsync(withIntentions: source is not null);
        source = source is null ? null : await ReadSourceAsync(source);
        ServiceRoute[] routes = await ReadRoutesAsync(source);
        bool needsDefaults = view.Instances.Count == 0 || (source is { Proxies: [] } && view.IsInMesh);
        string path = $"config/service-defaults/{Uri.EscapeDataString(view.Name)}";
        ServiceDefaults? defaults = needsDefaults
            ? await reads.ReadConsulAsync(null, path, "service:read", ServiceJson.ParseDefaults)
            : null;
        if (source is not null)
        {
            IEnumerable<RouteTarget> targets = routes
                .Select(static route => route.ActiveTarget)
                .DefaultIfEmpty(new(view.Name));
            string[] names =
            [
                .. targets
                    .Where(static target => target.Peer is null)
                    .Select(static target => target.Service)
                    .Distinct(),
            ];

            // Newer servers refuse this request if the mesh is off.
            ServiceCheckName? link = view.Settings is { HasMesh: false } ? null : ServiceCheckName.Intention;
            source = source with
            {
                Intentions = await reads.TryReadAsync(link, cancellationToken =>
                    ReadIntentionsAsync(names, cancellationToken)
                ),
            };
        }

        return view with
        {
            Source = source,
            Routes = routes,
            Defaults = defaults ?? new(),
            Resources = await resources,
        };
    }

    private async Task<ServiceSource> ReadSourceAsync(ServiceSource source)
    {
        if (source.Peer is not { } peer)
        {
            CatalogInstance[]? instances = await reads.FindVisibleInstancesAsync(
                ServiceCheckName.Upstream,
                source.Name,
                meshOnly: false
            );
            return source with
            {
                Name = instances is [{ Service: { } registeredName }, ..] ? registeredName : source.Name,
                Instances = instances,
                Proxies = await reads.FindVisibleInstancesAsync(
                    ServiceCheckName.Upstream,
                    source.Name,
                    meshOnly: true,
                    "&merge-central-config"
                ),
            };
        }

        JsonElement[]? exports = await reads.ReadConsulAsync(
            ServiceCheckName.Upstream,
            "config/exported-services/default",
            "mesh:read",
            entry =>
                entry
                    .Items("Services")
                    .Where(export => export.Text("Name") == view.Name || export.Text("Name") == "*")
                    .ToArray()
        );
        return source with
        {
            PeeringState = await ReadPeeringStateAsync(ServiceCheckName.Upstream, peer),
            IsExported = exports?.Any(export =>
                export.Items("Consumers").Any(consumer => consumer.Text("Peer") == peer)
            ),
        };
    }

    private async Task<ServiceRoute[]> ReadRoutesAsync(ServiceSource? source)
    {
        RouteTarget[] upstreams =
        [
            .. (source?.Proxies ?? [])
                .SelectMany(static instance => instance.Upstreams)
                .Select(static upstream => upstream.Target)
                .Where(target => target.Service == view.Name)
                .Distinct(),
        ];
        List<ServiceRoute> routes =
        [
            .. upstreams.Where(static target => target.IsRemote).Select(static target => new ServiceRoute(target, [])),
        ];
        if (routes.Count == 0 || routes.Count < upstreams.Length)
        {
            // Servers without the mesh refuse this request.
            ServiceCheckName? link = view.IsInMesh ? ServiceCheckName.Discovery : null;
            ServiceRoute[]? chainRoutes = await reads.ReadConsulAsync(
                link,
                $"discovery-chain/{Uri.EscapeDataString(view.Name)}",
                "service:read",
                ServiceJson.ParseRoutes
            );
            routes.AddRange(chainRoutes ?? []);
        }

        var defaultTarget = new RouteTarget(view.Name);
        routes.RemoveAll(route => route.IsDefaultRoute && route.Target == defaultTarget && view.Instances.Count == 0);
        if (routes is [{ Failover: [] } onlyRoute] && onlyRoute.Target == defaultTarget)
        {
            return [];
        }

        return await Task.WhenAll(routes.Select(AddRouteHealthAsync));
    }

    private async Task<ServiceRoute> AddRouteHealthAsync(ServiceRoute route)
    {
        RouteTarget target = await CountInstancesAsync(route.Target);
        if (target.HealthyCount is { } healthyCount && healthyCount > 0)
        {
            return new ServiceRoute(target, []);
        }

        RouteTarget[] failoverTargets = await Task.WhenAll(route.Failover.Select(CountInstancesAsync));
        return new ServiceRoute(target, failoverTargets);
    }

    private async Task<RouteTarget> CountInstancesAsync(RouteTarget target)
    {
        string options =
            FormatParameter("dc", target.Datacenter)
            + FormatParameter("peer", target.Peer)
            + FormatParameter("filter", target.Filter);
        CatalogInstance[]? instances = await reads.FindVisibleInstancesAsync(
            ServiceCheckName.Discovery,
            target.Service,
            meshOnly: true,
            options
        );

        // A terminating gateway applies the filter to the instances themselves.
        bool hasSidecar = view.Proxies is not null && view.Proxies.Any(static proxy => !proxy.IsGateway);
        if (instances is [] && !hasSidecar)
        {
            instances = await reads.FindVisibleInstancesAsync(
                ServiceCheckName.Discovery,
                target.Service,
                meshOnly: false,
                options
            );
        }

        return target with
        {
            HealthyCount = instances?.Count(instance =>
                target.OmitsWarnings ? instance.IsPassing : !instance.IsCritical
            ),
            HasInstances = instances is [_, ..],
            PeeringState = target.Peer is null
                ? null
                : await ReadPeeringStateAsync(ServiceCheckName.Discovery, target.Peer),
        };

        static string? FormatParameter(string name, string? value) =>
            value is null ? null : $"&{name}={Uri.EscapeDataString(value)}";
    }

    private Task<string?> ReadPeeringStateAsync(ServiceCheckName link, string peer) =>
        reads.ReadConsulAsync(link, $"peering/{Uri.EscapeDataString(peer)}", "peering:read", static peering =>
            peering.Text("State")
        );

    private async Task<Dictionary<string, Intention[]>> ReadIntentionsAsync(
        string[] names,
        CancellationToken cancellationToken
    )
    {
        var intentions = new Dictionary<string, Intention[]>();
        foreach (string name in names)
        {
            string path = $"connect/intentions/match?by=destination&name={Uri.EscapeDataString(name)}";
            JsonElement matches = await reads.Agent.LookUpAsync(path, "intention:read", cancellationToken);
            intentions[name] = [.. matches.Items(name).Select(ServiceJson.ParseIntention)];
        }

        return intentions;
    }

    private async Task<MeshResource[]> ReadResourcesAsync(bool withIntentions)
    {
        IEnumerable<ResourceKind> kinds = ResourceKind.All.Where(kind =>
            kind == ResourceKind.Intentions
                ? withIntentions
                : kind.Entry.StartsWith("service-", StringComparison.Ordinal)
        );
        if (view.Injectors.Count == 0 || !ServiceDiscoveryCheck.IsDnsLabel(view.Name))
        {
            return [];
        }

        IEnumerable<MeshResource>[] lists = await Task.WhenAll(kinds.Select(ListKindAsync));
        return [.. lists.SelectMany(static list => list).Where(resource => resource.Entry == view.Name)];

        // Only the resource for intentions can have another name than its service.
        async Task<IEnumerable<MeshResource>> ListKindAsync(ResourceKind kind)
        {
            var resource = new KubernetesResource(ResourceKind.Group, ResourceKind.Version, kind.Plural, kind.Name);
            string? fieldSelector = kind == ResourceKind.Intentions ? null : $"metadata.name={view.Name}";
            IReadOnlyList<JsonElement>? items = await reads.ListAsync(null, resource, null, null, fieldSelector);
            return (items ?? []).Select(item => MeshResourceReader.Read(kind, item));
        }
    }
}
