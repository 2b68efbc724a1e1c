namespace ConsulPets.Sandbox.Store;

/// <summary>All kinds that the sandbox serves.</summary>
internal static class ResourceKinds
{
    private const string RbacGroup = "rbac.authorization.k8s.io";

    public static readonly ResourceKind Namespaces = ClusterWide(
        "",
        "namespaces",
        "Namespace",
        ["ns"],
        hasStatus: true
    );
    public static readonly ResourceKind Nodes = ClusterWide("", "nodes", "Node", ["no"], hasStatus: true);
    public static readonly ResourceKind Volumes = ClusterWide(
        "",
        "persistentvolumes",
        "PersistentVolume",
        ["pv"],
        hasStatus: true
    );
    public static readonly ResourceKind StorageClasses = ClusterWide(
        "storage.k8s.io",
        "storageclasses",
        "StorageClass",
        ["sc"]
    );
    public static readonly ResourceKind ClusterRoles = ClusterWide(RbacGroup, "clusterroles", "ClusterRole", []);
    public static readonly ResourceKind ClusterRoleBindings = ClusterWide(
        RbacGroup,
        "clusterrolebindings",
        "ClusterRoleBinding",
        []
    );
    public static readonly ResourceKind CustomResourceDefinitions = ClusterWide(
        "apiextensions.k8s.io",
        "customresourcedefinitions",
        "CustomResourceDefinition",
        ["crd"]
    );

    public static readonly ResourceKind Services = Namespaced("", "services", "Service", ["svc"], hasStatus: true);
    public static readonly ResourceKind Endpoints = Namespaced("", "endpoints", "Endpoints", ["ep"]);
    public static readonly ResourceKind ConfigMaps = Namespaced("", "configmaps", "ConfigMap", ["cm"]);
    public static readonly ResourceKind Secrets = Namespaced("", "secrets", "Secret", []);
    public static readonly ResourceKind ServiceAccounts = Namespaced("", "serviceaccounts", "ServiceAccount", ["sa"]);
    public static readonly ResourceKind Claims = Namespaced(
        "",
        "persistentvolumeclaims",
        "PersistentVolumeClaim",
        ["pvc"],
        hasStatus: true
    );
    public static readonly ResourceKind Events = Namespaced("", "events", "Event", ["ev"]);
    public static readonly ResourceKind ControllerRevisions = Namespaced(
        "apps",
        "controllerrevisions",
        "ControllerRevision",
        []
    );
    public static readonly ResourceKind Leases = Namespaced("coordination.k8s.io", "leases", "Lease", []);
    public static readonly ResourceKind Roles = Namespaced(RbacGroup, "roles", "Role", []);
    public static readonly ResourceKind RoleBindings = Namespaced(RbacGroup, "rolebindings", "RoleBinding", []);

    public static readonly ResourceKind Pods = Namespaced("", "pods", "Pod", ["po"], hasStatus: true);

    public static readonly ResourceKind StatefulSets = Namespaced(
        "apps",
        "statefulsets",
        "StatefulSet",
        ["sts"],
        hasStatus: true
    ) with
    {
        HasGeneration = true,
    };

    public static readonly ResourceKind DaemonSets = Namespaced(
        "apps",
        "daemonsets",
        "DaemonSet",
        ["ds"],
        hasStatus: true
    ) with
    {
        HasGeneration = true,
    };

    public static readonly ResourceKind EndpointSlices = Namespaced(
        "discovery.k8s.io",
        "endpointslices",
        "EndpointSlice",
        []
    ) with
    {
        HasGeneration = true,
        Versions = ["v1", "v1beta1"],
    };

    public static readonly ResourceKind DisruptionBudgets = Namespaced(
        "policy",
        "poddisruptionbudgets",
        "PodDisruptionBudget",
        ["pdb"],
        hasStatus: true
    ) with
    {
        HasGeneration = true,
        Versions = ["v1", "v1beta1"],
    };

    /// <summary>All kinds, in the order of discovery.</summary>
    public static IReadOnlyList<ResourceKind> All { get; } =
    [
        Namespaces,
        Nodes,
        Pods,
        Services,
        Endpoints,
        ConfigMaps,
        Secrets,
        ServiceAccounts,
        Claims,
        Volumes,
        Events,
        StatefulSets,
        DaemonSets,
        ControllerRevisions,
        EndpointSlices,
        DisruptionBudgets,
        StorageClasses,
        Leases,
        Roles,
        RoleBindings,
        ClusterRoles,
        ClusterRoleBindings,
        CustomResourceDefinitions,
    ];

    /// <summary>
    /// Returns the kind of a CustomResourceDefinition. Discovery lists it, but the sandbox stores none of its objects.
    /// </summary>
    public static ResourceKind FromDefinition(StoredObject definition) =>
        Namespaced(
            definition.Json.GetString("spec", "group")!,
            definition.Json.GetString("spec", "names", "plural")!,
            definition.Json.GetString("spec", "names", "kind")!,
            []
        ) with
        {
            Versions =
            [
                .. definition.Json.GetObjects("spec", "versions").Select(static version => version.GetString("name")!),
            ],
        };

    /// <summary>Returns the kind that a path names.</summary>
    public static ResourceKind? Find(string group, string plural) =>
        All.FirstOrDefault(kind => kind.Group == group && kind.Plural == plural);

    /// <summary>Returns the kind that a manifest or an owner reference names, in any version.</summary>
    public static ResourceKind? FindByKind(string? apiVersion, string? kindName)
    {
        string group = apiVersion?.Split('/') is [string name, _] ? name : string.Empty;
        return All.FirstOrDefault(kind => kind.Group == group && kind.Kind == kindName);
    }

    private static ResourceKind Namespaced(
        string group,
        string plural,
        string kind,
        string[] shortNames,
        bool hasStatus = false
    ) => new(group, ["v1"], plural, kind, IsNamespaced: true, shortNames, hasStatus, HasGeneration: false);

    private static ResourceKind ClusterWide(
        string group,
        string plural,
        string kind,
        string[] shortNames,
        bool hasStatus = false
    ) => new(group, ["v1"], plural, kind, IsNamespaced: false, shortNames, hasStatus, HasGeneration: false);
}
