using ConsulPets.Diagnostics;
using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>The Pod of an application, with or without a sidecar.</summary>
internal sealed record ServicePod(PodState State, string ServiceAccount)
{
    public static readonly string[] NameLabels = ["app.kubernetes.io/name", "app"];

    public NamedPod Id => new(State.Namespace, State.Name, State.Uid);

    public string? Address => State.Address;

    public bool IsReady => State.IsReady;

    /// <summary>Whether it is terminating or has ended.</summary>
    public bool IsTerminating => State.HasEnded || State.IsDeleting;

    /// <summary>Null without consul-dataplane.</summary>
    public MeshPod? Mesh { get; init; }

    public bool IsInjected { get; init; }

    /// <summary>Whether it has the proxy of any service mesh.</summary>
    public bool HasSidecar { get; init; }

    /// <summary>The annotation 'connect-inject'.</summary>
    public bool? WantsInjection { get; init; }

    /// <summary>The names in Consul that its annotations specify.</summary>
    public IReadOnlyList<string> ConsulNames { get; init; } = [];

    /// <summary>
    /// The Kubernetes Services that select it, without those that the injector ignores. Null if they were not read.
    /// </summary>
    public IReadOnlyList<string>? Services { get; init; }

    public IReadOnlyList<int> Ports { get; init; } = [];

    /// <summary>The ports that it declares only for another protocol, such as UDP.</summary>
    public IReadOnlyList<int> NonTcpPorts { get; init; } = [];

    /// <summary>Whether the command of a container logs in to Consul.</summary>
    public bool HasLoginCommand { get; init; }

    /// <summary>Its state as a client agent, if that agent fails or is not a member. Otherwise, null.</summary>
    public PodState? AgentFault { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether it runs only a part of Consul, such as an agent. Only known for a requested Pod.</summary>
    public bool IsInfrastructure { get; init; }

    /// <summary>
    /// Whether nothing shows that it offers a service: no sidecar, no Kubernetes Service, and no port.
    /// </summary>
    public bool OffersNoService =>
        this is { IsInjected: false, WantsInjection: not true, Mesh: null, ConsulNames: [], Services: [], Ports: [] };

    /// <summary>The name that its service most likely has in Consul.</summary>
    public string ServiceName =>
        ConsulNames
            .Concat(Services ?? [])
            .Concat(NameLabels.Select(Labels.GetValueOrDefault))
            .FirstOrDefault(static name => name is not null)
        ?? State.Name;

    /// <summary>The names that catalog sync gives its Kubernetes Services.</summary>
    public IReadOnlyList<string> SyncNames { get; init; } = [];

    /// <summary>Whether the injector registers it outside the default namespace of Consul Enterprise.</summary>
    public bool IsInOtherConsulNamespace { get; init; }

    /// <summary>Returns whether it looks for its servers in another Kubernetes namespace.</summary>
    public bool UsesOtherServers(PetSetObservation set) =>
        Mesh?.Servers.Split('.') is [_, var namespaceName, "svc", ..] && namespaceName != set.Workload.Namespace;

    public bool Owns(CatalogInstance instance)
    {
        if (instance.Pod is { } registeredPod)
        {
            bool matchesUid = registeredPod.Uid is null || registeredPod.Uid == Id.Uid;
            return registeredPod.FullName == Id.FullName && matchesUid;
        }

        if (instance.SyncOrigin is { } origin)
        {
            // The instance of a load balancer names no Pod.
            bool canBeThisPod = origin.PodName is null ? Services is not [] : origin.PodName == Id.Name;
            return origin.Namespace == Id.Namespace && canBeThisPod;
        }

        return instance.Address == Address || instance.Address.Split('.')[0] == Id.Name;
    }

    public Suggestion SuggestDescribe() =>
        new Suggestion.Show($"kubectl describe pod {Id.Name} --namespace {Id.Namespace}");

    public override string ToString() => Id.FullName;
}
