using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>Answers whether the name leads to an instance, in the mesh and in DNS.</summary>
internal static class DiscoveryLink
{
    public static CheckVerdict Run(ServiceView view)
    {
        if (
            view.Routes.FirstOrDefault(static route =>
                route.Failover.Append(route.Target).All(static target => target.Healthy == 0)
            ) is
            { } broken
        )
        {
            return DeadEnd(view, broken.Target);
        }

        if (Unsynced(view.Resources.Where(static resource => resource.Kind != ResourceKind.Intentions)) is { } unsynced)
        {
            return unsynced;
        }

        if (
            view.Routes.FirstOrDefault(static route => route.Target.PeeringState is not (null or "ACTIVE")) is
            { Target: var outdated }
        )
        {
            return Peering(view, outdated.Peer!, outdated.PeeringState)! with { Result = CheckResult.Warning };
        }

        if (
            view.Routes.FirstOrDefault(static route =>
                route.Failover.Append(route.Target).All(static target => target.Healthy is not > 0)
            ) is
            { } open
        )
        {
            return CheckVerdict.Unknown(
                $"Cannot read the instances of {open.Target}. That needs service:read and node:read."
            );
        }

        if (view.Routes.Count > 0 && (view.IsInMesh || view.IsVirtual))
        {
            IEnumerable<RouteTarget> used = view.Routes.Select(static route =>
                route.Failover.Prepend(route.Target).First(static target => target.Healthy > 0)
            );
            return CheckVerdict.Passed(
                $"The mesh sends requests to {Phrases.List([.. used.Select(static target => $"{target}")])}."
            );
        }

        return view.Instances.Count == 0 ? CheckVerdict.Skipped("No instance was found.") : Dns(view);
    }

    public static bool IsDnsLabel(string name) =>
        name.Length <= 63
        && name.Trim('-') == name
        && name.All(static one => char.IsAsciiLetterOrDigit(one) || one == '-');

    public static CheckVerdict? Unsynced(IEnumerable<MeshResource> resources) =>
        resources.FirstOrDefault(static one => one.IsSynced == false) is { } resource
            ? CheckVerdict.Failed(
                $"The {resource} is not synced ({resource.Reason}), so Consul does not apply it. "
                    + "Its status has the error.",
                new Suggestion.Show(
                    $"kubectl get {resource.Kind.Plural} --field-selector metadata.name={resource.Name} "
                        + $"--output yaml --namespace {resource.Namespace}"
                )
            )
            : null;

    public static CheckVerdict? Peering(ServiceView view, string peer, string? state) =>
        state switch
        {
            null or "ACTIVE" => null,
            "" => CheckVerdict.Failed(
                $"The peering '{peer}' does not exist. Correct the name, or establish the peering.",
                view.ShowApi("peerings")
            ),
            _ => CheckVerdict.Failed(
                $"The peering '{peer}' is {state}, so it copies no services. Check its mesh gateways.",
                view.ShowApi("peerings")
            ),
        };

    private static CheckVerdict DeadEnd(ServiceView view, RouteTarget target)
    {
        string detail =
            $"Requests for '{view.Name}' go to {target}, "
            + $"which has no {(target.HasInstances ? "healthy " : null)}instance.";
        Suggestion chain = view.ShowApi($"discovery-chain/{Uri.EscapeDataString(view.Name)}");
        return target switch
        {
            { Peer: { } peer, HasInstances: false } => Peering(view, peer, target.PeeringState)
                ?? CheckVerdict.Failed(
                    $"{detail} On the peer, register the service, and add it to 'exported-services'.",
                    view.ShowApi("peerings")
                ),
            { IsRemote: true } => CheckVerdict.Failed($"{detail} Test the service there.", null),
            { Filter: { } filter } => CheckVerdict.Failed(
                $"{detail} Correct the instances, or the filter in the service-resolver: {filter}",
                chain
            ),
            _ when target.Service == view.Name => CheckVerdict.Failed(detail, chain),
            _ => CheckVerdict.Failed(
                $"{detail} Start that service, or correct the resolver, splitter, or router.",
                view.TestService(target.Service)
            ),
        };
    }

    // No server reports whether it has a token for DNS, and an application can use the HTTP API instead. So these are
    // only warnings.
    private static CheckVerdict Dns(ServiceView view)
    {
        if (!IsDnsLabel(view.Name))
        {
            return CheckVerdict.Warning(
                $"The name '{view.Name}' is not valid in DNS. Register a name of up to 63 letters, "
                    + "digits, and hyphens.",
                null
            );
        }

        if (view.IsPublic == false)
        {
            return view.IsInMesh
                ? CheckVerdict.Passed("The mesh finds the service. ACLs hide it from DNS queries without a token.")
                : CheckVerdict.Warning(
                    $"ACLs hide '{view.Name}' from requests without a token, "
                        + "so DNS answers NXDOMAIN unless the agent has 'acl.tokens.dns'. Let the anonymous token "
                        + "read this service and its nodes, as docs/runbooks/connect-applications.md shows.",
                    null
                );
        }

        return view.Settings is { DnsOmitsWarnings: true } && !view.Instances.Any(static instance => instance.IsPassing)
            ? CheckVerdict.Failed(
                "DNS returns no instance, because 'dns_config.only_passing' also omits those with a warning. "
                    + "Fix their checks.",
                null
            )
            : CheckVerdict.Passed(
                view.IsPublic is null
                    ? "The name is valid in DNS."
                    : "The name is valid in DNS, and visible without a token."
            );
    }
}
