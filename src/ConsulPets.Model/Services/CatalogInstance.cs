using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>An instance as clients find it, with its own checks and those of its node.</summary>
/// <param name="Address">That of the node, if the instance has none.</param>
internal sealed record CatalogInstance(string Id, string Node, string Address, int Port)
{
    /// <summary>
    /// The name as it was registered. The catalog ignores its case, but intentions and Kubernetes do not.
    /// </summary>
    public string? Service { get; init; }

    public NamedPod? Pod { get; init; }

    /// <summary>The Kubernetes Service for which the injector has registered it.</summary>
    public string? KubernetesService { get; init; }

    /// <summary>Null unless catalog sync has registered it.</summary>
    public SyncOrigin? SyncOrigin { get; init; }

    public IReadOnlyList<string> Tags { get; init; } = [];

    public string? NodeAddress { get; init; }

    /// <summary>Whether it was registered without an address.</summary>
    public bool UsesNodeAddress { get; init; }

    /// <summary>Empty for an application.</summary>
    public string Kind { get; init; } = string.Empty;

    /// <summary>The ID of the instance in front of which this proxy runs.</summary>
    public string? SidecarOf { get; init; }

    /// <summary>The service for which this proxy receives requests. Null for all other kinds.</summary>
    public string? ProxiedService { get; init; }

    public bool IsTransparent { get; init; }

    public IReadOnlyList<(RouteTarget Target, int Port)> Upstreams { get; init; } = [];

    public IReadOnlyList<InstanceCheck> Checks { get; init; } = [];

    public bool IsGateway => Kind.EndsWith("-gateway", StringComparison.Ordinal);

    public bool IsCritical => Checks.Any(static check => check.IsCritical);

    public bool IsPassing => Checks.All(static check => check.IsPassing);

    /// <summary>Returns the ready server of a set at which it is registered. Null for any other node.</summary>
    public ObservedPod? FindServer(PetSetObservation set) =>
        set.Pods.FirstOrDefault(pod => pod.Ready && ServerMatcher.MatchMember(pod, set.Consul!.Members)?.Name == Node);

    /// <summary>Returns whether this proxy only learns of a service from the intentions that allow it.</summary>
    public bool DialsTransparently(string service) =>
        IsTransparent && !Upstreams.Any(upstream => upstream.Target.Service == service);
}

/// <summary>
/// What catalog sync has copied. The address of its instance can be that of a node or a load balancer.
/// </summary>
/// <param name="PodName">Null if the instance stands for all Pods of a Kubernetes Service.</param>
internal sealed record SyncOrigin(string Namespace, string? PodName);

internal sealed record InstanceCheck(
    string Id,
    string Name,
    string Status,
    string Output,
    bool IsNodeCheck = false,
    string Type = ""
)
{
    public bool IsCritical => Status == "critical";

    public bool IsPassing => Status == "passing";

    public bool IsMaintenance => Id.Split(':')[0] is "_node_maintenance" or "_service_maintenance";
}
