namespace ConsulPets.Stale;

/// <summary>The Pod that an entry in Consul names.</summary>
/// <param name="Uid">
/// Null in entries of old releases of consul-k8s, and in tokens of init containers and gateways.
/// </param>
internal sealed record NamedPod(string Namespace, string Name, string? Uid)
{
    public string FullName => $"{Namespace}/{Name}";

    /// <summary>
    /// Returns null unless the text is <c>namespace/name</c>. Some releases wrote an empty name
    /// (hashicorp/consul-k8s#2808).
    /// </summary>
    public static NamedPod? Parse(string? fullName, string? uid)
    {
        if (fullName is null || fullName.Contains('$', StringComparison.Ordinal))
        {
            return null;
        }

        string[] parts = fullName.Split('/');
        if (parts.Length != 2 || parts.Any(string.IsNullOrEmpty))
        {
            return null;
        }

        return new NamedPod(parts[0], parts[1], string.IsNullOrEmpty(uid) ? null : uid);
    }

    /// <summary>Returns the name that the Pods of a component of the chart share. No Pod can have this name.</summary>
    public static NamedPod? FromComponent(string? component) =>
        string.IsNullOrEmpty(component) ? null : new("(component)", component, null);
}

/// <param name="Pod">Null unless consul-k8s registered the instance for a Pod.</param>
/// <param name="SidecarOf">The ID of the instance whose proxy this is.</param>
/// <param name="Namespace">The namespace in Consul Enterprise.</param>
internal sealed record ServiceInstance(
    string Id,
    string Service,
    string Address,
    long Index,
    NamedPod? Pod,
    string? SidecarOf = null,
    string? Namespace = null
);

/// <summary>A node without an agent, which consul-k8s registers for each Kubernetes node.</summary>
/// <param name="IsComplete">Whether ACLs are known to hide none of its instances.</param>
internal sealed record VirtualNode(
    string Name,
    string Address,
    long Index,
    IReadOnlyList<ServiceInstance> Instances,
    bool IsComplete
)
{
    public const string Suffix = "-virtual";

    public string KubernetesNode => Name[..^Suffix.Length];
}

/// <param name="Age">According to Consul's clock.</param>
internal sealed record LoginToken(string AccessorId, TimeSpan Age, NamedPod Pod)
{
    public DateTimeOffset? Created { get; init; }

    /// <summary>Whether the token names an API gateway or a component of the chart instead of a Pod.</summary>
    public bool IsShared { get; init; }

    public bool IsGlobal { get; init; }
}

/// <summary>The entries in Consul that Pods can leave behind.</summary>
/// <param name="Tokens">Only those of auth methods for this cluster.</param>
internal sealed record ConsulEntries(IReadOnlyList<VirtualNode> Nodes, IReadOnlyList<LoginToken> Tokens);

/// <summary>
/// What exists in Kubernetes. It proves something only if it was read after the entries, because a Pod exists before it
/// has any.
/// </summary>
/// <param name="Pods">The UID of each Pod, by <c>namespace/name</c>. Terminating Pods count.</param>
internal sealed record Inventory(IReadOnlyDictionary<string, string> Pods, IReadOnlySet<string> Nodes)
{
    /// <summary>The UIDs of the Pods in the phase Succeeded or Failed, which never run again.</summary>
    public IReadOnlySet<string> EndedPodUids { get; init; } = new HashSet<string>();

    /// <summary>The Pods that contain a Consul agent. Only read if a client has failed.</summary>
    public IReadOnlyList<AgentPod> Agents { get; init; } = [];

    /// <summary>The ranges from which the nodes give addresses to Pods. Many clouds have none.</summary>
    public IReadOnlyList<System.Net.IPNetwork> PodNetworks { get; init; } = [];

    public IReadOnlyList<string> NodeAddresses { get; init; } = [];
}

internal sealed record AgentPod(string Name, string? Node, string? Address);
