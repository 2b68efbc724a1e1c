namespace ConsulPets;

/// <summary>
/// The cluster that an object was read from. The names match the parameters of the cmdlets, so an object from the
/// pipeline is found in the same cluster again.
/// </summary>
public abstract record ClusterObject
{
    /// <summary>The Kubernetes namespace. Null if the object was read with -Address.</summary>
    public string? Namespace { get; init; }

    /// <summary>The kubeconfig context. Null inside a Pod, or with -Address.</summary>
    public string? Context { get; init; }

    /// <summary>The value of -KubeConfig. Null if it was omitted.</summary>
    public string? KubeConfig { get; init; }

    /// <summary>Whether only -AllNamespaces found the namespace. Null if the object does not record it.</summary>
    internal bool? IsFromAllNamespaces { get; init; }
}
