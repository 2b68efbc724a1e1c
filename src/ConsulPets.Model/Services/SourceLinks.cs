using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the service of -From is allowed to connect, and knows where to.</summary>
internal static class SourceLinks
{
    public static CheckVerdict Intentions(ServiceView view, ServiceSource source)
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

        CheckVerdict verdict = source
            .Intentions.Select(one => Decide(view, source, one.Key, one.Value))
            .MinBy(static one => one.Result == CheckResult.Passed)
            ?? CheckVerdict.Skipped("The intentions of the peer decide. Test the service there.");
        return
            DiscoveryLink.Unsynced(view.Resources.Where(static resource => resource.Kind == ResourceKind.Intentions))
                is { } unsynced
            ? unsynced with
            {
                Result = verdict.Result == CheckResult.Passed ? CheckResult.Warning : verdict.Result,
                Detail = $"{unsynced.Detail} {verdict.Detail}",
            }
            : verdict;
    }

    public static CheckVerdict Upstream(ServiceView view, ServiceSource source)
    {
        if (source.Peer is { } peer)
        {
            return DiscoveryLink.Peering(view, peer, source.PeeringState) ?? Export(view, source);
        }

        Suggestion test = view.TestService(source.Name);
        return source switch
        {
            { Instances: null } or { Proxies: null } => CheckVerdict.Unknown(
                $"Cannot read '{source}'. That needs service:read and node:read."
            ),
            { Instances: [], Proxies: [] } => CheckVerdict.Failed($"The catalog has no service '{source}'.", test),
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
                test
            ),
            _ => OfProxies(view, source, source.Proxies),
        };
    }

    private static CheckVerdict Export(ServiceView view, ServiceSource source) =>
        source.IsExported switch
        {
            null => CheckVerdict.Unknown("Cannot read the exported services."),
            true => CheckVerdict.Passed($"'{view.Name}' is exported to the peer '{source.Peer}'."),
            false => CheckVerdict.Failed(
                $"'{view.Name}' is not exported to the peer '{source.Peer}'. "
                    + "Add both to the config entry 'exported-services', or to its custom resource.",
                view.ShowApi("config/exported-services")
            ),
        };

    private static CheckVerdict OfProxies(
        ServiceView view,
        ServiceSource source,
        IReadOnlyList<CatalogInstance> proxies
    )
    {
        int port = proxies.Max(PortOf);
        if (view is { Proxies: [], IsVirtual: false, IsComplete: true })
        {
            string detail =
                $"'{view.Name}' has no proxy, so the mesh cannot reach it. "
                + "Inject its Pods, or link it to a terminating gateway.";
            return new(port > 0 ? CheckResult.Failed : CheckResult.Warning, detail, null, []);
        }

        if (
            proxies.FirstOrDefault(instance =>
                instance is { Kind: "connect-proxy", IsTransparent: false } && !Matching(instance).Any()
            ) is
            { } lacking
        )
        {
            string? others =
                lacking.Upstreams.Count == 0
                    ? null
                    : $", only for {Phrases.List([.. lacking.Upstreams.Select(static one => $"{one.Target}")])}";
            return CheckVerdict.Failed(
                $"The proxy '{lacking.Id}' is not transparent, and has no upstream for '{view.Name}'{others}. "
                    + $"Add '{view.Name}:PORT' to the annotation 'consul.hashicorp.com/connect-service-upstreams', "
                    + "and connect to localhost:PORT.",
                null,
                lacking.Id
            );
        }

        return proxies.All(static instance => instance.IsCritical)
            ? CheckVerdict.Warning($"No proxy of '{source}' is healthy.", view.TestService(source.Name))
            : CheckVerdict.Passed(
                port > 0
                    ? $"'{source}' must connect to localhost:{port}."
                    : $"'{source}' needs no local port for '{view.Name}'."
            );

        IEnumerable<int> Matching(CatalogInstance proxy) =>
            proxy.Upstreams.Where(one => one.Target.Service == view.Name).Select(static one => one.Port);

        int PortOf(CatalogInstance proxy) => Matching(proxy).FirstOrDefault();
    }

    private static CheckVerdict Decide(
        ServiceView view,
        ServiceSource source,
        string destination,
        Intention[] intentions
    )
    {
        Intention? rule = intentions.FirstOrDefault(intention =>
            intention.Peer == source.Peer && (intention.Source == source.Name || intention.Source == "*")
        );
        bool? byDefault = view.Settings?.AllowsConnections;
        bool isOutsideMesh =
            source is { Proxies: [], Instances: not [{ IsGateway: true }, ..] }
            && view is { IsInMesh: false, IsVirtual: false };
        string? jwt = rule is { JwtProviders: [_, ..] providers }
            ? $" Requests need a JWT from {Phrases.List(providers)}."
            : null;
        return rule switch
        {
            { Destination: "*" } when isOutsideMesh => CheckVerdict.Skipped(
                $"Neither service has a proxy, so nothing enforces the intention {rule}."
            ),
            null when isOutsideMesh => CheckVerdict.Skipped("No intention matches, and neither service has a proxy."),
            null when byDefault is null => CheckVerdict.Unknown(
                "No intention matches. To read the default, the token needs agent:read."
            ),
            null when byDefault == true => CheckVerdict.Passed(
                "No intention matches, and the default allows the connection."
            ),
            null => Denied("No intention matches, and the default denies the connection."),
            { Permissions: [], Allows: true } => CheckVerdict.Passed(
                $"The intention {rule} allows the connection.{jwt}"
            ),
            { Permissions: [] } => Denied($"The intention {rule} denies the connection."),
            _ when (rule.AllowsAnyRequest ?? byDefault) == false => Denied(
                $"The intention {rule} allows no HTTP request."
            ),
            { AllowsAnyRequest: null } when byDefault is null => CheckVerdict.Unknown(
                $"The intention {rule} only denies requests. To read the default for the others, "
                    + "the token needs agent:read."
            ),
            _ => CheckVerdict.Passed(
                $"The intention {rule} decides for each request: "
                    + string.Join(
                        ", then ",
                        rule.Permissions.Select(static one => $"{(one.Allows ? "allow" : "deny")} {one.Requests}")
                    )
                    + (
                        byDefault == false
                            ? ". Other requests get status 403."
                            : ". The default applies to other requests."
                    )
                    + jwt
            ),
        };

        CheckVerdict Denied(string reason) =>
            CheckVerdict.Failed(
                $"{reason} If '{source}' needs access, allow it in the intentions of '{destination}'.",
                view.ShowApi($"connect/intentions/match?by=destination&name={Uri.EscapeDataString(destination)}")
            );
    }
}
