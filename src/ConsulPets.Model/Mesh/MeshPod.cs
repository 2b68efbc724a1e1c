using ConsulPets.Stale;

namespace ConsulPets.Mesh;

internal enum MeshRole
{
    /// <summary>Adds sidecars to new Pods, registers Pods, and writes the custom resources to Consul.</summary>
    Injector,

    /// <summary>Another part of the chart that has no service instance, such as catalog sync.</summary>
    Component,

    /// <summary>A gateway that the chart deploys.</summary>
    Gateway,

    /// <summary>A gateway whose Deployment the injector writes.</summary>
    ApiGateway,
    Sidecar,
}

/// <summary>The controller of a Pod, or the Pod itself if it has none.</summary>
internal sealed record MeshWorkload(string Namespace, string Kind, string Name)
{
    public bool CanRestart => Kind is "Deployment" or "StatefulSet" or "DaemonSet";

    public override string ToString() => $"{Namespace}/{Name}";
}

/// <summary>
/// A Pod with a process of consul-k8s that connects to the servers. The process logs in and reads the CA only when it
/// starts.
/// </summary>
/// <param name="Servers">The DNS name under which the process looks for the servers.</param>
internal sealed record MeshPod(NamedPod Id, MeshWorkload Workload, MeshRole Role, string Servers)
{
    private static readonly TimeSpan MaxStartupTime = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(10);

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Null if the process does not log in, or if its login has no field for a Pod or a gateway.</summary>
    public string? AuthMethod { get; init; }

    /// <summary>Null for the datacenter of the servers.</summary>
    public string? LoginDatacenter { get; init; }

    /// <summary>The <c>namespace/name</c> of an API gateway, which its tokens name instead of the Pod.</summary>
    public string? Gateway { get; init; }

    /// <summary>
    /// The component that its tokens name. Nothing else identifies a token of catalog sync, whose Pod the chart calls
    /// <c>$(NAMESPACE)/$(POD_NAME)</c>.
    /// </summary>
    public NamedPod? Component { get; init; }

    /// <summary>Whether its token names only its namespace (hashicorp/consul-k8s#2808).</summary>
    public bool HasNamelessToken { get; init; }

    /// <summary>The only Kubernetes Service that registers the Pod. Null for any that selects it.</summary>
    public string? Service { get; init; }

    /// <summary>When the process started. Null if it does not run.</summary>
    public DateTimeOffset? Started { get; init; }

    public int Restarts { get; init; }

    public bool IsReady { get; init; }

    /// <summary>When the Pod last stopped being ready, or was created. Null while the Pod is ready.</summary>
    /// <remarks>For a template, the last change of a Deployment that has too few ready Pods.</remarks>
    public DateTimeOffset? UnreadySince { get; init; }

    /// <summary>Only read for an API gateway.</summary>
    public IReadOnlyList<ObservedContainer> Containers { get; init; } = [];

    /// <summary>Whether no node accepts the Pod, or Kubernetes has lost contact with its node.</summary>
    public bool LacksNode { get; init; }

    /// <summary>Whether the Pod is terminating or has ended.</summary>
    public bool IsTerminating { get; init; }

    /// <summary>
    /// The public keys of the CAs that the injector has copied into the Pod. Null if the Pod has no copy.
    /// </summary>
    public IReadOnlyList<string>? CAKeys { get; init; }

    /// <summary>The Secret from which the process has read the CAs instead.</summary>
    public string? CASecret { get; init; }

    /// <summary>Null unless it is an injector with known arguments.</summary>
    public InjectorSettings? InjectorSettings { get; init; }

    /// <summary>The names that a token of this Pod can have.</summary>
    public IEnumerable<string> LoginNames => new[] { Gateway ?? Id.FullName, Component?.FullName }.OfType<string>();

    /// <summary>Returns whether the process has had the time to log in.</summary>
    public bool HasFinishedStartup(DateTimeOffset now) =>
        !IsTerminating && Started is { } startTime && (IsReady || now - startTime > MaxStartupTime);

    public bool Matches(NamedPod? pod)
    {
        if (pod is null || pod.FullName != Id.FullName)
        {
            return false;
        }

        return pod.Uid is null || pod.Uid == Id.Uid;
    }

    /// <summary>
    /// Returns whether the running process can have this token. A restore brings back the tokens of earlier processes
    /// with the same name.
    /// </summary>
    public bool CanHold(LoginToken token)
    {
        bool namesThisPod = token.IsShared
            ? token.Pod.FullName == Gateway || token.Pod == Component
            : Matches(token.Pod);
        bool isNameReused = Restarts > 0 || token.IsShared || (token.Pod.Uid is null && Workload.Kind != "Deployment");
        bool predatesProcess =
            token.Created is { } creationTime && Started is { } startTime && creationTime < startTime - MaxClockSkew;
        bool isFromEarlierProcess = isNameReused && predatesProcess;
        return namesThisPod && !isFromEarlierProcess;
    }

    /// <summary>Returns whether the Pod is known to trust none of these CAs.</summary>
    public bool LacksCA(MeshTrust trust)
    {
        if (CAKeys is not null)
        {
            return !CAKeys.Intersect(trust.Keys).Any();
        }

        bool readsSecret = $"{Id.Namespace}/{CASecret}" == trust.Secret;
        return readsSecret && Started is { } startTime && startTime < trust.Since;
    }
}

/// <summary>The CAs of which a client needs one.</summary>
/// <param name="Keys">Their public keys.</param>
/// <param name="Secret">The <c>namespace/name</c> of the Secret that has them.</param>
/// <param name="Since">A time before which the Secret had none of them.</param>
internal sealed record MeshTrust(IReadOnlyList<string> Keys, string Secret, DateTimeOffset Since);
