using System.Text.Json;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Leftovers;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads Consul's responses about a service.</summary>
internal static class ServiceJson
{
    public static CatalogInstance Instance(JsonElement entry, string? datacenter)
    {
        JsonElement service = entry.Find("Service") ?? default;
        ServiceInstance instance = CatalogEntries.Instance(service);
        return new(
            instance.Id,
            entry.Text("Node", "Node"),
            service.TextOrNull("Address") ?? entry.Text("Node", "Address"),
            service.Count("Port")
        )
        {
            Service = service.TextOrNull("Service"),
            Pod = instance.Pod,
            KubernetesService = service.TextOrNull("Meta", "k8s-service-name"),
            UsesNodeAddress = instance.Address.Length == 0,
            Kind = service.Text("Kind"),
            SidecarOf = instance.SidecarOf,
            IsTransparent = service.Text("Proxy", "Mode") == "transparent",
            Upstreams =
            [
                .. from one in service.Items("Proxy", "Upstreams")
                where !one.Is("CentrallyConfigured")
                select (
                    Target(one.Text("DestinationName"), one.TextOrNull("DestinationPeer"), one, datacenter),
                    one.Count("LocalBindPort")
                ),
            ],
            Checks =
            [
                .. from one in entry.Items("Checks")
                let output = one.TextOrNull("Output") ?? one.Text("Notes")
                select new InstanceCheck(
                    one.Text("CheckID"),
                    one.Text("Name"),
                    one.Text("Status"),
                    output,
                    one.Text("ServiceID").Length == 0,
                    one.Text("Type")
                ),
            ],
        };
    }

    public static AccessSettings Settings(JsonElement self)
    {
        JsonElement settings = self.Find("DebugConfig") ?? default;
        bool allows = settings.TextOrNull("DefaultIntentionPolicy") is { } policy
            ? policy == "allow"
            : !ConsulClient.DeniesByDefault(settings);
        return new(
            settings.Is("ACLsEnabled"),
            allows,
            settings.Is("DNSOnlyPassing"),
            settings.Find("ConnectEnabled")?.ValueKind != JsonValueKind.False
        );
    }

    public static ServiceDefaults Defaults(JsonElement entry) =>
        new(entry.Items("Destination", "Addresses").Any(), entry.Text("MutualTLSMode") == "permissive");

    /// <summary>Returns the ends of a discovery chain that receive requests.</summary>
    public static ServiceRoute[] Routes(JsonElement response)
    {
        JsonElement chain = response.Find("Chain") ?? default;
        return [.. Follow(chain.Text("StartNode")).DistinctBy(static route => route.Target)];

        IEnumerable<ServiceRoute> Follow(string name)
        {
            JsonElement node = chain.Find("Nodes", name) ?? default;
            if (node.Find("Resolver") is { } resolver)
            {
                return [new(Named(resolver.Text("Target")), [.. resolver.Texts("Failover", "Targets").Select(Named)])];
            }

            // Consul ends each router with a route to the service itself, which a name that only routes never uses.
            JsonElement[] routes = [.. node.Items("Routes")];
            IEnumerable<JsonElement> splits = node.Items("Splits")
                .Where(static split => split.Find("Weight")?.GetDouble() > 0);
            return routes
                .Concat(splits)
                .SelectMany(
                    (next, index) =>
                        Follow(next.Text("NextNode"))
                            .Select(route =>
                                index > 0 && index == routes.Length - 1 ? route with { IsRest = true } : route
                            )
                );
        }

        RouteTarget Named(string id)
        {
            JsonElement target = chain.Find("Targets", id) ?? default;
            return Target(target.Text("Service"), target.TextOrNull("Peer"), target, chain.Text("Datacenter")) with
            {
                Subset = target.TextOrNull("ServiceSubset"),
                Filter = target.TextOrNull("Subset", "Filter"),
                OmitsWarnings = target.Is("Subset", "OnlyPassing"),
            };
        }
    }

    public static Intention Intention(JsonElement rule) =>
        new(
            rule.Text("SourceName"),
            rule.TextOrNull("SourcePeer"),
            rule.Text("DestinationName"),
            rule.Text("Action") == "allow",
            [
                .. rule.Items("Permissions")
                    .Select(static one => (one.Text("Action") == "allow", Requests(one.Find("HTTP") ?? default))),
            ]
        )
        {
            JwtProviders =
            [
                .. rule.Items("Permissions")
                    .Prepend(rule)
                    .SelectMany(static one => one.Items("JWT", "Providers"))
                    .Select(static one => one.Text("Name"))
                    .Distinct(),
            ],
        };

    public static TokenGrants Grants(JsonElement token)
    {
        return new(
            Names("ServiceIdentities", "ServiceName"),
            Names("NodeIdentities", "NodeName"),
            [.. Names("Policies", "Name"), .. Names("Roles", "Name"), .. Names("TemplatedPolicies", "TemplateName")]
        );

        string[] Names(string list, string name) => [.. token.Items(list).Select(one => one.Text(name))];
    }

    // The value of a header can be a secret.
    private static string Requests(JsonElement match)
    {
        string path = match.TextOrNull("PathExact") ?? match.TextOrNull("PathRegex") ?? $"{match.Text("PathPrefix")}*";
        return string.Join(
            ' ',
            match
                .Texts("Methods")
                .Append(path)
                .Concat(match.Items("Header").Select(static one => $"by the header {one.Text("Name")}"))
        );
    }

    private static RouteTarget Target(string service, string? peer, JsonElement item, string? datacenter) =>
        new(
            service,
            peer is not null || item.Text("Datacenter") == datacenter ? null : item.TextOrNull("Datacenter"),
            peer
        );
}
