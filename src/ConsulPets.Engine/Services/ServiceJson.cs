using System.Text.Json;
using ConsulPets.Engine.Stale;
using ConsulPets.Services;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Services;

/// <summary>Reads Consul's responses about a service.</summary>
internal static class ServiceJson
{
    // hashicorp/consul-k8s, catalog/to-consul/resource.go
    public const string SyncedNamespaceKey = "external-k8s-ns";
    public const string SyncedPodKey = "external-k8s-ref-name";

    /// <summary>Returns the instances in a response of the endpoint <c>health</c>.</summary>
    public static CatalogInstance[] ParseInstances(JsonElement list, string? datacenter) =>
        [
            .. from entry in list.Items()
            let checks = entry.Items("Checks").Select(ParseCheck)
            select ParseInstance(entry.Find("Node") ?? default, entry.Find("Service") ?? default, checks, datacenter),
        ];

    /// <summary>Returns the instances in an entry of <see cref="DataKinds.ServicesAndChecks"/>.</summary>
    public static IEnumerable<CatalogInstance> ParseNode(JsonElement node, string? datacenter)
    {
        ILookup<string, InstanceCheck> checks = node.Items("Checks")
            .ToLookup(static check => check.Text("ServiceID"), ParseCheck);
        return from service in node.Items("Services")
            let nodeAndServiceChecks = checks[string.Empty].Concat(checks[service.Text("ID")])
            select ParseInstance(node, service, nodeAndServiceChecks, datacenter);
    }

    private static CatalogInstance ParseInstance(
        JsonElement node,
        JsonElement service,
        IEnumerable<InstanceCheck> checks,
        string? datacenter
    )
    {
        ServiceInstance instance = CatalogEntries.ParseInstance(service);
        return new CatalogInstance(
            instance.Id,
            node.Text("Node"),
            service.TextOrNull("Address") ?? node.Text("Address"),
            service.Count("Port")
        )
        {
            Service = service.TextOrNull("Service"),
            Tags = [.. service.Texts("Tags")],
            Pod = instance.Pod,
            KubernetesService = service.TextOrNull("Meta", "k8s-service-name"),
            SyncOrigin = service.TextOrNull("Meta", SyncedNamespaceKey) is { } namespaceName
                ? new SyncOrigin(namespaceName, service.TextOrNull("Meta", SyncedPodKey))
                : null,
            NodeAddress = node.Text("Address"),
            UsesNodeAddress = instance.Address.Length == 0,
            Kind = service.Text("Kind"),
            SidecarOf = instance.SidecarOf,
            ProxiedService = service.TextOrNull("Proxy", "DestinationServiceName"),
            IsTransparent = service.Text("Proxy", "Mode") == "transparent",
            Upstreams = [.. ParseUpstreams(service, datacenter)],
            Checks = [.. checks],
        };
    }

    private static IEnumerable<(RouteTarget, int)> ParseUpstreams(JsonElement service, string? datacenter) =>
        from upstream in service.Items("Proxy", "Upstreams")
        where !upstream.Is("CentrallyConfigured")
        let target = ParseTarget(upstream, "DestinationName", "DestinationPeer", datacenter)
        select (target, upstream.Count("LocalBindPort"));

    private static InstanceCheck ParseCheck(JsonElement check)
    {
        string output = check.TextOrNull("Output") ?? check.Text("Notes");
        bool isNodeCheck = check.Text("ServiceID").Length == 0;
        return new InstanceCheck(
            check.Text("CheckID"),
            check.Text("Name"),
            check.Text("Status"),
            output,
            isNodeCheck,
            check.Text("Type")
        );
    }

    public static AccessSettings ParseSettings(JsonElement self)
    {
        JsonElement settings = self.Find("DebugConfig") ?? default;
        bool allowsByDefault = settings.TextOrNull("DefaultIntentionPolicy") is { } policy
            ? policy == "allow"
            : !ConsulClient.DeniesByDefault(settings);
        bool isMeshDisabled = settings.Find("ConnectEnabled") is { ValueKind: JsonValueKind.False };
        return new AccessSettings(
            settings.Is("ACLsEnabled"),
            allowsByDefault,
            settings.Is("DNSOnlyPassing"),
            !isMeshDisabled,
            settings.TextOrNull("DNSDomain")?.Trim('.')
        );
    }

    /// <summary>Returns whether a field excludes the default namespace or partition of Consul Enterprise.</summary>
    public static bool NamesOtherNamespace(JsonElement item, params string[] fields) =>
        fields.Any(field => item.Text(field) is not ("" or "default" or "*"));

    /// <summary>Returns the ends of a discovery chain that receive requests.</summary>
    public static ServiceRoute[] ParseRoutes(JsonElement response)
    {
        JsonElement chain = response.Find("Chain") ?? default;
        return [.. Follow(chain.Text("StartNode")).DistinctBy(static route => route.Target)];

        IEnumerable<ServiceRoute> Follow(string name)
        {
            JsonElement node = chain.Find("Nodes", name) ?? default;
            if (node.Find("Resolver") is { } resolver)
            {
                return
                [
                    new(
                        GetTargetById(resolver.Text("Target")),
                        [.. resolver.Texts("Failover", "Targets").Select(GetTargetById)]
                    ),
                ];
            }

            // Consul ends each router with a route to the service itself, which a virtual service never uses.
            JsonElement[] routes = [.. node.Items("Routes")];
            IEnumerable<JsonElement> splits = node.Items("Splits")
                .Where(static split => split.Find("Weight") is { } weight && weight.GetDouble() > 0);
            JsonElement[] branches = [.. routes, .. splits];
            var results = new List<ServiceRoute>();
            for (int index = 0; index < branches.Length; index++)
            {
                bool isCatchAll = index > 0 && index == routes.Length - 1;
                foreach (ServiceRoute route in Follow(branches[index].Text("NextNode")))
                {
                    results.Add(isCatchAll ? route with { IsDefaultRoute = true } : route);
                }
            }

            return results;
        }

        RouteTarget GetTargetById(string id)
        {
            JsonElement target = chain.Find("Targets", id) ?? default;
            return ParseTarget(target, "Service", "Peer", chain.Text("Datacenter")) with
            {
                Subset = target.TextOrNull("ServiceSubset"),
                Filter = target.TextOrNull("Subset", "Filter"),
                OmitsWarnings = target.Is("Subset", "OnlyPassing"),
            };
        }
    }

    public static Intention ParseIntention(JsonElement rule) =>
        new(
            rule.Text("SourceName"),
            rule.TextOrNull("SourcePeer"),
            rule.Text("DestinationName"),
            rule.Text("Action") == "allow",
            [
                .. rule.Items("Permissions")
                    .Select(static permission =>
                        (permission.Text("Action") == "allow", DescribeRequests(permission.Find("HTTP") ?? default))
                    ),
            ]
        )
        {
            JwtProviders =
            [
                .. rule.Items("Permissions")
                    .Prepend(rule)
                    .SelectMany(static item => item.Items("JWT", "Providers"))
                    .Select(static provider => provider.Text("Name"))
                    .Distinct(),
            ],
        };

    public static BindingRule ParseRule(JsonElement rule) =>
        new(rule.Text("AuthMethod"), rule.Text("Selector"), rule.Text("BindType"), rule.Text("BindName"));

    public static TokenGrants ParseGrants(JsonElement token)
    {
        return new(
            GetNames("ServiceIdentities", "ServiceName"),
            GetNames("NodeIdentities", "NodeName"),
            [
                .. GetNames("Policies", "Name"),
                .. GetNames("Roles", "Name"),
                .. GetNames("TemplatedPolicies", "TemplateName"),
            ]
        );

        string[] GetNames(string list, string name) => [.. token.Items(list).Select(grant => grant.Text(name))];
    }

    // The value of a header can be a secret.
    private static string DescribeRequests(JsonElement match)
    {
        string path = match.TextOrNull("PathExact") ?? match.TextOrNull("PathRegex") ?? $"{match.Text("PathPrefix")}*";
        IEnumerable<string> headers = match
            .Items("Header")
            .Select(static header => $"by the header {header.Text("Name")}");
        return string.Join(' ', match.Texts("Methods").Append(path).Concat(headers));
    }

    private static RouteTarget ParseTarget(JsonElement item, string nameField, string peerField, string? datacenter)
    {
        string[] scopeFields = ["Namespace", "Partition", "DestinationNamespace", "DestinationPartition"];
        string? peer = item.TextOrNull(peerField);
        bool isOtherDatacenter = peer is null && item.Text("Datacenter") != datacenter;
        return new RouteTarget(item.Text(nameField), isOtherDatacenter ? item.TextOrNull("Datacenter") : null, peer)
        {
            IsInOtherNamespace = NamesOtherNamespace(item, scopeFields),
        };
    }
}
