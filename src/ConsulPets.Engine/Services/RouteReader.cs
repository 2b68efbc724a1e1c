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
        Task<MeshResource[]> resources = ResourcesAsync(withIntentions: source is not null);
        source = source is null ? null : await SourceAsync(source);
        ServiceRoute[] routes = await RoutesAsync(source);
        bool needsDefaults = view.Instances.Count == 0 || (source is { Proxies: [] } && view.IsInMesh);
        string path = $"config/service-defaults/{Uri.EscapeDataString(view.Name)}";
        ServiceDefaults? defaults = needsDefaults
            ? await reads.ConsulAsync(null, path, "service:read", ServiceJson.Defaults)
            : null;
        if (source is not null)
        {
            IEnumerable<RouteTarget> targets = routes
                .Select(static route => route.Active)
                .DefaultIfEmpty(new(view.Name));
            string[] names =
            [
                .. targets
                    .Where(static target => target.Peer is null)
                    .Select(static target => target.Service)
                    .Distinct(),
            ];

            // Newer servers refuse this request if the mesh is off.
            ServiceLink? link = view.Settings is { HasMesh: false } ? null : ServiceLink.Intention;
            source = source with
            {
                Intentions = await reads.TryAsync(link, cancellationToken => IntentionsAsync(names, cancellationToken)),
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

    private async Task<ServiceSource> SourceAsync(ServiceSource source)
    {
        if (source.Peer is not { } peer)
        {
            CatalogInstance[]? instances = await reads.VisibleAsync(ServiceLink.Upstream, source.Name, ofMesh: false);
            return source with
            {
                Name = instances is [{ Service: { } registered }, ..] ? registered : source.Name,
                Instances = instances,
                Proxies = await reads.VisibleAsync(
                    ServiceLink.Upstream,
                    source.Name,
                    ofMesh: true,
                    "&merge-central-config"
                ),
            };
        }

        JsonElement[]? exports = await reads.ConsulAsync(
            ServiceLink.Upstream,
            "config/exported-services/default",
            "mesh:read",
            entry =>
                entry.Items("Services").Where(one => one.Text("Name") == view.Name || one.Text("Name") == "*").ToArray()
        );
        return source with
        {
            PeeringState = await PeeringAsync(ServiceLink.Upstream, peer),
            IsExported = exports?.Any(one => one.Items("Consumers").Any(consumer => consumer.Text("Peer") == peer)),
        };
    }

    private async Task<ServiceRoute[]> RoutesAsync(ServiceSource? source)
    {
        RouteTarget[] upstreams =
        [
            .. (source?.Proxies ?? [])
                .SelectMany(static instance => instance.Upstreams)
                .Select(static one => one.Target)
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
            ServiceLink? link = view.IsInMesh ? ServiceLink.Discovery : null;
            routes.AddRange(
                await reads.ConsulAsync(
                    link,
                    $"discovery-chain/{Uri.EscapeDataString(view.Name)}",
                    "service:read",
                    ServiceJson.Routes
                ) ?? []
            );
        }

        var own = new RouteTarget(view.Name);
        routes.RemoveAll(route => route.IsRest && route.Target == own && view.Instances.Count == 0);
        if (routes is [{ Failover: [] } only] && only.Target == own)
        {
            return [];
        }

        return await Task.WhenAll(routes.Select(RouteAsync));
    }

    private async Task<ServiceRoute> RouteAsync(ServiceRoute route)
    {
        RouteTarget target = await CountAsync(route.Target);
        return new(target, target.Healthy > 0 ? [] : await Task.WhenAll(route.Failover.Select(CountAsync)));
    }

    private async Task<RouteTarget> CountAsync(RouteTarget target)
    {
        string options =
            Option("dc", target.Datacenter) + Option("peer", target.Peer) + Option("filter", target.Filter);
        CatalogInstance[]? found = await reads.VisibleAsync(
            ServiceLink.Discovery,
            target.Service,
            ofMesh: true,
            options
        );

        // A terminating gateway applies the filter to the instances themselves.
        if (found is [] && view.Proxies?.Any(static proxy => !proxy.IsGateway) != true)
        {
            found = await reads.VisibleAsync(ServiceLink.Discovery, target.Service, ofMesh: false, options);
        }

        return target with
        {
            Healthy = found?.Count(instance => target.OmitsWarnings ? instance.IsPassing : !instance.IsCritical),
            HasInstances = found is [_, ..],
            PeeringState = target.Peer is null ? null : await PeeringAsync(ServiceLink.Discovery, target.Peer),
        };

        static string? Option(string name, string? value) =>
            value is null ? null : $"&{name}={Uri.EscapeDataString(value)}";
    }

    private Task<string?> PeeringAsync(ServiceLink link, string peer) =>
        reads.ConsulAsync(link, $"peering/{Uri.EscapeDataString(peer)}", "peering:read", static peering =>
            peering.Text("State")
        );

    private async Task<Dictionary<string, Intention[]>> IntentionsAsync(
        string[] names,
        CancellationToken cancellationToken
    )
    {
        var intentions = new Dictionary<string, Intention[]>();
        foreach (string name in names)
        {
            string path = $"connect/intentions/match?by=destination&name={Uri.EscapeDataString(name)}";
            intentions[name] =
            [
                .. (await reads.Agent.LookUpAsync(path, "intention:read", cancellationToken))
                    .Items(name)
                    .Select(ServiceJson.Intention),
            ];
        }

        return intentions;
    }

    private async Task<MeshResource[]> ResourcesAsync(bool withIntentions)
    {
        IEnumerable<ResourceKind> kinds = ResourceKind.All.Where(kind =>
            kind == ResourceKind.Intentions
                ? withIntentions
                : kind.Entry.StartsWith("service-", StringComparison.Ordinal)
        );
        return view.Injectors.Count == 0 || !DiscoveryLink.IsDnsLabel(view.Name)
            ? []
            :
            [
                .. (await Task.WhenAll(kinds.Select(OfKindAsync)))
                    .SelectMany(static list => list)
                    .Where(resource => resource.Entry == view.Name),
            ];

        // Only the resource for intentions can have another name than its service.
        async Task<IEnumerable<MeshResource>> OfKindAsync(ResourceKind kind)
        {
            var resource = new KubernetesResource(ResourceKind.Group, ResourceKind.Version, kind.Plural, kind.Name);
            string? name = kind == ResourceKind.Intentions ? null : $"metadata.name={view.Name}";
            return (await reads.ListAsync(null, resource, null, null, name) ?? []).Select(item =>
                MeshResourceReader.Read(kind, item)
            );
        }
    }
}
