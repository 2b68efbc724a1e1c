using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>
/// What Kubernetes and Consul have for one service. A part that is null was not read, and proves nothing.
/// </summary>
internal sealed record ServiceView(PetSetObservation Set, string Name)
{
    /// <summary>The Pod that the user has asked about. It is then the only one in <see cref="Pods"/>.</summary>
    public ServicePod? RequestedPod { get; init; }

    public IReadOnlyList<ServicePod> Pods { get; init; } = [];

    /// <summary>The Pods of the injector in the namespace of the servers.</summary>
    public IReadOnlyList<MeshPod> Injectors { get; init; } = [];

    public IReadOnlyList<CatalogInstance> Instances { get; init; } = [];

    /// <summary>
    /// What accepts the connections of the mesh: sidecars, terminating gateways, and native instances.
    /// </summary>
    public IReadOnlyList<CatalogInstance>? Proxies { get; init; } = [];

    /// <summary>Whether ACLs are known to hide no instance.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>The instances for which Kubernetes has answered that it has no Pod.</summary>
    public IReadOnlyList<CatalogInstance> OrphanedInstances { get; init; } = [];

    /// <summary>The names in the catalog. Only read if the service is missing.</summary>
    public IReadOnlyList<string> CatalogNames { get; init; } = [];

    public AccessSettings? Settings { get; init; }

    public ServiceLogins Logins { get; init; } = new();

    /// <summary>Whether a request without a token finds an instance.</summary>
    public bool? IsPublic { get; init; }

    /// <summary>
    /// Where config entries or the upstream of the source send requests. Empty if they simply go to the instances.
    /// </summary>
    public IReadOnlyList<ServiceRoute> Routes { get; init; } = [];

    /// <summary>The custom resources for this service.</summary>
    public IReadOnlyList<MeshResource> Resources { get; init; } = [];

    /// <summary>Only read if the service has no instance, or the source has no proxy.</summary>
    public ServiceDefaults Defaults { get; init; } = new();

    public ServiceSource? Source { get; init; }

    public IReadOnlyList<(ServiceCheckName Link, ObservedFailure Failure)> ReadFailures { get; init; } = [];

    public bool IsInMesh =>
        Proxies is [_, ..]
        || Pods.Any(static pod => pod.IsInjected)
        || Instances.Any(static instance => instance.IsGateway);

    /// <summary>
    /// Whether the name only leads to other services, datacenters, or peers, or to an address outside the mesh.
    /// </summary>
    public bool IsVirtual =>
        RequestedPod is null
        && Instances.Count == 0
        && (
            Defaults.HasDestination
            || Routes.Any(route => route.ActiveTarget.Service != Name || route.ActiveTarget.IsRemote)
        );

    public bool IsMissing => IsComplete && !IsVirtual && !FilterByRequestedPod(Instances).Any();

    /// <summary>The Pods that should have an instance and have none.</summary>
    public IEnumerable<ServicePod> UnregisteredPods =>
        Pods.Where(pod => IsComplete && !IsVirtual && !pod.IsTerminating && !Instances.Any(pod.Owns));

    /// <summary>Returns the instances that the user has asked about.</summary>
    public IEnumerable<CatalogInstance> FilterByRequestedPod(IEnumerable<CatalogInstance> instances) =>
        instances.Where(instance => RequestedPod is null || RequestedPod.Owns(instance));

    public bool IsOnServer(CatalogInstance instance) =>
        Set.Consul!.Members.Any(member => member.IsServer && member.Name == instance.Node);

    public bool HasMinVersion(int major, int minor)
    {
        Version? oldestVersion = Set.Consul!.Members.Where(static member => member.IsServer)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);
        return oldestVersion is not null && oldestVersion >= new Version(major, minor);
    }

    /// <summary>Returns whether a Pod looks for its servers in another namespace.</summary>
    public bool UsesOtherServers(ServicePod pod) =>
        pod.Mesh?.Servers.Split('.') is [_, var namespaceName, "svc", ..] && namespaceName != Set.Workload.Namespace;

    public Suggestion SuggestApiCall(string path) =>
        new Suggestion.Show($"Invoke-ConsulApi {path} {Set.Workload.Name}");

    public Suggestion SuggestListInstances() => SuggestApiCall($"health/service/{Uri.EscapeDataString(Name)}");

    public Suggestion SuggestServiceTest(string name) =>
        new Suggestion.Show($"Test-ConsulService {name} -PetSet {Set.Workload.Name}");

    public Suggestion SuggestMeshTest() => new Suggestion.Show($"Test-ConsulPetSet {Set.Workload.Name} -Deep");
}

/// <param name="AllowsConnections">What applies if no intention matches.</param>
/// <param name="DnsOmitsWarnings">The setting <c>dns_config.only_passing</c>.</param>
internal sealed record AccessSettings(
    bool HasAcls,
    bool AllowsConnections,
    bool DnsOmitsWarnings = false,
    bool HasMesh = true
);

/// <param name="HasDestination">Whether the name stands for addresses that a terminating gateway reaches.</param>
/// <param name="IsPermissive">Whether the proxies also accept connections without mutual TLS.</param>
internal sealed record ServiceDefaults(bool HasDestination = false, bool IsPermissive = false);

/// <param name="HealthyCount">The number of healthy instances. Null if it is unknown.</param>
internal sealed record RouteTarget(
    string Service,
    string? Datacenter = null,
    string? Peer = null,
    int? HealthyCount = null
)
{
    public string? Subset { get; init; }

    /// <summary>The expression that selects the instances of the subset.</summary>
    public string? Filter { get; init; }

    public bool OmitsWarnings { get; init; }

    public bool HasInstances { get; init; }

    /// <summary>Empty if the peering does not exist, and null if it was not read.</summary>
    public string? PeeringState { get; init; }

    public bool IsRemote => Datacenter is not null || Peer is not null;

    public bool IsKnownHealthy => HealthyCount is > 0;

    public override string ToString()
    {
        string? subset = Subset is null ? null : $"the subset '{Subset}' of ";
        string? peer = Peer is null ? null : $" of the peer '{Peer}'";
        string? datacenter = Datacenter is null ? null : $" in the datacenter '{Datacenter}'";
        return $"{subset}'{Service}'{peer}{datacenter}";
    }
}

/// <param name="IsDefaultRoute">Whether it gets only the requests that no rule of a router matches.</param>
internal sealed record ServiceRoute(
    RouteTarget Target,
    IReadOnlyList<RouteTarget> Failover,
    bool IsDefaultRoute = false
)
{
    /// <summary>The target that gets the requests now.</summary>
    public RouteTarget ActiveTarget =>
        Target.HealthyCount == 0 ? Failover.FirstOrDefault(static target => target.IsKnownHealthy, Target) : Target;

    /// <summary>The target and its failover targets, in the order in which the mesh tries them.</summary>
    public IEnumerable<RouteTarget> AllTargets => Failover.Prepend(Target);
}

/// <summary>The service of -From.</summary>
internal sealed record ServiceSource(string Name, string? Peer = null)
{
    public IReadOnlyList<CatalogInstance>? Instances { get; init; }

    public IReadOnlyList<CatalogInstance>? Proxies { get; init; }

    /// <summary>
    /// The intentions for each service to which the routes lead in this datacenter, with the highest precedence first.
    /// </summary>
    public IReadOnlyDictionary<string, Intention[]>? Intentions { get; init; }

    /// <inheritdoc cref="RouteTarget.PeeringState"/>
    public string? PeeringState { get; init; }

    /// <summary>Whether the destination is exported to the peer.</summary>
    public bool? IsExported { get; init; }

    public override string ToString() => Peer is null ? Name : $"{Peer}/{Name}";
}

/// <param name="Permissions">The rules for HTTP requests, which replace the action.</param>
internal sealed record Intention(
    string Source,
    string? Peer,
    string Destination,
    bool Allows,
    IReadOnlyList<(bool Allows, string Requests)> Permissions
)
{
    public IReadOnlyList<string> JwtProviders { get; init; } = [];

    /// <summary>Null if the default decides. No request gets past a rule for all paths.</summary>
    public bool? AllowsAnyRequest =>
        Permissions
            .Where(static permission => permission.Allows || permission.Requests is "/*" or ".*" or "/.*")
            .Select(static permission => (bool?)permission.Allows)
            .FirstOrDefault();

    public override string ToString() => $"'{Source} => {Destination}'";
}
