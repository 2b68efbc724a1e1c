namespace ConsulPets.Observing;

/// <summary>When a controller reverts a change that is not in Git. The first is the most restrictive.</summary>
internal enum SyncMode
{
    Automatic,
    Unknown,
    AtNextSync,
    Paused,
}

/// <summary>A controller that applies an object from Git.</summary>
/// <param name="Kind">The kind of the controller's own object: Application, Kustomization, or HelmRelease.</param>
/// <param name="Namespace">The namespace of that object. Null if unknown.</param>
/// <param name="Name">The name of that object. Null if unknown.</param>
internal sealed record GitOpsController(string Kind, string? Namespace, string? Name)
{
    public const string Application = "Application";
    public const string Kustomization = "Kustomization";
    public const string HelmRelease = "HelmRelease";

    /// <summary>The kind of a controller that only <see cref="AnnotationName"/> shows.</summary>
    public const string UnknownKind = "controller";

    /// <summary>The annotation of the objects in an export for GitOps.</summary>
    public const string AnnotationName = "consulpets.io/gitops";

    public SyncMode Mode { get; init; } = SyncMode.Unknown;

    /// <summary>
    /// What the controller is told to ignore, at least in part, in the words of <see cref="GitOpsRules"/>.
    /// </summary>
    public IReadOnlyList<string> Exempt { get; init; } = [];

    /// <summary>Whether the controller reports that the object equals Git.</summary>
    public bool IsSynced { get; init; }

    /// <summary>Whether another object writes the controller's own object, and so can undo a pause.</summary>
    public bool HasParent { get; init; }

    /// <summary>Why the controller's own object cannot be read. Then only the applied object describes it.</summary>
    public string? ReadError { get; init; }

    /// <summary>
    /// Whether the object has the <see cref="AnnotationName"/>, and nothing is known about a pause, because the
    /// controller's own object was not found.
    /// </summary>
    public bool IsKnownOnlyFromAnnotation { get; init; }

    public string Tool =>
        Kind switch
        {
            Application => "Argo CD",
            UnknownKind => "GitOps",
            _ => "Flux",
        };

    /// <summary>The name in messages, for example <c>Argo CD (Application 'argocd/consul')</c>.</summary>
    public string Title
    {
        get
        {
            if (Name is null)
            {
                return Tool;
            }

            string fullName = Namespace is null ? Name : $"{Namespace}/{Name}";
            return $"{Tool} ({Kind} '{fullName}')";
        }
    }
}

/// <summary>The last time that a controller changed the servers' settings without changing the Pod template.</summary>
internal sealed record ConfigMapChange(string ConfigMap, DateTimeOffset Time)
{
    /// <summary>
    /// Returns the Pods that can still run the previous settings. Both times come from the API server.
    /// </summary>
    public IEnumerable<ObservedPod> FindOutdatedPods(IEnumerable<ObservedPod> pods) =>
        pods.Where(pod => pod.Created < Time && !pod.HasReloadedFilesOf(Time));
}
