using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>The instances, Pods, and routes of a service, which together show what is missing.</summary>
internal sealed record ServiceState(
    PetSetObservation Set,
    ServiceCatalog Catalog,
    ServicePods Pods,
    ServiceRouting Routing
)
{
    public string Name => Catalog.Name;

    /// <summary>
    /// Whether the name only leads to other services, datacenters, or peers, or to an address outside the mesh.
    /// </summary>
    public bool IsVirtual => Pods.Requested is null && Catalog.Instances.Count == 0 && Routing.LeadsAwayFrom(Name);

    /// <summary>Whether the requested Pod only uses Consul, or is a part of it.</summary>
    public bool NeedsNoRegistration =>
        Pods.Requested switch
        {
            { IsInfrastructure: true } => true,
            { OffersNoService: true } => Catalog is { IsComplete: true, Instances: [] },
            _ => false,
        };

    public bool LacksRegistration => !NeedsNoRegistration && (IsMissing || UnregisteredPods.Any());

    public bool IsMissing => Catalog.IsComplete && !IsVirtual && !Catalog.GetInstances(Pods.Requested).Any();

    /// <summary>The Pods that should have an instance and have none.</summary>
    public IEnumerable<ServicePod> UnregisteredPods =>
        Catalog.IsComplete && !IsVirtual ? Pods.Found.Where(LacksInstance) : [];

    /// <summary>The first Pod that asks for a sidecar, and has none.</summary>
    public ServicePod? PodWithoutSidecar =>
        Pods.Found.FirstOrDefault(static pod =>
            pod is { IsTerminating: false, IsInjected: false, WantsInjection: true }
        );

    /// <summary>The first injected Pod whose init container has not finished.</summary>
    public ServicePod? WaitingPod =>
        Pods.Found.FirstOrDefault(static pod =>
            pod is { IsTerminating: false, IsInjected: true, IsReady: false, State.HasStarted: true }
            && pod.State.Container.StartsWith("consul-connect-inject-init", StringComparison.Ordinal)
        );

    /// <summary>The first Pod whose own agent is why it is not ready, or has no instance.</summary>
    public ServicePod? PodWithBrokenAgent =>
        Pods.Found.FirstOrDefault(pod =>
            pod is { IsTerminating: false, AgentFault: not null }
            && (pod == Pods.Requested || (pod.IsReady ? UnregisteredPods.Contains(pod) : !IsServed))
        );

    /// <summary>The instances that the user has asked about, without those of Pods that are being deleted.</summary>
    public IEnumerable<CatalogInstance> LiveInstances =>
        Catalog.GetInstances(Pods.Requested).Where(instance => !IsDeleting(instance));

    private bool IsServed =>
        Pods.Found.Any(static pod => pod is { IsReady: true, IsTerminating: false })
        || LiveInstances.Any(static instance => !instance.IsCritical);

    /// <summary>
    /// Returns whether another read shows the same live instances, with the same addresses and health.
    /// </summary>
    public bool HasSameInstances(ServiceState other)
    {
        return LiveInstances.Select(GetKey).ToHashSet().SetEquals(other.LiveInstances.Select(GetKey));

        static (string, int, bool) GetKey(CatalogInstance instance) =>
            (instance.Address, instance.Port, instance.IsCritical);
    }

    /// <summary>Returns the part of the mesh that consists of the Pods of this service.</summary>
    public MeshView CreateMeshView() =>
        new(Set.ObservedAt, Set.Consul!.Datacenter)
        {
            Pods =
            [
                .. Pods.Found.Where(static pod => !pod.IsTerminating).Select(static pod => pod.Mesh).OfType<MeshPod>(),
            ],
        };

    private bool IsDeleting(CatalogInstance instance) =>
        Pods.Found.Any(pod => pod.State.IsDeleting && pod.Owns(instance))
        && !Pods.Found.Any(pod => !pod.IsTerminating && pod.Owns(instance));

    private bool LacksInstance(ServicePod pod) =>
        !pod.IsTerminating
        && !pod.IsInfrastructure
        && !pod.IsInOtherConsulNamespace
        && !Catalog.Instances.Any(pod.Owns);
}

/// <summary>What the catalog has under one name.</summary>
/// <param name="IsComplete">Whether ACLs are known to hide no instance.</param>
/// <param name="Proxies">
/// What accepts the connections of the mesh: sidecars, terminating gateways, and native instances.
/// </param>
/// <param name="PublicIds">The instances on one node that a request without a token finds.</param>
internal sealed record ServiceCatalog(
    string Name,
    IReadOnlyList<CatalogInstance> Instances,
    bool IsComplete,
    Result<CatalogInstance[]> Proxies,
    Result<string[]> PublicIds
)
{
    /// <summary>Null unless the user has specified the service by its name in DNS.</summary>
    public ServiceDnsName? DnsName { get; init; }

    public static ObservedFailure DescribeHidden(string noun, string service) =>
        new(
            ErrorId.ConsulPermissionDenied,
            $"ACLs can hide {noun} of '{service}'.",
            "The token needs service:read and node:read."
        );

    /// <param name="pod">Null for the instances of all Pods.</param>
    public IEnumerable<CatalogInstance> GetInstances(ServicePod? pod) =>
        pod is null ? Instances : Instances.Where(pod.Owns);

    public bool IsInMesh(ServicePods pods) =>
        Proxies.IfRead() is [_, ..]
        || pods.Found.Any(static pod => pod.IsInjected)
        || Instances.Any(static instance => instance.IsGateway);
}

/// <summary>The Pods of a service. An account can be allowed to search only some namespaces.</summary>
/// <param name="Failures">Why there can be more Pods and orphans.</param>
internal sealed record ServicePods(
    IReadOnlyList<ServicePod> Found,
    IReadOnlyList<OrphanedInstance> Orphans,
    IReadOnlyList<ObservedFailure> Failures
)
{
    /// <summary>The Pod that the user has asked about. It is then the only one.</summary>
    public ServicePod? Requested { get; private init; }

    /// <param name="failure">Why its Kubernetes Services were not read.</param>
    public static ServicePods FromRequestedPod(ServicePod pod, ObservedFailure? failure) =>
        new([pod], [], failure is null ? [] : [failure]) { Requested = pod };
}

/// <summary>An instance for which Kubernetes has answered that it has no Pod.</summary>
/// <param name="IsFromThisCluster">
/// Whether its node is known to be in this cluster. Otherwise, its Pod can run in another one.
/// </param>
internal sealed record OrphanedInstance(CatalogInstance Instance, bool IsFromThisCluster);
