using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the service of -From is allowed to connect, and knows where to.</summary>
internal static class SourceServiceChecks
{
    public static CheckVerdict CheckIntentions(ServiceView view, ServiceSource source)
    {
        if (source.Intentions is null && view.Settings is { HasMesh: false })
        {
            return CheckVerdict.Skipped("The service mesh is off, so no intention applies.");
        }

        if (source is { Proxies: [], Instances: not [{ IsGateway: true }, ..] } && view.Defaults.IsPermissive)
        {
            return CheckVerdict.Skipped("No intention applies to a connection without mutual TLS.");
        }

        if (source.Intentions is null)
        {
            return CheckVerdict.Unknown("Cannot read the intentions.");
        }

        CheckVerdict[] verdicts =
        [
            .. source.Intentions.Select(pair => CheckDestination(view, source, pair.Key, pair.Value)),
        ];
        CheckVerdict verdict =
            verdicts.Length == 0
                ? CheckVerdict.Skipped("The intentions of the peer decide. Test the service there.")
                : verdicts.FirstOrDefault(static verdict => verdict.Result != CheckResult.Passed, verdicts[0]);

        IEnumerable<MeshResource> resources = view.Resources.Where(static resource =>
            resource.Kind == ResourceKind.Intentions
        );
        CheckVerdict? syncFault = ServiceDiscoveryCheck.CheckResourceSync(resources);
        if (syncFault is null)
        {
            return verdict;
        }

        return syncFault with
        {
            Result = verdict.Result == CheckResult.Passed ? CheckResult.Warning : verdict.Result,
            Detail = $"{syncFault.Detail} {verdict.Detail}",
        };
    }

    public static CheckVerdict CheckUpstream(ServiceView view, ServiceSource source)
    {
        if (source.Peer is { } peer)
        {
            return ServiceDiscoveryCheck.CheckPeering(view, peer, source.PeeringState) ?? CheckExport(view, source);
        }

        Suggestion testSource = view.SuggestServiceTest(source.Name);
        return source switch
        {
            { Instances: null } or { Proxies: null } => CheckVerdict.Unknown(
                $"Cannot read '{source}'. That needs service:read and node:read."
            ),
            { Instances: [], Proxies: [] } => CheckVerdict.Failed(
                $"The catalog has no service '{source}'.",
                testSource
            ),
            { Instances: [{ IsGateway: true }, ..] } => CheckVerdict.Skipped(
                $"'{source}' is a gateway, whose routes this command does not read."
            ),
            { Proxies: [] } when !view.IsInMesh && !view.IsVirtual => CheckVerdict.Skipped(
                "Neither service has a proxy."
            ),
            { Proxies: [] } when view.Defaults.IsPermissive => CheckVerdict.Passed(
                $"'{source}' has no sidecar, but the mutual TLS of '{view.Name}' is permissive."
            ),
            { Proxies: [] } => CheckVerdict.Failed(
                $"'{source}' has no sidecar, so it cannot connect through the mesh. Inject its Pods.",
                testSource
            ),
            _ => CheckProxies(view, source, source.Proxies),
        };
    }

    private static CheckVerdict CheckExport(ServiceView view, ServiceSource source) =>
        source.IsExported switch
        {
            null => CheckVerdict.Unknown("Cannot read the exported services."),
            true => CheckVerdict.Passed($"'{view.Name}' is exported to the peer '{source.Peer}'."),
            false => CheckVerdict.Failed(
                $"'{view.Name}' is not exported to the peer '{source.Peer}'. "
                    + "Add both to the config entry 'exported-services', or to its custom resource.",
                view.SuggestApiCall("config/exported-services")
            ),
        };

    private static CheckVerdict CheckProxies(
        ServiceView view,
        ServiceSource source,
        IReadOnlyList<CatalogInstance> proxies
    )
    {
        int port = proxies.Max(GetFirstUpstreamPort);
        if (view is { Proxies: [], IsVirtual: false, IsComplete: true })
        {
            string detail =
                $"'{view.Name}' has no proxy, so the mesh cannot reach it. "
                + "Inject its Pods, or link it to a terminating gateway.";
            return new CheckVerdict(port > 0 ? CheckResult.Failed : CheckResult.Warning, detail, null, []);
        }

        CatalogInstance? proxyWithoutUpstream = proxies.FirstOrDefault(proxy =>
            proxy is { Kind: "connect-proxy", IsTransparent: false } && !GetUpstreamPorts(proxy).Any()
        );
        if (proxyWithoutUpstream is not null)
        {
            string[] targets = [.. proxyWithoutUpstream.Upstreams.Select(static upstream => $"{upstream.Target}")];
            string? otherUpstreams = targets.Length == 0 ? null : $", only for {Phrases.List(targets)}";
            return CheckVerdict.Failed(
                $"The proxy '{proxyWithoutUpstream.Id}' is not transparent, "
                    + $"and has no upstream for '{view.Name}'{otherUpstreams}. Add '{view.Name}:PORT' to the "
                    + "annotation 'consul.hashicorp.com/connect-service-upstreams', and connect to localhost:PORT.",
                null,
                proxyWithoutUpstream.Id
            );
        }

        if (proxies.All(static proxy => proxy.IsCritical))
        {
            return CheckVerdict.Warning($"No proxy of '{source}' is healthy.", view.SuggestServiceTest(source.Name));
        }

        return CheckVerdict.Passed(
            port > 0
                ? $"'{source}' must connect to localhost:{port}."
                : $"'{source}' needs no local port for '{view.Name}'."
        );

        IEnumerable<int> GetUpstreamPorts(CatalogInstance proxy) =>
            proxy
                .Upstreams.Where(upstream => upstream.Target.Service == view.Name)
                .Select(static upstream => upstream.Port);

        int GetFirstUpstreamPort(CatalogInstance proxy) => GetUpstreamPorts(proxy).FirstOrDefault();
    }

    private static CheckVerdict CheckDestination(
        ServiceView view,
        ServiceSource source,
        string destination,
        Intention[] intentions
    )
    {
        Intention? rule = intentions.FirstOrDefault(intention =>
            intention.Peer == source.Peer && (intention.Source == source.Name || intention.Source == "*")
        );
        bool? allowsByDefault = view.Settings?.AllowsConnections;
        bool isOutsideMesh =
            source is { Proxies: [], Instances: not [{ IsGateway: true }, ..] }
            && view is { IsInMesh: false, IsVirtual: false };
        if (rule is null)
        {
            if (isOutsideMesh)
            {
                return CheckVerdict.Skipped("No intention matches, and neither service has a proxy.");
            }

            return allowsByDefault switch
            {
                null => CheckVerdict.Unknown("No intention matches. To read the default, the token needs agent:read."),
                true => CheckVerdict.Passed("No intention matches, and the default allows the connection."),
                false => CreateDenial("No intention matches, and the default denies the connection."),
            };
        }

        if (rule.Destination == "*" && isOutsideMesh)
        {
            return CheckVerdict.Skipped($"Neither service has a proxy, so nothing enforces the intention {rule}.");
        }

        string? jwtNote =
            rule.JwtProviders.Count > 0 ? $" Requests need a JWT from {Phrases.List(rule.JwtProviders)}." : null;
        if (rule.Permissions.Count == 0)
        {
            return rule.Allows
                ? CheckVerdict.Passed($"The intention {rule} allows the connection.{jwtNote}")
                : CreateDenial($"The intention {rule} denies the connection.");
        }

        bool? allowsAnyRequest = rule.AllowsAnyRequest ?? allowsByDefault;
        if (allowsAnyRequest is null)
        {
            return CheckVerdict.Unknown(
                $"The intention {rule} only denies requests. To read the default for the others, "
                    + "the token needs agent:read."
            );
        }

        if (!allowsAnyRequest.Value)
        {
            return CreateDenial($"The intention {rule} allows no HTTP request.");
        }

        string permissions = string.Join(", then ", rule.Permissions.Select(DescribePermission));
        string defaultNote = allowsByDefault is false
            ? "Other requests get status 403."
            : "The default applies to other requests.";
        return CheckVerdict.Passed(
            $"The intention {rule} decides for each request: {permissions}. {defaultNote}{jwtNote}"
        );

        static string DescribePermission((bool Allows, string Requests) permission) =>
            permission.Allows ? $"allow {permission.Requests}" : $"deny {permission.Requests}";

        CheckVerdict CreateDenial(string reason) =>
            CheckVerdict.Failed(
                $"{reason} If '{source}' needs access, allow it in the intentions of '{destination}'.",
                view.SuggestApiCall($"connect/intentions/match?by=destination&name={Uri.EscapeDataString(destination)}")
            );
    }
}
