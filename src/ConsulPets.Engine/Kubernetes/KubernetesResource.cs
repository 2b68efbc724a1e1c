namespace ConsulPets.Engine.Kubernetes;

/// <param name="Plural">The name in paths and access rights, for example <c>statefulsets</c>.</param>
internal sealed record KubernetesResource(
    string Group,
    string Version,
    string Plural,
    string Kind,
    bool IsNamespaced = true
)
{
    public static readonly KubernetesResource StatefulSets = new("apps", "v1", "statefulsets", "StatefulSet");

    public static readonly KubernetesResource DaemonSets = new("apps", "v1", "daemonsets", "DaemonSet");

    public static readonly KubernetesResource Deployments = new("apps", "v1", "deployments", "Deployment");

    /// <summary>The previous Pod templates of StatefulSets and DaemonSets.</summary>
    public static readonly KubernetesResource ControllerRevisions = new(
        "apps",
        "v1",
        "controllerrevisions",
        "ControllerRevision"
    );

    public static readonly KubernetesResource Pods = new(string.Empty, "v1", "pods", "Pod");

    public static readonly KubernetesResource Claims = new(
        string.Empty,
        "v1",
        "persistentvolumeclaims",
        "PersistentVolumeClaim"
    );

    public static readonly KubernetesResource Services = new(string.Empty, "v1", "services", "Service");

    /// <summary>Endpoints, which every supported cluster serves.</summary>
    public static readonly KubernetesResource Endpoints = new(string.Empty, "v1", "endpoints", "Endpoints");

    /// <summary>EndpointSlices (Kubernetes 1.21 and later serve v1).</summary>
    public static readonly KubernetesResource EndpointSlices = new(
        "discovery.k8s.io",
        "v1",
        "endpointslices",
        "EndpointSlice"
    );

    public static readonly KubernetesResource ConfigMaps = new(string.Empty, "v1", "configmaps", "ConfigMap");

    public static readonly KubernetesResource Secrets = new(string.Empty, "v1", "secrets", "Secret");

    public static readonly KubernetesResource ServiceAccounts = new(
        string.Empty,
        "v1",
        "serviceaccounts",
        "ServiceAccount"
    );

    public static readonly KubernetesResource Events = new(string.Empty, "v1", "events", "Event");

    public static readonly KubernetesResource Namespaces = new(
        string.Empty,
        "v1",
        "namespaces",
        "Namespace",
        IsNamespaced: false
    );

    public static readonly KubernetesResource Nodes = new(string.Empty, "v1", "nodes", "Node", IsNamespaced: false);

    public static readonly KubernetesResource Volumes = new(
        string.Empty,
        "v1",
        "persistentvolumes",
        "PersistentVolume",
        IsNamespaced: false
    );

    public static readonly KubernetesResource StorageClasses = new(
        "storage.k8s.io",
        "v1",
        "storageclasses",
        "StorageClass",
        IsNamespaced: false
    );

    public static readonly KubernetesResource Ingresses = new("networking.k8s.io", "v1", "ingresses", "Ingress");

    public static readonly KubernetesResource NetworkPolicies = new(
        "networking.k8s.io",
        "v1",
        "networkpolicies",
        "NetworkPolicy"
    );

    public static readonly KubernetesResource Leases = new("coordination.k8s.io", "v1", "leases", "Lease");

    public static readonly KubernetesResource Jobs = new("batch", "v1", "jobs", "Job");

    /// <param name="version">v1 since Kubernetes 1.21, v1beta1 until 1.24.</param>
    public static KubernetesResource DisruptionBudgets(string version) =>
        new("policy", version, "poddisruptionbudgets", "PodDisruptionBudget");

    public static KubernetesResource FromKind(PetSetKind kind) =>
        kind == PetSetKind.StatefulSet ? StatefulSets : DaemonSets;

    /// <summary>The <c>apiVersion</c> in manifests.</summary>
    public string ApiVersion => Group.Length == 0 ? Version : $"{Group}/{Version}";

    /// <summary>The name in access rights and kubectl, for example <c>statefulsets.apps</c>.</summary>
    public string QualifiedName => Group.Length == 0 ? Plural : $"{Plural}.{Group}";

    /// <param name="namespaceName">The namespace; null for all, or for a cluster-wide kind.</param>
    /// <param name="name">The name of the object; null for the collection.</param>
    public string Path(string? namespaceName, string? name = null)
    {
        string root = Group.Length == 0 ? $"api/{Version}" : $"apis/{Group}/{Version}";
        string scope =
            IsNamespaced && namespaceName is not null
                ? $"/namespaces/{Uri.EscapeDataString(namespaceName)}"
                : string.Empty;
        string nameSegment = name is null ? string.Empty : $"/{Uri.EscapeDataString(name)}";
        return $"{root}{scope}/{Plural}{nameSegment}";
    }
}
