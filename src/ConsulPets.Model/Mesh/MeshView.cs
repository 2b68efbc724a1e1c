using ConsulPets.Stale;

namespace ConsulPets.Mesh;

/// <summary>
/// Who depends on the servers: what runs in Kubernetes, and what Consul has for it. A part that is null was not read,
/// and proves nothing.
/// </summary>
internal sealed record MeshView(DateTimeOffset Taken, string? Datacenter)
{
    public IReadOnlyList<MeshPod> Pods { get; init; } = [];

    /// <summary>False if only the namespace of the servers was read.</summary>
    public bool HasAllPods { get; init; } = true;

    /// <summary>The Pod templates of API gateways. Each has its own copy of the CAs.</summary>
    public IReadOnlyList<MeshPod> Templates { get; init; } = [];

    /// <summary>
    /// The Pods that are known to have no Kubernetes Service. The injector removes their instances and tokens.
    /// </summary>
    public IReadOnlySet<NamedPod> PodsWithoutService { get; init; } = new HashSet<NamedPod>();

    public IReadOnlyList<LoginToken>? Tokens { get; init; }

    /// <summary>The Pods that service instances name.</summary>
    public IReadOnlyList<NamedPod>? RegisteredPods { get; init; }

    /// <summary>
    /// The auth methods that are missing, or that verify logins with a ServiceAccount that no longer exists.
    /// </summary>
    public IReadOnlyList<string> BrokenAuthMethods { get; init; } = [];

    /// <summary>
    /// The servers that have cached the trust domain from before a restore. They can keep it for ten minutes.
    /// </summary>
    public IReadOnlyList<string> ServersWithOldDomain { get; init; } = [];

    public MeshTrust? Trust { get; init; }

    public IReadOnlyList<MeshResource>? Resources { get; init; }

    public IReadOnlyList<MeshEntry>? Entries { get; init; }

    /// <summary>
    /// What was not read, for example "login tokens". The failure is null if Consul hides or lacks that part.
    /// </summary>
    public IReadOnlyList<(string Part, ObservedFailure? Failure)> UnreadParts { get; init; } = [];

    public IEnumerable<MeshPod> Injectors =>
        Pods.Where(static pod => pod is { Role: MeshRole.Injector, IsTerminating: false });

    public bool LogsInHere(MeshPod pod) =>
        pod.AuthMethod is not null && (pod.LoginDatacenter is null || pod.LoginDatacenter == Datacenter);
}
