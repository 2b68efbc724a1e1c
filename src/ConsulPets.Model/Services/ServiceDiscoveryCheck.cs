using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the name leads to an instance, in the mesh and in DNS.</summary>
internal static class ServiceDiscoveryCheck
{
    public static CheckVerdict Run(ServiceView view)
    {
        if (view.RequestedPod is { IsInOtherConsulNamespace: true })
        {
            return ServiceChecks.DescribeOtherNamespace($"'{view.Name}'");
        }

        ServiceRoute? brokenRoute = view.RequireRoutes()
            .FirstOrDefault(static route => route.AllTargets.All(static target => target.HealthyCount == 0));
        if (brokenRoute is not null)
        {
            return DescribeBrokenRoute(view, brokenRoute.Target);
        }

        if (CheckResourceSync(view, view.RequireRoutingResources()) is { } syncFault)
        {
            return syncFault;
        }

        foreach (RouteTarget target in view.RequireRoutes().Select(static route => route.Target))
        {
            if (
                target.Peer is not null
                && CheckPeering(view, target.Peer, view.RequirePeeringState(target)) is { } fault
            )
            {
                return fault with { Result = CheckResult.Warning };
            }
        }

        List<string> activeTargets = [];
        foreach (ServiceRoute route in view.RequireRoutes())
        {
            RouteTarget? healthyTarget = route.AllTargets.FirstOrDefault(static target => target.IsKnownHealthy);
            if (healthyTarget is null)
            {
                return route.AllTargets.Any(static target => target.IsInOtherNamespace)
                    ? ServiceChecks.DescribeOtherNamespace($"The instances of {route.Target}")
                    : CheckVerdict.Unknown($"Cannot read the instances of {route.Target}.");
            }

            activeTargets.Add(healthyTarget.ToString());
        }

        if (activeTargets.Count > 0 && (view.IsInMesh || view.IsVirtual))
        {
            return CheckVerdict.Passed($"The mesh sends requests to {Phrases.List(activeTargets)}.");
        }

        return view.Instances.Count == 0 ? CheckVerdict.Skipped("No instance was found.") : CheckDns(view);
    }

    public static bool IsDnsLabel(string name) =>
        name.Length <= 63
        && name.Trim('-') == name
        && name.All(static character => char.IsAsciiLetterOrDigit(character) || character == '-');

    public static CheckVerdict? CheckResourceSync(ServiceView view, IEnumerable<MeshResource> resources)
    {
        // The entry of a resource whose deletion is stuck still applies, and the checks read that entry.
        MeshResource? resource = resources.FirstOrDefault(resource =>
            !resource.IsDeleting && resource.IsOverdue(view.Set.ObservedAt)
        );
        if (resource is null)
        {
            return null;
        }

        if (resource.IsSynced is null)
        {
            return CheckVerdict.Failed(
                $"The {resource} is not synced, because the injector has reported no result for it. "
                    + "So Consul can have other rules.",
                view.SuggestMeshTest()
            );
        }

        string problem = $"The {resource} is not synced ({resource.Reason}), so Consul does not apply it.";
        return resource.HasConflict
            ? CheckVerdict.Failed(
                $"{problem} Consul already has such an entry, and the check 'Mesh' compares the two.",
                view.SuggestMeshTest()
            )
            : CheckVerdict.Failed($"{problem} Its status has the error.", resource.SuggestShow());
    }

    public static CheckVerdict? CheckPeering(ServiceView view, string peer, string? state) =>
        state switch
        {
            null or "ACTIVE" => null,
            "" => CheckVerdict.Failed(
                $"The peering '{peer}' does not exist. Correct the name, or establish the peering.",
                view.SuggestApiCall("peerings")
            ),
            _ => CheckVerdict.Failed(
                $"The peering '{peer}' is {state}, so it copies no services.",
                view.SuggestApiCall("peerings")
            ),
        };

    private static CheckVerdict DescribeBrokenRoute(ServiceView view, RouteTarget target)
    {
        string qualifier = target.HasInstances ? "healthy " : string.Empty;
        string detail = $"Requests for '{view.Name}' go to {target}, which has no {qualifier}instance.";
        Suggestion showChain = view.SuggestApiCall($"discovery-chain/{Uri.EscapeDataString(view.Name)}");
        return target switch
        {
            { Peer: { } peer, HasInstances: false } => CheckPeering(view, peer, view.RequirePeeringState(target))
                ?? CheckVerdict.Failed(
                    $"{detail} On the peer, register the service, and add it to 'exported-services'.",
                    view.SuggestApiCall("peerings")
                ),
            { IsRemote: true } => CheckVerdict.Failed($"{detail} Test the service there.", null),
            { Filter: { } filter } => CheckVerdict.Failed(
                $"{detail} Correct the instances, or the filter in the service-resolver: {filter}",
                showChain
            ),
            _ when target.Service == view.Name => CheckVerdict.Failed(detail, showChain),
            _ => CheckVerdict.Failed(
                $"{detail} Start that service, or correct the resolver, splitter, or router.",
                view.SuggestServiceTest(target.Service)
            ),
        };
    }

    // An application can use the HTTP API instead, so these are only warnings.
    private static CheckVerdict CheckDns(ServiceView view)
    {
        if (!IsDnsLabel(view.Name))
        {
            return CheckVerdict.Warning(
                $"The name '{view.Name}' is not valid in DNS. Register a name of up to 63 letters, "
                    + "digits, and hyphens.",
                null
            );
        }

        bool hasPassingInstance = view.Instances.Any(static instance => instance.IsPassing);
        if (!hasPassingInstance && view.RequireSettings() is { DnsOmitsWarnings: true })
        {
            // A service that ACLs hide from DNS can have callers that do not use it.
            CheckResult result = view.RequireIsPublic() is false ? CheckResult.Warning : CheckResult.Failed;
            return new CheckVerdict(
                result,
                "DNS returns no instance, because 'dns_config.only_passing' also omits those with a warning. "
                    + "Fix their checks.",
                null,
                []
            );
        }

        if (view.HasDnsToken)
        {
            return CheckVerdict.Passed("The name is valid in DNS, and the servers have a token for DNS.");
        }

        if (view.RequireIsPublic() == false && !view.HasDnsAnswered)
        {
            return view.IsInMesh
                ? CheckVerdict.Passed("The mesh finds the service. ACLs hide it from DNS queries without a token.")
                : CheckVerdict.Warning(
                    $"ACLs hide '{view.Name}' from requests without a token, "
                        + "so DNS answers NXDOMAIN unless the agent has 'acl.tokens.dns'. To give DNS a token, "
                        + "see docs/runbooks/connect-applications.md.",
                    null
                );
        }

        return CheckVerdict.Passed(
            view.RequireIsPublic() is true
                ? "The name is valid in DNS, and visible without a token."
                : "The name is valid in DNS."
        );
    }
}
