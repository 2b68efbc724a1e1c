using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the service of -From is allowed to connect, and knows where to.</summary>
internal sealed class SourceServiceChecks(ServiceView view)
{
    private readonly SourceView source = view.Source!;

    public CheckVerdict CheckIntentions()
    {
        if (!source.HasIntentions)
        {
            return CheckVerdict.Skipped("The service mesh is off, so no intention applies.");
        }

        if (CheckNamespaces() is { } namespaceVerdict)
        {
            return namespaceVerdict;
        }

        if (LacksSidecar() && view.RequireIsPermissive())
        {
            return CheckVerdict.Skipped("No intention applies to a connection without mutual TLS.");
        }

        if (FindIntentionName() is { } meshName)
        {
            return CheckVerdict.Skipped($"Intentions apply to the name in the mesh, which is '{meshName}'.");
        }

        if (source.RequireIntentions() is not { } intentionsByName)
        {
            return CheckVerdict.Unknown("Cannot read the intentions.");
        }

        string[] destinations = ServiceRouting.GetDestinations(view.Name, view.RequireRoutes());
        CheckVerdict[] verdicts = [.. destinations.Select(name => CheckDestination(name, intentionsByName[name]))];
        CheckVerdict verdict =
            verdicts.Length == 0
                ? CheckVerdict.Skipped("The intentions of the peer decide. Test the service there.")
                : verdicts.FirstOrDefault(static verdict => verdict.Result != CheckResult.Passed, verdicts[0]);
        if (
            verdict.Result != CheckResult.Failed
            && !destinations.Contains(view.Name)
            && intentionsByName.TryGetValue(view.Name, out Intention[]? intentions)
        )
        {
            verdict = CheckDialedName(intentions) ?? verdict;
        }

        CheckVerdict? syncFault = ServiceDiscoveryCheck.CheckResourceSync(
            view,
            view.IntentionResources.Where(CanDecide)
        );
        CheckResult result = verdict.Result == CheckResult.Passed ? CheckResult.Warning : verdict.Result;
        return syncFault is null ? verdict : syncFault.Append(verdict.Detail) with { Result = result };

        bool CanDecide(MeshResource resource)
        {
            if (resource.Entry == view.Name)
            {
                return true;
            }

            // An intention for a name takes precedence over one for all names.
            return resource.Entry == "*"
                ? intentionsByName.Any(pair => FindRule(pair.Value)?.Destination != pair.Key)
                : intentionsByName.ContainsKey(resource.Entry);
        }
    }

    public CheckVerdict CheckUpstream()
    {
        if (CheckNamespaces() is { } namespaceVerdict)
        {
            return namespaceVerdict;
        }

        if (source.Peer is { } peer)
        {
            return ServiceDiscoveryCheck.CheckPeering(view, peer, source.RequirePeeringState()) ?? CheckExport();
        }

        if (source.RequireInstances() is not { } instances || source.RequireProxies() is not { } proxies)
        {
            return CheckVerdict.Unknown($"Cannot read '{source}'.");
        }

        Suggestion testSource = view.SuggestServiceTest(source.Name);
        return proxies switch
        {
            [] when instances is [] => CheckVerdict.Failed($"The catalog has no service '{source}'.", testSource),
            _ when instances is [{ IsGateway: true }, ..] => CheckVerdict.Skipped(
                $"'{source}' is a gateway, whose routes this command does not read."
            ),
            [] when !view.IsInMesh && !view.IsVirtual => CheckVerdict.Skipped("Neither service has a proxy."),
            [] when view.RequireIsPermissive() => CheckVerdict.Passed(
                $"'{source}' has no sidecar, but the mutual TLS of '{view.Name}' is permissive."
            ),
            [] when view.MeshNames.Source is { } meshName => CheckVerdict.Failed(
                $"'{source}' has no proxy, but its Pod is in the mesh as '{meshName}'. Specify that name with -From.",
                SuggestCallTest(view.Name, meshName)
            ),
            [] => CheckVerdict.Failed(
                $"'{source}' has no sidecar, so it cannot connect through the mesh. Inject its Pods.",
                testSource
            ),
            _ => CheckProxies(proxies),
        };
    }

    private bool LacksSidecar() =>
        source.RequireProxies() is [] && source.RequireInstances() is not [{ IsGateway: true }, ..];

    // In both cases, the check 'Upstream' fails because of the wrong name.
    private string? FindIntentionName()
    {
        bool hasUpstream = (source.RequireProxies() ?? [])
            .SelectMany(static proxy => proxy.Upstreams)
            .Any(upstream => upstream.Target.Service == view.Name && upstream.Port > 0);
        return hasUpstream && view.IsComplete ? view.MeshNames.Destination : view.MeshNames.Source;
    }

    private Suggestion.Show SuggestCallTest(string name, string caller) =>
        new($"Test-ConsulService {name} -From {caller} -PetSet {view.Set.Workload.Name}");

    private CheckVerdict DescribeMissingProxy()
    {
        string problem = $"'{view.Name}' has no proxy, so the mesh cannot reach it.";
        if (view.MeshNames.Destination is { } meshName)
        {
            return CheckVerdict.Failed(
                $"{problem} Its Pod is in the mesh as '{meshName}'. Use that name in the upstream.",
                SuggestCallTest(meshName, source.Name)
            );
        }

        string remedy = view.HasInjectedPod
            ? "Its Pod is already injected, so check whether the Pod has another name in the mesh."
            : "Inject its Pods, or link it to a terminating gateway.";
        return CheckVerdict.Failed($"{problem} {remedy}");
    }

    private CheckVerdict? CheckNamespaces()
    {
        if (!view.IsEnterprise)
        {
            return null;
        }

        if (
            view.CanBeInOtherNamespace
            || view.RequireRoutes().Any(static route => route.ActiveTarget.IsInOtherNamespace)
        )
        {
            return ServiceChecks.DescribeOtherNamespace($"'{view.Name}'");
        }

        bool isSourceMissing = source.RequireInstances() is [] && source.RequireProxies() is [];
        return isSourceMissing ? ServiceChecks.DescribeOtherNamespace($"'{source}'") : null;
    }

    // Consul gives a transparent proxy only the upstreams that intentions allow. Any rule for HTTP requests counts as
    // allowed (hashicorp/consul, intentionTopologyTxn).
    private CheckVerdict? CheckDialedName(Intention[] intentions)
    {
        if (FindRule(intentions) is { Permissions.Count: > 0 })
        {
            return null;
        }

        CheckVerdict verdict = CheckDestination(view.Name, intentions);
        string detail = $"A transparent proxy also needs access to the name that it dials. {verdict.Detail}";
        return verdict.Result == CheckResult.Passed ? null : verdict with { Detail = detail };
    }

    private Intention? FindRule(Intention[] intentions) =>
        intentions.FirstOrDefault(intention =>
            intention.Peer == source.Peer && (intention.Source == source.Name || intention.Source == "*")
        );

    private CheckVerdict CheckExport() =>
        source.RequireIsExported() switch
        {
            null => CheckVerdict.Unknown("Cannot read the exported services."),
            true => CheckVerdict.Passed($"'{view.Name}' is exported to the peer '{source.Peer}'."),
            false => CheckVerdict.Failed(
                $"'{view.Name}' is not exported to the peer '{source.Peer}'. "
                    + "Add both to the config entry 'exported-services', or to its custom resource.",
                view.SuggestApiCall("config/exported-services")
            ),
        };

    private CheckVerdict CheckProxies(IReadOnlyList<CatalogInstance> proxies)
    {
        int port = proxies.Max(GetFirstUpstreamPort);
        if (view.RequireProxies() is [] && view is { IsVirtual: false, IsComplete: true })
        {
            CheckVerdict fault = DescribeMissingProxy();
            return port > 0 ? fault : fault with { Result = CheckResult.Warning };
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

        IEnumerable<CatalogInstance> loneSidecars = SidecarPairs.FindLoneSidecars(proxies, source.RequireInstances()!);
        if (proxies.Except(loneSidecars).All(static proxy => proxy.IsCritical))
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

    private CheckVerdict CheckDestination(string destination, Intention[] intentions)
    {
        Intention? rule = FindRule(intentions);
        bool? allowsByDefault = view.AllowsByDefault;
        bool isOutsideMesh = LacksSidecar() && view is { IsInMesh: false, IsVirtual: false };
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
